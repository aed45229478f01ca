// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.broker.admin.EffectiveConfigs;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.metadata.AppliedOffsetTracker;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.security.AccessControl;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.concurrent.Executor;

/// What metadata and admin calls of a node share.
///
/// @param metadata image, past, controller
/// @param partitions the node's replicas
/// @param assignedOffset how far the replicas follow the image
/// @param access what callers may do
/// @param configs what counts of all that is configured
/// @param limits what callers are held to and told
/// @param pool small and bounded; for what may take milliseconds
/// @param watchers encodes what watches send; never full
/// @param streams the node's open streams
/// @param meters counts
public record MetadataContext(
        MetadataSource metadata,
        PartitionRegistry partitions,
        AppliedOffsetTracker assignedOffset,
        AccessControl access,
        EffectiveConfigs configs,
        ApiLimits limits,
        Executor pool,
        Executor watchers,
        OpenStreamRegistry streams,
        RequestMeters meters) {

    public MetadataContext withMeters(RequestMeters otherMeters) {
        return new MetadataContext(
                metadata,
                partitions,
                assignedOffset,
                access,
                configs,
                limits,
                pool,
                watchers,
                streams,
                otherMeters);
    }
}
