// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.Heartbeat;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.UUID;
import java.util.function.IntUnaryOperator;

/// Tests which partitions a broker's heartbeat reports to the controller as recently written.
class RecentWritesTest {
    private final RecentWrites writes = new RecentWrites();

    @Test
    void reportsAPartitionForALimitedTimeAfterItsLogHasGrown() {
        assertThat(report(0, 2, _ -> 7)).isEmpty();
        assertThat(report(1, 2, i -> 7 + i)).containsExactly(1);
        assertThat(report(1 + RecentWrites.WINDOW_MS, 2, i -> 7 + i)).containsExactly(1);
        assertThat(report(2 + RecentWrites.WINDOW_MS, 2, i -> 7 + i)).isEmpty();
    }

    @Test
    void prefersTheLatestWritesIfThereAreTooMany() {
        report(0, 1_000, _ -> 0);
        report(1, 1_000, _ -> 1);

        assertThat(report(2, 1_000, i -> i == 999 ? 2 : 1))
                .hasSize(Heartbeat.MAX_WRITTEN_PARTITIONS)
                .contains(999);
        assertThat(report(3, 1, _ -> 1)).containsExactly(0);
    }

    private List<Integer> report(long nowMs, int partitions, IntUnaryOperator logEnd) {
        for (int i = 0; i < partitions; i++) {
            writes.sample(new TopicIdPartition(new UUID(1, 1), i), logEnd.applyAsInt(i), nowMs);
        }
        return writes.report(nowMs).stream().map(TopicIdPartition::partition).toList();
    }
}
