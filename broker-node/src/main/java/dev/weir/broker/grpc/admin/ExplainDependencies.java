// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.broker.group.GroupRouter;
import dev.weir.broker.routing.ForwardingResources;
import dev.weir.broker.routing.OffsetLookupService;
import dev.weir.broker.routing.RequestPartitionResolver;

import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// The dependencies of the gRPC handler behind `weir explain`, which diagnoses partitions, records
/// and groups.
///
/// @param nodeId the id of this node
/// @param forwarding used for partitions that other nodes lead
/// @param groups locates group coordinators
/// @param oldestFlushMs the age of the oldest flush in progress on this node, in milliseconds; 0 if
///   there is none
/// @param clockWarning why time-based retention is suspended on this node; empty if it is not
public record ExplainDependencies(
        int nodeId,
        AdminGrpcDependencies metadata,
        RequestPartitionResolver router,
        ForwardingResources forwarding,
        OffsetLookupService offsets,
        GroupRouter groups,
        LongSupplier oldestFlushMs,
        Supplier<String> clockWarning) {}
