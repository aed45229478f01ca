// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.memory;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.ListenerMemoryBudgets;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.grpc.GrpcReceiveBudgets;
import dev.weir.broker.grpc.GrpcServer;

import java.util.function.IntConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// The memory budgets of both listeners. Forwarded requests have their own budgets, so that two
/// nodes that forward to each other cannot deadlock.
///
/// @param clients the budgets of the client listener
/// @param nodes the budgets of the internal listener
/// @param consume the heap limit for large batches that `Consume` streams have read ahead
/// @param consumeStreams for the read-ahead credit of `Consume` streams
/// @param subscriptions for the subscriptions of all fetch streams
/// @param fetchSessions for Kafka's fetch sessions
/// @param slowRequests for Kafka Produce requests that arrive slowly
/// @param received for connections, and for the bytes that they have received and not processed
/// @param onReplicaCount takes the memory of that many partition replicas out of the budgets
public record NodeBudgets(
        ListenerMemoryBudgets clients,
        ListenerMemoryBudgets nodes,
        FetchMemoryLimiter consume,
        MemoryBudget consumeStreams,
        MemoryBudget subscriptions,
        MemoryBudget fetchSessions,
        MemoryBudget slowRequests,
        GrpcReceiveBudgets received,
        IntConsumer onReplicaCount) {

    /// Returns the sum of `value` over all limiters of fetched records.
    public long sumOfFetchMemory(ToLongFunction<FetchMemoryLimiter> value) {
        return Stream.of(clients.fetch(), nodes.fetch(), consume).mapToLong(value).sum();
    }

    /// Returns the budgets of the listener that serves `peers`.
    public ListenerMemoryBudgets of(GrpcServer.PeerType peers) {
        return peers == GrpcServer.PeerType.NODES ? nodes : clients;
    }
}
