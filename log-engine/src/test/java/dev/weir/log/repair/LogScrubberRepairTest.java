// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.repair;

import static dev.weir.log.LogFixture.PARTITION;
import static dev.weir.log.recovery.RecoveryFixture.DIRECTORY;
import static dev.weir.log.recovery.RecoveryMode.KEEP_ALL;
import static dev.weir.record.RecordBatchFormat.CRC_POSITION;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LogConfig;
import dev.weir.log.LogDirectory;
import dev.weir.log.LogFixture;
import dev.weir.log.PartitionLog;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.producer.AbortedIndex;
import dev.weir.log.recovery.RecoveryFixture;
import dev.weir.log.segment.SegmentList;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatch;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/// Tests edge cases of [LogScrubber], which repairs corrupt batches by overwriting them with an
/// intact copy. The tests cover repairs that must be refused or postponed, and the files in which
/// the overwritten bytes are saved. The test segments have an index entry at every third batch.
class LogScrubberRepairTest {

    private static final int BATCHES = 200;
    private static final int BATCH_BYTES = LogFixture.batch("000", 1).remaining();
    private static final LogConfig CONFIG = new LogConfig(1 << 20, 1 << 30, 3 * BATCH_BYTES);
    private static final long WEEK_MS = 7L * 24 * 60 * 60 * 1_000;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, DIRECTORY);
    private final LogDirectory directory = fixture.open();
    private final Path segment = LogFixture.files(directory).log(0);
    private PartitionLog log = open();
    private List<ByteBuffer> written = List.of();
    private LogScrubber.RepairReader replica = this::readWritten;
    private IntConsumer throttle = _ -> {};
    private long startOffset;
    private long nowMs = 2 * WEEK_MS;

    private PartitionLog open() {
        return PartitionLog.open(directory, PARTITION, CONFIG, 0);
    }

    private Optional<ByteBuffer> readWritten(long offset, int maxBytes) {
        return Optional.of(written.get((int) offset));
    }

    private void writeActive(int count) {
        for (int i = 0; i < count; i++) {
            log.append(LogFixture.batch("%03d".formatted(i), 1), 0, 0);
        }
        LogFixture.flush(log);
        directory.checkpoint();
        written = LogFixture.batches(log, 0, 1_000);
    }

    private void writeSealed(int count) {
        writeActive(count);
        log.close();
        log = open();
    }

    private void corruptValue(int batch) {
        assertThat(disk.corrupt(segment, (batch + 1) * BATCH_BYTES - 2, 1)).isTrue();
    }

    private LogScrubber.ScanResult scan() {
        return log.scrub().scan(0, new LogScrubber.Options(replica, throttle, startOffset, nowMs));
    }

    private void assertNotRepaired() {
        scan();
        assertThat(log.scrub().isCorrupt()).isTrue();
        assertThat(directory.failure()).isEmpty();
    }

    private void assertRepaired() {
        assertThat(scan().repairedRanges()).isPositive();
        assertThat(log.scrub().isCorrupt()).isFalse();
        assertThat(LogFixture.batches(log, startOffset, 1_000))
                .isEqualTo(written.subList((int) startOffset, written.size()));
    }

    private List<String> savedFiles() {
        return disk.list(fixture.partitionPath()).stream()
                .map(path -> path.getFileName().toString())
                .filter(name -> name.endsWith(".damaged"))
                .toList();
    }

    // ---- copies from other replicas

    @Test
    void ignoresCopyThatIsInvalidMisplacedOrTooLarge() {
        writeSealed(9);
        corruptValue(4);
        var tooLarge = LogFixture.copy(LogFixture.batch("large", 100));
        RecordBatch.stamp(tooLarge, 0, 3, 0);
        long operations = disk.operations();

        for (var copy :
                List.of(ByteBuffer.allocate(100), written.get(0), written.get(8), tooLarge)) {
            replica = (_, _) -> Optional.of(copy);
            assertNotRepaired();
        }

        assertThat(disk.operations()).as("writes").isEqualTo(operations);
    }

    @Test
    void ignoresCopyThatFillsTheRangeWithFewerBatches() {
        writeSealed(9);
        corruptValue(4);
        var filling =
                IntStream.range(0, 3 * BATCH_BYTES)
                        .mapToObj(length -> LogFixture.batch("x".repeat(length), 1))
                        .filter(batch -> batch.remaining() == 3 * BATCH_BYTES)
                        .map(LogFixture::copy)
                        .findFirst()
                        .orElseThrow();
        RecordBatch.stamp(filling, 0, 3, 0);
        replica = (_, _) -> Optional.of(filling);

        assertNotRepaired();
    }

    @Test
    void neverChangesTheChecksumsOfAnActiveSegment() {
        writeActive(9);
        var other = LogFixture.copy(LogFixture.batch("xyz", 1));
        RecordBatch.stamp(other, 0, 4, 0);
        // The stored CRC is that of the other batch, so only the index tells them apart.
        try (var file = disk.open(segment)) {
            file.write(4L * BATCH_BYTES + CRC_POSITION, other.slice(CRC_POSITION, Integer.BYTES));
        }
        replica = (offset, max) -> offset == 4 ? Optional.of(other) : readWritten(offset, max);

        assertNotRepaired();
    }

    @Test
    void reportsRepairThatTheDiskDidNotStore() {
        writeSealed(9);
        corruptValue(4);
        disk.observe(
                operation -> {
                    if (operation.kind() == DiskOperation.Kind.FLUSH
                            && operation.path().equals(segment)) {
                        corruptValue(4);
                    }
                });

        assertNotRepaired();
    }

    // ---- the segment

    @Test
    void verifiesBatchThatIsLargerThanTheReadBuffer() {
        log.append(LogFixture.batch("x".repeat(300_000), 1), 0, 0);
        writeSealed(0);
        assertThat(disk.corrupt(segment, 299_000, 1)).isTrue();

        assertRepaired();
    }

    @Test
    void restoresLostEndOfFileOnlyIfNoHoleRemains() {
        writeSealed(9);
        try (var file = disk.open(segment)) {
            file.trimTo(0);
        }

        startOffset = 2;
        assertNotRepaired();
        startOffset = 0;
        assertRepaired();
    }

    @Test
    void truncationDuringAScanEndsIt() {
        writeSealed(BATCHES);
        corruptValue(BATCHES - 20);
        var isFirstRead = new AtomicBoolean(true);
        throttle =
                _ -> {
                    if (isFirstRead.getAndSet(false)) {
                        log.truncateTo(6);
                    }
                };

        assertThat(scan().corruptRanges()).isZero();
        assertThat(LogFixture.batches(log, 0, 1_000)).isEqualTo(written.subList(0, 6));
    }

    @Test
    void skipsSegmentThatWasRemoved() {
        var files = new RecoveryFixture();
        files.writeSealed(0, RecoveryFixture.batches(0, 1));
        var segments = new SegmentList(files.recover(2, KEEP_ALL).segments());
        var scrubber = new LogScrubber(files.files, () -> segments, () -> AbortedIndex.EMPTY);
        var options = new LogScrubber.Options(replica, throttle, 0, 0);
        assertThat(scrubber.scan(0, options).scannedBytes()).isPositive();

        segments.all().getFirst().retire(Optional.empty());

        assertThat(scrubber.scan(0, options).scannedBytes()).isZero();
        assertThat(scrubber.scan(7, options).scannedBytes()).isZero();
    }

    // ---- unreadable pages, which can only be written as a whole

    @Test
    void overwritesDeletedRecordsThatShareAnUnreadablePage() {
        writeSealed(BATCHES);
        disk.makeUnreadable(segment, DiskFile.PAGE_BYTES);
        startOffset = 3L * (DiskFile.PAGE_BYTES / (3 * BATCH_BYTES) + 1);

        assertRepaired();
    }

    @Test
    void repairsEachUnreadablePageForWhichThereIsACopy() {
        writeSealed(BATCHES);
        disk.makeUnreadable(segment, 0);
        disk.makeUnreadable(segment, 2 * DiskFile.PAGE_BYTES);
        replica = (offset, max) -> offset < 100 ? Optional.empty() : readWritten(offset, max);
        assertThat(scan().repairedRanges()).isOne();
        assertThat(log.scrub().isCorrupt()).isTrue();

        disk.makeUnreadable(segment, 2 * DiskFile.PAGE_BYTES);
        replica = this::readWritten;
        assertRepaired();
    }

    @Test
    void doesNotOverwriteUnreadablePageThatAppendsStillUse() {
        writeActive(9);
        disk.makeUnreadable(segment, 0);

        assertNotRepaired();
    }

    @Test
    void pageThatFailsDuringAScanIsRepairedByTheNextOne() {
        writeSealed(BATCHES);
        corruptValue(BATCHES - 20);
        // The scan reads the whole segment, and then each range again.
        long failAfterBytes = log.sizeBytes() + DiskFile.PAGE_BYTES;
        var readBytes = new AtomicLong();
        throttle =
                bytes -> {
                    long before = readBytes.getAndAdd(bytes);
                    if (before <= failAfterBytes && before + bytes > failAfterBytes) {
                        disk.makeUnreadable(segment, DiskFile.PAGE_BYTES);
                    }
                };

        assertNotRepaired();
        assertRepaired();
    }

    // ---- saved bytes

    @Test
    void savesTheBytesOfAtMostSixteenRepairs() {
        writeSealed(9);
        for (int repair = 0; repair < 40; repair++) {
            // Every second repair would use the name of the previous one's file.
            nowMs += repair % 2;
            corruptValue(4);
            assertRepaired();
        }

        assertThat(savedFiles()).hasSize(16);
    }

    @Test
    void deletesOnlyItsOwnFilesAfterAWeek() {
        writeSealed(9);
        var kept = List.of("0." + WEEK_MS + ".damaged", "notes.damaged");
        for (var name : List.of(kept.get(0), kept.get(1), "0." + (WEEK_MS - 1) + ".damaged")) {
            disk.create(fixture.partitionPath().resolve(name)).close();
        }
        corruptValue(4);

        assertRepaired();

        assertThat(savedFiles()).hasSize(3).containsAll(kept);
    }

    @Test
    void repairsAlthoughTheDiskHasNoSpaceToSaveTheBytes() {
        writeSealed(9);
        corruptValue(4);
        disk.limitTo(0);

        assertRepaired();
    }
}
