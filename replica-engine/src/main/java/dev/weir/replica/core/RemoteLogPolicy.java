// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.RemoteLogState;

/// Decides how a replica's local log relates to the part of its partition that is in remote
/// storage, and in particular whether a new leader can continue that remote log.
///
/// Only committed records are uploaded, so a cleanly elected leader always continues the remote
/// log. After an unclean election or a restore, the leader may end below the remote log, or have
/// other records at its offsets. The remote log then takes precedence.
///
/// A log that restarts at the remote end knows only the last remote leader epoch. It reports the
/// last remote offset as the end of every earlier epoch.
final class RemoteLogPolicy {

    private RemoteLogPolicy() {}

    /// Returns whether a log lacks the last remote record although it starts at or below it. As
    /// between replicas, two logs with the same leader epoch at an offset are equal up to there.
    ///
    /// @param logEnd the log end offset, exclusive
    static boolean diverges(RemoteLogState remote, ReplicaLogView log, long logEnd) {
        if (remote.isEmpty() || log.logStartOffset() >= remote.endOffset()) {
            return false;
        }
        // A salvaged log may not know the epoch of the offsets before its first batch.
        int epoch = log.epochs().epochAt(remote.endOffset() - 1).orElse(remote.lastLeaderEpoch());
        return logEnd < remote.endOffset()
                || (remote.lastLeaderEpoch() >= 0 && epoch != remote.lastLeaderEpoch());
    }

    /// Returns whether a new leader must restart its log at the remote end. It cannot once it has
    /// written in its epoch, because it would give other records the same epoch and offsets.
    static boolean requiresReset(
            RemoteLogState remote, ReplicaLogView log, long logEnd, int leaderEpoch) {
        return diverges(remote, log, logEnd)
                && log.latestEpoch() < leaderEpoch
                && remote.lastLeaderEpoch() <= leaderEpoch;
    }

    /// Returns the highest offset, exclusive, that a deletion boundary can hide.
    ///
    /// A log that was reset to the remote end does not know where its earlier epochs began. A
    /// leader that has uploaded in a later epoch than the deletion's did, and has set the remote
    /// start.
    static long deletionLimit(RemoteLogState remote, DeletionBoundary deletion) {
        return !remote.isEmpty() && remote.lastLeaderEpoch() > deletion.leaderEpoch()
                ? remote.startOffset()
                : Long.MAX_VALUE;
    }
}
