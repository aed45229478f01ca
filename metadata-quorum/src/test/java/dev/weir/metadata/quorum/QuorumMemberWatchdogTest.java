// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.identity.MetadataDirectory;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.UUID;

/// Tests that [QuorumMemberWatchdog] takes periodic snapshots, and halts the node when Ratis stops.
class QuorumMemberWatchdogTest {

    private static final long NEVER_MS = 3_600_000;

    @TempDir private Path temporary;

    private final RecordingHaltCallback halts = new RecordingHaltCallback();
    private final RecordingLogListener listener = new RecordingLogListener();
    private MetadataDirectory held;
    private RatisMetadataLog log;

    @BeforeEach
    void startLeader() {
        var directory = temporary.resolve("quorum");
        MetadataQuorum.format(directory, UUID.randomUUID(), QuorumTestNode.NODE);
        held = MetadataDirectory.open(directory, QuorumTestNode.NODE, null);
        log =
                RatisMetadataLog.start(
                        QuorumTestNode.config(directory),
                        held,
                        listener,
                        QuorumConfigFixtures.gate(held, halts),
                        halts);
        await("leader").until(listener::isReady);
    }

    @AfterEach
    void closeLog() {
        log.close();
        held.close();
    }

    @Test
    void haltsWhenRatisStopsInRunningProcess() {
        try (var monitor = QuorumMemberWatchdog.start(log, NEVER_MS, halts)) {
            log.propose(RecordingLogListener.bytes("boom"));

            await("the monitor halts the node")
                    .until(
                            () ->
                                    halts.reasons().stream()
                                            .anyMatch(r -> r.contains("stopped unexpectedly")));
            assertThat(monitor).isNotNull();
        }
    }

    @Test
    void takesSnapshotsPeriodically() {
        log.propose(RecordingLogListener.bytes("a"));

        try (var monitor = QuorumMemberWatchdog.start(log, 50, halts)) {
            await("snapshotted").until(() -> listener.events().contains("snapshot"));
            assertThat(monitor).isNotNull();
        }
        assertThat(halts.reasons()).isEmpty();
    }
}
