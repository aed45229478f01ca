// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.quarantine;

import dev.weir.common.StableConstants;
import dev.weir.common.TopicIdPartition;

import java.nio.file.Path;
import java.util.Locale;
import java.util.OptionalLong;

/// One directory in the quarantine. It holds segments that were removed from a partition's replica
/// but may be the last copy of their records, so they are kept for an operator and not served to
/// consumers.
///
/// @param timeMs when the records were quarantined, in milliseconds since the Unix epoch; empty if
///   the directory's name does not record it
public record QuarantineEntry(
        TopicIdPartition partition, Reason reason, Path directory, OptionalLong timeMs) {

    /// Why the records are no longer part of a replica. The names appear in directory names and in
    /// the API.
    @StableConstants
    public enum Reason {
        /// A follower truncated or reset its log after an unclean election, or compaction removed a
        /// transaction whose commit marker that election may have lost.
        TRUNCATED,
        /// A follower gave up records that a restarted leader lacked, and that no replica knew to
        /// be committed, or compaction removed a transaction that such a leader aborted. Such an
        /// entry needs no attention, and expires.
        PRESUMED_UNCOMMITTED,
        /// The log was too corrupt to open, a salvage replaced it, or the journal could not be
        /// replayed into it.
        DAMAGED,
        /// The replica was removed from the node, and the other replicas may lack its records.
        REMOVED,
        /// The replica is copying the log from the leader again, or did not finish that copy.
        REPLACED,
        /// The cluster's metadata has no record of the replica.
        ORPHANED,
        /// `weir discard-history` moved the replica aside.
        DISCARDED_HISTORY;

        /// Returns the name in directory names and in the API, such as `discarded-history`.
        public String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }
}
