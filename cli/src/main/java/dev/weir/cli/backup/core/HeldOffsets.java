// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Records that a backup contains older consumer group offsets, because its latest run could not
/// safely store the current offsets.
///
/// Group offsets are safe to store only once the backup has every record that was written before
/// the offsets were read. Otherwise, a restored application could skip input whose output is
/// missing from the backup. A run that cannot copy all those records, or cannot read the offsets,
/// keeps the older offsets. See [GroupOffsetSelector].
///
/// @param readAtMs the start time of the run that read the older offsets, in milliseconds since the
///   Unix epoch; 0 if all groups are at the start of their partitions
/// @param failure why the last run could not read the current offsets; null if it could
/// @param pending newer offsets that are not safe yet; a later run uses them once they are safe
/// @param aheadOf the IDs of the topics whose copies may lack so many records that even the older
///   offsets are unsafe; null if there are none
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
