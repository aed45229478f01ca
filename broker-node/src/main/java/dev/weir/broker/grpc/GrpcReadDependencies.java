// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.grpc.produce.PartitionCountNotifier;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.routing.ForwardingResources;
import dev.weir.broker.routing.RequestPartitionResolver;
import dev.weir.mailbox.StreamTimer;

import java.util.concurrent.Executor;

/// The dependencies and limits shared by all gRPC calls and streams that read records on a node.
///
/// @param partitionCounts notifies consumers of topics' partition counts
/// @param forwarding used for partitions that other nodes lead
/// @param memory limits the records that have been read but not yet sent
/// @param subscriptions limits the subscriptions of all fetch streams together
/// @param workers a bounded pool that decodes records for structured reads
/// @param timers runs idle timeouts and the timeouts of waiting reads
public record GrpcReadDependencies(
        RequestPartitionResolver router,
        PartitionCountNotifier partitionCounts,
        ForwardingResources forwarding,
        ApiLimits limits,
        FetchMemoryLimiter memory,
        MemoryBudget subscriptions,
        Executor workers,
        StreamTimer timers,
        RequestMeters meters,
        OpenStreamRegistry streams) {

    /// Returns the same context with another memory limit and other meters.
    public GrpcReadDependencies with(FetchMemoryLimiter otherMemory, RequestMeters otherMeters) {
        return new GrpcReadDependencies(
                router,
                partitionCounts,
                forwarding,
                limits,
                otherMemory,
                subscriptions,
                workers,
                timers,
                otherMeters,
                streams);
    }
}
