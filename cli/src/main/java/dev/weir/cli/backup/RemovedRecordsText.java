// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.TopicBackup;

import java.time.Instant;

/// Describes a version with removed records in the output of `weir backup`.
final class RemovedRecordsText {
    private RemovedRecordsText() {}

    /// Returns what the version has and lacks, and for how long.
    static String describe(TopicBackup version) {
        var first = Instant.ofEpochMilli(version.removals().getFirst().keptUntilMs());
        var last = Instant.ofEpochMilli(version.keptUntilMs());
        var text =
                "%s has records that were deleted from the cluster, until %s"
                        .formatted(version.label(), first);
        if (!first.equals(last)) {
            text += " for the first deletion and %s for the last".formatted(last);
        }
        return version.uncopiedOffsets() == 0
                ? text
                : text
                        + "; it lacks %,d offset(s) that were deleted before a run had copied them"
                                .formatted(version.uncopiedOffsets());
    }
}
