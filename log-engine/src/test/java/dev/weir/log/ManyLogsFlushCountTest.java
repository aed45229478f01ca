// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.JournalConfig;
import dev.weir.log.salvage.SalvageableLog;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation.Kind;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// Tests that an operation on many partition logs at once needs no more disk flushes as the number
/// of logs grows. The operations are changing the leader epoch, restarting, deleting the logs, and
/// ending their use of the write-ahead journal that they share.
class ManyLogsFlushCountTest {

    private static final int LOGS = 20;
    private static final int MANY = GroupFlusher.MIN_LOGS;

    private SimulatedDisk disk = new SimulatedDisk();
    private LogFixture fixture = LogFixture.formatted(disk, Path.of("/data"));
    private LogDirectory directory =
            fixture.open(
                    LogFixture.BUDGETS.withMaxOpenFiles(260).withJournal(JournalConfig.DEFAULT),
                    Runnable::run);
    private List<PartitionLog> logs = open(directory, MANY + 1);

    private static List<PartitionLog> open(LogDirectory directory, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> new TopicIdPartition(new UUID(1, 2), i))
                .map(id -> PartitionLog.open(directory, id, LogFixture.SMALL, 0))
                .toList();
    }

    private List<FlushResult> append(int count, int epoch, Consumer<List<FlushTicket>> flush) {
        var tickets = new ArrayList<FlushTicket>();
        for (var log : logs.subList(0, count)) {
            log.append(LogFixture.batch("a".repeat(200), 1), epoch, 0);
            tickets.add(log.beginFlush().orElseThrow());
        }
        flush.accept(tickets);
        return IntStream.range(0, count)
                .mapToObj(i -> logs.get(i).complete(tickets.get(i)))
                .toList();
    }

    private void appendAsGroup(int epoch) {
        assertThat(append(LOGS, epoch, directory::groupFlush))
                .allMatch(FlushResult.Durable.class::isInstance);
    }

    private long flushesOf(Runnable action) {
        var kinds = new ArrayList<Kind>();
        disk.observe(operation -> kinds.add(operation.kind()));
        action.run();
        return kinds.stream()
                .filter(EnumSet.of(Kind.FLUSH, Kind.SYNC_DIRECTORY, Kind.SYNC_ALL)::contains)
                .count();
    }

    /// Returns the number of flushes for opening the logs.
    private long restartAfterPowerLoss() {
        directory.checkpoint();
        disk = disk.crashed(CrashPolicy.none());
        fixture = fixture.on(disk);
        directory =
                fixture.open(
                        LogFixture.BUDGETS
                                .withMaxOpenFiles(1_000)
                                .withJournal(JournalConfig.DEFAULT),
                        Runnable::run);
        // The logs without files come first, so that the volume is open for the others.
        for (int i = 0; i < MANY; i++) {
            PartitionLog.open(
                    directory, new TopicIdPartition(new UUID(9, 9), i), LogFixture.SMALL, 0);
        }
        return flushesOf(() -> logs = open(directory, MANY + 1));
    }

    @Test
    void firstAppendsOfNewEpochShareThreeFlushes() {
        appendAsGroup(1);

        assertThat(flushesOf(() -> appendAsGroup(3))).isEqualTo(3);

        var after = fixture.on(disk.crashed(CrashPolicy.none())).open();
        for (var log : logs.subList(0, LOGS)) {
            assertThat(after.files(log.partition()).readEpochs()).contains(log.epochs());
        }
        assertThat(open(after, LOGS)).allMatch(log -> log.logEndOffset() == 2);
    }

    /// The same flush delays the first append of a leader epoch (KAFKA-15046).
    @Test
    void newEpochInJournalSurvivesPowerLossAtEveryStep() {
        appendAsGroup(1);
        var crashes = new ArrayList<SimulatedDisk>();
        // The epochs differ in one bit, so recovery would "repair" the batch by an outdated
        // history.
        append(1, 3, tickets -> assertThat(directory.journalFlush(tickets)).isEmpty());
        directory.checkpoint();
        crashes.add(disk.crashed(CrashPolicy.none()));
        assertThat(logs.getFirst().recoveryPoint()).isEqualTo(1);
        directory.journal().release();
        crashes.add(disk.crashed(CrashPolicy.none()));

        directory.checkpoint();

        assertThat(logs.getFirst().isCheckpointed()).isTrue();
        crashes.add(disk.crashed(CrashPolicy.none()));
        for (var crashed : crashes) {
            assertThat(open(fixture.on(crashed).open(), 1).getFirst().epochs())
                    .isEqualTo(logs.getFirst().epochs());
        }
    }

    @Test
    void salvageKnowsTheStartOfAnEpochOnceTheJournalHasFreedIt() {
        appendAsGroup(1);
        // The frame is freed before the log's writer has completed the flush.
        append(
                1,
                3,
                tickets -> {
                    assertThat(directory.journalFlush(tickets)).isEmpty();
                    directory.journal().release();
                });
        var crashed = disk.crashed(CrashPolicy.none());
        var files = fixture.on(crashed).open().files(logs.getFirst().partition());
        try (var file = crashed.open(files.log(0))) {
            // Damages the only batch of epoch 3.
            file.write(logs.getFirst().sizeBytes() - 50, ByteBuffer.allocate(8));
        }

        assertThat(SalvageableLog.scan(files, 0, () -> {}).summary().epochs())
                .isEqualTo(LeaderEpochHistory.empty().assign(1, 0).assign(3, 1));
    }

    @Test
    void journalKeepsAnEpochWithoutSpaceForItsHistoryUntilItIsReleased() {
        appendAsGroup(1);
        append(1, 3, directory::journalFlush);
        rejectEpochWrites();

        IntStream.range(0, 100).forEach(_ -> directory.journal().checkpoint());
        assertThat(directory.journal().statistics().usedBytes()).isPositive();
        directory.journal().release();
        assertThat(directory.journal().statistics().usedBytes()).isZero();

        disk.inject(_ -> new DiskFault.None());
        directory.journal().replaceIfLost();
        directory.checkpoint();
        assertThat(logs.getFirst().isCheckpointed()).isTrue();
    }

    private void rejectEpochWrites() {
        disk.inject(
                operation -> {
                    if (operation.kind() == Kind.CREATE
                            && operation.path().toString().contains("leader-epochs")) {
                        throw new LogException.DiskFullException(operation.path(), 0, null);
                    }
                    return new DiskFault.None();
                });
    }

    @Test
    void journaledEpochSurvivesRestoreThatCannotWriteTheHistory() {
        appendAsGroup(1);
        append(1, 3, directory::journalFlush);
        var epochs = logs.getFirst().epochs();
        rejectEpochWrites();
        var restore = logs.getFirst().closeForRestore();

        assertThatThrownBy(restore::run).isInstanceOf(LogException.class);

        disk.inject(_ -> new DiskFault.None());
        var after = fixture.on(disk.crashed(CrashPolicy.none())).open();
        assertThat(open(after, 1).getFirst().epochs()).isEqualTo(epochs);
    }

    @Test
    void salvageAddsJournaledEpochToStoredHistory() {
        appendAsGroup(1);
        append(1, 3, directory::journalFlush);
        var files = directory.files(logs.getFirst().partition());
        try (var file = disk.open(files.log(0))) {
            // Damages the only batch of epoch 1.
            file.write(150, ByteBuffer.allocate(8));
        }

        assertThat(SalvageableLog.scan(files, 0, () -> {}).summary().epochs())
                .isEqualTo(LeaderEpochHistory.empty().assign(1, 0).assign(3, 1));
    }

    @Test
    void epochsOfDeletedLogAreNotWrittenForItsSuccessor() {
        appendAsGroup(1);
        append(1, 3, directory::journalFlush);
        var partition = logs.getFirst().partition();
        directory.delete(partition);
        directory.files(partition).create();

        directory.journal().release();

        assertThat(directory.files(partition).readEpochs()).isEmpty();
    }

    @Test
    void restartFlushesNothingAndFirstAppendsShareFlushes() {
        appendAsGroup(1);
        appendAsGroup(1);
        assertThat(restartAfterPowerLoss()).isZero();

        assertThat(flushesOf(() -> appendAsGroup(2))).isBetween(3L, 6L);

        assertThat(restartAfterPowerLoss()).isZero();
        assertThat(logs.subList(0, LOGS))
                .allMatch(log -> log.logEndOffset() == 3 && log.latestEpoch() == 2);
    }

    @Test
    void logsFlushTheirOwnFilesWhileFileSystemIsBusy() {
        disk.setVolumeBusy(true);
        assertThat(flushesOf(() -> appendAsGroup(1))).isEqualTo(4 * LOGS);
        append(
                1,
                2,
                tickets ->
                        assertThat(tickets)
                                .noneMatch(FlushTicket::canGroupFlush)
                                .allSatisfy(FlushTicket::run));

        disk.setVolumeBusy(false);
        directory.checkpoint();

        append(
                1,
                3,
                tickets ->
                        assertThat(tickets)
                                .allMatch(FlushTicket::canGroupFlush)
                                .allSatisfy(FlushTicket::run));
    }

    @Test
    void failedSharedFlushAcknowledgesNothing() {
        appendAsGroup(1);
        disk.inject(
                operation ->
                        operation.kind() == Kind.SYNC_ALL
                                ? new DiskFault.IoError()
                                : new DiskFault.None());

        assertThat(append(LOGS, 1, directory::groupFlush))
                .allMatch(FlushResult.Failed.class::isInstance);
        assertThat(logs).allMatch(log -> log.durableEndOffset() <= 1);
    }

    @Test
    void journalWithTooManySegmentsFlushesThemTogether() {
        append(logs.size(), 1, directory::groupFlush);
        append(logs.size(), 1, tickets -> assertThat(directory.journalFlush(tickets)).isEmpty());

        assertThat(flushesOf(directory.journal()::checkpoint)).isLessThan(5);

        assertThat(directory.journal().statistics().usedBytes()).isZero();
        while (directory.journal().needsCheckpoint()) {
            directory.journal().checkpoint();
        }
        restartAfterPowerLoss();
        assertThat(logs).allMatch(log -> log.logEndOffset() == 2);
    }

    /// Deleting thousands of partitions rewrites the checkpoint file for each (KAFKA-10002).
    @Test
    void announcedDeletionsShareOneCheckpointWrite() {
        appendAsGroup(1);
        directory.checkpoint();
        var deleted = logs.subList(1, LOGS).stream().map(PartitionLog::partition).toList();
        deleted.forEach(directory::announceDeletion);

        assertThat(flushesOf(() -> deleted.forEach(directory::delete)))
                .as("one for each renamed directory, and two for the checkpoint")
                .isEqualTo(deleted.size() + 2);

        restartAfterPowerLoss();
        assertThat(directory.partitions()).containsExactly(logs.getFirst().partition());
        assertThat(directory.recoveryPoint(logs.getFirst().partition())).isEqualTo(1);
    }
}
