// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.salvage;

import dev.weir.log.epoch.LeaderEpochHistory;

import java.util.List;

/// Summarizes which offsets are still intact in a replica's log or in one of its quarantined logs.
/// The summaries of all replicas are the input to a [SalvagePlan].
///
/// @param directory the directory's name, without its path
/// @param startOffset the recorded log start offset, or 0
/// @param knownEndOffset the highest end offset that any file or checkpoint gives evidence of
/// @param epochs the recorded leader epochs, or those of the intact batches if the file is lost
/// @param intact the offsets whose batches passed their checks; ascending and disjoint
public record IntactOffsetsSummary(
        String directory,
        long startOffset,
        long knownEndOffset,
        LeaderEpochHistory epochs,
        List<OffsetRange> intact) {

    /// Copies the list.
    public IntactOffsetsSummary {
        intact = List.copyOf(intact);
    }
}
