// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.log.repair.LogScrubber;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.LongStream;

/// Tests log compaction on a simulated disk: retained keys, compaction lags, tombstones, concurrent
/// operations and crashes.
class LogCompactionTest {

    private static final CrashPolicy[] POLICIES = {
        CrashPolicy.all(), CrashPolicy.none(), CrashPolicy.onlyMetadata(), CrashPolicy.random(5)
    };

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, Path.of("/data"));
    private final CompactedLogFixture keyed = new CompactedLogFixture(fixture.open());

    private void fill(int records, int keys, long seed) {
        var random = new SplittableRandom(seed);
        for (var i = 0; i < records; i++) {
            var isTombstone = random.nextInt(8) == 0;
            keyed.put("k" + random.nextInt(keys), isTombstone ? null : seed + "-" + i);
        }
        keyed.flush();
    }

    @Test
    void keepsLatestValueOfEachKey() {
        fill(300, 10, 1);
        var end = keyed.log.logEndOffset();
        var sizeBytes = keyed.log.sizeBytes();

        assertThat(keyed.compact(5_000)).isGreaterThan(200);

        assertThat(CompactedLogFixture.materialize(keyed.log)).isEqualTo(keyed.expected());
        assertThat(keyed.log.logEndOffset()).isEqualTo(end);
        assertThat(keyed.log.sizeBytes()).isLessThan(sizeBytes / 4);
        assertThat(keyed.compact(5_000)).as("no new records").isEqualTo(-1);
    }

    @Test
    void continuesBelowTheDirtyRatioUntilAllKeysAreCompacted() {
        var limits = LogFixture.BUDGETS.withMaxOffsetMapBytes(700);
        var table =
                new CompactedLogFixture(
                        LogFixture.formatted(disk, Path.of("/other")).open(limits, Runnable::run));
        for (int i = 0; i < 400; i++) {
            table.put("k" + i % 200, "v" + i);
        }
        table.flush();
        long activeBase = table.log.segments().getLast().baseOffset();
        assertThat(table.log.compactionBacklog(5_000).endOffset()).isEqualTo(activeBase);

        var removed =
                LongStream.generate(() -> table.compact(5_000))
                        .takeWhile(count -> count >= 0)
                        .limit(100)
                        .summaryStatistics();

        assertThat(removed.getCount()).as("passes").isBetween(10L, 15L);
        assertThat(removed.getSum()).isEqualTo(activeBase - 200);
        assertThat(CompactedLogFixture.materialize(table.log)).isEqualTo(table.expected());
        for (int i = 0; i < 40; i++) {
            table.put("k" + i, "new");
        }
        table.flush();
        assertThat(table.log.compactionBacklog(5_000).isEmpty()).as("below the ratio").isTrue();
        assertThat(table.compact(5_000)).isEqualTo(-1);
    }

    /// A segment has more keys than the cleaner's map holds, and compaction stops (KAFKA-3894).
    @Test
    void batchWithMoreKeysThanTheMapHoldsIsCompactedAcrossRestarts() {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        for (int i = 0; i < 200; i++) {
            builder.tryAppend(
                    1_000, ("k" + i % 100).getBytes(UTF_8), ("v" + i).getBytes(UTF_8), List.of());
        }
        keyed.log.append(builder.build(), 0, 0);
        keyed.put("active", "segment");
        keyed.flush();
        var expected = CompactedLogFixture.records(keyed.log).subList(100, 201);
        var limits = LogFixture.BUDGETS.withMaxOffsetMapBytes(640);

        var current = disk;
        var table = keyed;
        for (int pass = 0; pass < 7; pass++) {
            current = current.crashed(CrashPolicy.none());
            table = new CompactedLogFixture(fixture.on(current).open(limits, Runnable::run));
            table.compact(5_000);
        }

        assertThat(CompactedLogFixture.records(table.log)).isEqualTo(expected);
    }

    /// A timestamp in the future keeps a topic from being compacted (redpanda-data/redpanda 31442).
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void futureTimestampDelaysCompactionOnlyByTheMinLag(boolean isStillWritten) {
        useLags(10_000, CompactionConfig.NO_MAX_LAG);
        keyed.timestampMs = Long.MAX_VALUE;
        keyed.appendMs = 2_000;
        fill(100, 10, 1);
        long oldEnd = keyed.log.segments().getLast().baseOffset();
        if (isStillWritten) {
            keyed.appendMs = 11_000;
            fill(100, 10, 2);
        }

        assertThat(keyed.compact(11_999)).isEqualTo(-1);
        assertThat(keyed.log.compactionBacklog(12_000).endOffset()).isEqualTo(oldEnd);
        assertThat(keyed.compact(12_000)).isPositive();
    }

    @Test
    void compactedRecordDoesNotDelayCompactionWhenItsTimestampIsReached() {
        keyed.timestampMs = 50_000;
        keyed.put("future", "value");
        keyed.timestampMs = 1_000;
        fill(100, 10, 1);
        assertThat(keyed.compact(5_000)).as("no min lag").isPositive();
        useLags(10_000, CompactionConfig.NO_MAX_LAG);
        fill(100, 10, 2);

        assertThat(keyed.compact(50_001)).isPositive();
    }

    @Test
    void repairEndsTheBackoffAfterCorruption() {
        fill(100, 10, 1);
        var file = keyed.log.segments().getFirst().file();
        disk.corruptCache(file, 65, 1);
        assertPassFindsCorruption();
        assertThat(keyed.compact(5_000)).isEqualTo(-1);

        disk.corruptCache(file, 65, 1);
        scrubFirstSegment(0);

        assertThat(keyed.compact(5_000)).isPositive();
        fill(100, 10, 2);
        assertThat(keyed.compact(5_000)).isPositive();
    }

    @Test
    void corruptionThatTheScrubberIgnoresEndsTheBackoffOnlyOnce() {
        fill(100, 10, 1);
        disk.corruptCache(keyed.log.segments().getFirst().file(), 65, 1);

        for (int pass = 0; pass < 2; pass++) {
            assertPassFindsCorruption();
            scrubFirstSegment(10);
        }

        assertThat(keyed.compact(5_000)).isEqualTo(-1);
    }

    private void assertPassFindsCorruption() {
        assertThatThrownBy(() -> keyed.compact(5_000))
                .isInstanceOf(LogException.CorruptLogException.class);
    }

    private void scrubFirstSegment(long startOffset) {
        keyed.log
                .scrub()
                .scan(
                        0,
                        new LogScrubber.Options(
                                LogScrubber.RepairReader.NONE, _ -> {}, startOffset, 0));
        assertThat(keyed.log.scrub().isCorrupt()).isFalse();
    }

    @Test
    void writesOnlyTheSegmentsThatChange() {
        for (int i = 0; i < 200; i++) {
            keyed.put("k" + (i == 100 ? 50 : i), "v" + i);
        }
        keyed.flush();
        var written = new HashSet<Path>();
        disk.observe(
                _ ->
                        disk.list(fixture.partitionPath()).stream()
                                .filter(path -> path.toString().endsWith(".cleaned"))
                                .forEach(written::add));

        assertThat(keyed.compact(5_000)).isOne();

        assertThat(written).as("one segment and its sidecar").hasSize(2);
        assertThat(CompactedLogFixture.materialize(keyed.log)).isEqualTo(keyed.expected());
    }

    @Test
    void passesDoNotPostponeTheDeletionOfSegments() {
        fill(300, 10, 1);
        keyed.log.advanceLogStart(50);
        var checkpoint = keyed.log.beginLogStartCheckpoint().orElseThrow();
        checkpoint.run();
        keyed.log.complete(checkpoint);
        assertThat(keyed.compact(5_000)).isEqualTo(-1);

        assertThat(keyed.log.deleteExpiredSegments()).as("more to delete").isFalse();

        assertThat(keyed.compact(5_000)).isPositive();
    }

    @Test
    void backlogExcludesRecordsWithinTheMinLag() {
        useLags(10_000, CompactionConfig.NO_MAX_LAG);
        fill(100, 10, 1);

        assertThat(keyed.log.compactionBacklog(10_999).bytes()).isZero();
        assertThat(keyed.log.compactionBacklog(11_000).bytes())
                .isEqualTo(keyed.log.sizeBytes() - keyed.log.segments().getLast().sizeBytes());
    }

    /// The positions are in the base offset and the leader epoch.
    @ParameterizedTest
    @ValueSource(ints = {2, 14})
    void corruptionOutsideTheCrcIsReportedAndNotCopied(int position) {
        fill(300, 10, 1);
        var before = keyed.log.segments();
        try (var file = disk.open(before.get(1).file())) {
            file.write(position, ByteBuffer.wrap(new byte[] {1}));
        }
        var pass = keyed.log.beginCompaction(300, 5_000, true, () -> true, _ -> {}).orElseThrow();

        do {
            pass.run();
        } while (keyed.log.complete(pass));

        assertThat(pass.failure()).containsInstanceOf(LogException.CorruptLogException.class);
        assertThat(keyed.log.scrub().firstCorruptSegment()).hasValue(before.get(1).baseOffset());
        assertThat(keyed.log.segments()).isEqualTo(before);
    }

    @Test
    void passDoesNotKeepReplacedSegmentsOpen() {
        var log = new CompactedLogFixture(LogFixture.formatted(disk, Path.of("/other")).open());
        for (var i = 0; i < 1_000; i++) {
            log.put("k" + i / 2, "v");
        }
        log.flush();
        var openBefore = disk.openFiles();
        var pass = log.log.beginCompaction(1_000, 5_000, true, () -> true, _ -> {}).orElseThrow();

        var steps = 0;
        var peakOpenFiles = 0;
        do {
            pass.run();
            steps++;
            peakOpenFiles = Math.max(peakOpenFiles, disk.openFiles());
        } while (log.log.complete(pass));

        assertThat(steps).isGreaterThan(30);
        assertThat(peakOpenFiles).isLessThan(Math.max(openBefore, disk.openFiles()) + 10);
    }

    @Test
    void maxLagCompactsTheActiveSegmentOfAnIdleLog() {
        useLags(0, 5_000);
        keyed.put("a", "1");
        keyed.put("a", "2");
        keyed.flush();
        assertThat(keyed.log.sealForCompaction(4_999)).isFalse();
        assertThat(keyed.compact(4_999)).isEqualTo(-1);

        assertThat(keyed.log.sealForCompaction(5_000)).isTrue();
        keyed.flush();

        assertThat(keyed.compact(5_000)).isEqualTo(1);
        assertThat(keyed.log.sealForCompaction(50_000)).as("no new records").isFalse();
        assertThat(keyed.compact(50_000)).as("no new records").isEqualTo(-1);
        keyed.put("b", "3");
        keyed.flush();
        for (var policy : POLICIES) {
            var restarted = LogFixture.log(fixture.on(disk.crashed(policy)).open());
            assertThat(CompactedLogFixture.records(restarted))
                    .extracting(record -> record.getValue())
                    .containsExactly("2", "3");
        }
    }

    @Test
    void maxLagCompactsLogBelowDirtyRatio() {
        for (var i = 0; i < 200; i++) {
            keyed.put("k" + i, "old");
        }
        keyed.flush();
        assertThat(keyed.compact(1)).isZero();
        for (var i = 0; i < 30; i++) {
            keyed.put("k" + i, "new");
        }
        keyed.flush();
        assertThat(keyed.log.sealForCompaction(Long.MAX_VALUE)).as("no max lag").isFalse();
        useLags(0, 5_000);

        assertThat(keyed.compact(4_999)).isEqualTo(-1);
        assertThat(keyed.log.isCompactionCatchingUp(5_000)).isFalse();
        assertThat(keyed.compact(5_000)).isPositive();
    }

    @Test
    void minLagWinsOverMaxLag() {
        useLags(10_000, 5_000);
        keyed.put("a", "1");
        keyed.put("a", "2");
        assertThat(keyed.log.sealForCompaction(5_000)).isTrue();
        keyed.flush();

        // The records have the timestamp 1,000.
        assertThat(keyed.compact(10_999)).isEqualTo(-1);
        assertThat(keyed.compact(11_000)).isEqualTo(1);
    }

    private void useLags(long minMs, long maxMs) {
        var compaction = new CompactionConfig(true, CompactedLogFixture.TOMBSTONE_MS, minMs, maxMs);
        keyed.log.configure(
                new LogConfig(1_500, 1L << 40, 300, true, RetentionPolicy.FOREVER, compaction));
    }

    @Test
    void compactsIncrementallyAndSurvivesRestart() {
        for (var round = 0; round < 6; round++) {
            fill(200, 20, round);
            assertThat(keyed.compact(5_000 + round)).isPositive();
            assertThat(CompactedLogFixture.materialize(keyed.log)).isEqualTo(keyed.expected());
        }
        var restarted = LogFixture.log(fixture.on(disk.crashed(CrashPolicy.none())).open());
        assertThat(CompactedLogFixture.materialize(restarted)).isEqualTo(keyed.expected());
        assertThat(restarted.logEndOffset()).isEqualTo(keyed.log.logEndOffset());
    }

    @Test
    void recoversAfterCompactionHasRemovedTheBatchAtTheRecoveryPoint() {
        for (int checkpointed = 1; checkpointed <= 40; checkpointed++) {
            var ownDisk = new SimulatedDisk();
            var own = LogFixture.formatted(ownDisk, Path.of("/data"));
            var directory = own.open();
            var log = new CompactedLogFixture(directory);
            for (int i = 1; i <= 80; i++) {
                log.put("k" + (i % 7 == 0 ? i : 0), "v" + i);
                if (i == checkpointed) {
                    log.flush();
                    directory.checkpoint();
                }
            }
            log.flush();
            assertThat(log.compact(5_000)).isPositive();

            var restarted = LogFixture.log(own.on(ownDisk.crashed(CrashPolicy.none())).open());

            assertThat(CompactedLogFixture.materialize(restarted)).isEqualTo(log.expected());
        }
    }

    @Test
    void removesTombstoneAfterDeleteRetention() {
        keyed.put("a", "1");
        keyed.put("a", null);
        fill(60, 3, 1);

        keyed.compact(10_000);
        assertThat(CompactedLogFixture.records(keyed.log))
                .anyMatch(record -> "a".equals(record.getKey()));

        fill(60, 3, 2);
        keyed.compact(10_000 + CompactedLogFixture.TOMBSTONE_MS - 1);
        assertThat(CompactedLogFixture.records(keyed.log))
                .anyMatch(record -> "a".equals(record.getKey()));

        fill(120, 3, 3);
        keyed.compact(10_000 + CompactedLogFixture.TOMBSTONE_MS);
        assertThat(CompactedLogFixture.records(keyed.log))
                .noneMatch(record -> "a".equals(record.getKey()));
        assertThat(CompactedLogFixture.materialize(keyed.log)).isEqualTo(keyed.expected());
    }

    @Test
    void appendsAndReadsContinueDuringCompaction() {
        fill(200, 10, 1);
        var slice = ((ReadResult.Batches) keyed.log.read(0, 500, 100, true)).slice();
        var before = LogFixture.copy(slice.buffer());
        var run =
                keyed.log
                        .beginCompaction(
                                keyed.log.durableEndOffset(), 5_000, true, () -> true, _ -> {})
                        .orElseThrow();

        run.run();
        keyed.put("new", "value");
        keyed.flush();
        assertThat(keyed.log.complete(run)).isTrue();
        keyed.put("newer", "value");
        keyed.finish(run);

        assertThat(slice.buffer()).isEqualTo(before);
        slice.release();
        assertThat(CompactedLogFixture.materialize(keyed.log)).isEqualTo(keyed.expected());
    }

    @Test
    void truncationAbortsCompactionAndKeepsOldSegments() {
        fill(200, 10, 1);
        var run =
                keyed.log
                        .beginCompaction(
                                keyed.log.durableEndOffset(), 5_000, true, () -> true, _ -> {})
                        .orElseThrow();
        run.run();

        keyed.log.truncateTo(keyed.log.logEndOffset() - 1);
        var before = CompactedLogFixture.records(keyed.log);
        keyed.finish(run);

        assertThat(CompactedLogFixture.records(keyed.log)).isEqualTo(before);
        assertThat(disk.list(fixture.partitionPath()))
                .noneMatch(path -> path.toString().contains(".cleaned"));
        var restarted = LogFixture.log(fixture.on(disk.crashed(CrashPolicy.none())).open());
        assertThat(CompactedLogFixture.records(restarted)).isEqualTo(before);
        keyed.flush();
        assertThat(keyed.compact(5_000)).as("no backoff").isPositive();
    }

    @Test
    void followerDerivesSameEpochsFromCompactedLog() {
        for (var epoch = 0; epoch < 8; epoch++) {
            keyed.leaderEpoch = epoch;
            fill(25, 2, epoch);
        }
        assertThat(keyed.compact(5_000)).isPositive();

        var follower =
                LogFixture.log(LogFixture.formatted(new SimulatedDisk(), Path.of("/data")).open());
        for (var batch : LogFixture.batches(keyed.log, 0, 500)) {
            follower.appendReplicated(batch, 0);
        }

        assertThat(follower.epochs()).isEqualTo(keyed.log.epochs());
    }

    @Test
    void followerDerivesProducerStateFromCompactedLog() {
        keyed.put("first", "stays");
        keyed.putIdempotent(7, 0, "k0", "replaced later");
        fill(200, 10, 1);
        keyed.compact(5_000);

        var other = new SimulatedDisk();
        var follower = LogFixture.log(LogFixture.formatted(other, Path.of("/data")).open());
        for (var batch : LogFixture.batches(keyed.log, 0, 500)) {
            follower.appendReplicated(batch, 0);
        }

        assertThat(follower.logEndOffset()).isEqualTo(keyed.log.logEndOffset());
        assertThat(follower.checkSequence(7, (short) 0, 1, 1, 0))
                .isEqualTo(new SequenceCheck.InOrder());
        assertThat(CompactedLogFixture.materialize(follower))
                .containsAllEntriesOf(keyed.expected());
    }

    /// Simulates a power loss after each disk operation of a compaction pass. The recovered log
    /// must have all its keys, also after another compaction.
    @Test
    @Tag("long")
    void crashAtAnyOperationLosesNoKey() {
        fill(150, 6, 1);
        keyed.compact(5_000);
        fill(150, 9, 2);
        var expected = keyed.expected();
        var end = keyed.log.logEndOffset();
        var crashes = new int[1];
        disk.observe(
                operation -> {
                    for (var policy : POLICIES) {
                        crashes[0]++;
                        crash(policy, operation, expected, end);
                    }
                });

        keyed.compact(6_000);

        assertThat(crashes[0]).isGreaterThan(60);
    }

    private void crash(
            CrashPolicy policy, DiskOperation operation, Map<String, String> expected, long end) {
        var crashed = fixture.on(disk.crashed(policy));
        var after = new CompactedLogFixture(crashed.open());
        assertThat(after.log.logEndOffset()).as("%s, %s", operation, policy).isEqualTo(end);
        assertThat(CompactedLogFixture.materialize(after.log))
                .as("%s, %s", operation, policy)
                .isEqualTo(expected);
        after.compact(7_000);
        assertThat(CompactedLogFixture.materialize(after.log))
                .as("%s, %s", operation, policy)
                .isEqualTo(expected);
    }
}
