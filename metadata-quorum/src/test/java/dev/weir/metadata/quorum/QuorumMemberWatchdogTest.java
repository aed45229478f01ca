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
import java.util.concurrent.atomic.AtomicLong;

/// Tests that [QuorumMemberWatchdog] takes periodic snapshots, and halts the node when the disk is
/// nearly full or Ratis stops.
class QuorumMemberWatchdogTest {

    private static final long WATERMARK = 1 << 20;
    private static final long NEVER_MS = 3_600_000;

    @TempDir private Path temporary;

    private final RecordingHaltCallback halts = new RecordingHaltCallback();
    private final RecordingLogListener listener = new RecordingLogListener();
    private final AtomicLong usable = new AtomicLong(10 * WATERMARK);
    private MetadataDirectory held;
    private RatisMetadataLog log;
    private MetadataDiskReserve reserve;

    @BeforeEach
    void startLeader() {
        var directory = temporary.resolve("quorum");
        MetadataQuorum.format(directory, UUID.randomUUID(), QuorumTestNode.NODE);
        held = MetadataDirectory.open(directory, QuorumTestNode.NODE, null);
        reserve = MetadataDiskReserve.reserve(directory, WATERMARK, usable::get);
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
    void haltsWhenTheDiskIsNearlyFull() {
        try (var monitor = QuorumMemberWatchdog.start(log, reserve, NEVER_MS, halts)) {
            assertThat(halts.reasons()).isEmpty();

            usable.set(WATERMARK - 1);

            await("halted").until(() -> !halts.reasons().isEmpty());
            assertThat(monitor).isNotNull();
        }
        assertThat(halts.reasons().getFirst()).contains("nearly full");
        assertThat(held.path().resolve("ballast")).doesNotExist();
    }

    @Test
    void haltsWhenRatisStopsInRunningProcess() {
        try (var monitor = QuorumMemberWatchdog.start(log, reserve, NEVER_MS, halts)) {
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

        try (var monitor = QuorumMemberWatchdog.start(log, reserve, 50, halts)) {
            await("snapshotted").until(() -> listener.events().contains("snapshot"));
            assertThat(monitor).isNotNull();
        }
        assertThat(halts.reasons()).isEmpty();
    }
}
