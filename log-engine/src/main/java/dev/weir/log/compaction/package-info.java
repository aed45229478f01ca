// SPDX-License-Identifier: Apache-2.0

/// Compaction of one log: which records go, the files without them, and how those take the old
/// ones' place so that a crash leaves the one or the other.
///
/// [dev.weir.log.compaction.CompactionTask] works on sealed segments, beside appends and readers.
/// [dev.weir.log.compaction.CompactionCheckpoint] owns what is written down. Must not see a running
/// log: that applies a swap on its own turn.
@NullMarked
package dev.weir.log.compaction;

import org.jspecify.annotations.NullMarked;
