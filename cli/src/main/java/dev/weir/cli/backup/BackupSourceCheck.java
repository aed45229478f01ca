// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.DescribeClusterResponse;
import dev.weir.api.v1.TimelineRelation;
import dev.weir.client.Admin;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Prevents an existing backup from being updated from a cluster that has lost its history (ADR
/// 0045).
///
/// A backup records the position in the cluster's metadata history at which it was last updated.
/// The cluster's current history must include that position. The check fails if, for example, the
/// cluster was recreated from empty disks or restored to an older state. The backup may then be the
/// last copy of the lost data.
///
/// @param root the backup directory
record BackupSourceCheck(Admin admin, ClusterRetrier retrier, String root) {

    /// How often a node that is behind the backup is asked again, in case it is merely lagging.
    private static final int MAX_POLLS = 25;

    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(200);

    /// Returns the cluster's timeline position, or null if it has none. Blocks.
    ///
    /// @param earlier the position of the backup; null if it has none
    /// @throws BackupException if the cluster's metadata does not continue that position
    @Nullable String requireDescent(@Nullable String earlier) {
        var cluster = describe(earlier == null ? "" : earlier);
        var cause =
                switch (cluster.getTimelineRelation()) {
                    // An unknown relation means the same formation, and a very old backup.
                    case TIMELINE_RELATION_DESCENDS, TIMELINE_RELATION_UNKNOWN -> "";
                    case TIMELINE_RELATION_OTHER_FORMATION ->
                            "the cluster was formed again, or is another cluster with the same id";
                    case TIMELINE_RELATION_DIVERGED ->
                            "the cluster's metadata was rolled back or recovered, and lacks changes"
                                    + " that the backup has";
                    case TIMELINE_RELATION_BEHIND ->
                            "the cluster's metadata is older than the backup, so it was rolled back"
                                    + " or the node is lagging";
                    case TIMELINE_RELATION_UNSPECIFIED, UNRECOGNIZED ->
                            earlier == null
                                    ? ""
                                    : "the cluster runs another version of Weir and cannot prove"
                                            + " that it is the backup's source";
                };
        if (!cause.isEmpty()) {
            throw new BackupException(
                    "cannot update the backup in %s: %s. The backup is intact and may be the last copy: restore it with 'weir backup restore', and back up this cluster into another directory"
                            .formatted(root, cause));
        }
        return cluster.getTimelinePosition().isEmpty() ? null : cluster.getTimelinePosition();
    }

    private DescribeClusterResponse describe(String earlier) {
        for (int polls = 1; ; polls++) {
            var cluster =
                    retrier.call("describe the cluster", () -> admin.describeTimeline(earlier));
            if (cluster.getTimelineRelation() != TimelineRelation.TIMELINE_RELATION_BEHIND
                    || polls == MAX_POLLS) {
                return cluster;
            }
            LockSupport.parkNanos(POLL_INTERVAL_NS);
        }
    }
}
