// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.salvage;

import static dev.weir.log.LogFixture.PARTITION;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.LogDirectory;
import dev.weir.log.LogFixture;
import dev.weir.log.PartitionLog;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentInfo;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatch;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Tests salvaging and restoring logs that have lost files, on simulated disks.
class LogSalvageTest {

    private static final int BATCHES = 100;

    private final SimulatedDisk original = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(original, Path.of("/data"));
    private List<ByteBuffer> written = List.of();
    private List<SegmentInfo> segments = List.of();
    private LeaderEpochHistory epochs = LeaderEpochHistory.empty();

    @BeforeEach
    void writeLog() {
        try (var directory = fixture.open();
                var log = LogFixture.log(directory)) {
            for (int i = 0; i < BATCHES; i++) {
                log.append(LogFixture.batch("b" + i, 1), i / 15, 0);
            }
            written = LogFixture.batches(log, 0, 1_000);
            segments = log.segments();
            epochs = log.epochs();
        }
        assertThat(segments).hasSize(4);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 3})
    void salvageKeepsAllOtherSegmentsAndReusesNoOffset(int missing) {
        var disk = replicaWithout(missing);
        assertOpenRejected(disk);
        var lostSegment = segments.get(missing);

        var plan = salvage(disk);

        assertThat(plan.lostRanges())
                .containsExactly(
                        new OffsetRange(lostSegment.baseOffset(), lostSegment.endOffset()));
        assertThat(plan.endOffset())
                .isEqualTo(BATCHES + (missing == 3 ? SalvagePlan.END_MARGIN : 0));
        assertServesAllButLost(disk, plan);
    }

    @Test
    void salvageCombinesReplicasThatLostDifferentSegments() {
        var disk = replicaWithout(0, 3);

        var plan = salvage(disk, replicaWithout(0, 1, 2), replicaWithout(1, 2, 3));

        assertThat(plan.lostRanges()).isEmpty();
        assertThat(plan.endOffset()).isEqualTo(BATCHES);
        assertServesAllButLost(disk, plan);
    }

    @Test
    void salvageTakesTheHighestStartOfAllReplicas() {
        var disk = replicaWithout(0, 1, 2, 3);

        salvage(disk, replicaStartingAt(segments.get(1).baseOffset()), replicaStartingAt(1));

        try (var directory = fixture.on(disk).open();
                var log = LogFixture.log(directory)) {
            assertThat(log.logStartOffset()).isEqualTo(segments.get(1).baseOffset());
        }
    }

    /// All files of a stream are missing after a restart, and it starts again at 0 (nats-server
    /// 6778).
    @Test
    void salvageOfDeletedDirectoryContinuesAboveTheCheckpoint() {
        var disk = replicaWithout();
        disk.list(fixture.partitionPath()).forEach(disk::delete);
        disk.delete(fixture.partitionPath());

        var plan = salvage(disk);

        assertThat(plan.lostRanges()).containsExactly(new OffsetRange(0, BATCHES));
        try (var directory = fixture.on(disk).open();
                var log = LogFixture.log(directory)) {
            assertThat(log.append(LogFixture.batch("new", 1), 9, 0).baseOffset())
                    .isEqualTo(BATCHES + SalvagePlan.END_MARGIN);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void salvageKeepsIntactBatchesOfOverwrittenSegment(boolean hasSidecar) {
        var disk = replicaWithout(0);
        var segment = segments.get(2);
        try (var file = disk.open(segment.file())) {
            file.write(500, ByteBuffer.allocate(150));
        }
        if (!hasSidecar) {
            disk.delete(Path.of(segment.file().toString().replace(".log", ".sidecar")));
        }

        var plan = salvage(disk);

        assertThat(plan.lostRanges()).hasSize(2);
        assertThat(plan.lostRanges().getLast().to() - plan.lostRanges().getLast().from())
                .isBetween(2L, 5L);
        assertServesAllButLost(disk, plan);
    }

    @Test
    void salvageReusesNoOffsetOfUnreadableTailAboveTheCheckpoint() {
        var running = replicaWithout();
        SimulatedDisk disk;
        Path active;
        try (var directory = fixture.on(running).open();
                var log = LogFixture.log(directory)) {
            log.append(LogFixture.batch("acknowledged", 1), 9, 0);
            LogFixture.flush(log);
            active = log.segments().getLast().file();
            disk = running.crashed(CrashPolicy.all());
        }
        disk.makeUnreadable(active, 0);
        assertOpenRejected(disk);

        var plan = salvage(disk);

        assertThat(plan.lostRanges()).containsExactly(new OffsetRange(BATCHES, BATCHES + 1));
        assertThat(plan.skippedOffsets()).isEqualTo(SalvagePlan.END_MARGIN);
    }

    @Test
    void salvageUsesQuarantinedLogOfReplicaThatWasNotRefilled() {
        var disk = replicaWithout(0);
        try (var directory = fixture.on(disk).open()) {
            directory.quarantineLog(PARTITION, 0);
        }

        var plan = salvage(disk);

        assertThat(plan.lostRanges())
                .containsExactly(new OffsetRange(0, segments.get(1).baseOffset()));
        assertServesAllButLost(disk, plan);
    }

    @Test
    void salvageIgnoresRecordsOfDivergedReplica() {
        var diverged = replicaWithout();
        try (var directory = fixture.on(diverged).open();
                var log = LogFixture.log(directory)) {
            log.truncateTo(30);
            for (int i = 0; i < 40; i++) {
                log.append(LogFixture.batch("never committed", 1), 1, 0);
            }
        }
        var disk = replicaWithout(1);

        var plan = salvage(disk, diverged);

        assertThat(plan.lostRanges())
                .containsExactly(new OffsetRange(30, segments.get(1).endOffset()));
        assertServesAllButLost(disk, plan);
    }

    @Test
    void crashDuringSalvageLosesNoIntactRecord() {
        var disk = replicaWithout(1);
        var crashed = new ArrayList<SimulatedDisk>();
        disk.observe(
                operation -> {
                    crashed.add(disk.crashed(CrashPolicy.none()));
                    crashed.add(disk.crashed(CrashPolicy.all()));
                });
        var plan = salvage(disk);
        disk.observe(_ -> {});

        assertThat(crashed).hasSizeGreaterThan(50);
        for (var after : crashed) {
            try (var directory = fixture.on(after).open()) {
                LogFixture.log(directory).close();
            } catch (LogException.CorruptLogException _) {
                salvage(after);
            }
            assertServesAllButLost(after, plan);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void openLogRestoresDeletedOrReplacedFilesFromDescriptors(boolean isReplaced) {
        var disk = replicaWithout();
        try (var directory = fixture.on(disk).open()) {
            var log = LogFixture.log(directory);
            log.append(LogFixture.batch("not flushed", 1), 9, 0);
            var all = LogFixture.batches(log, 0, 1_000);
            assertThat(log.findLostFile()).isEmpty();
            if (isReplaced) {
                disk.delete(segments.get(1).file());
                try (var other = disk.create(segments.get(1).file())) {
                    other.allocate(0, 5_000);
                }
            } else {
                disk.list(fixture.partitionPath()).forEach(disk::delete);
                disk.delete(fixture.partitionPath());
            }

            assertThat(log.findLostFile()).isPresent();
            log.closeForRestore().run();

            try (var reopened = LogFixture.log(directory)) {
                assertThat(LogFixture.batches(reopened, 0, 1_000)).isEqualTo(all);
                assertThat(reopened.findLostFile()).isEmpty();
            }
        }
    }

    @Test
    void logIsRejectedWhenTruncatedActiveSegmentCannotBeRestored() {
        var disk = replicaWithout();
        try (var directory = fixture.on(disk).open()) {
            var log = LogFixture.log(directory);
            log.append(LogFixture.batch("above the recovery point", 1), 9, 0);
            try (var file = disk.open(log.segments().getLast().file())) {
                file.trimTo(0);
            }

            assertThat(log.findLostFile()).isPresent();
            assertThatThrownBy(log.closeForRestore()::run)
                    .isInstanceOf(LogException.CorruptLogException.class);
            assertThatThrownBy(() -> LogFixture.log(directory))
                    .isInstanceOf(LogException.CorruptLogException.class);
        }
    }

    /// Retention finds a segment already deleted, and the broker takes the log directory offline
    /// (linkedin/kafka 419).
    @Test
    void logReopensWhenRetentionFindsSegmentAlreadyDeleted() {
        var disk = replicaWithout();
        try (var directory = fixture.on(disk).open()) {
            var log = LogFixture.log(directory);
            int start = (int) segments.get(1).baseOffset();
            log.advanceLogStart(start);
            var record = log.beginLogStartCheckpoint().orElseThrow();
            record.run();
            log.complete(record);
            disk.delete(segments.getFirst().file());

            assertThatThrownBy(log::deleteExpiredSegments)
                    .isInstanceOf(LogException.MissingFileException.class);
            assertThat(log.findLostFile()).isPresent();
            log.closeForRestore().run();

            try (var reopened = LogFixture.log(directory)) {
                assertThat(LogFixture.batches(reopened, start, 1_000))
                        .isEqualTo(written.subList(start, BATCHES));
                assertThat(directory.failure()).isEmpty();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 3})
    void recoveryAfterDiskFailureLeavesLogWithMissingSegmentToSalvage(int missing) {
        assertSalvagedAfterDiskFailure(replicaWithout(missing));
    }

    @Test
    void recoveryAfterDiskFailureLeavesCorruptDurableBytesToSalvage() {
        var disk = replicaWithout();
        var first = segments.getFirst().file();
        try (var file = disk.open(first)) {
            file.write(file.sizeBytes() / 2, ByteBuffer.allocate(200));
        }
        // Without its sidecar, recovery reads the segment.
        disk.delete(first.resolveSibling(SegmentFileNames.of(0, SegmentFileNames.SIDECAR)));

        assertThat(assertSalvagedAfterDiskFailure(disk).endOffset()).isEqualTo(BATCHES);
    }

    private SalvagePlan assertSalvagedAfterDiskFailure(SimulatedDisk disk) {
        try (var directory = fixture.on(disk).open()) {
            var mode = RecoveryMode.KEEP_VALID_PREFIX;
            assertThatThrownBy(
                            () ->
                                    PartitionLog.open(
                                            directory, PARTITION, LogFixture.SMALL, mode, 0))
                    .isInstanceOf(LogException.CorruptLogException.class);
        }

        var plan = salvage(disk);
        assertServesAllButLost(disk, plan);
        return plan;
    }

    private SimulatedDisk replicaWithout(int... missing) {
        var disk = original.crashed(CrashPolicy.all());
        for (int index : missing) {
            disk.delete(segments.get(index).file());
        }
        disk.syncDirectory(fixture.partitionPath());
        return disk;
    }

    private SimulatedDisk replicaStartingAt(long offset) {
        var disk = replicaWithout();
        try (var directory = fixture.on(disk).open();
                var log = LogFixture.log(directory)) {
            log.advanceLogStart(offset);
            log.beginLogStartCheckpoint().orElseThrow().run();
        }
        return disk;
    }

    private void assertOpenRejected(SimulatedDisk disk) {
        try (var directory = fixture.on(disk).open()) {
            assertThatThrownBy(() -> LogFixture.log(directory))
                    .isInstanceOf(LogException.CorruptLogException.class);
        }
    }

    /// Rebuilds the log on the first disk.
    private SalvagePlan salvage(SimulatedDisk... disks) {
        var directories = Stream.of(disks).map(disk -> fixture.on(disk).open()).toList();
        var scans = directories.stream().map(it -> it.scanIntact(PARTITION, 0, () -> {})).toList();
        var sources = new ArrayList<SalvagePlan.Source>();
        for (int node = 0; node < disks.length; node++) {
            for (var log : scans.get(node)) {
                sources.add(new SalvagePlan.Source(node, true, node == 0, log.summary()));
            }
        }
        var plan = SalvagePlan.of(sources).orElseThrow();
        var target = directories.getFirst();
        LogRebuilder.RemoteReader remote =
                piece -> scans.get(piece.nodeId()).getFirst().read(piece.range());
        target.install(
                PARTITION,
                target.stage(PARTITION, plan, scans.getFirst(), remote, LogFixture.SMALL),
                0);
        assertThat(target.quarantine().pending()).isEmpty();
        directories.forEach(LogDirectory::close);
        return plan;
    }

    private void assertServesAllButLost(SimulatedDisk disk, SalvagePlan plan) {
        var expected = new ArrayList<>(written);
        plan.lostRanges()
                .reversed()
                .forEach(it -> expected.subList((int) it.from(), (int) it.to()).clear());
        try (var directory = fixture.on(disk).open();
                var log = LogFixture.log(directory)) {
            assertThat(LogFixture.batches(log, 0, 1_000))
                    .filteredOn(batch -> RecordBatch.at(batch, 0).recordCount() > 0)
                    .isEqualTo(expected);
            assertThat(log.logEndOffset()).isEqualTo(plan.endOffset());
            assertThat(log.epochs()).isEqualTo(epochs);
        }
    }
}
