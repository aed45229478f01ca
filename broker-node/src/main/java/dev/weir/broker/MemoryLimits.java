// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.BrokerConfigKey;
import dev.weir.broker.group.core.GroupMemoryBudget;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.limits.ListenerMemoryBudgets;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.ResponseMemoryLimiter;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.core.ReplicationLane;
import dev.weir.replica.core.TransactionalProducerIds;

/// Derives the memory limits of a node from `in.flight.memory.percent`.
///
/// That share of the heap is divided into thirds: client requests, requests forwarded by other
/// nodes, and batches replicated from leaders. A [MemoryBudget] may hold twice its limit when its
/// queue is full, so each limit is half of its third.
///
/// Records being sent to consumers are mostly off-heap. They may use the same share again: two
/// thirds for clients and one third for other nodes. `Consume` streams decode on the heap and may
/// use half of the share. Responses without records have the same limits as records.
///
/// @param clientBytes the limit for produce requests from clients
/// @param forwardedBytes the limit for produce requests that other nodes forward
/// @param laneBytes the limit for batches from leaders, per replication lane
record MemoryLimits(long clientBytes, long forwardedBytes, long laneBytes) {

    /// Derives the limits from `percent` of the maximum heap size `heapBytes`.
    static MemoryLimits of(long heapBytes, int percent) {
        long limit = heapBytes / 100 * percent / 3 / 2;
        return new MemoryLimits(limit, limit, limit / ReplicationLane.values().length);
    }

    static MemoryLimits of(BrokerConfig config) {
        return of(
                Runtime.getRuntime().maxMemory(),
                config.get(BrokerConfigKey.IN_FLIGHT_MEMORY_PERCENT));
    }

    /// Creates the limit for consumer groups: an eighth of the heap, so that a node can also take
    /// over the groups of two failed nodes.
    static GroupMemoryBudget forGroups() {
        return new GroupMemoryBudget(Runtime.getRuntime().maxMemory() / 8);
    }

    /// Returns the limit for the transactional ids of one partition of `__transaction_state`. All
    /// partitions together may use an eighth of the heap, so that one node can coordinate them all.
    static long transactionShardBytes() {
        return Runtime.getRuntime().maxMemory() / 8 / TransactionalProducerIds.SHARD_COUNT;
    }

    /// Creates the budgets of the client listener.
    ListenerMemoryBudgets forClients() {
        return new ListenerMemoryBudgets(
                new MemoryBudget(clientBytes),
                new MemoryBudget(clientBytes),
                new FetchMemoryLimiter(4 * clientBytes),
                new ResponseMemoryLimiter(4 * clientBytes, StreamTimer::nowMs));
    }

    /// Creates the limit for large batches in `Consume` streams.
    FetchMemoryLimiter forConsumeStreams() {
        return new FetchMemoryLimiter(3 * clientBytes);
    }

    /// Creates the limit for the subscriptions of all fetch streams.
    MemoryBudget forSubscriptions() {
        return new MemoryBudget(2 * clientBytes);
    }

    /// Creates the budgets of the internal listener.
    ListenerMemoryBudgets forNodes() {
        return new ListenerMemoryBudgets(
                new MemoryBudget(forwardedBytes),
                new MemoryBudget(forwardedBytes),
                new FetchMemoryLimiter(2 * forwardedBytes),
                new ResponseMemoryLimiter(2 * forwardedBytes, StreamTimer::nowMs));
    }
}
