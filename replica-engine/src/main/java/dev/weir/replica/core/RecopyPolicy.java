// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.replication.ReplicaMessage;

/// Decides whether a lagging follower of a compacted partition must copy the whole log again
/// instead of continuing from its own log end offset.
///
/// For example, the leader may have removed a tombstone that the follower has not received. If the
/// follower continued, it would keep the deleted key forever.
///
/// Tombstones below the purge offset stay until the expired offsets extend beyond it, so that
/// raising it resets no in-sync replica.
final class RecopyPolicy {

    private RecopyPolicy() {}

    /// Returns whether the follower's log must be reset.
    static boolean isRequired(
            ReplicaMessage.OpenSession open,
            long leaderPurgeOffset,
            long leaderCopiedHighWatermark) {
        return mayHaveMissedTombstone(open, leaderPurgeOffset)
                || mayHaveLostSupersedingRecord(open, leaderCopiedHighWatermark);
    }

    /// A log that reaches both purge offsets has missed no tombstone. A shorter log may continue
    /// only if the two offsets are equal. It is then a copy in progress, and has no record that a
    /// removed tombstone deletes. A leader with a higher offset may lack a tombstone that the copy
    /// needs, and one with a lower offset may have records that the copy's own offset rules out.
    ///
    /// The same rule resets a log from before a salvage, which may have records that the salvaged
    /// log lacks: that log starts with a purge offset above its end.
    ///
    /// Transaction markers need no such rule. Compaction removes a marker only if the producer's
    /// next one has the same outcome; see `RedundantMarkers`.
    private static boolean mayHaveMissedTombstone(
            ReplicaMessage.OpenSession open, long leaderPurgeOffset) {
        return open.purgeOffset() != leaderPurgeOffset
                && open.fetchOffset() < Math.max(open.purgeOffset(), leaderPurgeOffset);
    }

    /// An unfinished copy of a compacted log lacks records that later ones supersede. If an unclean
    /// election or a quorum recovery loses the later ones, only one of the two logs may have the
    /// earlier ones.
    ///
    /// Reaching the copied high watermark is not enough, because the copy's source may itself have
    /// been an unfinished copy that ended there.
    private static boolean mayHaveLostSupersedingRecord(
            ReplicaMessage.OpenSession open, long leaderCopiedHighWatermark) {
        return open.copiedHighWatermark() != ReplicaMessage.OpenSession.RECONCILED
                && open.fetchOffset()
                        <= Math.max(open.copiedHighWatermark(), leaderCopiedHighWatermark);
    }
}
