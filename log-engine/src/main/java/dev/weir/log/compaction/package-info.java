// SPDX-License-Identifier: Apache-2.0

/// Log compaction: rewrites sealed segments so that only the latest record of each key remains, and
/// replaces the old segments in a crash-safe way.
///
/// [dev.weir.log.compaction.CompactionTask] runs one pass concurrently with appends and reads, and
/// writes each [dev.weir.log.compaction.CleanedSegment].
/// [dev.weir.log.compaction.CompactionCheckpoint] persists the progress and the pending swap, so
/// that a crash leaves either the old segments or the new one. This package must not depend on the
/// open log, whose writer applies each swap.
@NullMarked
package dev.weir.log.compaction;

import org.jspecify.annotations.NullMarked;
