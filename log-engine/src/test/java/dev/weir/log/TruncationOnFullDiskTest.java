// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.log.LogFixture.batch;
import static dev.weir.log.LogFixture.flush;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;

/// Runs out of disk space at many different points of a truncation or reset. The log must reject
/// writes until a retry completes the operation, and must be recoverable after a crash in between.
class TruncationOnFullDiskTest {

    private static final long TRUNCATION_OFFSET = 7;
    private static final long LAST_LIMIT = 12_000;
    private static final long LIMIT_STEP = 61;

    private SimulatedDisk disk = new SimulatedDisk();
    private LogFixture fixture = LogFixture.formatted(disk, Path.of("/data"));
    private PartitionLog log = LogFixture.log(fixture.open());

    /// Creates a new log with twelve durable records in two leader epochs.
    private void fill() {
        disk = new SimulatedDisk();
        fixture = LogFixture.formatted(disk, Path.of("/data"));
        var directory = fixture.open();
        log = LogFixture.log(directory);
        for (var i = 0; i < 12; i++) {
            log.append(batch("record " + i, 1), i / 6, 0);
            flush(log);
        }
        directory.checkpoint();
    }

    private static List<ByteBuffer> content(PartitionLog log) {
        return LogFixture.batches(log, log.logStartOffset(), 1 << 20);
    }

    /// Runs `truncation` with each disk capacity, retries it if the disk was full, and applies
    /// `check` before and after a power loss.
    ///
    /// @return the number of runs that failed because the disk was full
    private int truncateAtEveryLimit(
            Consumer<PartitionLog> truncation, Consumer<PartitionLog> check) {
        var rejected = 0;
        for (var limit = 0L; limit < LAST_LIMIT; limit += LIMIT_STEP) {
            fill();
            disk.limitTo(limit);
            try {
                truncation.accept(log);
            } catch (LogException.DiskFullException _) {
                rejected++;
                assertRejectsWrites();
                LogFixture.log(fixture.on(disk.crashed(CrashPolicy.none())).open());
                disk.limitTo(Long.MAX_VALUE);
                truncation.accept(log);
            }
            disk.limitTo(Long.MAX_VALUE);
            check.accept(log);
            check.accept(LogFixture.log(fixture.on(disk.crashed(CrashPolicy.none())).open()));
            log.append(batch("later", 1), 3, 0);
            flush(log);
            var end = log.logEndOffset();
            var after = LogFixture.log(fixture.on(disk.crashed(CrashPolicy.none())).open());
            assertThat(after.logEndOffset()).as("limit %d", limit).isEqualTo(end);
        }
        return rejected;
    }

    private void assertRejectsWrites() {
        assertThat(log.failure()).isEmpty();
        assertThatThrownBy(() -> log.append(batch("too early", 1), 3, 0))
                .isInstanceOf(IllegalStateException.class);
        assertThat(log.beginFlush()).isEmpty();
    }

    @Test
    void truncationCompletesOnRetry() {
        fill();
        var kept = content(log).subList(0, (int) TRUNCATION_OFFSET);

        var rejected =
                truncateAtEveryLimit(
                        each ->
                                assertThat(each.truncateTo(TRUNCATION_OFFSET))
                                        .isEqualTo(TRUNCATION_OFFSET),
                        each -> {
                            assertThat(each.logEndOffset()).isEqualTo(TRUNCATION_OFFSET);
                            assertThat(content(each)).isEqualTo(kept);
                            assertThat(each.latestEpoch()).isEqualTo(1);
                        });

        assertThat(rejected).isGreaterThan(10);
    }

    @Test
    void resetCompletesOnRetry() {
        var rejected =
                truncateAtEveryLimit(
                        each ->
                                each.resetTo(
                                        100,
                                        new LeaderEpochHistory(List.of()),
                                        new ProducerStates(10, 100)),
                        each -> {
                            assertThat(each.logStartOffset()).isEqualTo(100);
                            assertThat(each.logEndOffset()).isEqualTo(100);
                            assertThat(each.durableEndOffset()).isEqualTo(100);
                        });

        assertThat(rejected).isGreaterThan(10);
    }
}
