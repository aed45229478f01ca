// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.log.LogFixture.batch;
import static dev.weir.log.LogFixture.batches;
import static dev.weir.log.LogFixture.flush;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.ReservedSpaceDisk;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/// Tests advancing the log start offset and deleting the segments below it.
class LogStartOffsetTest {

    private static final int BATCHES = 40;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, Path.of("/data"));
    private LogDirectory directory = fixture.open();
    private PartitionLog log = LogFixture.log(directory);

    private void fill() {
        for (var i = 0; i < BATCHES; i++) {
            log.append(batch("x".repeat(100), 1), 0, 0);
        }
        flush(log);
    }

    private void checkpointLogStart() {
        var start = log.beginLogStartCheckpoint().orElseThrow();
        start.run();
        log.complete(start);
    }

    private void deleteExpired() {
        while (log.deleteExpiredSegments()) {
            // Each call deletes only a few segments.
        }
    }

    private long logFiles() {
        return disk.list(fixture.partitionPath()).stream()
                .filter(path -> path.toString().endsWith(".log"))
                .count();
    }

    @Test
    void deletesSegmentsOnlyAfterLogStartIsCheckpointed() {
        fill();
        var segments = log.segments();
        var start = segments.get(3).baseOffset();

        log.advanceLogStart(start);
        deleteExpired();
        assertThat(logFiles())
                .as("before the log start offset is checkpointed")
                .isEqualTo(segments.size());
        checkpointLogStart();
        deleteExpired();

        assertThat(log.segments()).isEqualTo(segments.subList(3, segments.size()));
        assertThat(logFiles()).isEqualTo(segments.size() - 3);
        assertThat(batches(log, start, 500)).hasSize((int) (BATCHES - start));
        assertThat(log.read(start - 1, 500, BATCHES, true))
                .isEqualTo(new ReadResult.OutOfRange(start, BATCHES));
        assertThat(log.beginLogStartCheckpoint()).isEmpty();
    }

    @Test
    void restartKeepsLogStartAndDeletesOlderSegments() {
        fill();
        var start = log.segments().get(2).baseOffset();
        log.advanceLogStart(start);
        checkpointLogStart();

        var crashed = fixture.on(disk.crashed(CrashPolicy.none()));
        log = LogFixture.log(crashed.open());

        assertThat(log.logStartOffset()).isEqualTo(start);
        assertThat(log.segments().getFirst().baseOffset()).isEqualTo(start);
        assertThat(batches(log, start, 500)).hasSize((int) (BATCHES - start));
    }

    @Test
    void readsLogStartFileThatHasASecondValue() {
        fill();
        log.close();
        new CheckpointFile(disk, fixture.partitionPath(), "log-start", "STRT", 1)
                .write(ByteBuffer.allocate(2 * Long.BYTES).putLong(10).putLong(7).array());

        assertThat(LogFixture.log(directory).logStartOffset()).isEqualTo(10);
    }

    @Test
    void fullyDeletedLogResumesAtEndOffset() {
        fill();
        log.advanceLogStart(BATCHES);
        checkpointLogStart();
        deleteExpired();

        assertThat(log.segments()).isEmpty();
        assertThat(log.append(batch("y", 1), 0, 0).baseOffset()).isEqualTo(BATCHES);
        flush(log);
        log.close();
        directory.close();
        directory = fixture.open();
        log = LogFixture.log(directory);

        assertThat(log.logStartOffset()).isEqualTo(BATCHES);
        assertThat(batches(log, BATCHES, 500)).hasSize(1);
    }

    @Test
    void keepsUnflushedSegment() {
        fill();
        log.append(batch("new", 1), 0, 0);
        log.advanceLogStart(log.logEndOffset());
        checkpointLogStart();
        deleteExpired();

        assertThat(log.segments()).hasSize(1);
        flush(log);
        deleteExpired();
        assertThat(log.segments()).isEmpty();
    }

    @Test
    void readerKeepsSliceOfDeletedSegment() {
        fill();
        var result = log.read(0, 500, BATCHES, true);
        assertThat(result).isInstanceOf(ReadResult.Batches.class);
        var slice = ((ReadResult.Batches) result).slice();
        var before = LogFixture.copy(slice.buffer());

        log.advanceLogStart(BATCHES);
        checkpointLogStart();
        deleteExpired();

        assertThat(slice.buffer()).isEqualTo(before);
        slice.release();
    }

    @Test
    void deletionFreesSpaceOnFullDisk() {
        var small = new SimulatedDisk();
        small.limitTo(256 << 10);
        var reservedDisk =
                new ReservedSpaceDisk(
                        small, 128 << 10, SegmentFileNames.LOG, SegmentFileNames.PREALLOCATED);
        log = LogFixture.log(LogFixture.formatted(reservedDisk, Path.of("/data")).open());
        assertThatThrownBy(
                        () -> {
                            while (true) {
                                log.append(batch("x".repeat(500), 1), 0, 0);
                            }
                        })
                .isInstanceOf(LogException.DiskFullException.class);
        assertThat(flush(log)).isEqualTo(new FlushResult.Durable(log.logEndOffset()));

        log.advanceLogStart(log.logEndOffset());
        checkpointLogStart();
        deleteExpired();

        log.append(batch("again", 1), 0, 0);
        assertThat(flush(log)).isEqualTo(new FlushResult.Durable(log.logEndOffset()));
    }

    @Test
    void rejectsLogStartAboveEndOffset() {
        fill();

        assertThatThrownBy(() -> log.advanceLogStart(BATCHES + 1))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void resetDiscardsPendingLogStartCheckpoint() {
        fill();
        log.advanceLogStart(20);
        var start = log.beginLogStartCheckpoint().orElseThrow();
        log.resetTo(5, LeaderEpochHistory.empty(), new ProducerStates(10, 5));
        start.run();
        log.complete(start);

        log = LogFixture.log(fixture.on(disk.crashed(CrashPolicy.none())).open());
        assertThat(log.logStartOffset()).isEqualTo(5);
    }
}
