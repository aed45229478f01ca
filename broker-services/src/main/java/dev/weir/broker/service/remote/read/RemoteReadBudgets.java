// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;

/// The memory for reading tiered storage.
///
/// @param chunks direct memory for records that are cached or being downloaded
/// @param indexes heap for manifests, pages and chunk indexes
/// @param queue heap for unfinished downloads and for the reads that wait for them
public record RemoteReadBudgets(MemoryBudget chunks, MemoryBudget indexes, MemoryBudget queue) {}
