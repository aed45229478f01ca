// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.broker.group.GroupRouter;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.routing.ForwardingResources;
import dev.weir.broker.routing.PartitionRouter;

import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// What a node knows when somebody asks why.
///
/// @param nodeId this node
/// @param metadata image, controller, configuration
/// @param router finds partitions
/// @param forwarding for what other nodes lead
/// @param groups finds groups' coordinators
/// @param oldestFlushMs age of the oldest flush under way on this node, in milliseconds; 0 if there
///   is none
/// @param clockWarning why nothing is removed for its age on this node now; empty: it is
public record ExplainContext(
        int nodeId,
        MetadataContext metadata,
        PartitionRouter router,
        ForwardingResources forwarding,
        GroupRouter groups,
        LongSupplier oldestFlushMs,
        Supplier<String> clockWarning) {

    public ExplainContext withMeters(RequestMeters meters) {
        return new ExplainContext(
                nodeId,
                metadata.withMeters(meters),
                router,
                forwarding,
                groups,
                oldestFlushMs,
                clockWarning);
    }
}
