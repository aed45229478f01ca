// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.memory;

import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.limits.memory.ListenerMemoryBudgets;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;
import dev.weir.broker.grpc.GrpcReceiveBudgets;
import dev.weir.broker.grpc.GrpcServer;
import dev.weir.broker.service.remote.read.RemoteReadBudgets;

import java.util.function.IntConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// The budgets that limit how much memory a node uses to serve requests.
///
/// The client listener and the internal listener, which receives requests forwarded by other nodes,
/// have separate budgets. Otherwise two nodes could use up their memory on client requests, forward
/// those requests to each other, and deadlock.
///
/// @param clients the budgets of the client listener
/// @param nodes the budgets of the internal listener
/// @param consume limits the prefetched batches that are too large for the memory that their gRPC
///   `Consume` stream has reserved
/// @param consumeStreams the budget from which each `Consume` stream reserves memory for
///   prefetching
/// @param subscriptions the budget for tracking the partitions that fetch streams subscribe to, for
///   compiled record filters, and for requests that wait at the schema registry
/// @param fetchSessions the budget for Kafka's fetch sessions
/// @param remoteReads the budgets for reading tiered storage
/// @param slowRequests the budget for Kafka Produce requests that arrive slowly
/// @param uploads the budget for the batches that are being uploaded to the object store
/// @param uploadJobs the budget for the manifests, pages and listings of the upload threads
/// @param received the budgets for connections and their received but unprocessed bytes
/// @param unauthenticated the budget for requests whose own login has not succeeded
/// @param schemaWork the memory for parsing schemas, and for validating and converting records
/// @param heap the parent of the budgets on the heap, from which features take a `HeapReservation`
/// @param onReplicaCount called with the node's number of partition replicas; reduces the budgets
///   by the memory that those replicas need
public record NodeBudgets(
        ListenerMemoryBudgets clients,
        ListenerMemoryBudgets nodes,
        FetchMemoryLimiter consume,
        MemoryBudget consumeStreams,
        MemoryBudget subscriptions,
        MemoryBudget fetchSessions,
        RemoteReadBudgets remoteReads,
        MemoryBudget slowRequests,
        MemoryBudget uploads,
        MemoryBudget uploadJobs,
        GrpcReceiveBudgets received,
        MemoryBudget unauthenticated,
        MemoryBudget schemaWork,
        ParentMemoryBudget heap,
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
