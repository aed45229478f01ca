// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.compaction.CopiedGap;
import dev.weir.log.compaction.OffsetGaps;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.recovery.LogRecovery;
import dev.weir.log.recovery.RecoveryFixture;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFilter;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.stream.LongStream;

/// Tests that a log durably stores the offset below which it may have removed tombstones.
class PurgeOffsetTest {
    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, Path.of("/data"));
    private final CompactedLogFixture keyed = new CompactedLogFixture(fixture.open());

    private void fill() {
        for (int i = 0; i < 100; i++) {
            keyed.put("other", "value");
        }
        keyed.flush();
    }

    private PartitionLog afterPowerLoss() {
        return new CompactedLogFixture(fixture.on(disk.crashed(CrashPolicy.none())).open()).log;
    }

    @Test
    void purgeOffsetIsDurableBeforeTheTombstoneIsRemoved() {
        keyed.put("gone", "secret");
        keyed.put("gone", null);
        keyed.put("other", null);
        fill();
        keyed.compact(10_000);
        assertThat(keyed.log.purgeOffset()).as("after removing a superseded tombstone").isZero();
        fill();
        var pass =
                keyed.log
                        .beginCompaction(
                                keyed.log.logEndOffset(), 20_000, true, () -> true, _ -> {})
                        .orElseThrow();

        pass.run();

        assertThat(CompactedLogFixture.records(keyed.log))
                .anyMatch(record -> "gone".equals(record.getKey()));
        assertThat(keyed.log.purgeOffset()).isEqualTo(2);
        var recovered = afterPowerLoss();
        assertThat(recovered.purgeOffset()).isEqualTo(2);
        assertThat(CompactedLogFixture.records(recovered))
                .noneMatch(record -> "gone".equals(record.getKey()));
    }

    @Test
    void recopyIsRequiredOnceAnUnfinishedPassHasRemovedRecords() {
        fill();
        keyed.log.requireRecopyIfCompacted();
        assertThat(keyed.log.purgeOffset()).as("without gaps").isZero();
        long endOffset = keyed.log.logEndOffset();
        var pass =
                keyed.log
                        .beginCompaction(endOffset, 20_000, true, () -> true, _ -> {})
                        .orElseThrow();
        pass.run();
        assertThat(keyed.log.complete(pass)).isTrue();

        keyed.log.requireRecopyIfCompacted();

        assertThat(afterPowerLoss().purgeOffset()).isGreaterThan(endOffset);
        assertThat(afterPowerLoss().copiedHighWatermark()).isEqualTo(endOffset);
    }

    @Test
    void copyKeepsTheLeadersPurgeOffsetAfterAPowerLoss() {
        keyed.log.resetTo(0, LeaderEpochHistory.empty(), new ProducerStates(10, 0), 500);
        assertThat(afterPowerLoss().purgeOffset()).isEqualTo(500);

        fill();
        keyed.compact(10_000);
        assertThat(afterPowerLoss().purgeOffset()).isEqualTo(500);

        keyed.log.resetTo(0, LeaderEpochHistory.empty(), new ProducerStates(10, 0), 7);
        assertThat(afterPowerLoss().purgeOffset()).isEqualTo(7);
    }

    @Test
    void tombstoneBelowThePurgeOffsetIsRemovedOnlyByAPassThatRaisesIt() {
        keyed.log.resetTo(0, LeaderEpochHistory.empty(), new ProducerStates(10, 0), 150);
        keyed.put("gone", "secret");
        keyed.put("gone", null);
        fill();
        keyed.compact(10_000);
        fill();

        keyed.compact(20_000);
        assertThat(CompactedLogFixture.records(keyed.log))
                .anyMatch(record -> "gone".equals(record.getKey()));
        assertThat(keyed.log.purgeOffset()).isEqualTo(150);

        fill();
        keyed.compact(30_000);
        assertThat(CompactedLogFixture.records(keyed.log))
                .noneMatch(record -> "gone".equals(record.getKey()));
        assertThat(afterPowerLoss().purgeOffset()).isEqualTo(151);
    }

    @Test
    void copyOfACommittedGapDurablyRecordsTheLeadersHighWatermark() {
        keyed.log.appendReplicated(RecoveryFixture.batch(0, 1), 20, 0);
        keyed.log.appendReplicated(RecoveryFixture.batch(3, 1), 1, 0);
        assertThat(keyed.log.copiedHighWatermark()).as("without a committed gap").isZero();

        keyed.log.appendReplicated(RecoveryFixture.batch(9, 1), 20, 0);
        keyed.log.appendReplicated(RecoveryFixture.batch(10, 1), 30, 0);
        keyed.flush();
        assertThat(afterPowerLoss().copiedHighWatermark()).isEqualTo(20);

        keyed.log.resetTo(0, LeaderEpochHistory.empty(), new ProducerStates(10, 0), 0);
        assertThat(afterPowerLoss().copiedHighWatermark()).isZero();
    }

    @Test
    void checkpointWithoutPurgeOffsetCountsAsLost() {
        replicate(0, 9, 10);
        var onePassAndNoSwap = ByteBuffer.allocate(24).putInt(1).putLong(5).putLong(1).putInt(0);
        new CheckpointFile(disk, fixture.partitionPath(), "compaction", "CMPT", 1)
                .write(onePassAndNoSwap.array());

        var log = afterPowerLoss();
        log.inferLostCompactionState(11);

        assertThat(log.purgeOffset()).isEqualTo(9);
    }

    private void replicate(long... offsets) {
        RecoveryFixture.batches(offsets).forEach(batch -> keyed.log.appendReplicated(batch, 0));
        keyed.flush();
    }

    @Test
    void gapsThatTheLogsOwnCompactionLeftDoNotRaiseThePurgeOffset() {
        fill();
        assertThat(keyed.compact(10_000)).isPositive();

        keyed.log.inferLostCompactionState(100);

        assertThat(keyed.log.purgeOffset()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, true", "true, false"})
    void purgeOffsetOfALostCheckpointIsInferred(boolean isDeleted, boolean hasHighWatermark) {
        keyed.put("gone", "secret");
        keyed.put("gone", null);
        fill();
        keyed.compact(10_000);
        fill();
        keyed.compact(20_000);
        long end = keyed.log.logEndOffset();
        var intact = afterPowerLoss();
        intact.inferLostCompactionState(end);
        assertThat(intact.purgeOffset()).as("with the checkpoint").isEqualTo(2);
        var file = fixture.partitionPath().resolve("compaction");
        if (isDeleted) {
            disk.delete(file);
            disk.syncDirectory(fixture.partitionPath());
        } else {
            disk.corrupt(file, 20, 1);
        }
        var recovered = afterPowerLoss();
        assertThat(recovered.purgeOffset()).isZero();

        recovered.inferLostCompactionState(hasHighWatermark ? end : 0);
        assertThat(recovered.copiedHighWatermark()).isEqualTo(CopiedGap.UNKNOWN.highWatermark());

        assertThat(recovered.purgeOffset()).isBetween(2L, end);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void gapOfAnOffsetPreservingWriterIsNotTakenForARemovedTombstone(boolean isLeader) {
        replicate(0, 1);
        var batch = LogFixture.copy(LogFixture.batch("value", 3));
        RecordBatch.stamp(batch, 0, 2, 1);
        var withGap = RecordBatchFilter.filter(RecordBatch.at(batch, 0), index -> index != 1);
        if (isLeader) {
            keyed.log.append(withGap, 1, 0);
        } else {
            keyed.log.appendReplicated(withGap, 0);
        }
        keyed.flush();

        var recovered = afterPowerLoss();
        recovered.inferLostCompactionState(2);

        assertThat(recovered.logEndOffset()).isEqualTo(5);
        assertThat(recovered.purgeOffset()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"10, 20", "15, " + (Long.MAX_VALUE - 1)})
    void copiedHighWatermarkIsUnknownIfACrashLeavesAnUnflushedGap(long nextOffset, long expected) {
        keyed.log.appendReplicated(RecoveryFixture.batch(0, 1), 20, 0);
        keyed.log.appendReplicated(RecoveryFixture.batch(9, 1), 20, 0);
        keyed.flush();
        keyed.log.directory().checkpoint();
        keyed.log.appendReplicated(RecoveryFixture.batch(nextOffset, 1), 30, 0);
        keyed.log.appendReplicated(RecoveryFixture.batch(nextOffset + 1, 1), 30, 0);

        var recovered =
                new CompactedLogFixture(fixture.on(disk.crashed(CrashPolicy.all())).open()).log;
        recovered.inferLostCompactionState(10);

        assertThat(recovered.copiedHighWatermark()).isEqualTo(expected);
    }

    @Test
    void largeLogThatWasNeverCompactedHasACheckpoint() {
        var file = fixture.partitionPath().resolve("compaction");
        replicate(0);
        assertThat(disk.exists(file)).isFalse();

        replicate(LongStream.range(1, 20_000).toArray());

        assertThat(disk.exists(file)).isTrue();
        assertThat(afterPowerLoss().purgeOffset()).isZero();
    }

    @Test
    void inferenceSucceedsOnAFullDisk() {
        replicate(0, 9, 10);
        disk.delete(fixture.partitionPath().resolve("compaction"));
        disk.syncDirectory(fixture.partitionPath());
        var full = disk.crashed(CrashPolicy.none());
        var reopened = new CompactedLogFixture(fixture.on(full).open());
        full.limitTo(0);

        reopened.log.inferLostCompactionState(11);

        assertThat(reopened.log.purgeOffset()).isEqualTo(9);
        full.limitTo(Long.MAX_VALUE);
        reopened.log.appendReplicated(RecoveryFixture.batch(11, 1), 0);
        reopened.flush();
        var restarted =
                new CompactedLogFixture(fixture.on(full.crashed(CrashPolicy.none())).open());
        assertThat(restarted.log.purgeOffset()).isEqualTo(9);
    }

    @Test
    void committedBatchesThatAreNotReadCountAsAGap() {
        var log = new RecoveryFixture();
        log.writeSealed(0, RecoveryFixture.batches(0, 1, 2, 3));
        log.writeSealed(4, RecoveryFixture.batches(4, 5, 6, 7));
        var request = new LogRecovery.Request(8, RecoveryMode.KEEP_ALL, 1);
        var segments = LogRecovery.recover(log.files, request).segments();
        int bytes = RecoveryFixture.BATCH_BYTES;

        assertThat(OffsetGaps.endOfGaps(segments, 0, 8, 8 * bytes)).isZero();
        assertThat(OffsetGaps.endOfGaps(segments, 0, 8, 4 * bytes)).isEqualTo(4);
        assertThat(OffsetGaps.endOfGaps(segments, 0, 8, 2 * bytes)).isEqualTo(6);
        assertThat(OffsetGaps.endOfGaps(segments, 0, 3, 2 * bytes)).isEqualTo(3);
    }
}
