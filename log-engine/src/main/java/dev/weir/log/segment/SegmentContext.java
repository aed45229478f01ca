// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.disk.Disk;

import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// The resources that all log segments of one data directory share.
///
/// @param disk the file system access
/// @param mmapBudget the limit on memory mappings
/// @param preallocationBudget the limit on preallocated space
/// @param indexMemory the limit on the heap for indexes
/// @param background runs asynchronous work, such as preallocation, unmapping and deletion
/// @param buffers the buffers for reads through file channels
/// @param appends the copies of the latest small appends
/// @param maxJournalEntryBytes the size of the largest flush that uses the journal; 0 without one
/// @param onCorruption called after a part of a log has been marked as corrupt; must not block
public record SegmentContext(
        Disk disk,
        MmapBudget mmapBudget,
        PreallocationBudget preallocationBudget,
        IndexMemoryLimit indexMemory,
        Executor background,
        ReadBufferPool buffers,
        AppendCache appends,
        int maxJournalEntryBytes,
        Consumer<TopicIdPartition> onCorruption) {}
