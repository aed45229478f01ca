// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.health.core;

import java.util.List;
import java.util.Optional;

/// The result of the health evaluation. Immutable. Whatever is unknown is empty, never zero.
///
/// @param isReady whether the next node of a rolling restart may be stopped: every node serves and
///   is reachable, every voter is in contact, every replica is in sync, and nothing is broken
/// @param title the result in one sentence
/// @param detail what still works, or what is unknown
/// @param findings first those that need an operator, then by severity
/// @param metadataOffset of the image that was evaluated
/// @param quorum empty if no active controller responded
/// @param counts empty if the evaluating node's metadata may be out of date
/// @param lag empty if some groups or partitions were not reported and no other group lags
public record ClusterHealth(
        Status status,
        boolean isReady,
        String title,
        String detail,
        List<ClusterFinding> findings,
        long metadataOffset,
        Optional<QuorumHealth> quorum,
        Optional<Counts> counts,
        Optional<Lag> lag) {

    /// The overall state of the cluster.
    public enum Status {
        /// There are no findings.
        HEALTHY,
        /// There are findings, and none is broken.
        DEGRADED,
        /// At least one finding is broken.
        UNHEALTHY,
        /// Nothing is known to be broken, but the evaluating node's metadata is out of date.
        UNKNOWN
    }

    /// Partitions and nodes that are not in order.
    ///
    /// @param offline partitions without a leader
    /// @param underMinIsr partitions that have a leader and reject writes with acks=all
    /// @param outOfSync partitions without a leader or with a replica out of sync
    public record Counts(int offline, int underMinIsr, int outOfSync, int fencedNodes) {}

    /// The lag of the consumer groups, without abandoned ones.
    ///
    /// @param maxMs the age of the oldest unread record
    /// @param growingGroups groups whose lag grew in the last minute
    public record Lag(long maxMs, int growingGroups) {}
}
