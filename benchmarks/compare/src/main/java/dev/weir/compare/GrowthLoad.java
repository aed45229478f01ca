// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.util.List;
import java.util.Locale;

/// A workload of the `growth` benchmark. Each increases one kind of cluster state, such as the
/// number of partitions, and is measured at three sizes by default.
enum GrowthLoad {
    /// Open connections to one node.
    CONNECTIONS(500, 2_000, 8_000),
    /// Producer ids that have each written one record.
    PRODUCERS(2_000, 10_000, 50_000),
    /// Transactional ids that are initialized.
    TRANSACTIONAL_IDS(1_000, 5_000, 20_000),
    /// Groups with 100 committed offsets each.
    GROUPS(200, 1_000, 4_000),
    /// Topics with three partitions, each of which has accepted a write.
    TOPICS(30, 300, 1_900),
    /// Keys that are written twice to one partition, which is then compacted.
    KEYS(3_000_000, 6_000_000, 20_000_000),
    /// Keys of a compacted partition that receives 30,000 random updates per second.
    UPDATES(200_000, 1_000_000, 5_000_000),
    /// Partitions that are idle for half a minute, without the bystander.
    IDLE(3, 600, 6_000),
    /// Partitions that are idle when a node other than the controller is killed.
    FAILOVER(3, 600, 6_000),
    /// Partitions that are idle when the controller's node is killed.
    CONTROLLER_FAILOVER(3, 600, 6_000),
    /// Partitions that share 1,000 records per second when a node other than the controller is
    /// killed.
    BUSY_FAILOVER(3, 600, 6_000),
    /// Partitions of a single node that is killed and started, until one of them accepts a write.
    RESTART(1, 1_000, 10_000),
    /// Megabytes that a consumer reads from a cold page cache.
    REPLAY(250, 1_000, 4_000);

    private final List<Integer> sizes;

    GrowthLoad(int small, int medium, int large) {
        sizes = List.of(small, medium, large);
    }

    List<Integer> sizes() {
        return sizes;
    }

    int nodes() {
        return this == RESTART ? 1 : BenchmarkClusterOptions.NODES;
    }

    boolean killsNode() {
        return this == FAILOVER
                || this == CONTROLLER_FAILOVER
                || this == BUSY_FAILOVER
                || this == RESTART;
    }

    boolean hasBystander() {
        return this != IDLE && this != RESTART;
    }

    /// Returns the producer's `batch.size`, which is Kafka's default except for bulk loads.
    int batchBytes() {
        return this == KEYS || this == UPDATES || this == REPLAY ? 256 << 10 : 16 << 10;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
