// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.LogFixture;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;
import dev.weir.record.RecordBatches;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/// Corrupts segments on a simulated disk and checks that reads and the scrubber detect the
/// corruption, and that the scrubber repairs it from an intact replica.
class LogScrubberTest {

    private static final Path DIRECTORY = Path.of("/data");
    private static final int BATCHES = 60;
    private static final int FLIPS = 300;
    private static final long NOW_MS = 5_000;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, DIRECTORY);
    private SimulatedDisk intact = disk;

    @BeforeEach
    void writeAndClose() {
        try (var directory = fixture.open();
                var log = LogFixture.log(directory)) {
            for (var i = 0; i < BATCHES; i++) {
                log.append(LogFixture.batch("b" + i, 1 + i % 3), i / 20, 0);
            }
        }
        intact = disk.crashed(CrashPolicy.all());
    }

    @Test
    void flippedBitIsNeverServed() {
        var random = new SplittableRandom(1);
        var expected = readAll(intact);
        for (var flip = 0; flip < FLIPS; flip++) {
            var corrupt = intact.crashed(CrashPolicy.all());
            var segment = segment(corrupt, random);
            var description = flip(corrupt, segment, random);
            if (flip % 2 == 0) {
                // One flip could mask another, because the batch CRC does not cover offsets and
                // epochs.
                description += ", " + flip(corrupt, segment, random);
            }
            try (var directory = fixture.on(corrupt).open();
                    var log = LogFixture.log(directory)) {
                var offset = log.logStartOffset();
                var read = new ArrayList<ByteBuffer>();
                try {
                    for (; offset < log.logEndOffset(); offset = next(read, offset)) {
                        read.addAll(batchesAt(log, offset));
                    }
                    assertThat(read).as(description).isEqualTo(expected);
                } catch (LogException.CorruptLogException e) {
                    assertThat(read).as(description).isEqualTo(expected.subList(0, read.size()));
                    assertThat(log.scrub().isCorrupt()).as(description).isTrue();
                }
            }
        }
    }

    @Test
    void scrubRepairsCorruptSegmentsFromHealthyReplica() {
        var random = new SplittableRandom(2);
        try (var intactDirectory = fixture.on(intact).open();
                var copy = LogFixture.log(intactDirectory)) {
            for (var round = 0; round < 20; round++) {
                var corrupt = disk.crashed(CrashPolicy.all());
                for (var flips = 1 + round % 4; flips > 0; flips--) {
                    flip(corrupt, segment(corrupt, random), random);
                }
                try (var directory = fixture.on(corrupt).open();
                        var log = LogFixture.log(directory)) {
                    var result = scrubAll(log, repairReaderOf(copy));
                    assertThat(result.corruptRanges()).isPositive();
                    assertThat(result.repairedRanges()).isEqualTo(result.corruptRanges());
                    assertThat(log.scrub().isCorrupt()).isFalse();
                }
                assertThat(segments(corrupt)).isEqualTo(segments(disk));
            }
        }
    }

    @Test
    void corruptActiveSegmentIsRejectedOrRepairedAfterRestart() {
        var stopped = diskAfterProcessCrash();
        var random = new SplittableRandom(6);
        var rejected = 0;
        try (var intactDirectory = fixture.on(stopped.crashed(CrashPolicy.all())).open();
                var copy = LogFixture.log(intactDirectory)) {
            for (var flip = 0; flip < FLIPS; flip++) {
                var corrupt = stopped.crashed(CrashPolicy.all());
                var description = flip(corrupt, allSegments(corrupt).getLast(), random);
                try (var directory = fixture.on(corrupt).open();
                        var log = LogFixture.log(directory)) {
                    assertThat(log.logEndOffset()).as(description).isEqualTo(copy.logEndOffset());
                    scrubAll(log, repairReaderOf(copy));
                    assertThat(log.scrub().isCorrupt()).as(description).isFalse();
                    assertThat(LogFixture.batches(log, 0, 1_000))
                            .as(description)
                            .isEqualTo(LogFixture.batches(copy, 0, 1_000));
                } catch (LogException.CorruptLogException e) {
                    rejected++;
                }
            }
        }
        assertThat(rejected).isBetween(1, FLIPS / 4);
    }

    @Test
    void scrubRepairsEverythingFromStartOffsetWhenReplicasServeNothingBelowIt() {
        try (var intactDirectory = fixture.on(intact.crashed(CrashPolicy.all())).open();
                var copy = LogFixture.log(intactDirectory)) {
            var batches = LogFixture.batches(copy, 0, 1_000).subList(0, 6);
            for (long start = 1; start < 12; start++) {
                long startOffset = start;
                var corrupt = intact.crashed(CrashPolicy.all());
                int end = 0;
                for (var batch : batches) {
                    end += batch.remaining();
                    corrupt.corrupt(allSegments(corrupt).getFirst(), end - 1, 1);
                }
                LogScrubber.RepairReader fromStart =
                        (offset, maxBytes) ->
                                offset < startOffset
                                        ? Optional.empty()
                                        : repairReaderOf(copy).read(offset, maxBytes);
                try (var directory = fixture.on(corrupt).open();
                        var log = LogFixture.log(directory)) {
                    scrubAll(log, fromStart, start);

                    assertThat(log.scrub().isCorrupt()).as("start offset %d", start).isFalse();
                    assertThat(LogFixture.batches(log, start, 1_000))
                            .isEqualTo(LogFixture.batches(copy, start, 1_000));
                }
            }
        }
    }

    @Test
    void scrubRestoresCorruptHeaderOfDeletedBatchThatSharesChecksumWithLiveBatches() {
        try (var intactDirectory = fixture.on(intact.crashed(CrashPolicy.all())).open();
                var copy = LogFixture.log(intactDirectory)) {
            var batches = LogFixture.batches(copy, 0, 1_000);
            var at = 0;
            for (var deleted : batches.subList(0, 3)) {
                long start = RecordBatch.at(deleted, 0).nextOffset();
                int end = at + deleted.remaining();
                LogScrubber.RepairReader fromStart =
                        (offset, maxBytes) ->
                                offset < start
                                        ? Optional.empty()
                                        : repairReaderOf(copy).read(offset, maxBytes);
                var expected = LogFixture.batches(copy, start, 1_000);
                for (var i = 0; i < RecordBatchFormat.HEADER_BYTES; i++) {
                    var corrupt = intact.crashed(CrashPolicy.all());
                    try (var directory = fixture.on(corrupt).open();
                            var log = LogFixture.log(directory)) {
                        var path = allSegments(corrupt).getFirst();
                        corrupt.corrupt(path, at + i, 1 << (i + start) % Byte.SIZE);
                        // The batch's own CRC cannot help, and the next batch needs a repair too.
                        corrupt.corrupt(path, end - 1, 1);
                        corrupt.corrupt(path, end + RecordBatchFormat.CRC_POSITION, 0xff);

                        scrubAll(log, fromStart, start);

                        assertThat(log.scrub().isCorrupt()).as("byte %d", at + i).isFalse();
                        assertThat(LogFixture.batches(log, start, 1_000)).isEqualTo(expected);
                    }
                }
                at = end;
            }
        }
    }

    @Test
    void scrubRepairsTimestampThatRecoveryTookFromCorruptBatch() {
        var stopped = diskAfterProcessCrash();
        var corrupt = stopped.crashed(CrashPolicy.all());
        var segment = allSegments(corrupt).getLast();
        corrupt.corrupt(segment, RecordBatchFormat.MAX_TIMESTAMP_POSITION, 1);
        corrupt.delete(
                segment.resolveSibling(
                        segment.getFileName()
                                .toString()
                                .replace(SegmentFileNames.LOG, SegmentFileNames.SIDECAR)));
        try (var intactDirectory = fixture.on(stopped).open();
                var copy = LogFixture.log(intactDirectory);
                var directory = fixture.on(corrupt).open();
                var log = LogFixture.log(directory)) {
            scrubAll(log, repairReaderOf(copy));

            assertThat(log.scrub().isCorrupt()).isFalse();
            assertThat(log.segments().getLast().maxTimestampMs())
                    .isEqualTo(copy.segments().getLast().maxTimestampMs());
        }
    }

    @Test
    void settledActiveSegmentDataIsVerifiedAndRepaired() {
        var liveDisk = new SimulatedDisk();
        var random = new SplittableRandom(8);
        try (var intactDirectory = fixture.on(diskAfterProcessCrash()).open();
                var copy = LogFixture.log(intactDirectory);
                var directory = LogFixture.formatted(liveDisk, DIRECTORY).open();
                var log = LogFixture.log(directory)) {
            fill(log);
            var batches = LogFixture.batches(log, 0, 1_000);
            var oldBytes = log.sizeBytes();
            directory.checkpoint();
            log.append(LogFixture.batch("new", 1), 9, 0);
            for (var flip = 0; flip < FLIPS; flip++) {
                var description =
                        flip(liveDisk, allSegments(liveDisk).getFirst(), oldBytes, random);
                assertThatThrownBy(
                                () -> {
                                    for (var offset = 0; offset < copy.logEndOffset(); offset++) {
                                        batchesAt(log, offset);
                                    }
                                })
                        .as(description)
                        .isInstanceOf(LogException.CorruptLogException.class);
                assertThat(log.scrub().firstCorruptSegment()).as(description).hasValue(0);

                log.scrub()
                        .scan(0, new LogScrubber.Options(repairReaderOf(copy), _ -> {}, 0, NOW_MS));

                assertThat(log.scrub().isCorrupt()).as(description).isFalse();
                assertThat(LogFixture.batches(log, 0, 1_000))
                        .as(description)
                        .startsWith(batches.get(0));
            }
        }
    }

    private static void fill(PartitionLog log) {
        for (var i = 0; i < 10; i++) {
            log.append(LogFixture.batch("b" + i, 1 + i % 3), i / 4, 0);
        }
        LogFixture.flush(log);
    }

    /// Returns a disk with a durable active segment, as a killed process leaves it.
    private SimulatedDisk diskAfterProcessCrash() {
        var liveDisk = new SimulatedDisk();
        try (var directory = LogFixture.formatted(liveDisk, DIRECTORY).open();
                var log = LogFixture.log(directory)) {
            fill(log);
            directory.checkpoint();
            return liveDisk.crashed(CrashPolicy.all());
        }
    }

    @Test
    void scrubScansSettledPartOfActiveSegment() {
        var liveDisk = new SimulatedDisk();
        try (var intactDirectory = fixture.on(diskAfterProcessCrash()).open();
                var copy = LogFixture.log(intactDirectory);
                var directory = LogFixture.formatted(liveDisk, DIRECTORY).open();
                var log = LogFixture.log(directory)) {
            fill(log);
            assertThat(log.scrub().settledSegments()).isEmpty();
            directory.checkpoint();
            flip(
                    liveDisk,
                    allSegments(liveDisk).getFirst(),
                    log.sizeBytes(),
                    new SplittableRandom(9));

            assertThat(scrubAll(log, repairReaderOf(copy)).repairedRanges()).isEqualTo(1);
        }
    }

    @Test
    void repairsBatchWhoseChecksumWasCorruptAtRecovery() {
        var stopped = diskAfterProcessCrash();
        try (var intactDirectory = fixture.on(stopped.crashed(CrashPolicy.all())).open();
                var copy = LogFixture.log(intactDirectory)) {
            var batches = LogFixture.batches(copy, 0, 1_000);
            var at = 0;
            for (var batch : batches) {
                var corrupt = stopped.crashed(CrashPolicy.all());
                var path = allSegments(corrupt).getLast();
                assertThat(corrupt.corrupt(path, at + RecordBatchFormat.CRC_POSITION, 4)).isTrue();
                assertThat(corrupt.corrupt(path, at + RecordBatchFormat.MAX_TIMESTAMP_POSITION, 1))
                        .isTrue();
                assertThat(corrupt.corrupt(path, at + batch.remaining() - 1, 3)).isTrue();
                at += batch.remaining();
                try (var directory = fixture.on(corrupt).open();
                        var log = LogFixture.log(directory)) {
                    assertThat(scrubAll(log, repairReaderOf(copy)).repairedRanges()).isEqualTo(1);
                    assertThat(LogFixture.batches(log, 0, 1_000)).isEqualTo(batches);
                }
                // The repair persists across a restart, so no replica is needed again.
                try (var directory = fixture.on(corrupt).open();
                        var log = LogFixture.log(directory)) {
                    assertThat(scrubAll(log, LogScrubber.RepairReader.NONE).corruptRanges())
                            .isZero();
                    assertThat(log.offsetForTimestamp(2_000, 0, log.logEndOffset())).isEmpty();
                }
            }
        }
    }

    @Test
    void corruptionIsReportedButKeptWithoutReplica() {
        var corrupt = disk.crashed(CrashPolicy.all());
        flip(corrupt, segment(corrupt, new SplittableRandom(3)), new SplittableRandom(3));
        var before = segments(corrupt);
        try (var directory = fixture.on(corrupt).open();
                var log = LogFixture.log(directory)) {
            var result = scrubAll(log, LogScrubber.RepairReader.NONE);
            assertThat(result.corruptRanges()).isEqualTo(1);
            assertThat(result.repairedRanges()).isZero();
            assertThat(log.scrub().firstCorruptSegment()).isPresent();
        }
        assertThat(segments(corrupt)).isEqualTo(before);
    }

    @Test
    void ignoresCorruptionInDeletedRecords() {
        var random = new SplittableRandom(7);
        try (var intactDirectory = fixture.on(intact).open();
                var copy = LogFixture.log(intactDirectory)) {
            var repairReader = repairReaderOf(copy);
            long deletedEnd = copy.segments().get(2).baseOffset() + 3;
            LogScrubber.RepairReader undeleted =
                    (offset, maxBytes) ->
                            offset < deletedEnd
                                    ? Optional.empty()
                                    : repairReader.read(offset, maxBytes);
            for (var flip = 0; flip < 50; flip++) {
                var corrupt = disk.crashed(CrashPolicy.all());
                var description = flip(corrupt, allSegments(corrupt).get(flip % 2), random);
                try (var directory = fixture.on(corrupt).open();
                        var log = LogFixture.log(directory)) {
                    scrubAll(log, undeleted, deletedEnd);
                    assertThat(log.scrub().isCorrupt()).as(description).isFalse();
                }
            }
        }
    }

    /// The other replica lacks the last of three batches. A flip in that batch must never be
    /// accepted, not even in the fields that its CRC does not cover.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void repairsRangeWhoseLastBatchTheOtherReplicaLacks(boolean startsInRange) {
        try (var intactDirectory = fixture.on(intact).open();
                var copy = LogFixture.log(intactDirectory)) {
            var range = LogFixture.batches(copy, 0, 1_000).subList(0, 3);
            long lacksFrom = RecordBatch.at(range.get(2), 0).baseOffset();
            long startOffset = startsInRange ? RecordBatch.at(range.get(1), 0).baseOffset() : 0;
            LogScrubber.RepairReader shorter =
                    (offset, maxBytes) ->
                            offset < lacksFrom
                                            && copy.read(offset, maxBytes, lacksFrom, true)
                                                    instanceof ReadResult.Batches(var slice)
                                    ? Optional.of(slice.buffer())
                                    : Optional.empty();
            int lastPosition = range.get(0).remaining() + range.get(1).remaining();
            int endPosition = lastPosition + range.get(2).remaining();
            for (int position = lastPosition - 8; position < endPosition; position++) {
                var corrupt = disk.crashed(CrashPolicy.all());
                try (var directory = fixture.on(corrupt).open();
                        var log = LogFixture.log(directory)) {
                    assertThat(corrupt.corrupt(allSegments(corrupt).getFirst(), position, 1))
                            .isTrue();

                    var result = scrubAll(log, shorter, startOffset);

                    assertThat(result.corruptRanges()).as("byte %d", position).isOne();
                    assertThat(result.repairedRanges())
                            .as("byte %d", position)
                            .isEqualTo(position < lastPosition ? 1 : 0);
                }
            }
        }
    }

    @Test
    void rejectsRepairDataOfDifferentRecords() {
        var other = new SimulatedDisk();
        var otherFixture = LogFixture.formatted(other, DIRECTORY);
        var corrupt = disk.crashed(CrashPolicy.all());
        flip(corrupt, segment(corrupt, new SplittableRandom(4)), new SplittableRandom(4));
        try (var otherDirectory = otherFixture.open();
                var copy = LogFixture.log(otherDirectory);
                var directory = fixture.on(corrupt).open();
                var log = LogFixture.log(directory)) {
            for (var i = 0; i < BATCHES; i++) {
                copy.append(LogFixture.batch("c" + i, 1 + i % 3), i / 20, 0);
            }
            assertThat(scrubAll(log, repairReaderOf(copy)).repairedRanges()).isZero();
        }
    }

    @Test
    void nextScrubCompletesRepairInterruptedByCrash() {
        var corrupt = disk.crashed(CrashPolicy.all());
        var random = new SplittableRandom(5);
        for (var flips = 0; flips < 3; flips++) {
            flip(corrupt, segment(corrupt, random), random);
        }
        try (var intactDirectory = fixture.on(intact).open();
                var copy = LogFixture.log(intactDirectory)) {
            var crashedDisks = new ArrayList<SimulatedDisk>();
            try (var directory = fixture.on(corrupt).open();
                    var log = LogFixture.log(directory)) {
                corrupt.observe(
                        operation -> {
                            crashedDisks.add(corrupt.crashed(CrashPolicy.all()));
                            crashedDisks.add(corrupt.crashed(CrashPolicy.none()));
                            crashedDisks.add(
                                    corrupt.crashed(CrashPolicy.random(operation.number())));
                        });
                scrubAll(log, repairReaderOf(copy));
                corrupt.observe(_ -> {});
            }
            assertThat(crashedDisks).hasSizeGreaterThan(9);
            for (var crashed : crashedDisks) {
                try (var directory = fixture.on(crashed).open();
                        var log = LogFixture.log(directory)) {
                    scrubAll(log, repairReaderOf(copy));
                    assertThat(log.scrub().isCorrupt()).isFalse();
                }
                assertThat(segments(crashed)).isEqualTo(segments(disk));
            }
        }
    }

    private static long next(ArrayList<ByteBuffer> read, long offset) {
        return read.isEmpty() ? offset : RecordBatch.at(read.getLast(), 0).nextOffset();
    }

    private static List<ByteBuffer> batchesAt(PartitionLog log, long offset) {
        if (!(log.read(offset, 1_000, log.logEndOffset(), true)
                instanceof ReadResult.Batches(var slice))) {
            throw new AssertionError("no records at offset " + offset);
        }
        assertThat(slice.sizeBytes()).isPositive();
        var batches = new ArrayList<ByteBuffer>();
        for (var batch : RecordBatches.in(slice.buffer())) {
            batches.add(LogFixture.copy(batch));
        }
        slice.release();
        return batches;
    }

    private List<ByteBuffer> readAll(SimulatedDisk source) {
        try (var directory = fixture.on(source.crashed(CrashPolicy.all())).open();
                var log = LogFixture.log(directory)) {
            return LogFixture.batches(log, 0, 1_000);
        }
    }

    private static LogScrubber.ScanResult scrubAll(
            PartitionLog log, LogScrubber.RepairReader repairReader) {
        return scrubAll(log, repairReader, log.logStartOffset());
    }

    private static LogScrubber.ScanResult scrubAll(
            PartitionLog log, LogScrubber.RepairReader repairReader, long startOffset) {
        var options = new LogScrubber.Options(repairReader, _ -> {}, startOffset, NOW_MS);
        var corrupt = 0;
        var repaired = 0;
        for (var baseOffset : log.scrub().settledSegments()) {
            var result = log.scrub().scan(baseOffset, options);
            corrupt += result.corruptRanges();
            repaired += result.repairedRanges();
        }
        return new LogScrubber.ScanResult(0, corrupt, repaired);
    }

    private static LogScrubber.RepairReader repairReaderOf(PartitionLog log) {
        return (offset, maxBytes) ->
                log.read(offset, maxBytes, log.logEndOffset(), true)
                                instanceof ReadResult.Batches(var slice)
                        ? Optional.of(slice.buffer())
                        : Optional.empty();
    }

    private Path segment(Disk source, SplittableRandom random) {
        var all = allSegments(source);
        // Skip the last segment: recovery scans it and may reject the log.
        return all.get(random.nextInt(all.size() - 1));
    }

    private List<Path> allSegments(Disk source) {
        return source.list(fixture.partitionPath()).stream()
                .filter(path -> path.toString().endsWith(".log"))
                .toList();
    }

    private Map<String, ByteBuffer> segments(Disk source) {
        var all = new TreeMap<String, ByteBuffer>();
        for (var path : source.list(fixture.partitionPath())) {
            if (path.toString().endsWith(".log")) {
                try (var file = source.open(path)) {
                    var bytes = ByteBuffer.allocate((int) file.sizeBytes());
                    file.read(0, bytes);
                    all.put(path.getFileName().toString(), bytes.flip());
                }
            }
        }
        return all;
    }

    private static String flip(Disk source, Path path, SplittableRandom random) {
        return flip(source, path, Long.MAX_VALUE, random);
    }

    private static String flip(Disk source, Path path, long below, SplittableRandom random) {
        try (var file = source.open(path)) {
            var at = random.nextLong(Math.min(below, file.sizeBytes()));
            var one = ByteBuffer.allocate(1);
            file.read(at, one);
            one.put(0, (byte) (one.get(0) ^ 1 << random.nextInt(Byte.SIZE)));
            file.write(at, one.flip());
            file.flush();
            return "a bit of byte " + at + " of " + path.getFileName();
        }
    }
}
