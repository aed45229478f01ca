// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.log.LogFixture.PARTITION;
import static dev.weir.log.LogFixture.batch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.journal.JournalConfig;
import dev.weir.log.repair.LogScrubber;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.segment.IndexMemoryLimit;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Tests that the heap for segments and their indexes does not grow with the stored data.
class SegmentMemoryTest {

    private static final int MAX_SEGMENTS = 10;
    private static final int LIMIT_BYTES = MAX_SEGMENTS * SegmentCountLimit.SEGMENT_HEAP_BYTES;
    private static final int MAX_ENTRIES = LIMIT_BYTES / IndexMemoryLimit.ENTRY_BYTES;
    private static final LogDirectoryConfig LIMITED =
            LogFixture.BUDGETS.withMaxSegmentHeapBytes(LIMIT_BYTES);

    private static final int BATCHES = 3_000;
    private static final LogConfig ROLL_EVERY_MS = new LogConfig(1 << 20, 1, 200);
    private static final LogConfig INDEX_EVERY_BATCH = new LogConfig(1 << 20, Long.MAX_VALUE, 1);

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, Path.of("/data"));

    @ParameterizedTest
    @CsvSource({"30000, false", "1000000, false", "30000, true", "1000000, true"})
    void indexesStayWithinTheLimitAndFindEveryBatch(int segmentBytes, boolean hasJournal) {
        var config = new LogConfig(segmentBytes, Long.MAX_VALUE, 1);
        var limits = hasJournal ? LIMITED.withJournal(new JournalConfig(512, 2_048, 40)) : LIMITED;
        List<ByteBuffer> written;
        try (var directory = fixture.open(limits, Runnable::run);
                var log = PartitionLog.open(directory, PARTITION, config, 0)) {
            written = fill(directory, log);

            assertThat(entryCount(directory)).isBetween(MAX_ENTRIES / 4L, (long) MAX_ENTRIES);
            assertReadable(log, written);
        }

        try (var directory = fixture.open(limits, Runnable::run);
                var log = PartitionLog.open(directory, PARTITION, config, 0)) {
            assertThat(entryCount(directory)).isLessThanOrEqualTo(MAX_ENTRIES);
            assertThat(log.recoveryReport().findings()).isEmpty();
            assertReadable(log, written);

            assertThat(log.truncateTo(BATCHES / 2)).isEqualTo(BATCHES / 2);
            assertReadable(log, written.subList(0, BATCHES / 2));
        }
    }

    @Test
    void logWithADownsampledIndexSurvivesACrash() {
        var directory = fixture.open(LIMITED, Runnable::run);
        var log = open(directory, 0, INDEX_EVERY_BATCH);
        var written = fill(directory, log);

        var restarted = fixture.on(disk.crashed(CrashPolicy.none())).open(LIMITED, Runnable::run);

        assertReadable(open(restarted, 0, INDEX_EVERY_BATCH), written);
        assertThat(entryCount(restarted)).isLessThanOrEqualTo(MAX_ENTRIES);
    }

    @Test
    void scrubberRepairsASegmentWithADownsampledIndex() {
        var directory = fixture.open(LIMITED, Runnable::run);
        var log = open(directory, 0, INDEX_EVERY_BATCH);
        var written = fill(directory, log);
        log.settle();
        disk.corruptCache(LogFixture.files(directory).log(0), 50_000, 0xFF);

        LogScrubber.RepairReader replica =
                (offset, _) -> Optional.of(written.get((int) offset).duplicate());
        var result = log.scrub().scan(0, new LogScrubber.Options(replica, _ -> {}, 0, 0));

        assertThat(result.repairedRanges()).isEqualTo(1);
        assertReadable(log, written);
    }

    @Test
    void readAndRepairUseTheEntriesInTheSidecar() {
        var directory = fixture.open(LIMITED.withMaxSegmentHeapBytes(1), Runnable::run);
        var log = open(directory, 0, INDEX_EVERY_BATCH);
        var written = fill(directory, log);
        log.close();
        log = open(directory, 0, INDEX_EVERY_BATCH);
        assertThat(entryCount(directory)).isLessThan(50);

        // An offset in the first batch. Only the index can show that it is corrupt.
        disk.corruptCache(LogFixture.files(directory).log(0), 7, 0x40);
        var result = log.read(100, 1, BATCHES, true);

        assertThat(((ReadResult.Batches) result).slice().buffer()).isEqualTo(written.get(100));
        assertThat(log.scrub().isCorrupt()).isFalse();
        var requested = new ArrayList<Long>();
        LogScrubber.RepairReader replica =
                (offset, _) -> {
                    requested.add(offset);
                    return Optional.of(written.get((int) offset).duplicate());
                };
        var _ = log.scrub().scan(0, new LogScrubber.Options(replica, _ -> {}, 0, 0));
        assertThat(requested).containsExactly(0L);
        assertReadable(log, written);
    }

    @Test
    void downsampledIndexSufficesIfTheSidecarIsCorruptOrDeleted() {
        var directory = fixture.open(LIMITED.withMaxSegmentHeapBytes(1), Runnable::run);
        var log = open(directory, 0, INDEX_EVERY_BATCH);
        var written = fill(directory, log);
        log.settle();
        var sidecar = LogFixture.files(directory).sidecar(0);

        for (int position = 100; position < 90_000; position += 97) {
            disk.corruptCache(sidecar, position, 0x10);
        }
        assertThat(LogFixture.batches(log, 0, 20_000)).isEqualTo(written);
        disk.delete(sidecar);
        assertThat(LogFixture.batches(log, 0, 20_000)).isEqualTo(written);

        assertThat(log.scrub().isCorrupt()).isFalse();
        assertThat(directory.failure()).isEmpty();
    }

    @Test
    void compactionContinuesAndMergesSegmentsAtTheLimit() {
        var directory = fixture.open(LIMITED.withMaxSegmentHeapBytes(1), Runnable::run);
        var config =
                new LogConfig(
                        100,
                        1,
                        200,
                        true,
                        RetentionPolicy.FOREVER,
                        new CompactionConfig(true, 0, 0, 1));
        var log = open(directory, 0, config);

        for (int i = 0; i < 20; i++) {
            log.append(batch("value", 1), 0, i);
            var _ = log.sealForCompaction(i + 1);
            var _ = LogFixture.flush(log);
            var task =
                    log.beginCompaction(Long.MAX_VALUE, i + 1, true, () -> true, _ -> {})
                            .orElseThrow();
            do {
                task.run();
            } while (log.complete(task));

            assertThat(log.segments()).hasSizeLessThanOrEqualTo(3);
        }
    }

    @Test
    void logWithTheMostSegmentsStopsRollingAndTheOthersContinue() {
        var directory = fixture.open(LIMITED, Runnable::run);
        var heavy = open(directory, 0, ROLL_EVERY_MS);
        var light = open(directory, 1, ROLL_EVERY_MS);

        appendEachMs(heavy, 100);
        appendEachMs(light, 4);

        assertThat(heavy.segmentHeapBytes()).isEqualTo(LIMIT_BYTES * 8 / 10);
        assertThat(LogFixture.batches(heavy, 0, 1_000)).hasSize(100);
        assertThat(light.segments()).hasSize(4);
    }

    @Test
    void rollingResumesWhenSegmentsAreRemoved() {
        var directory = fixture.open(LIMITED, Runnable::run);
        var first = open(directory, 0, ROLL_EVERY_MS);
        appendEachMs(first, 100);
        int maxCount = first.segments().size();

        var _ = first.truncateTo(0);
        appendEachMs(first, 100);
        assertThat(first.segments()).hasSize(maxCount);

        first.close();
        var second = open(directory, 1, ROLL_EVERY_MS);
        appendEachMs(second, 100);
        assertThat(second.segments()).hasSize(maxCount);
    }

    private static PartitionLog open(LogDirectory directory, int partition, LogConfig config) {
        var id = new TopicIdPartition(PARTITION.topicId(), PARTITION.partition() + partition);
        return PartitionLog.open(directory, id, config, 0);
    }

    private static void appendEachMs(PartitionLog log, int count) {
        for (int i = 0; i < count; i++) {
            log.append(batch("value", 1), 0, i);
        }
    }

    /// Appends and flushes batches of one record, whose timestamp is its offset.
    private static List<ByteBuffer> fill(LogDirectory directory, PartitionLog log) {
        var written = new ArrayList<ByteBuffer>();
        for (int i = 0; i < BATCHES; i++) {
            var batch = batch("value-" + i, 1, i);
            log.append(batch, 0, 0);
            written.add(batch);
            if (i % 5 == 4) {
                var ticket = log.beginFlush().orElseThrow();
                directory.journalFlush(List.of(ticket)).forEach(Runnable::run);
                assertThat(log.complete(ticket)).isInstanceOf(FlushResult.Durable.class);
            }
        }
        return written;
    }

    private static void assertReadable(PartitionLog log, List<ByteBuffer> written) {
        assertThat(LogFixture.batches(log, 0, 700)).isEqualTo(written);
        for (int i = 0; i < written.size(); i += 97) {
            assertThat(log.offsetForTimestamp(i, 0, Long.MAX_VALUE).orElseThrow().offset())
                    .isEqualTo(i);
        }
    }

    private static long entryCount(LogDirectory directory) {
        return LogFixture.files(directory).context().indexMemory().entryCount();
    }
}
