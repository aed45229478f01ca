// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.StreamErrors;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.produce.ProduceSession;
import dev.weir.broker.security.RequestContext;
import dev.weir.mailbox.StreamTimer;

import java.util.concurrent.Executor;

/// What all produce streams of a node share.
///
/// @param dispatcher brings requests to partitions
/// @param partitionCounts tells senders how many partitions topics have
/// @param limits what senders are held to
/// @param budget the node's bytes in flight
/// @param workers bounded; encodes and compresses structured records
/// @param timers for silent streams
/// @param meters counts
/// @param streams the node's open streams
public record ProduceContext(
        ProduceRequestDispatcher dispatcher,
        PartitionCountNotifier partitionCounts,
        ApiLimits limits,
        MemoryBudget budget,
        Executor workers,
        StreamTimer timers,
        RequestMeters meters,
        OpenStreamRegistry streams) {

    ProduceSession newSession(RequestContext caller) {
        return dispatcher.produceService().openSession(caller);
    }

    ApiError idleError() {
        return StreamErrors.idle(limits.streamIdleMs());
    }

    ApiError stoppingError() {
        return StreamErrors.stopping();
    }
}
