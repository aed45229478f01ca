// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

import java.util.Optional;

/// Asks a partition's leader which records a share group has to deliver next.
///
/// @param start present if the group has no position yet. The leader then only looks up this
///   offset, and reports no records
/// @param offset the first offset to examine; ignored if `start` is present
/// @param leaderEpoch the epoch of the leader that reported `offset`, or -1 after a reset. A leader
///   with another epoch responds without waiting
/// @param log the log that `offset` refers to
/// @param maxRecords the scan ends with the batch that reaches this count, or at
///   [ShareLimits#MAX_RECORDS]; 0 only validates the position
/// @param maxWaitMs how long to wait at the end of the log; at most [ShareLimits#MAX_WAIT_MS]
/// @param filter the group's filter expression, or empty
public record ScanQuery(
        TopicIdPartition partition,
        Optional<OffsetQuery> start,
        long offset,
        int leaderEpoch,
        LogVersion log,
        int maxRecords,
        int maxWaitMs,
        IsolationLevel isolation,
        boolean hashesKeys,
        String filter) {}
