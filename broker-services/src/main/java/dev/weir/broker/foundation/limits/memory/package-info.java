// SPDX-License-Identifier: Apache-2.0

/// Enforces the memory budgets of requests, fetches and responses, and reports the memory that
/// topics and log segments use.
///
/// A [MemoryBudget] charges memory to the user or client that holds it. When the budget is full,
/// the one that holds the most is delayed or rejected first.
@NullMarked
package dev.weir.broker.foundation.limits.memory;

import org.jspecify.annotations.NullMarked;
