// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.diskspace.DiskShortage;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.LogFixture;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.Clocks;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;

/// Tests that opening a data directory on a full disk is retried, and succeeds once there is space.
class SpaceAwaitingOpenerTest {

    private static final Path PATH = Path.of("/data");

    private final SimulatedDisk original = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(original, PATH);

    /// Whether the journal existed before each attempt.
    private final List<Boolean> hadJournal = new ArrayList<>();

    @Test
    void replaysTheJournalOnceThereIsSpace() {
        var directory = fixture.open(LogDirectoryConfig.DEFAULT, Runnable::run);
        var log = LogFixture.log(directory);
        log.append(LogFixture.batch("flushed", 1), 0, 0);
        LogFixture.flush(log);
        log.append(LogFixture.batch("journaled", 50), 0, 0);
        assertThat(directory.journalFlush(List.of(log.beginFlush().orElseThrow()))).isEmpty();

        try (var opened = openWhileFull(original.crashed(CrashPolicy.none()))) {
            assertThat(hadJournal).containsExactly(true, true, true);
            assertThat(opened.startupState().unverified()).isFalse();
            assertThat(LogFixture.log(opened.logs()).logEndOffset()).isEqualTo(51);
        }
    }

    @Test
    void writesTheMarkerOfTheStartOnceThereIsSpace() {
        openWhileFull(original).close();

        assertThat(hadJournal).hasSize(3);
    }

    @Test
    void opensTheDirectoryAsUnverifiedAfterAFlushHasRunOutOfSpace() {
        var isFull = new AtomicBoolean(true);
        Runnable flush =
                () -> {
                    if (isFull.getAndSet(false)) {
                        throw new LogException.DiskFailedException(
                                PATH, "flush", DiskShortage.error());
                    }
                };

        try (var opened = open(original, flush)) {
            assertThat(opened.startupState().unverified()).isTrue();
        }
    }

    private DataDirectory openWhileFull(SimulatedDisk disk) {
        return open(
                disk,
                () -> {
                    hadJournal.add(disk.exists(PATH.resolve(JournalFile.NAME)));
                    disk.limitTo(hadJournal.size() < 3 ? 0 : 1L << 30);
                });
    }

    private static DataDirectory open(SimulatedDisk disk, Runnable beforeAttempt) {
        DirectoryOpener opener =
                (config, ports, incarnation) -> {
                    beforeAttempt.run();
                    return DataDirectory.open(
                            config,
                            new DataDirectory.Environment(
                                    disk, new BootId("boot"), Clocks.SYSTEM, incarnation, ports));
                };
        return new SpaceAwaitingOpener(opener, PATH, disk)
                .open(
                        DataDirectoryConfig.of(PATH, new UUID(5, 5), 1, 2),
                        DirectoryDependencies.NONE,
                        new UUID(9, 9));
    }
}
