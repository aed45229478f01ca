// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.quarantine;

import static dev.weir.log.LogFixture.PARTITION;
import static dev.weir.log.LogFixture.batch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.LogDirectory;
import dev.weir.log.LogFixture;
import dev.weir.log.PartitionLog;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.disk.ReservedSpaceDisk;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.quarantine.QuarantineReader;
import dev.weir.log.salvage.OffsetRange;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedCrash;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationSessionId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.LongStream;

/// Tests whether records that are removed from a replica are deleted, or kept on disk (quarantined)
/// because no other copy may exist. The test log spans several segments, with offsets 0 to 9 in
/// leader epoch 2 and offsets 10 to 29 in epoch 4.
class RecordDisposerTest {

    private static final Path DATA = Path.of("/data");
    private static final int END = 30;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, DATA);
    private final LogDirectory directory = fixture.open();
    private final PartitionLog log = filled(directory);

    private static PartitionLog filled(LogDirectory directory) {
        var log = LogFixture.log(directory);
        for (int offset = 0; offset < END; offset++) {
            log.append(batch("x".repeat(200), 1), offset < 10 ? 2 : 4, 0);
        }
        LogFixture.flush(log);
        return log;
    }

    private static List<Long> quarantined(LogDirectory directory) {
        var offsets = new ArrayList<Long>();
        for (var entry : directory.quarantine().list()) {
            for (var next = Optional.of(QuarantineReader.Cursor.START); next.isPresent(); ) {
                var page = directory.reader(entry).read(next.get());
                assertThat(page.skipped()).isEmpty();
                RecordBatches.in(page.batches()).forEach(it -> offsets.add(it.baseOffset()));
                next = page.next();
            }
        }
        return offsets;
    }

    private static List<Long> from(long offset) {
        return LongStream.range(offset, END).boxed().toList();
    }

    @ParameterizedTest
    @CsvSource({"12, 12, 0, 30", "12, 5, 4, 30", "12, 5, 5, 12", "12, 13, 0, 12", "9, 5, 3, 9"})
    void truncationQuarantinesUnlessTheRecordsWereNeverCommitted(
            long offset, long highWatermark, int uncleanEpoch, long firstQuarantined) {
        assertThat(RecordDisposer.truncate(log, offset, highWatermark, uncleanEpoch, 0, 1))
                .isEqualTo(offset);

        assertThat(quarantined(directory)).isEqualTo(from(firstQuarantined));
    }

    @ParameterizedTest
    @CsvSource({"0, 30", "4, 30", "5, 0"})
    void resetQuarantinesOnlyALogThatMissedAnUncleanEpoch(int uncleanEpoch, long firstQuarantined) {
        var states = new ProducerStates(ProducerStates.DEFAULT_MAX_PRODUCERS, 50);

        var none = ByteBuffer.allocate(0);
        var reset =
                new ReplicaMessage.Reset(
                        new ReplicationSessionId(new UUID(1, 1), 1), 9, 50, none, none);
        RecordDisposer.reset(
                log, reset, LeaderEpochHistory.empty(), states, uncleanEpoch, false, 1);

        assertThat(log.logStartOffset()).isEqualTo(50);
        assertThat(quarantined(directory)).isEqualTo(from(firstQuarantined));
    }

    @Test
    void powerLossAtAnyStepLeavesEachRecordInTheLogOrInQuarantine() {
        boolean isComplete = false;
        for (int step = 1; !isComplete; step++) {
            var crashing = new SimulatedDisk();
            var files = LogFixture.formatted(crashing, DATA);
            var truncated = filled(files.open());
            crashing.crashAt(crashing.operations() + step);
            try {
                RecordDisposer.truncate(truncated, 3, END, 5, 0, 1);
                isComplete = true;
            } catch (SimulatedCrash _) {
                // The checks below apply to every outcome.
            }
            for (var policy : List.of(CrashPolicy.none(), CrashPolicy.random(step))) {
                var reopened = files.on(crashing.crashed(policy)).open();
                if (LogFixture.log(reopened).logEndOffset() < END) {
                    assertThat(quarantined(reopened)).as("step %d", step).isEqualTo(from(3));
                }
            }
        }
    }

    private static void recopy(PartitionLog log) {
        var none = ByteBuffer.allocate(0);
        var session = new ReplicationSessionId(new UUID(1, 1), 1);
        var reset = new ReplicaMessage.Reset(session, 9, 0, none, none, 99, true);
        var states = new ProducerStates(ProducerStates.DEFAULT_MAX_PRODUCERS, 0);
        RecordDisposer.reset(log, reset, LeaderEpochHistory.empty(), states, 0, false, 1);
    }

    @Test
    void powerLossAtAnyStepOfARecopyLeavesTheLogOrAReplacedLog() {
        boolean isComplete = false;
        for (int step = 1; !isComplete; step++) {
            var crashing = new SimulatedDisk();
            var files = LogFixture.formatted(crashing, DATA);
            var replaced = filled(files.open());
            crashing.crashAt(crashing.operations() + step);
            try {
                recopy(replaced);
                isComplete = true;
            } catch (SimulatedCrash _) {
                // The checks below apply to every outcome.
            }
            for (var policy : List.of(CrashPolicy.none(), CrashPolicy.random(step))) {
                var reopened = files.on(crashing.crashed(policy)).open();
                assertThat(reopened.quarantine().list())
                        .noneMatch(reopened.quarantine()::needsAttention);
                if (LogFixture.log(reopened).logEndOffset() < END) {
                    assertThat(quarantined(reopened)).as("step %d", step).isEqualTo(from(0));
                }
            }
        }
    }

    @Test
    void copyThatStartsAgainKeepsNoSecondLog() {
        recopy(log);
        log.append(batch("x", 1), 2, 0);

        recopy(log);

        assertThat(quarantined(directory)).isEqualTo(from(0));
    }

    @Test
    void salvageFindsTheRecordsOfAReplacedLog() {
        recopy(log);

        assertThat(directory.scanIntact(PARTITION, 0, () -> {}).getLast().summary().intact())
                .containsExactly(new OffsetRange(0, END));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void reassignmentKeepsALogWhoseReplacementIsUnfinished(boolean isCorrupt) {
        if (isCorrupt) {
            log.close();
            directory.quarantineLog(PARTITION, 1);
        } else {
            recopy(log);
        }

        RecordDisposer.removeReplica(directory, PARTITION, OptionalInt.of(0), 1);

        assertThat(quarantined(directory)).isEqualTo(from(0));
        assertThat(directory.quarantine().list()).allMatch(directory.quarantine()::needsAttention);
    }

    @ParameterizedTest
    @CsvSource({"4, 30", "5, 0"})
    void leftoversAreKeptUntilTheNewReplicaHasCopiedThem(int uncleanEpoch, long firstQuarantined) {
        log.close();

        RecordDisposer.replaceLeftovers(directory, PARTITION, 4, 1);

        var reopened = fixture.on(disk.crashed(CrashPolicy.none())).open();
        assertThat(reopened.partitions()).isEmpty();
        assertThat(quarantined(reopened)).isEqualTo(from(0));
        var replaced = reopened.quarantine().replaced(PARTITION).getFirst();
        assertThat(replaced.origin().endOffset()).isEqualTo(END);

        RecordDisposer.onCopyEnded(reopened, replaced, uncleanEpoch);

        assertThat(quarantined(reopened)).isEqualTo(from(firstQuarantined));
        assertThat(reopened.quarantine().replaced(PARTITION)).isEmpty();
    }

    @Test
    void truncationWaitsForDiskSpace() {
        disk.limitTo(1);
        assertThatThrownBy(() -> RecordDisposer.truncate(log, 3, END, 5, 0, 1))
                .isInstanceOf(LogException.DiskFullException.class);
        assertThat(log.logEndOffset()).isEqualTo(END);
        assertThat(directory.quarantine().list()).isEmpty();

        disk.limitTo(1 << 30);
        RecordDisposer.truncate(log, 3, END, 5, 0, 1);

        assertThat(quarantined(directory)).isEqualTo(from(3));
    }

    @ParameterizedTest
    @CsvSource({"12, 4, 30", "12, 5, 12", "9, 3, 9"})
    void truncationKeepsOnlyRecordsFromBeforeAReopenedEpochWithoutAFinding(
            long offset, int reopenedEpoch, long firstQuarantined) {
        RecordDisposer.truncate(log, offset, 5, 0, reopenedEpoch, 1);

        assertThat(log.logEndOffset()).isEqualTo(offset);
        var reopened = fixture.on(disk.crashed(CrashPolicy.none())).open();
        assertThat(quarantined(reopened)).isEqualTo(from(firstQuarantined));
        assertThat(reopened.quarantine().list()).noneMatch(reopened.quarantine()::needsAttention);
    }

    @Test
    void onlyRecordsThatArePresumedUncommittedExpire() {
        RecordDisposer.truncate(log, 20, 15, 0, 5, 1);
        RecordDisposer.truncate(log, 18, 19, 0, 5, 1);

        RecordDisposer.deleteExpired(directory, RecordDisposer.PRESUMED_UNCOMMITTED_RETENTION_MS);
        assertThat(quarantined(directory)).containsExactlyInAnyOrderElementsOf(from(18));

        RecordDisposer.deleteExpired(
                directory, RecordDisposer.PRESUMED_UNCOMMITTED_RETENTION_MS + 1);
        assertThat(quarantined(directory)).containsExactly(18L, 19L);
    }

    @Test
    void recordsThatArePresumedUncommittedWaitForDiskSpace() {
        long usedBytes = Long.MAX_VALUE - disk.usableBytes(DATA);
        // The truncation itself needs a few bytes, but no batch fits.
        disk.limitTo(usedBytes + 200);

        assertThatThrownBy(() -> RecordDisposer.truncate(log, 3, 3, 0, 5, 1))
                .isInstanceOf(LogException.DiskFullException.class);

        assertThat(log.logEndOffset()).isEqualTo(END);
    }

    @Test
    void truncatedRecordsMayUseAQuarterOfTheReserve() {
        int reservedBytes = 1 << 20;
        var full = new SimulatedDisk();
        var guarded = new ReservedSpaceDisk(full, reservedBytes, ".log");
        var reserved = LogFixture.formatted(guarded, DATA).open();
        var follower = filled(reserved);
        long usedBytes = Long.MAX_VALUE - full.usableBytes(DATA);

        full.limitTo(usedBytes + reservedBytes / 4 * 3);
        assertThatThrownBy(() -> RecordDisposer.truncate(follower, 3, 3, 0, 5, 1))
                .isInstanceOf(LogException.DiskFullException.class);

        full.limitTo(usedBytes + reservedBytes);
        try (var segment = guarded.create(DATA.resolve("other.log"))) {
            assertThatThrownBy(() -> segment.allocate(0, 16 << 20))
                    .isInstanceOf(LogException.DiskFullException.class);
        }
        assertThat(RecordDisposer.truncate(follower, 3, 3, 0, 5, 1)).isEqualTo(3);
        assertThat(quarantined(reserved)).isEqualTo(from(3));
    }

    @Test
    void wholeSegmentsAreLinkedAndSurviveTheTruncation(@TempDir Path path) throws IOException {
        try (var real = LogFixture.formatted(new RealDisk(), path).open();
                var realLog = filled(real)) {
            var segment = realLog.segments().get(1).file();
            var inode = Files.getAttribute(segment, "unix:ino");

            RecordDisposer.truncate(realLog, 3, END, 5, 0, 1);

            var entry = real.quarantine().list().getFirst().directory();
            assertThat(Files.getAttribute(entry.resolve(segment.getFileName()), "unix:ino"))
                    .isEqualTo(inode);
            assertThat(quarantined(real)).isEqualTo(from(3));
        }
    }

    @ParameterizedTest
    @CsvSource({"0, 30", "4, 30", "5, 0"})
    void reassignmentQuarantinesOnlyAReplicaThatMissedAnUncleanEpoch(
            int uncleanEpoch, long firstQuarantined) {
        RecordDisposer.removeReplica(directory, PARTITION, OptionalInt.of(uncleanEpoch), 1);

        var reopened = fixture.on(disk.crashed(CrashPolicy.none())).open();
        assertThat(reopened.partitions()).isEmpty();
        assertThat(quarantined(reopened)).isEqualTo(from(firstQuarantined));
    }

    @Test
    void idleReplicaThatMatchedTheUncleanLeaderIsDeletedAfterARestart() {
        log.markReconciled(5);
        log.checkpointReconciledEpoch();
        var restarted = fixture.on(disk.restarted()).open();

        RecordDisposer.removeReplica(restarted, PARTITION, OptionalInt.of(5), 1);

        assertThat(restarted.partitions()).isEmpty();
        assertThat(restarted.quarantine().list()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, 30", "4, 30", "5, 0"})
    void refillDeletesACorruptLogUnlessItMissedAnUncleanEpoch(
            int uncleanEpoch, long firstQuarantined) {
        log.close();
        directory.quarantineLog(PARTITION, 1);

        RecordDisposer.onRefilled(LogFixture.log(directory), uncleanEpoch, 0, 1);

        assertThat(quarantined(directory)).isEqualTo(from(firstQuarantined));
        assertThat(directory.quarantine().pending()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true, 5, 30", "false, 4, 30", "false, 5, 0"})
    void refillKeepsACorruptLogWithRecordsThatAReopenedLeaderLacks(
            boolean isLeaderComplete, int reopenedEpoch, long firstQuarantined) {
        log.close();
        directory.quarantineLog(PARTITION, 1);
        var refilled = isLeaderComplete ? filled(directory) : LogFixture.log(directory);

        RecordDisposer.onRefilled(refilled, 0, reopenedEpoch, 1);

        assertThat(quarantined(directory)).isEqualTo(from(firstQuarantined));
        assertThat(directory.quarantine().list()).noneMatch(directory.quarantine()::needsAttention);
    }

    @Test
    void topicDeletionEmptiesTheQuarantineExceptForOrphans() {
        log.close();
        RecordDisposer.removeOrphan(directory, PARTITION, 1);
        RecordDisposer.truncate(filled(directory), 3, END, 5, 0, 1);

        RecordDisposer.removeReplica(directory, PARTITION, OptionalInt.empty(), 1);

        assertThat(directory.partitions()).isEmpty();
        assertThat(quarantined(directory)).isEqualTo(from(0));
    }
}
