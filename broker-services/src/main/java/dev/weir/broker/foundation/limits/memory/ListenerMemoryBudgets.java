// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.memory;

/// The memory budgets of one listener. They are separate so that backpressure on producers does not
/// delay heartbeats and fetches, and slow consumers do not delay producers. A user of a budget
/// names the owner with [MemoryBudget#forOwner].
///
/// @param produce for produce requests
/// @param requests for all other requests
/// @param fetch for records on their way to consumers
/// @param responses for responses without records
public record ListenerMemoryBudgets(
        MemoryBudget produce,
        MemoryBudget requests,
        FetchMemoryLimiter fetch,
        ResponseMemoryLimiter responses) {}
