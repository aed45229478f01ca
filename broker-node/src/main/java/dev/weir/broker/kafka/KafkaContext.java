// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.ListenerMemory;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.NodeState;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.kafka.Api;

import java.util.concurrent.Executor;

/// What all connections share.
///
/// @param state whether the node takes requests
/// @param memory the budgets of the listener
/// @param workers for what takes long; bounded
/// @param admin for what waits; bounded
/// @param metrics counts connections
/// @param connectionsMax connections, those of other protocols too
/// @param frameBytesMax largest request, in bytes
/// @param isForNodes whether other nodes connect, for their clients
public record KafkaContext(
        NodeState state,
        ListenerMemory memory,
        Executor workers,
        Executor admin,
        NodeMetrics metrics,
        int connectionsMax,
        int frameBytesMax,
        boolean isForNodes) {

    /// Returns the budget for requests with this API key.
    MemoryBudget budget(short apiKey) {
        return apiKey == Api.PRODUCE.key() ? memory.produce() : memory.requests();
    }

    /// Counts a connection that opened or closed.
    ///
    /// @return how many are open now
    int connected(int change) {
        return isForNodes ? metrics.nodeConnections(change) : metrics.connections(change);
    }
}
