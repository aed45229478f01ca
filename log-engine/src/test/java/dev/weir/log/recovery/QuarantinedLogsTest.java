// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import static dev.weir.log.LogFixture.PARTITION;
import static dev.weir.log.recovery.RecoveryFixture.DIRECTORY;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests which directories count as quarantined logs, and when they are deleted.
class QuarantinedLogsTest {

    private static final long EXPIRED_MS = 2 * QuarantinedLogs.RETENTION_MS;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final QuarantinedLogs logs = new QuarantinedLogs(disk, DIRECTORY);

    QuarantinedLogsTest() {
        disk.createDirectories(DIRECTORY);
    }

    @Test
    void logsOfTheSameMillisecondGetDifferentDirectories() {
        logs.add(PARTITION, 1_000, 5);
        logs.add(PARTITION, 1_000, 7);

        assertThat(logs.pending())
                .extracting(QuarantinedLogs.PendingLog::endOffset)
                .containsExactlyInAnyOrder(5L, 7L);
    }

    @Test
    void logWithCorruptMarkerStaysPending() {
        var directory = logs.add(PARTITION, 1_000, 5);

        assertThat(disk.corrupt(directory.resolve("refill-pending"), 20, 1)).isTrue();

        assertThat(logs.pending())
                .containsExactly(new QuarantinedLogs.PendingLog(PARTITION, directory, 0));
    }

    @Test
    void lowDiskSpaceDeletesOnlyLogsThatAreNotNeeded() {
        var other = new TopicIdPartition(PARTITION.topicId(), 9);
        var needed = logs.add(PARTITION, 1_000, 5);
        logs.add(other, 2_000, 5);
        disk.limitTo(QuarantinedLogs.MIN_FREE_BYTES - 1);

        logs.deleteExpired(2_000, PARTITION::equals);

        assertThat(disk.list(DIRECTORY)).containsExactly(needed);
    }

    @Test
    void neverDeletesOrphansOrDirectoriesWithOtherNames() {
        logs.keepAsOrphan(logs.add(PARTITION, 1_000, 5));
        for (var name : List.of("notes", "notes.1", PARTITION.directoryName() + ".old")) {
            disk.createDirectories(DIRECTORY.resolve(name + ".damaged"));
        }

        logs.deleteExpired(EXPIRED_MS, _ -> false);

        assertThat(logs.pending()).isEmpty();
        assertThat(disk.list(DIRECTORY)).hasSize(4);
    }
}
