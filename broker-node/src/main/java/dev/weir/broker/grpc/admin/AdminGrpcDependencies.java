// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.broker.admin.EffectiveConfigs;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.limits.RequestResources;
import dev.weir.broker.metadata.AppliedOffsetTracker;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.AccessControl;
import dev.weir.replica.storage.PartitionRegistry;

import java.util.concurrent.Executor;

/// The dependencies shared by a node's metadata and admin gRPC handlers.
///
/// @param metadata provides the metadata image, its history and access to the controller
/// @param partitions the replicas on this node
/// @param assignedOffset the metadata offset that has been applied to the replicas
/// @param configs resolves effective configuration values
/// @param limits the limits that are enforced and advertised to clients
/// @param pool a small bounded pool for work that may take milliseconds
/// @param watchers encodes the responses of metadata watches; sized so that it never rejects a task
public record AdminGrpcDependencies(
        MetadataSource metadata,
        PartitionRegistry partitions,
        AppliedOffsetTracker assignedOffset,
        AccessControl access,
        EffectiveConfigs configs,
        ApiLimits limits,
        Executor pool,
        Executor watchers,
        OpenStreamRegistry streams,
        RequestResources resources) {}
