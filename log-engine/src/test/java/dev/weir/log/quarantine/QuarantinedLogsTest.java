// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.quarantine;

import static dev.weir.log.LogFixture.PARTITION;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.quarantine.QuarantineEntry.Reason;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.util.List;

/// Tests which directories `QuarantinedLogs` recognizes as quarantined logs. These hold records
/// that a replica has removed from its log but kept on disk, because they may be the last copy.
class QuarantinedLogsTest {

    private static final Path DIRECTORY = Path.of("/data");

    private final SimulatedDisk disk = new SimulatedDisk();
    private final QuarantinedLogs logs = new QuarantinedLogs(disk, DIRECTORY);

    QuarantinedLogsTest() {
        disk.createDirectories(DIRECTORY);
    }

    @Test
    void logsOfTheSameMillisecondGetDifferentDirectories() {
        logs.addPending(PARTITION, 1_000, 5);
        logs.addPending(PARTITION, 1_000, 7);

        assertThat(logs.pending())
                .extracting(QuarantinedLogs.PendingLog::endOffset)
                .containsExactlyInAnyOrder(5L, 7L);
    }

    @Test
    void logWithCorruptMarkerStaysPending() {
        var directory = logs.addPending(PARTITION, 1_000, 5);

        assertThat(disk.corrupt(directory.resolve("refill-pending"), 20, 1)).isTrue();

        assertThat(logs.pending())
                .containsExactly(new QuarantinedLogs.PendingLog(logs.list().getFirst(), 0));
    }

    @Test
    void listsDiscardedHistoriesAndIgnoresOtherNames() {
        var name = PARTITION.directoryName();
        for (var directory :
                List.of(
                        name,
                        "notes.1.damaged",
                        name + ".old.damaged",
                        name + ".1.gone",
                        name + ".1.orphaned",
                        "discarded-1/raft",
                        "discarded-1/" + name,
                        "discarded-1/" + name + ".1.damaged")) {
            disk.createDirectories(DIRECTORY.resolve(directory));
        }

        assertThat(logs.list())
                .extracting(QuarantineEntry::reason)
                .containsExactlyInAnyOrder(
                        Reason.ORPHANED, Reason.DISCARDED_HISTORY, Reason.DISCARDED_HISTORY);
    }
}
