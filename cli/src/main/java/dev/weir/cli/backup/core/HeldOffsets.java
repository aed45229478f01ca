// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Notes that the last run of a backup kept older consumer group offsets, because it could not read
/// the current ones or could not copy all records that had been written when the current ones were
/// read. See [GroupOffsetSelector].
///
/// @param readAtMs the start of the run that read the kept offsets, in milliseconds since the Unix
///   epoch; 0 if all groups are at the start of their partitions
/// @param failure why the last run could not read the current offsets; null if it could
/// @param pending newer offsets, which a later run uses once it has copied all records that had
///   been written when they were read
/// @param aheadOf the IDs of the topics that may lack records which were written before the kept
///   offsets were read; null if there are none
public record HeldOffsets(
        long readAtMs,
        @Nullable String failure,
        @Nullable PendingOffsets pending,
        @Nullable List<String> aheadOf) {

    public HeldOffsets {
        aheadOf = aheadOf == null || aheadOf.isEmpty() ? null : List.copyOf(aheadOf);
    }

    /// Returns whether a group may have skipped input whose output this version lacks.
    boolean mayBeAheadOf(TopicBackup topic) {
        return aheadOf != null && !topic.isFormer() && aheadOf.contains(topic.id());
    }
}
