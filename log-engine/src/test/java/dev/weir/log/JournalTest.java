// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.checkpoint.OffsetCheckpoint;
import dev.weir.log.disk.ReservedSpaceDisk;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.inspection.InspectionVisitor;
import dev.weir.log.inspection.LogInspector;
import dev.weir.log.journal.JournalConfig;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.quarantine.QuarantineReader;
import dev.weir.log.salvage.OffsetRange;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatches;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;

/// Tests the write-ahead journal, a file that the logs of a data directory share so that one fsync
/// makes all their appends durable. Covers its I/O cost, its limits and its handling of faults.
/// `JournalSimulation` and [CrashPointTest] cover crashes.
class JournalTest {
    private static final Path PATH = Path.of("/data");
    private static final Path JOURNAL = PATH.resolve(JournalFile.NAME);
    private static final int BLOCK_BYTES = 512;
    private static final int CHUNK_BYTES = 8_192;
    private static final LogConfig LOG_CONFIG = new LogConfig(1 << 20, Long.MAX_VALUE, 200);
    private static final LogDirectoryConfig CONFIG =
            LogFixture.BUDGETS.withJournal(new JournalConfig(BLOCK_BYTES, CHUNK_BYTES, 16));

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, PATH);
    private final List<Path> flushedFiles = new ArrayList<>();
    private LogDirectory directory;
    private List<PartitionLog> logs;

    /// Opens logs whose files are durable, each with one record.
    private void start(LogDirectoryConfig config, int logCount) {
        directory = fixture.open(config, Runnable::run);
        logs = IntStream.range(0, logCount).mapToObj(index -> open(directory, index)).toList();
        assertThat(appendAndFlush(logs)).as("first flushes").isEqualTo(logCount);
        directory.checkpoint();
        disk.observe(
                operation -> {
                    if (operation.kind() == DiskOperation.Kind.FLUSH) {
                        flushedFiles.add(operation.path());
                    }
                });
    }

    private static PartitionLog open(LogDirectory directory, int index) {
        return PartitionLog.open(
                directory, new TopicIdPartition(new UUID(1, 1), index), LOG_CONFIG, 0);
    }

    /// Makes one more record of each log durable, and returns how many the journal refused.
    private int appendAndFlush(List<PartitionLog> some) {
        some.forEach(log -> log.append(LogFixture.batch("value", 1), 0, 0));
        return flush(some);
    }

    private int flush(List<PartitionLog> some) {
        var tickets = some.stream().map(log -> log.beginFlush().orElseThrow()).toList();
        var refused = directory.journalFlush(tickets);
        refused.forEach(Runnable::run);
        for (int i = 0; i < some.size(); i++) {
            var log = some.get(i);
            assertThat(log.complete(tickets.get(i)))
                    .isEqualTo(new FlushResult.Durable(log.logEndOffset()));
        }
        return refused.size();
    }

    /// Starts one log with `count` more records in the journal, each in a frame of one block.
    private void startWithFrames(int count) {
        start(CONFIG, 1);
        IntStream.range(0, count).forEach(_ -> assertThat(appendAndFlush(logs)).isZero());
    }

    private LogDirectory reopen(SimulatedDisk crashed) {
        return fixture.on(crashed).open(CONFIG, Runnable::run);
    }

    private SimulatedDisk afterPowerLoss() {
        return disk.crashed(CrashPolicy.none());
    }

    private Path segment() {
        return logs.getFirst().segments().getFirst().file();
    }

    private long segmentFlushes() {
        return flushedFiles.stream().filter(file -> file.toString().endsWith(".log")).count();
    }

    @Test
    void oneFlushMakesTheAppendsOfAllLogsDurable() {
        start(CONFIG, 20);
        appendAndFlush(logs);
        flushedFiles.clear();

        assertThat(appendAndFlush(logs)).isZero();

        assertThat(flushedFiles).containsExactly(JOURNAL);
        assertThat(directory.preallocatedBytes()).isZero();
        var recovered = reopen(afterPowerLoss());
        assertThat(recovered.isUnverified()).isFalse();
        assertThat(IntStream.range(0, 20).mapToObj(index -> open(recovered, index).logEndOffset()))
                .containsOnly(3L);
    }

    @Test
    void logFlushesItsOwnFileWhileNoOtherLogUsesTheJournal() {
        start(CONFIG.withJournal(new JournalConfig(BLOCK_BYTES, CHUNK_BYTES, 128)), 2);
        var first = logs.subList(0, 1);
        IntStream.range(0, 1_000).forEach(_ -> assertThat(appendAndFlush(first)).isZero());

        assertThat(appendAndFlush(first)).as("flushes of the only writer's own file").isOne();
        assertThat(appendAndFlush(logs.subList(1, 2))).isZero();
        assertThat(appendAndFlush(first)).as("after another log has written").isZero();

        assertThat(open(reopen(afterPowerLoss()), 0).logEndOffset()).isEqualTo(1_003);
    }

    @Test
    void powerLossDuringTheBypassKeepsDirectFlushesAndTruncations() {
        start(CONFIG.withJournal(new JournalConfig(BLOCK_BYTES, CHUNK_BYTES, 128)), 1);
        var log = logs.getFirst();
        IntStream.range(0, 1_000).forEach(_ -> appendAndFlush(logs));
        assertThat(appendAndFlush(logs)).as("flushes of the log's own file").isOne();
        assertThat(LogFixture.batches(open(reopen(afterPowerLoss()), 0), 0, 1 << 20))
                .hasSize(1_002)
                .isEqualTo(LogFixture.batches(log, 0, 1 << 20));

        // The journal still has the old records at these offsets.
        log.truncateTo(990);
        log.append(LogFixture.batch("other", 1), 0, 0);
        flush(logs);

        assertThat(LogFixture.batches(open(reopen(afterPowerLoss()), 0), 0, 1 << 20))
                .hasSize(991)
                .isEqualTo(LogFixture.batches(log, 0, 1 << 20));
    }

    /// An oversized entry is dropped at replay (scylladb/scylladb 31720).
    @Test
    void largeAppendFlushesTheLogsOwnFilesButNewEpochDoesNot() {
        startWithFrames(1);
        var log = logs.getFirst();

        log.append(LogFixture.batch("x".repeat(CHUNK_BYTES / 2), 1), 0, 0);
        assertThat(flush(logs)).isOne();
        log.append(LogFixture.batch("value", 1), 1, 0);
        assertThat(flush(logs)).isZero();
    }

    @Test
    void newestRecordsAreReadWithoutBlockingOrMapping() {
        startWithFrames(10);

        var result = logs.getFirst().read(9, 1 << 20, 10, false);

        var slice = ((ReadResult.Batches) result).slice();
        assertThat(slice.nextOffset()).isEqualTo(10);
        assertThat(LogFixture.copy(slice.buffer()))
                .isEqualTo(LogFixture.batches(logs.getFirst(), 9, 1).getFirst());
        assertThat(directory.mappingCount()).isZero();
    }

    @Test
    void segmentsAreFlushedAFewAtATimeUntilTheJournalIsEmpty() {
        start(CONFIG, 30);
        appendAndFlush(logs);

        for (int round = 0; round < 100 && directory.journal().needsCheckpoint(); round++) {
            long before = segmentFlushes();
            directory.journal().checkpoint();
            assertThat(segmentFlushes() - before).isLessThanOrEqualTo(2);
        }

        assertThat(directory.journal().needsCheckpoint()).isFalse();
        assertThat(segmentFlushes()).isEqualTo(30);
        assertThat(logs).allMatch(log -> log.recoveryPoint() == 2);
    }

    @Test
    void checkpointsKeepUpWithASteadyLoad() {
        start(CONFIG, 40);

        for (int round = 0; round < 100; round++) {
            assertThat(appendAndFlush(logs)).as("refused in round %d", round).isZero();
            directory.journal().checkpoint();
        }

        assertThat(segmentFlushes()).isLessThan(40 * 100 / 8);
    }

    @Test
    void fullJournalRefusesEntriesUntilACheckpoint() {
        start(CONFIG.withJournal(new JournalConfig(BLOCK_BYTES, BLOCK_BYTES, 2)), 1);

        assertThat(IntStream.range(0, 3).map(_ -> appendAndFlush(logs))).containsExactly(0, 0, 1);
        assertThat(directory.journal().statistics().refusedEntries()).isOne();
        directory.journal().checkpoint();

        assertThat(appendAndFlush(logs)).isZero();
        assertThat(open(reopen(afterPowerLoss()), 0).logEndOffset()).isEqualTo(5);
    }

    @Test
    void logsFlushTheirOwnFilesIfTheDiskHasNoSpaceForAJournal() {
        start(CONFIG, 1);
        disk.limitTo(CHUNK_BYTES / 2);

        assertThat(appendAndFlush(logs)).isOne();

        assertThat(directory.failure()).isEmpty();
        var recovered = reopen(afterPowerLoss());
        assertThat(recovered.isUnverified()).isFalse();
        assertThat(open(recovered, 0).logEndOffset()).isEqualTo(2);
    }

    @Test
    void journaledSegmentsUseAtMostHalfOfTheFileDescriptors() {
        start(CONFIG.withMaxOpenFiles(20), 14);

        assertThat(appendAndFlush(logs)).isEqualTo(4);
    }

    @Test
    void smallAppendIsJournaledAndFetchedWithoutReadingItsFile() {
        startWithFrames(1);
        var log = logs.getFirst();
        var batch = LogFixture.batch("value", 1);
        log.append(batch, 0, 0);
        disk.corruptCache(segment(), (int) log.sizeBytes() - 1, 1);

        assertThat(flush(logs)).isZero();

        assertThat(LogFixture.batches(log, 2, 1 << 20)).containsExactly(batch);
        assertThat(LogFixture.batches(open(reopen(afterPowerLoss()), 0), 2, 1 << 20))
                .containsExactly(batch);
    }

    /// A batch cache serves stale records after their segment has changed (redpanda-data/redpanda
    /// 26732).
    @Test
    void cachedAppendsAreNotServedAfterATruncation() {
        startWithFrames(3);
        var log = logs.getFirst();
        var kept = LogFixture.batch("kept", 1);
        var replacement = LogFixture.batch("replacement", 1);
        log.append(kept, 0, 0);
        log.append(LogFixture.batch("removed", 1), 0, 0);

        log.truncateTo(5);
        log.append(replacement, 1, 0);

        assertThat(LogFixture.batches(log, 4, 1 << 20)).containsExactly(kept, replacement);
    }

    @Test
    void batchThatIsCorruptInThePageCacheIsNotJournaled() {
        start(CONFIG.withJournal(new JournalConfig(BLOCK_BYTES, 64 << 10, 2)), 1);
        var log = logs.getFirst();
        // Too large for the append cache.
        log.append(LogFixture.batch("x".repeat(20_000), 1), 0, 0);
        assertThat(log.canJournalFlush()).isTrue();

        disk.corruptCache(segment(), (int) log.sizeBytes() - 1, 1);

        assertThat(directory.journalFlush(List.of(log.beginFlush().orElseThrow()))).hasSize(1);
    }

    @Test
    void invalidLastFrameIsATornTail() {
        startWithFrames(3);
        disk.corrupt(JOURNAL, 2 * BLOCK_BYTES + 100, 1);

        var recovered = reopen(afterPowerLoss());

        assertThat(recovered.isUnverified()).isFalse();
        assertThat(open(recovered, 0).logEndOffset()).isEqualTo(3);
    }

    /// Corruption silently truncates the log (cockroachdb/pebble 453).
    @Test
    void invalidFrameBeforeTheLastIsReportedAsALoss() {
        startWithFrames(3);
        disk.corrupt(JOURNAL, BLOCK_BYTES + 100, 1);
        var crashed = afterPowerLoss();

        var recovered = reopen(crashed);

        assertThat(recovered.isUnverified()).isTrue();
        assertThat(open(recovered, 0).logEndOffset()).isEqualTo(2);
        assertThat(reopen(crashed.crashed(CrashPolicy.none())).isUnverified())
                .as("after another crash")
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0, false", "1, false", "1, true"})
    void framesAfterAnInvalidOneAreQuarantined(int frame, boolean isCheckpointLost) {
        startWithFrames(4);
        disk.corrupt(JOURNAL, frame * BLOCK_BYTES + 100, 1);
        var crashed = afterPowerLoss();
        try (var file = crashed.open(segment())) {
            file.allocate(file.sizeBytes(), file.sizeBytes() + CHUNK_BYTES);
        }
        if (isCheckpointLost) {
            crashed.delete(PATH.resolve(JournalFile.CHECKPOINT_NAME));
        }

        var recovered = reopen(crashed);

        assertThat(quarantinedBatches(recovered)).isEqualTo(batchesFrom(frame + 2));
        assertThat(recovered.scanIntact(logs.getFirst().partition(), 0, () -> {}))
                .flatMap(log -> log.summary().intact())
                .containsExactly(new OffsetRange(0, frame + 1), new OffsetRange(frame + 2, 5));
        assertThat(open(recovered, 0).logEndOffset()).isEqualTo(frame + 1);
    }

    @Test
    void invalidFrameQuarantinesNothingIfItsSegmentHasTheRecords() {
        startWithFrames(3);
        try (var file = disk.open(segment())) {
            file.flush();
        }
        disk.corrupt(JOURNAL, BLOCK_BYTES + 100, 1);

        var recovered = reopen(afterPowerLoss());

        assertThat(recovered.quarantine().list()).isEmpty();
        assertThat(open(recovered, 0).logEndOffset()).isEqualTo(4);
    }

    @Test
    void invalidLastFrameIsALossIfACheckpointHasSeenIt() {
        start(CONFIG, 3);
        appendAndFlush(logs);
        IntStream.range(0, 10).forEach(_ -> directory.journal().checkpoint());
        disk.corrupt(JOURNAL, 100, 1);

        assertThat(reopen(afterPowerLoss()).isUnverified()).isTrue();
    }

    @Test
    void missingJournalIsReportedAsALossAndLeavesTheLogUsable() {
        startWithFrames(3);
        directory.checkpoint();
        var crashed = afterPowerLoss();
        crashed.delete(JOURNAL);
        crashed.delete(PATH.resolve(JournalFile.CHECKPOINT_NAME));

        var recovered = reopen(crashed);

        assertThat(recovered.isUnverified()).isTrue();
        assertThat(open(recovered, 0).logEndOffset()).isOne();
        assertThat(reopen(crashed.crashed(CrashPolicy.none())).hasLostJournal()).isTrue();
        recovered.markVerified();
        recovered.markUnverified();
        assertThat(recovered.hasLostJournal()).as("after a later I/O error").isFalse();
    }

    @Test
    void recordsOfAMissingJournalAreFlushedFromThePageCacheBeforeTheirLogIsOpened() {
        startWithFrames(3);
        var restarted = disk.restarted();
        restarted.delete(JOURNAL);

        reopen(restarted);

        assertThat(open(reopen(restarted.crashed(CrashPolicy.none())), 0).logEndOffset())
                .isEqualTo(4);
    }

    @Test
    void recordsOfAnInvalidLastFrameAreFlushedFromThePageCache() {
        start(CONFIG, 3);
        appendAndFlush(logs);
        var restarted = disk.restarted();
        restarted.corrupt(JOURNAL, 100, 1);
        long endOffset = logs.getFirst().logEndOffset();

        reopen(restarted);

        assertThat(open(reopen(restarted.crashed(CrashPolicy.none())), 0).logEndOffset())
                .isEqualTo(endOffset);
    }

    /// A kill leaves an empty write-ahead log, and the next start fails (rabbitmq/ra 613).
    @Test
    void emptyJournalFileIsReportedAsALoss() {
        startWithFrames(3);
        var crashed = afterPowerLoss();
        try (var file = crashed.open(JOURNAL)) {
            file.trimTo(0);
        }

        assertThat(reopen(crashed).isUnverified()).isTrue();
    }

    /// A replay needs more disk space than is free (grafana/tempo 668).
    @Test
    void replayMayUseTheReservedSpaceButLaterAppendsMayNot() {
        startWithFrames(3);
        var crashed = afterPowerLoss();
        crashed.limitTo(1 << 20);

        var log =
                open(
                        fixture.on(new ReservedSpaceDisk(crashed, 1 << 20, ".log"))
                                .open(CONFIG, Runnable::run),
                        0);

        assertThat(log.logEndOffset()).isEqualTo(4);
        assertThatThrownBy(() -> log.append(LogFixture.batch("value", 1), 0, 0))
                .isInstanceOf(LogException.DiskFullException.class);
    }

    /// A replay runs out of file descriptors (influxdata/influxdb 621). Reported in Log2n-io/Typhon
    /// 715.
    @Test
    void replayRestoresMoreSegmentsThanItMayHaveOpen() {
        start(CONFIG.withMaxOpenFiles(1_000), 150);
        assertThat(appendAndFlush(logs)).isZero();
        var crashed = afterPowerLoss();

        fixture.on(crashed).open(CONFIG.withMaxOpenFiles(20), Runnable::run);

        assertThat(crashed.openFiles()).isLessThanOrEqualTo(20);
        var recovered = reopen(crashed.crashed(CrashPolicy.none()));
        assertThat(recovered.isUnverified()).isFalse();
        assertThat(IntStream.range(0, 150).mapToObj(index -> open(recovered, index).logEndOffset()))
                .containsOnly(2L);
    }

    /// A clean shutdown deletes the log although the flush of the data has failed
    /// (ArcadeData/arcadedb 4934).
    @Test
    void shutdownKeepsTheJournalIfASegmentCannotBeFlushed() {
        startWithFrames(3);
        disk.inject(failFlushesOf(segment()));

        assertThatThrownBy(directory::close).isInstanceOf(LogException.DiskFailedException.class);

        var crashed = afterPowerLoss();
        assertThat(crashed.exists(JOURNAL)).isTrue();
        crashed.delete(PATH.resolve(DiskFailureMarker.FILE));
        assertThat(open(reopen(crashed), 0).logEndOffset()).isEqualTo(4);
    }

    @Test
    void failedFlushDuringAReplayMarksTheDirectory() {
        startWithFrames(3);
        var segment = segment();
        var crashed = afterPowerLoss();
        crashed.inject(failFlushesOf(segment));

        assertThatThrownBy(() -> reopen(crashed))
                .isInstanceOf(LogException.DiskFailedException.class);

        assertThatThrownBy(() -> reopen(crashed))
                .isInstanceOf(LogException.PreviousFailureException.class);
    }

    private static Function<DiskOperation, DiskFault> failFlushesOf(Path file) {
        return operation ->
                operation.kind() == DiskOperation.Kind.FLUSH && operation.path().equals(file)
                        ? new DiskFault.IoError()
                        : new DiskFault.None();
    }

    @Test
    void journalIsReplayedAfterAnOlderIdentityFileIsRestored() {
        startWithFrames(3);
        var crashed = afterPowerLoss();
        LogDirectoryIdentity.clearJournal(crashed, PATH);

        assertThat(open(reopen(crashed), 0).logEndOffset()).isEqualTo(4);
    }

    @Test
    void removalOfAJournaledSegmentIsNoLossInAnyCrash() {
        startWithFrames(1);
        var log = logs.getFirst();
        var segment = segment();
        log.advanceLogStart(log.logEndOffset());
        var checkpoint = log.beginLogStartCheckpoint().orElseThrow();
        checkpoint.run();
        log.complete(checkpoint);
        var crashes = new ArrayList<SimulatedDisk>();
        disk.observe(_ -> crashes.add(afterPowerLoss()));

        log.deleteExpiredSegments();

        assertThat(log.segments()).isEmpty();
        assertThat(crashes).anyMatch(crashed -> crashed.exists(segment));
        assertThat(crashes).noneMatch(crashed -> reopen(crashed).isUnverified());
        var withoutSidecar = afterPowerLoss();
        withoutSidecar.delete(Path.of(segment.toString().replace(".log", ".sidecar")));
        assertThat(reopen(withoutSidecar).isUnverified()).isFalse();
    }

    /// A rarely written column family keeps the log from shrinking (facebook/rocksdb 3145).
    @Test
    void idleLogDoesNotKeepTheJournalFull() {
        start(CONFIG, 2);
        appendAndFlush(logs);

        for (int round = 0; round < 3 * 16 * CHUNK_BYTES / BLOCK_BYTES; round++) {
            assertThat(appendAndFlush(logs.subList(1, 2))).as("round %d", round).isZero();
            directory.journal().checkpoint();
        }
    }

    @Test
    void journalWithoutItsCheckpointIsStillReplayed() {
        startWithFrames(3);
        var crashed = afterPowerLoss();
        crashed.delete(PATH.resolve(JournalFile.CHECKPOINT_NAME));

        var recovered = reopen(crashed);

        assertThat(recovered.isUnverified()).isTrue();
        assertThat(recovered.hasLostJournal()).isFalse();
        assertThat(open(recovered, 0).logEndOffset()).isEqualTo(4);
    }

    /// Loses the recovery point too if `isCheckpointed` is false, as in a log's first second.
    private SimulatedDisk afterPowerLoss(boolean isCheckpointed) {
        var crashed = afterPowerLoss();
        if (!isCheckpointed) {
            crashed.delete(PATH.resolve(OffsetCheckpoint.RECOVERY_POINT_FILE));
        }
        return crashed;
    }

    private Path sidecar() {
        return Path.of(segment().toString().replace(".log", ".sidecar"));
    }

    private List<ByteBuffer> batchesFrom(long offset) {
        return LogFixture.batches(logs.getFirst(), offset, 1 << 20);
    }

    private static List<ByteBuffer> quarantinedBatches(LogDirectory recovered) {
        var batches = new ArrayList<ByteBuffer>();
        for (var entry : recovered.quarantine().list()) {
            var page = recovered.reader(entry).read(QuarantineReader.Cursor.START);
            RecordBatches.in(page.batches()).forEach(it -> batches.add(LogFixture.copy(it)));
        }
        return batches;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void segmentWithoutAValidSidecarIsRestored(boolean isDeleted) {
        startWithFrames(3);
        var crashed = afterPowerLoss();
        if (isDeleted) {
            crashed.delete(sidecar());
        } else {
            crashed.corrupt(sidecar(), 10, 1);
        }

        var recovered = reopen(crashed);

        assertThat(recovered.isUnverified()).isFalse();
        assertThat(recovered.quarantine().list()).isEmpty();
        assertThat(LogFixture.batches(open(recovered, 0), 0, 1 << 20)).isEqualTo(batchesFrom(0));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void entriesForALostFileAboveTheRecoveryPointAreQuarantined(boolean isSidecar) {
        startWithFrames(3);
        var crashed = afterPowerLoss(false);
        crashed.delete(isSidecar ? sidecar() : segment());

        reopen(crashed);

        var recovered = reopen(crashed.crashed(CrashPolicy.none()));
        assertThat(quarantinedBatches(recovered)).isEqualTo(batchesFrom(1));
        assertThat(recovered.quarantine().pending()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void entriesForALostSegmentOrDirectoryCanBeSalvaged(boolean isDirectory) {
        startWithFrames(3);
        var partition = logs.getFirst().partition();
        var crashed = afterPowerLoss();
        crashed.delete(segment());
        if (isDirectory) {
            var path = PATH.resolve(partition.directoryName());
            crashed.list(path).forEach(crashed::delete);
            crashed.delete(path);
        }

        var recovered = reopen(crashed);

        assertThat(recovered.isUnverified()).as("the other logs are complete").isFalse();
        assertThatThrownBy(() -> open(recovered, 0))
                .isInstanceOf(LogException.CorruptLogException.class);
        assertThat(quarantinedBatches(recovered)).isEqualTo(batchesFrom(1));
        assertThat(recovered.scanIntact(partition, 0, () -> {}))
                .flatMap(log -> log.summary().intact())
                .containsExactly(new OffsetRange(1, 4));
    }

    @Test
    void corruptBatchBeforeTheReplayedOnesIsNoTornTail() {
        startWithFrames(3);
        var crashed = afterPowerLoss(false);
        crashed.corrupt(segment(), batchesFrom(0).getFirst().remaining() - 2, 1);

        assertThat(open(reopen(crashed), 0).logEndOffset()).isEqualTo(4);
    }

    @Test
    void deletionTruncationAndResetLeaveNothingInQuarantine() {
        start(CONFIG, 3);
        appendAndFlush(logs);

        directory.delete(logs.get(0).partition());
        logs.get(1).truncateTo(0);
        logs.get(2).resetTo(1, LeaderEpochHistory.empty(), new ProducerStates(10, 1));
        directory.checkpoint();

        assertThat(reopen(afterPowerLoss()).quarantine().list()).isEmpty();
    }

    @Test
    void unreadablePageOfASegmentDoesNotFailTheDirectory() {
        startWithFrames(3);
        var crashed = afterPowerLoss();
        crashed.makeUnreadable(segment(), 0);

        var recovered = reopen(crashed);

        assertThat(recovered.isUnverified()).isTrue();
        assertThat(recovered.failure()).isEmpty();
    }

    @Test
    void replayWithoutDiskSpaceFailsAndCanBeRepeated() {
        startWithFrames(3);
        var crashed = afterPowerLoss();

        crashed.limitTo(0);
        assertThatThrownBy(() -> reopen(crashed))
                .isInstanceOf(LogException.DiskFullException.class);
        crashed.limitTo(Long.MAX_VALUE);

        assertThat(open(reopen(crashed), 0).logEndOffset()).isEqualTo(4);
    }

    @Test
    void directoryHasANewerFormatAndWarnsToolsOnlyWhileItHasAJournal() {
        startWithFrames(1);
        assertThat(identityText()).startsWith("version=3\n");
        assertThat(journalsThatToolsReport()).containsExactly(PATH);

        logs.getFirst().close();
        directory.close();

        assertThat(identityText()).startsWith("version=1\n");
        assertThat(journalsThatToolsReport()).isEmpty();
        assertThat(disk.openFiles()).isZero();
        assertThat(open(reopen(afterPowerLoss()), 0).logEndOffset()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void toolsFindRecordsThatAreOnlyInTheJournal(boolean isPowerLoss) {
        start(CONFIG, 2);
        logs.forEach(log -> log.setWriteBehind(true));
        IntStream.range(0, 100).forEach(_ -> appendAndFlush(logs));
        assertThat(logs).allMatch(PartitionLog::mayHaveBufferedAppends);
        var crashed = isPowerLoss ? afterPowerLoss() : disk.restarted();

        var summary = LogInspector.inspect(crashed, PATH, new InspectionVisitor() {});

        assertThat(summary.records()).isEqualTo(202);
        assertThat(summary.problems()).isZero();
        assertThat(crashed.operations()).as("writes").isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void toolsReportRecordsThatADamagedJournalLacks(boolean isCheckpoint) {
        startWithFrames(3);
        var crashed = afterPowerLoss();
        if (isCheckpoint) {
            crashed.delete(PATH.resolve(JournalFile.CHECKPOINT_NAME));
        } else {
            crashed.corrupt(JOURNAL, BLOCK_BYTES + 100, 1);
        }

        var summary = LogInspector.inspect(crashed, PATH, new InspectionVisitor() {});

        assertThat(summary.problems()).isOne();
    }

    private String identityText() {
        return new String(
                CheckpointFile.readBytes(disk, PATH.resolve(LogDirectoryIdentity.FILE), 4_096)
                        .orElseThrow(),
                UTF_8);
    }

    private List<Path> journalsThatToolsReport() {
        var found = new ArrayList<Path>();
        LogInspector.inspect(
                disk,
                PATH,
                new InspectionVisitor() {
                    @Override
                    public void journal(Path dataDirectory) {
                        found.add(dataDirectory);
                    }
                });
        return found;
    }

    @ParameterizedTest
    @CsvSource({
        "journal.wal, false",
        "journal.wal, true",
        "journal-checkpoint, false",
        "journal-checkpoint, true"
    })
    void fileThatIsLostWhileRunningLosesNoRecordAfterTheNextCheck(String name, boolean isReplaced) {
        startWithFrames(4);
        lose(name, isReplaced);

        directory.journal().replaceIfLost();

        assertRecoversCompletely(5);
        assertThat(appendAndFlush(logs)).as("flushes that the new journal refused").isZero();
        assertRecoversCompletely(6);
    }

    @ParameterizedTest
    @CsvSource({"false", "true"})
    void writeToALostFileIsRefusedAndFlushesTheSegmentsOfAllLogs(boolean isReplaced) {
        start(CONFIG, 2);
        assertThat(appendAndFlush(logs)).isZero();
        lose(JournalFile.NAME, isReplaced);

        assertThat(appendAndFlush(logs.subList(1, 2))).as("refused flushes").isOne();

        assertRecoversCompletely(2);
        assertThat(open(reopen(afterPowerLoss()), 1).logEndOffset()).isEqualTo(3);
        assertThat(appendAndFlush(logs)).as("flushes that the new journal refused").isZero();
        assertRecoversCompletely(3);
    }

    private void lose(String name, boolean isReplaced) {
        disk.delete(PATH.resolve(name));
        if (isReplaced) {
            try (var other = disk.create(PATH.resolve(name))) {
                other.allocate(0, CHUNK_BYTES);
            }
        }
        disk.syncDirectory(PATH);
    }

    @Test
    void releaseRemovesTheFileAndLosesNoRecord() {
        startWithFrames(3);

        directory.journal().release();

        assertThat(disk.exists(JOURNAL)).isFalse();
        assertRecoversCompletely(4);
        assertThat(appendAndFlush(logs)).as("flushes that the new journal refused").isZero();
    }

    @Test
    void checkOfAnIntactJournalFlushesNothing() {
        startWithFrames(3);
        flushedFiles.clear();

        directory.journal().replaceIfLost();

        assertThat(flushedFiles).isEmpty();
    }

    private void assertRecoversCompletely(long endOffset) {
        var recovered = reopen(afterPowerLoss());
        assertThat(recovered.isUnverified()).isFalse();
        assertThat(open(recovered, 0).logEndOffset()).isEqualTo(endOffset);
    }
}
