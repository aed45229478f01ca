// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.common.limits.ResourceOwner;

/// The memory budgets that limit open gRPC calls, and the request bytes that have arrived but have
/// not reached a handler yet. Connections that use the Kafka protocol also count against `buffers`
/// and `connections`.
///
/// @param buffers the budget for the bytes that streams have received within their initial
///   flow-control window
/// @param windows the budget from which a stream reserves memory to enlarge its flow-control window
///   beyond the initial size
/// @param messages the budget for incomplete messages that are larger than their call's window
/// @param connections the budget for the state of connections and calls on the heap
public record GrpcReceiveBudgets(
        MemoryBudget buffers,
        MemoryBudget windows,
        MemoryBudget messages,
        MemoryBudget connections) {

    GrpcReceiveBudgets forOwner(ResourceOwner owner) {
        return new GrpcReceiveBudgets(
                buffers.forOwner(owner),
                windows.forOwner(owner),
                messages.forOwner(owner),
                connections.forOwner(owner));
    }
}
