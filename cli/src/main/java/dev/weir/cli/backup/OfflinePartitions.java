// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.client.Admin;
import dev.weir.client.TopicPartition;

import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Tracks the partitions that have no leader during a backup. The backup copies the other
/// partitions first, and then waits once for all offline ones instead of once for each.
/// Thread-safe.
final class OfflinePartitions {
    static final long REFRESH_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Admin admin;
    private final ClusterRetrier retrier;
    private final AtomicLong nextRefreshNs = new AtomicLong(System.nanoTime());
    private volatile Set<TopicPartition> offline = Set.of();

    OfflinePartitions(Admin admin, ClusterRetrier retrier) {
        this.admin = admin;
        this.retrier = retrier;
    }

    boolean contains(TopicPartition partition) {
        return offline.contains(partition);
    }

    /// Reads the metadata again, unless that was done recently.
    ///
    /// @throws BackupException if the cluster does not respond
    void refresh() {
        long dueNs = nextRefreshNs.get();
        long nowNs = System.nanoTime();
        if (nowNs - dueNs < 0 || !nextRefreshNs.compareAndSet(dueNs, nowNs + REFRESH_INTERVAL_NS)) {
            return;
        }
        var image =
                retrier.call("read the metadata", () -> admin.metadata(OptionalLong.empty()))
                        .getImage();
        var found = new HashSet<TopicPartition>();
        for (var topic : image.getTopicsList()) {
            for (var partition : topic.getPartitionsList()) {
                if (!partition.hasLeader()) {
                    found.add(new TopicPartition(topic.getName(), partition.getPartition()));
                }
            }
        }
        offline = found;
    }
}
