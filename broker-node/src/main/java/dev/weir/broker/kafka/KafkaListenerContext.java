// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.NodeReadiness;
import dev.weir.broker.foundation.limits.memory.ListenerMemoryBudgets;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.security.authn.AuthenticationService;
import dev.weir.broker.kafka.protocol.KafkaApi;

import java.util.concurrent.Executor;

/// The dependencies and limits shared by all Kafka connections of one listener.
///
/// @param state determines whether connections are accepted
/// @param memory the listener's memory budgets
/// @param buffers is charged for what was read from a connection before reading was paused
/// @param slowRequests takes over the Produce requests of clients that arrive slowly
/// @param quotas throttles produce and fetch requests
/// @param workers a bounded pool for CPU-intensive work
/// @param admin a bounded pool for work that may block
/// @param maxFrameBytes the maximum number of bytes buffered for one request
/// @param isInternal whether the peers are other nodes that forward their clients' requests
public record KafkaListenerContext(
        NodeReadiness state,
        AuthenticationService authentication,
        ListenerMemoryBudgets memory,
        MemoryBudget buffers,
        MemoryBudget slowRequests,
        QuotaEnforcer quotas,
        Executor workers,
        Executor admin,
        NodeMetrics metrics,
        int maxFrameBytes,
        boolean isInternal) {

    /// Returns the budget for requests with this API key.
    MemoryBudget budget(short apiKey) {
        return apiKey == KafkaApi.PRODUCE.key() ? memory.produce() : memory.requests();
    }

    /// Adds `delta` to the metric of the clients' Kafka connections.
    void addConnections(int delta) {
        if (!isInternal) {
            metrics.kafkaConnections(delta);
        }
    }
}
