// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.replication.ReplicaMessage;

/// Decides whether a lagging follower of a compacted partition must copy the whole log again
/// instead of continuing from its own log end offset.
///
/// For example, the leader may have removed a tombstone that the follower has not received. If the
/// follower continued, it would keep the deleted key forever.
///
/// To detect this, each log has a *purge offset*, below which tombstones may have been removed.
/// Compaction raises the offset durably before it removes a tombstone. After a reset, a follower
/// adopts the leader's purge offset. When a follower opens a session, the end of its log is
/// compared with the purge offsets of both logs; see [#mayHaveMissedTombstone].
///
/// A reset moves the follower's log to the quarantine, where it stays until the follower has copied
/// that range of offsets again. [FollowerSessionManager] postpones the reset while the follower is
/// in the ISR, or while the leader's own log is known to be corrupt.
///
/// A log also raises its purge offset in three other situations:
///
/// - In a salvage, because the rebuilt log can lack records that other replicas still have; see
///   `LogRebuilder`.
/// - Before a compacted log with gaps in its offsets truncates committed records. Suppose that a
///   follower must truncate a key's latest record, and has already compacted away the previous one.
///   The follower would have no value for the key, while the leader serves the previous one. The
///   follower therefore raises its own purge offset above its end, which makes the leader reset it.
/// - If it has lost the `compaction` file, which stores the purge offset. The end of the last gap
///   in its offsets then serves as a substitute; see `OffsetGaps`. Gaps lie below the high
///   watermark, so no in-sync replica is reset.
///
/// An unclean election can also invalidate an unfinished copy of a compacted log. Suppose that a
/// key was written at offsets 10 and 90, and the leader has compacted offset 10 away. A follower
/// that has copied up to offset 50 has neither record. If an unclean election now loses offset 90,
/// the follower never gets a value for the key, although the new leader may still have offset 10.
///
/// To detect this case, a follower watches for gaps that compaction has left in the offsets that it
/// copies. At each gap, it stores the leader's current high watermark as its *copied high
/// watermark*. Each record missing from the gap was superseded by a newer record below the copied
/// high watermark. Once the follower's log ends above that watermark, it therefore contains those
/// newer records.
///
/// After an unclean election, the new leader checks each follower that was in neither the ISR nor
/// the ELR. It resets the follower unless the follower's log ends above the follower's copied high
/// watermark. The leader's own log may be an unfinished copy too, so the follower's log must also
/// end above the leader's copied high watermark. A quorum recovery triggers the same check for
/// every follower, because the recovered ISR may be outdated.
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
