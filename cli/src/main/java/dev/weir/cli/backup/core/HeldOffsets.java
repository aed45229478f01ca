// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Describes why a backup still has the consumer group offsets of an earlier backup run, instead of
/// those of the latest run.
///
/// Group offsets are safe to store only once the backup has every record that was written before
/// the offsets were read. Otherwise, a restored application could skip input whose output is
/// missing from the backup. A run that cannot copy all those records, or cannot read the offsets,
/// keeps the older offsets. See [GroupOffsetSelector].
///
/// @param readAtMs the start time of the run that read the older offsets, in milliseconds since the
///   Unix epoch; 0 if the backup places all groups at the start of their partitions
/// @param failure why the latest run could not read the current offsets; null if it could
/// @param pending newer offsets that are not safe yet; a later run uses them once they are safe
/// @param aheadOf the ids of the topics for which even the older offsets may be unsafe, because the
///   backup may lack records that were written before those offsets were read; null if there are
///   none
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
