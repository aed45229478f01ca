// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.disk.Disk;

import java.util.concurrent.Executor;

/// What all segments of one data directory share.
///
/// @param disk where they are
/// @param mmapBudget mappings
/// @param preallocationBudget prepared space
/// @param background runs what nobody waits for
/// @param buffers for reads through channels
public record SegmentContext(
        Disk disk,
        MmapBudget mmapBudget,
        PreallocationBudget preallocationBudget,
        Executor background,
        ReadBufferPool buffers) {}
