// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.limits.ListenerMemory;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.NodeReadiness;
import dev.weir.broker.metrics.NodeMetrics;
import dev.weir.kafka.KafkaApi;

import java.util.concurrent.Executor;

/// What all connections share.
///
/// @param state whether the node takes requests
/// @param memory the budgets of the listener
/// @param workers for what takes long; bounded
/// @param admin for what waits; bounded
/// @param metrics counts connections
/// @param maxConnections connections, those of other protocols too
/// @param maxFrameBytes largest request, in bytes
/// @param isInternal whether other nodes connect, for their clients
public record KafkaListenerContext(
        NodeReadiness state,
        ListenerMemory memory,
        Executor workers,
        Executor admin,
        NodeMetrics metrics,
        int maxConnections,
        int maxFrameBytes,
        boolean isInternal) {

    /// Returns the budget for requests with this API key.
    MemoryBudget budget(short apiKey) {
        return apiKey == KafkaApi.PRODUCE.key() ? memory.produce() : memory.requests();
    }

    /// Counts a connection that opened or closed.
    ///
    /// @return how many are open now
    int addConnections(int delta) {
        return isInternal ? metrics.nodeConnections(delta) : metrics.connections(delta);
    }
}
