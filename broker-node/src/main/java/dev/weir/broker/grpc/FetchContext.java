// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.grpc.produce.PartitionCountNotifier;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.routing.ForwardingResources;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.mailbox.StreamTimer;

import java.util.concurrent.Executor;

/// What all reads of a node share.
///
/// @param router finds partitions
/// @param partitionCounts tells readers how many partitions topics have
/// @param forwarding for what other nodes lead
/// @param limits what readers are held to
/// @param memory bounds the records that have been read and not sent
/// @param subscriptions bounds the subscriptions of all fetch streams together
/// @param workers bounded; decodes structured reads
/// @param timers for silent streams and waiting reads
/// @param meters counts
/// @param streams the node's open streams
public record FetchContext(
        PartitionRouter router,
        PartitionCountNotifier partitionCounts,
        ForwardingResources forwarding,
        ApiLimits limits,
        FetchMemory memory,
        MemoryBudget subscriptions,
        Executor workers,
        StreamTimer timers,
        RequestMeters meters,
        OpenStreamRegistry streams) {

    /// Returns the same context with another memory limit and other meters.
    public FetchContext with(FetchMemory otherMemory, RequestMeters otherMeters) {
        return new FetchContext(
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
