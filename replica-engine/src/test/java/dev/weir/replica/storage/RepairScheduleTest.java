// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests that a partition whose repair keeps failing does not prevent the repair of another.
class RepairScheduleTest {

    private static final long ROUND_INTERVAL_MS = 100;
    private static final long READ_TIMEOUT_MS = 10_000;
    private static final long NODE_BACKOFF_MS = 50_000;

    private final RepairSchedule schedule = new RepairSchedule();
    private long nowMs;

    @Test
    void failedRepairIsRetriedWithinFiveSecondsAndDelaysNoOther() {
        var corrupt = partitions(2);
        schedule.onFailure(corrupt.getFirst(), nowMs);

        nowMs = 2_499;
        assertThat(due(corrupt)).containsExactly(corrupt.getLast());

        nowMs = 5_000;
        assertThat(due(corrupt)).containsExactlyInAnyOrderElementsOf(corrupt);
    }

    /// One other node has the copies, and all except the last are on its hung disk. The duration of
    /// a scan determines which partition a fixed schedule would favour.
    @ParameterizedTest
    @CsvSource({"2, 0", "2, 300", "2, 5500", "3, 0", "3, 300", "3, 5500", "4, 7000"})
    void partitionIsRepairedWhileReadsOfOthersTimeOut(int count, long scanMs) {
        var corrupt = partitions(count);
        long backoffEndMs = NODE_BACKOFF_MS;
        boolean isRepaired = false;
        while (!isRepaired && nowMs < TimeUnit.MINUTES.toMillis(20)) {
            for (var partition : due(corrupt)) {
                nowMs += scanMs;
                if (nowMs >= backoffEndMs && partition.equals(corrupt.getLast())) {
                    isRepaired = true;
                } else if (nowMs >= backoffEndMs) {
                    nowMs += READ_TIMEOUT_MS;
                    backoffEndMs = nowMs + NODE_BACKOFF_MS;
                }
                schedule.onFailure(partition, nowMs);
            }
            nowMs += ROUND_INTERVAL_MS;
        }

        assertThat(isRepaired).as("repaired within 20 minutes").isTrue();
    }

    private List<TopicIdPartition> due(List<TopicIdPartition> corrupt) {
        return schedule.due(corrupt, id -> id, nowMs);
    }

    private static List<TopicIdPartition> partitions(int count) {
        return IntStream.range(0, count)
                .mapToObj(index -> new TopicIdPartition(new UUID(1, 1), index))
                .toList();
    }
}
