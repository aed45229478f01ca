// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.LogException;
import dev.weir.log.LogFixture;
import dev.weir.log.PartitionLog;
import dev.weir.log.ReadResult;
import dev.weir.log.disk.Disk;
import dev.weir.log.segment.SegmentFileName;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;
import dev.weir.record.RecordBatches;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/// Sealed segments whose bytes change under the log, with a whole copy of it elsewhere.
class LogScrubTest {

    private static final Path DIRECTORY = Path.of("/data");
    private static final int BATCHES = 60;
    private static final int FLIPS = 300;
    private static final long NOW_MS = 5_000;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, DIRECTORY);
    private SimulatedDisk whole = disk;

    @BeforeEach
    void writeAndClose() {
        try (var directory = fixture.open();
                var log = LogFixture.log(directory)) {
            for (var i = 0; i < BATCHES; i++) {
                log.append(LogFixture.batch("b" + i, 1 + i % 3), i / 20, 0);
            }
        }
        whole = disk.crashed(CrashPolicy.all());
    }

    @Test
    void noFlippedBitIsReadAsARecord() {
        var random = new SplittableRandom(1);
        var expected = readAll(whole);
        for (var flip = 0; flip < FLIPS; flip++) {
            var damaged = whole.crashed(CrashPolicy.all());
            var segment = segment(damaged, random);
            var what = flip(damaged, segment, random);
            if (flip % 2 == 0) {
                // One may hide the other: offsets and epochs are in no batch's checksum.
                what += ", " + flip(damaged, segment, random);
            }
            try (var directory = fixture.on(damaged).open();
                    var log = LogFixture.log(directory)) {
                var offset = log.logStartOffset();
                var read = new ArrayList<ByteBuffer>();
                try {
                    for (; offset < log.logEndOffset(); offset = next(read, offset)) {
                        read.addAll(batchesAt(log, offset));
                    }
                    assertThat(read).as(what).isEqualTo(expected);
                } catch (LogException.CorruptLogException e) {
                    assertThat(read).as(what).isEqualTo(expected.subList(0, read.size()));
                    assertThat(log.scrub().isDamaged()).as(what).isTrue();
                }
            }
        }
    }

    @Test
    void whatIsDamagedIsAsItWasAfterALook() {
        var random = new SplittableRandom(2);
        try (var wholeDirectory = fixture.on(whole).open();
                var copy = LogFixture.log(wholeDirectory)) {
            for (var round = 0; round < 20; round++) {
                var damaged = disk.crashed(CrashPolicy.all());
                for (var flips = 1 + round % 4; flips > 0; flips--) {
                    flip(damaged, segment(damaged, random), random);
                }
                try (var directory = fixture.on(damaged).open();
                        var log = LogFixture.log(directory)) {
                    var found = lookAtAll(log, copiesOf(copy));
                    assertThat(found.damagedParts()).isPositive();
                    assertThat(found.mendedParts()).isEqualTo(found.damagedParts());
                    assertThat(log.scrub().isDamaged()).isFalse();
                }
                assertThat(segments(damaged)).isEqualTo(segments(disk));
            }
        }
    }

    @Test
    void aHeadThatChangedBeforeARestartIsRefusedOrAsItWasAfterALook() {
        var stopped = stoppedAtOnce();
        var random = new SplittableRandom(6);
        var refused = 0;
        try (var wholeDirectory = fixture.on(stopped.crashed(CrashPolicy.all())).open();
                var copy = LogFixture.log(wholeDirectory)) {
            for (var flip = 0; flip < FLIPS; flip++) {
                var damaged = stopped.crashed(CrashPolicy.all());
                var what = flip(damaged, allSegments(damaged).getLast(), random);
                try (var directory = fixture.on(damaged).open();
                        var log = LogFixture.log(directory)) {
                    assertThat(log.logEndOffset()).as(what).isEqualTo(copy.logEndOffset());
                    lookAtAll(log, copiesOf(copy));
                    assertThat(log.scrub().isDamaged()).as(what).isFalse();
                    assertThat(LogFixture.batches(log, 0, 1_000))
                            .as(what)
                            .isEqualTo(LogFixture.batches(copy, 0, 1_000));
                } catch (LogException.CorruptLogException e) {
                    refused++;
                }
            }
        }
        assertThat(refused).isBetween(1, FLIPS / 4);
    }

    @Test
    void scrubRepairsEverythingFromStartOffsetWhenReplicasServeNothingBelowIt() {
        try (var wholeDirectory = fixture.on(whole.crashed(CrashPolicy.all())).open();
                var copy = LogFixture.log(wholeDirectory)) {
            var batches = LogFixture.batches(copy, 0, 1_000).subList(0, 6);
            for (long start = 1; start < 12; start++) {
                long startOffset = start;
                var damaged = whole.crashed(CrashPolicy.all());
                int end = 0;
                for (var batch : batches) {
                    end += batch.remaining();
                    damaged.rot(allSegments(damaged).getFirst(), end - 1, 1);
                }
                LogScrub.Copies fromStart =
                        (offset, bytesMax) ->
                                offset < startOffset
                                        ? Optional.empty()
                                        : copiesOf(copy).read(offset, bytesMax);
                try (var directory = fixture.on(damaged).open();
                        var log = LogFixture.log(directory)) {
                    lookAtAll(log, fromStart, start);

                    assertThat(log.scrub().isDamaged()).as("start offset %d", start).isFalse();
                    assertThat(LogFixture.batches(log, start, 1_000))
                            .isEqualTo(LogFixture.batches(copy, start, 1_000));
                }
            }
        }
    }

    @Test
    void scrubRepairsTimestampThatRecoveryTookFromCorruptBatch() {
        var stopped = stoppedAtOnce();
        var damaged = stopped.crashed(CrashPolicy.all());
        var segment = allSegments(damaged).getLast();
        damaged.rot(segment, RecordBatchFormat.MAX_TIMESTAMP_MS_AT, 1);
        damaged.delete(
                segment.resolveSibling(
                        segment.getFileName()
                                .toString()
                                .replace(SegmentFileName.LOG, SegmentFileName.SIDECAR)));
        try (var wholeDirectory = fixture.on(stopped).open();
                var copy = LogFixture.log(wholeDirectory);
                var directory = fixture.on(damaged).open();
                var log = LogFixture.log(directory)) {
            lookAtAll(log, copiesOf(copy));

            assertThat(log.scrub().isDamaged()).isFalse();
            assertThat(log.segments().getLast().maxTimestampMs())
                    .isEqualTo(copy.segments().getLast().maxTimestampMs());
        }
    }

    @Test
    void whatAHeadHasHadForAWhileIsReadCheckedAndMended() {
        var living = new SimulatedDisk();
        var random = new SplittableRandom(8);
        try (var wholeDirectory = fixture.on(stoppedAtOnce()).open();
                var copy = LogFixture.log(wholeDirectory);
                var directory = LogFixture.formatted(living, DIRECTORY).open();
                var log = LogFixture.log(directory)) {
            fill(log);
            var batches = LogFixture.batches(log, 0, 1_000);
            var oldBytes = log.sizeBytes();
            directory.checkpoint();
            log.append(LogFixture.batch("new", 1), 9, 0);
            for (var flip = 0; flip < FLIPS; flip++) {
                var what = flip(living, allSegments(living).getFirst(), oldBytes, random);
                assertThatThrownBy(
                                () -> {
                                    for (var offset = 0; offset < copy.logEndOffset(); offset++) {
                                        batchesAt(log, offset);
                                    }
                                })
                        .as(what)
                        .isInstanceOf(LogException.CorruptLogException.class);
                assertThat(log.scrub().firstDamaged()).as(what).hasValue(0);

                log.scrub().look(0, new LogScrub.Order(copiesOf(copy), _ -> {}, 0, NOW_MS));

                assertThat(log.scrub().isDamaged()).as(what).isFalse();
                assertThat(LogFixture.batches(log, 0, 1_000)).as(what).startsWith(batches.get(0));
            }
        }
    }

    private static void fill(PartitionLog log) {
        for (var i = 0; i < 10; i++) {
            log.append(LogFixture.batch("b" + i, 1 + i % 3), i / 4, 0);
        }
        LogFixture.flush(log);
    }

    /// A head that is durable, of a process that was killed.
    private SimulatedDisk stoppedAtOnce() {
        var living = new SimulatedDisk();
        try (var directory = LogFixture.formatted(living, DIRECTORY).open();
                var log = LogFixture.log(directory)) {
            fill(log);
            directory.checkpoint();
            return living.crashed(CrashPolicy.all());
        }
    }

    @Test
    void whatNobodyReadsOfAHeadIsLookedAtToo() {
        var living = new SimulatedDisk();
        try (var wholeDirectory = fixture.on(stoppedAtOnce()).open();
                var copy = LogFixture.log(wholeDirectory);
                var directory = LogFixture.formatted(living, DIRECTORY).open();
                var log = LogFixture.log(directory)) {
            fill(log);
            assertThat(log.scrub().still()).isEmpty();
            directory.checkpoint();
            flip(living, allSegments(living).getFirst(), log.sizeBytes(), new SplittableRandom(9));

            assertThat(lookAtAll(log, copiesOf(copy)).mendedParts()).isEqualTo(1);
        }
    }

    @Test
    void aBatchIsMendedWhoseChecksumHadChangedTooWhenTheLogWasOpened() {
        var stopped = stoppedAtOnce();
        try (var wholeDirectory = fixture.on(stopped.crashed(CrashPolicy.all())).open();
                var copy = LogFixture.log(wholeDirectory)) {
            var batches = LogFixture.batches(copy, 0, 1_000);
            var at = 0;
            for (var batch : batches) {
                var damaged = stopped.crashed(CrashPolicy.all());
                var path = allSegments(damaged).getLast();
                assertThat(damaged.rot(path, at + RecordBatchFormat.CRC_AT, 4)).isTrue();
                assertThat(damaged.rot(path, at + RecordBatchFormat.MAX_TIMESTAMP_MS_AT, 1))
                        .isTrue();
                assertThat(damaged.rot(path, at + batch.remaining() - 1, 3)).isTrue();
                at += batch.remaining();
                try (var directory = fixture.on(damaged).open();
                        var log = LogFixture.log(directory)) {
                    assertThat(lookAtAll(log, copiesOf(copy)).mendedParts()).isEqualTo(1);
                    assertThat(LogFixture.batches(log, 0, 1_000)).isEqualTo(batches);
                }
                // The next process knows it as well, and needs no copy.
                try (var directory = fixture.on(damaged).open();
                        var log = LogFixture.log(directory)) {
                    assertThat(lookAtAll(log, LogScrub.Copies.NONE).damagedParts()).isZero();
                    assertThat(log.offsetForTimestamp(2_000, 0, log.logEndOffset())).isEmpty();
                }
            }
        }
    }

    @Test
    void withoutACopyTheDamageIsKnownAndStays() {
        var damaged = disk.crashed(CrashPolicy.all());
        flip(damaged, segment(damaged, new SplittableRandom(3)), new SplittableRandom(3));
        var before = segments(damaged);
        try (var directory = fixture.on(damaged).open();
                var log = LogFixture.log(directory)) {
            var found = lookAtAll(log, LogScrub.Copies.NONE);
            assertThat(found.damagedParts()).isEqualTo(1);
            assertThat(found.mendedParts()).isZero();
            assertThat(log.scrub().firstDamaged()).isPresent();
        }
        assertThat(segments(damaged)).isEqualTo(before);
    }

    @Test
    void whatWasDeletedIsNotMissedWhereNobodyGivesItOut() {
        var random = new SplittableRandom(7);
        try (var wholeDirectory = fixture.on(whole).open();
                var copy = LogFixture.log(wholeDirectory)) {
            var copies = copiesOf(copy);
            long deletedEnd = copy.segments().get(2).baseOffset() + 3;
            LogScrub.Copies undeleted =
                    (offset, bytesMax) ->
                            offset < deletedEnd ? Optional.empty() : copies.read(offset, bytesMax);
            for (var flip = 0; flip < 50; flip++) {
                var damaged = disk.crashed(CrashPolicy.all());
                var what = flip(damaged, allSegments(damaged).get(flip % 2), random);
                try (var directory = fixture.on(damaged).open();
                        var log = LogFixture.log(directory)) {
                    lookAtAll(log, undeleted, deletedEnd);
                    assertThat(log.scrub().isDamaged()).as(what).isFalse();
                }
            }
        }
    }

    @Test
    void aCopyOfOtherRecordsIsNotTaken() {
        var other = new SimulatedDisk();
        var otherFixture = LogFixture.formatted(other, DIRECTORY);
        var damaged = disk.crashed(CrashPolicy.all());
        flip(damaged, segment(damaged, new SplittableRandom(4)), new SplittableRandom(4));
        try (var otherDirectory = otherFixture.open();
                var copy = LogFixture.log(otherDirectory);
                var directory = fixture.on(damaged).open();
                var log = LogFixture.log(directory)) {
            for (var i = 0; i < BATCHES; i++) {
                copy.append(LogFixture.batch("c" + i, 1 + i % 3), i / 20, 0);
            }
            assertThat(lookAtAll(log, copiesOf(copy)).mendedParts()).isZero();
        }
    }

    @Test
    void aCrashWhileItMendsLeavesWhatTheNextLookMends() {
        var damaged = disk.crashed(CrashPolicy.all());
        var random = new SplittableRandom(5);
        for (var flips = 0; flips < 3; flips++) {
            flip(damaged, segment(damaged, random), random);
        }
        try (var wholeDirectory = fixture.on(whole).open();
                var copy = LogFixture.log(wholeDirectory)) {
            var left = new ArrayList<SimulatedDisk>();
            try (var directory = fixture.on(damaged).open();
                    var log = LogFixture.log(directory)) {
                damaged.observe(
                        operation -> {
                            left.add(damaged.crashed(CrashPolicy.all()));
                            left.add(damaged.crashed(CrashPolicy.none()));
                            left.add(damaged.crashed(CrashPolicy.random(operation.number())));
                        });
                lookAtAll(log, copiesOf(copy));
                damaged.observe(_ -> {});
            }
            assertThat(left).hasSizeGreaterThan(9);
            for (var crashed : left) {
                try (var directory = fixture.on(crashed).open();
                        var log = LogFixture.log(directory)) {
                    lookAtAll(log, copiesOf(copy));
                    assertThat(log.scrub().isDamaged()).isFalse();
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
            throw new AssertionError("nothing at " + offset);
        }
        assertThat(slice.sizeBytes()).isPositive();
        var batches = new ArrayList<ByteBuffer>();
        for (var batch : RecordBatches.in(slice.buffer())) {
            batches.add(LogFixture.copy(batch));
        }
        slice.release();
        return batches;
    }

    private List<ByteBuffer> readAll(SimulatedDisk of) {
        try (var directory = fixture.on(of.crashed(CrashPolicy.all())).open();
                var log = LogFixture.log(directory)) {
            return LogFixture.batches(log, 0, 1_000);
        }
    }

    private static LogScrub.Found lookAtAll(PartitionLog log, LogScrub.Copies copies) {
        return lookAtAll(log, copies, log.logStartOffset());
    }

    private static LogScrub.Found lookAtAll(
            PartitionLog log, LogScrub.Copies copies, long startOffset) {
        var order = new LogScrub.Order(copies, _ -> {}, startOffset, NOW_MS);
        var damaged = 0;
        var mended = 0;
        for (var baseOffset : log.scrub().still()) {
            var found = log.scrub().look(baseOffset, order);
            damaged += found.damagedParts();
            mended += found.mendedParts();
        }
        return new LogScrub.Found(0, damaged, mended);
    }

    private static LogScrub.Copies copiesOf(PartitionLog log) {
        return (offset, bytesMax) ->
                log.read(offset, bytesMax, log.logEndOffset(), true)
                                instanceof ReadResult.Batches(var slice)
                        ? Optional.of(slice.buffer())
                        : Optional.empty();
    }

    private Path segment(Disk of, SplittableRandom random) {
        var all = allSegments(of);
        // The last one is read by the recovery, which may refuse it.
        return all.get(random.nextInt(all.size() - 1));
    }

    private List<Path> allSegments(Disk of) {
        return of.list(fixture.partitionPath()).stream()
                .filter(path -> path.toString().endsWith(".log"))
                .toList();
    }

    private Map<String, ByteBuffer> segments(Disk of) {
        var all = new TreeMap<String, ByteBuffer>();
        for (var path : of.list(fixture.partitionPath())) {
            if (path.toString().endsWith(".log")) {
                try (var file = of.open(path)) {
                    var bytes = ByteBuffer.allocate((int) file.sizeBytes());
                    file.read(0, bytes);
                    all.put(path.getFileName().toString(), bytes.flip());
                }
            }
        }
        return all;
    }

    private static String flip(Disk of, Path path, SplittableRandom random) {
        return flip(of, path, Long.MAX_VALUE, random);
    }

    private static String flip(Disk of, Path path, long below, SplittableRandom random) {
        try (var file = of.open(path)) {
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
