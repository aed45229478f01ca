// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.error.LogException;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Tests a data directory with many more logs than the limit on open files.
class OpenFileLimitTest {

    private static final int MAX_OPEN_FILES = 4;
    private static final int LOGS = 30;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, Path.of("/data"));
    private final LogDirectory directory =
            fixture.open(LogFixture.BUDGETS.withMaxOpenFiles(MAX_OPEN_FILES), Runnable::run);
    private int peakOpenFiles;

    @Test
    void manyLogsStayWithinOpenFileLimit() {
        disk.observe(_ -> peakOpenFiles = Math.max(peakOpenFiles, disk.openFiles()));
        var logs = logs(directory);
        for (var round = 0; round < 3; round++) {
            for (var log : logs) {
                log.append(LogFixture.batch("r" + round, 1), 1, 0);
            }
            logs.forEach(
                    log ->
                            assertThat(LogFixture.flush(log))
                                    .isInstanceOf(FlushResult.Durable.class));
        }
        logs.forEach(log -> assertThat(LogFixture.batches(log, 0, 1)).hasSize(3));
        logs.forEach(PartitionLog::close);
        assertThat(disk.openFiles()).isZero();
        directory.close();

        var again =
                fixture.open(LogFixture.BUDGETS.withMaxOpenFiles(MAX_OPEN_FILES), Runnable::run);
        assertThat(logs(again)).allMatch(log -> log.durableEndOffset() == 3);
        assertThat(peakOpenFiles).isPositive().isLessThanOrEqualTo(MAX_OPEN_FILES);
    }

    @Test
    void flushErrorDuringEvictionIsNeverAcknowledged() {
        var logs = logs(directory);
        logs.getFirst().append(LogFixture.batch("lost", 1), 1, 0);
        disk.inject(
                operation ->
                        operation.kind() == DiskOperation.Kind.FLUSH
                                        && operation.path().toString().contains("-0/")
                                ? new DiskFault.IoError()
                                : new DiskFault.None());
        for (var log : logs.subList(1, MAX_OPEN_FILES)) {
            try {
                log.append(LogFixture.batch("x", 1), 1, 0);
            } catch (LogException.DiskFailedException _) {
                // The flush error can also surface in this append.
            }
        }
        disk.inject(_ -> new DiskFault.None());

        assertThat(LogFixture.flush(logs.getFirst())).isInstanceOf(FlushResult.Failed.class);
        assertThat(logs.getFirst().durableEndOffset()).isZero();
    }

    private static List<PartitionLog> logs(LogDirectory directory) {
        var logs = new ArrayList<PartitionLog>();
        for (var i = 0; i < LOGS; i++) {
            var id = new TopicIdPartition(new UUID(1, 2), i);
            logs.add(PartitionLog.open(directory, id, LogFixture.SMALL, 0));
        }
        return logs;
    }
}
