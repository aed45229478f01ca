// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

import dev.weir.common.RemoteLogState;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.segment.SegmentInfo;

import java.util.List;

/// An immutable snapshot of a leader's local log and of the remote log that it has applied.
///
/// @param divergesFromRemote whether the local log ends below the remote log, or has other records
///   at its offsets; nothing may be uploaded then
/// @param uncleanEpoch the last leader epoch that began with an unclean election, or 0
/// @param localStartOffset the first offset in the local log, whether or not it is deleted
/// @param deletedEndOffset the end of the records deleted on request, exclusive
/// @param lastStableOffset the end of the records that may be uploaded, exclusive
/// @param logEndOffset the end of the local log, exclusive
/// @param epochs the leader epochs of the local log, including those of its gaps
/// @param segments the local segments, lowest first; the first ones may be below the local start
public record TierStatus(
        int leaderEpoch,
        RemoteLogState remote,
        boolean divergesFromRemote,
        int uncleanEpoch,
        long localStartOffset,
        long deletedEndOffset,
        long lastStableOffset,
        long logEndOffset,
        LeaderEpochHistory epochs,
        List<SegmentInfo> segments) {}
