// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.DirectoryDescription;
import dev.weir.api.v1.NodeDescription;
import dev.weir.cli.backup.RestorePlan.Action;
import dev.weir.common.config.ConfigUnit;

import java.util.List;

/// Checks that the target cluster has enough free disk space to restore a backup. The check fails
/// only if the records cannot fit, no matter which nodes receive the replicas.
final class RestoreSpaceCheck {
    private RestoreSpaceCheck() {}

    /// Checks the topics whose restore has not started, so that a restore can always be resumed.
    ///
    /// @throws BackupException if their records do not fit
    static void requireSpace(List<RestorePlan.Topic> topics, List<NodeDescription> nodes) {
        long oneReplicaBytes = 0;
        long neededBytes = 0;
        for (var topic : topics) {
            if ((topic.action() == Action.CREATE || topic.action() == Action.FILL)
                    && topic.needsDiskForAllRecords()) {
                oneReplicaBytes += topic.verified().retainedBytes();
                neededBytes += topic.verified().retainedBytes() * topic.replicationFactor();
            }
        }
        long usableBytes = 0;
        for (var node : nodes) {
            // A node stores at most one replica of each partition.
            usableBytes += Math.min(freeBytes(node), oneReplicaBytes);
        }
        if (usableBytes < neededBytes) {
            throw new BackupException(
                    "the replicas need %s, but the nodes have free disk space for only %s of them: free space, add nodes, or restore less with --exclude or --replication-factor"
                            .formatted(
                                    ConfigUnit.BYTES.format(neededBytes),
                                    ConfigUnit.BYTES.format(usableBytes)));
        }
    }

    /// Returns a node's free space, which counts as unlimited if it is unknown.
    private static long freeBytes(NodeDescription node) {
        var directories = node.getDirectoriesList();
        return directories.isEmpty()
                        || directories.stream().anyMatch(each -> each.getTotalBytes() == 0)
                ? Long.MAX_VALUE
                : directories.stream().mapToLong(DirectoryDescription::getFreeBytes).sum();
    }
}
