// SPDX-License-Identifier: Apache-2.0

/// Sizes a node's memory budgets at startup. [MemoryLimits] divides the heap and the direct memory,
/// and [MappingLimit] limits the memory-mapped log segments. The package `foundation.limits.memory`
/// enforces the budgets.
@NullMarked
package dev.weir.broker.memory;

import org.jspecify.annotations.NullMarked;
