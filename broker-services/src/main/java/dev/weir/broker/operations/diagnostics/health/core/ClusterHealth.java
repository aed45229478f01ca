// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.common.StableConstants;

import java.util.List;
import java.util.Optional;

/// The result of evaluating the cluster's health: an overall status, the problems found, and
/// summary counts. Unknown values are empty, never zero. Immutable.
///
/// @param isReady whether the next node of a rolling restart may be stopped: every node is unfenced
///   and reachable, every voter is in contact, no partition is under-replicated, no finding is
///   `BROKEN`, and a cluster of three or more nodes has at least three voters
/// @param title a short summary of the result
/// @param detail what still works, or what is unknown
/// @param findings sorted with those that need an operator first, then by severity
/// @param notices planned operations and recommended steps; empty if the evaluating node's metadata
///   may be out of date
/// @param nodeId the evaluating node
/// @param metadataOffset the offset of the image that was evaluated
/// @param quorum empty if no active controller responded
/// @param faultTolerance empty if the evaluating node's metadata may be out of date
/// @param counts empty if the evaluating node's metadata may be out of date
/// @param lag empty if some groups or partitions were not reported and no other group lags
/// @param skips the unacknowledged skips of consumer groups that the caller may see, sorted by
///   group, topic and partition; at most as many as one request can acknowledge
/// @param skippedRecords the number of unacknowledged skipped offsets of all consumer groups; empty
///   if some groups or partitions were not reported and no other group has any
public record ClusterHealth(
        Status status,
        boolean isReady,
        String title,
        String detail,
        List<ClusterFinding> findings,
        List<ClusterNotice> notices,
        int nodeId,
        long metadataOffset,
        Optional<QuorumHealth> quorum,
        Optional<FaultTolerance> faultTolerance,
        Optional<Counts> counts,
        Optional<Lag> lag,
        List<SkippedRecords> skips,
        Optional<Long> skippedRecords) {

    /// The overall state of the cluster.
    @StableConstants
    public enum Status {
        /// There are no findings.
        HEALTHY,
        /// There are findings, but none has severity `BROKEN`.
        DEGRADED,
        /// At least one finding has severity `BROKEN`.
        UNHEALTHY,
        /// Nothing is known to be broken, but the evaluating node's metadata is out of date.
        UNKNOWN
    }

    /// The numbers of unhealthy partitions, fenced nodes and reassignments.
    ///
    /// @param offline partitions without a leader
    /// @param underMinIsr partitions that have a leader and reject writes with acks=all
    /// @param outOfSync partitions without a leader or with fewer in-sync replicas than their
    ///   replication factor
    /// @param reassigning partitions with a queued, running or blocked reassignment
    /// @param blocked the part of `reassigning` that is blocked
    public record Counts(
            int offline,
            int underMinIsr,
            int outOfSync,
            int fencedNodes,
            int reassigning,
            int blocked) {}

    /// The lag of the consumer groups, excluding abandoned ones.
    ///
    /// @param maxMs the age of the oldest unconsumed record
    /// @param growingGroups the number of groups whose lag grew in the last minute
    public record Lag(long maxMs, int growingGroups) {}
}
