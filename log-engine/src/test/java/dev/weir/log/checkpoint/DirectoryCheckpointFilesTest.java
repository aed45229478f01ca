// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.checkpoint.ShutdownStateMarker.PreviousShutdown;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/// Tests the state files of a data directory: offset checkpoints, the directory identity and the
/// running marker.
class DirectoryCheckpointFilesTest {

    private static final Path HOME = Path.of("/log");
    private static final UUID CLUSTER = new UUID(1, 1);
    private static final UUID DIRECTORY = new UUID(2, 2);
    private static final UUID INCARNATION = new UUID(3, 3);
    private static final BootId BOOT = new BootId("boot-1");
    private static final BootId OTHER_BOOT = new BootId("boot-2");
    private static final LogDirectoryIdentity IDENTITY =
            new LogDirectoryIdentity(CLUSTER, 4, DIRECTORY);

    private final SimulatedDisk disk = new SimulatedDisk();

    @BeforeEach
    void createDirectory() {
        disk.createDirectories(HOME);
        disk.syncDirectory(Path.of("/"));
    }

    @Test
    void offsetCheckpointRoundTrips() {
        var offsets =
                Map.of(
                        new TopicIdPartition(new UUID(9, 1), 0), 5L,
                        new TopicIdPartition(new UUID(9, 1), 1), 0L,
                        new TopicIdPartition(new UUID(-9, 1), 70_000), Long.MAX_VALUE);
        OffsetCheckpoint.highWatermarks(disk, HOME).write(offsets);
        OffsetCheckpoint.recoveryPoints(disk, HOME).write(Map.of());

        var after = disk.crashed(CrashPolicy.none());
        assertThat(OffsetCheckpoint.highWatermarks(after, HOME).read())
                .isEqualTo(new OffsetCheckpoint.ReadOutcome.Present(new TreeMap<>(offsets)));
        assertThat(OffsetCheckpoint.recoveryPoints(after, HOME).read().orEmpty()).isEmpty();
    }

    @Test
    void offsetCheckpointRejectsOtherKind() {
        OffsetCheckpoint.highWatermarks(disk, HOME).write(Map.of());
        disk.rename(
                HOME.resolve(OffsetCheckpoint.HIGH_WATERMARK_FILE),
                HOME.resolve(OffsetCheckpoint.RECOVERY_POINT_FILE));

        assertThat(OffsetCheckpoint.recoveryPoints(disk, HOME).read())
                .isInstanceOf(OffsetCheckpoint.ReadOutcome.Corrupt.class);
        assertThat(OffsetCheckpoint.highWatermarks(disk, HOME).read())
                .isEqualTo(new OffsetCheckpoint.ReadOutcome.Missing());
    }

    @Test
    void rejectsTruncatedOrNegativeOffsets() {
        var file = new CheckpointFile(disk, HOME, OffsetCheckpoint.RECOVERY_POINT_FILE, "RCVP", 1);
        file.write(ByteBuffer.allocate(4).putInt(0, 1).array());
        assertThat(OffsetCheckpoint.recoveryPoints(disk, HOME).read())
                .isInstanceOf(OffsetCheckpoint.ReadOutcome.Corrupt.class);
        file.write(ByteBuffer.allocate(32).putInt(0, 1).putLong(24, -1).array());
        assertThat(OffsetCheckpoint.recoveryPoints(disk, HOME).read())
                .isInstanceOf(OffsetCheckpoint.ReadOutcome.Corrupt.class);
        file.write(ByteBuffer.allocate(5).array());
        assertThat(OffsetCheckpoint.recoveryPoints(disk, HOME).read())
                .isInstanceOf(OffsetCheckpoint.ReadOutcome.Corrupt.class);
    }

    @Test
    void identityIsWrittenOnceAndDurably() {
        assertThat(LogDirectoryIdentity.read(disk, HOME))
                .isEqualTo(new LogDirectoryIdentity.ReadOutcome.Missing());
        IDENTITY.writeTo(disk, HOME);

        assertThat(LogDirectoryIdentity.read(disk.crashed(CrashPolicy.none()), HOME, CLUSTER, 4))
                .isEqualTo(new LogDirectoryIdentity.ReadOutcome.Present(IDENTITY));
        assertThatThrownBy(() -> IDENTITY.writeTo(disk, HOME))
                .isInstanceOf(IllegalStateException.class);
    }

    @Test
    void identityOfAnotherClusterOrNodeIsForeign() {
        IDENTITY.writeTo(disk, HOME);

        assertThat(LogDirectoryIdentity.read(disk, HOME, new UUID(1, 2), 4))
                .isInstanceOf(LogDirectoryIdentity.ReadOutcome.Foreign.class);
        assertThat(LogDirectoryIdentity.read(disk, HOME, CLUSTER, 5))
                .isInstanceOf(LogDirectoryIdentity.ReadOutcome.Foreign.class);
    }

    @Test
    void editedIdentityIsCorrupt() {
        IDENTITY.writeTo(disk, HOME);
        var path = HOME.resolve(LogDirectoryIdentity.FILE);
        String text;
        try (var file = disk.open(path)) {
            var bytes = ByteBuffer.allocate((int) file.sizeBytes());
            file.read(0, bytes);
            text = new String(bytes.array(), StandardCharsets.UTF_8);
        }
        assertThat(text).startsWith("version=1\ncluster.id=" + CLUSTER + "\nnode.id=4\n");
        for (var edited :
                new String[] {
                    text.replace("node.id=4", "node.id=5"),
                    text + "x",
                    text.substring(0, text.length() - 1),
                    "",
                    "version=1\n",
                    text.repeat(40)
                }) {
            disk.delete(path);
            try (var file = disk.create(path)) {
                file.write(0, ByteBuffer.wrap(edited.getBytes(StandardCharsets.UTF_8)));
            }
            assertThat(LogDirectoryIdentity.read(disk, HOME))
                    .as(edited)
                    .isInstanceOf(LogDirectoryIdentity.ReadOutcome.Corrupt.class);
        }
    }

    @Test
    void missingMarkerMeansNeverRan() {
        assertThat(marker(BOOT).previousShutdown()).isEqualTo(PreviousShutdown.NEVER_RAN);
    }

    @Test
    void sameBootIdMeansProcessCrash() {
        marker(BOOT).markRunning(INCARNATION);

        assertThat(marker(BOOT).previousShutdown()).isEqualTo(PreviousShutdown.PROCESS_CRASH);
        assertThat(marker(BOOT).read())
                .hasValue(
                        new ShutdownStateMarker.Marker(
                                INCARNATION, DIRECTORY, BOOT, false, Optional.of(List.of())));
    }

    @Test
    void differentBootIdMeansMachineCrash() {
        marker(BOOT).markRunning(INCARNATION);

        assertThat(marker(OTHER_BOOT).previousShutdown()).isEqualTo(PreviousShutdown.MACHINE_CRASH);
    }

    @Test
    void previousShutdownIsStableUntilMarkedRunning() {
        marker(BOOT).markRunning(INCARNATION);
        var second = marker(OTHER_BOOT);
        second.previousShutdown();

        assertThat(marker(OTHER_BOOT).previousShutdown()).isEqualTo(PreviousShutdown.MACHINE_CRASH);
        second.markRunning(new UUID(3, 4));
        assertThat(marker(OTHER_BOOT).previousShutdown()).isEqualTo(PreviousShutdown.PROCESS_CRASH);
    }

    @Test
    void markStartedReturnsAllUnconfirmedIncarnations() {
        var second = new UUID(3, 4);
        var third = new UUID(3, 5);
        assertThat(marker(BOOT).markStarted(INCARNATION)).containsExactly(INCARNATION);
        assertThat(marker(BOOT).previousShutdown()).isEqualTo(PreviousShutdown.NEVER_RAN);
        marker(BOOT).markRunning(INCARNATION);

        assertThat(marker(OTHER_BOOT).markStarted(second))
                .containsExactlyInAnyOrder(INCARNATION, second);
        assertThat(marker(OTHER_BOOT).markStarted(third))
                .containsExactlyInAnyOrder(INCARNATION, second, third);
        assertThat(marker(OTHER_BOOT).previousShutdown()).isEqualTo(PreviousShutdown.MACHINE_CRASH);

        marker(BOOT).markRunning(third);
        assertThat(marker(BOOT).markStarted(INCARNATION))
                .containsExactlyInAnyOrder(INCARNATION, third);
    }

    @Test
    void incarnationsAreUnknownAfterTooManyStartsOrCorruption() {
        for (var start = 0; start < 200; start++) {
            assertThat(marker(BOOT).markStarted(new UUID(4, start))).hasSize(start + 1);
        }
        assertThat(marker(BOOT).markStarted(INCARNATION)).isEmpty();
        assertThat(marker(BOOT).markStarted(INCARNATION)).isEmpty();
        assertThat(marker(BOOT).previousShutdown()).isEqualTo(PreviousShutdown.NEVER_RAN);

        marker(BOOT).markClean(INCARNATION);
        assertThat(marker(BOOT).markStarted(new UUID(3, 4))).hasSize(2);
        try (var file = disk.open(HOME.resolve(ShutdownStateMarker.FILE))) {
            file.write(20, ByteBuffer.wrap(new byte[] {99}));
        }
        assertThat(marker(BOOT).markStarted(INCARNATION)).isEmpty();
        assertThat(marker(BOOT).previousShutdown()).isEqualTo(PreviousShutdown.MACHINE_CRASH);
        assertThat(marker(BOOT).markStarted(INCARNATION)).isEmpty();
    }

    @Test
    void readsMarkerOfEarlierVersion() {
        var boot = BOOT.value().getBytes(StandardCharsets.UTF_8);
        var payload = ByteBuffer.allocate(35 + boot.length);
        payload.putLong(3).putLong(3).putLong(2).putLong(2).put((byte) 1);
        payload.putShort((short) boot.length).put(boot);
        new CheckpointFile(disk, HOME, ShutdownStateMarker.FILE, "RUNM", 1).write(payload.array());

        assertThat(marker(BOOT).previousShutdown()).isEqualTo(PreviousShutdown.CLEAN);
        assertThat(marker(BOOT).markStarted(new UUID(3, 4)))
                .containsExactlyInAnyOrder(INCARNATION, new UUID(3, 4));
        assertThat(marker(OTHER_BOOT).previousShutdown()).isEqualTo(PreviousShutdown.CLEAN);
    }

    @Test
    void cleanShutdownPersistsAcrossBootsUntilNextRun() {
        marker(BOOT).markRunning(INCARNATION);
        marker(BOOT).markClean(INCARNATION);
        assertThat(marker(OTHER_BOOT).previousShutdown()).isEqualTo(PreviousShutdown.CLEAN);

        marker(OTHER_BOOT).markRunning(new UUID(3, 4));
        assertThat(marker(OTHER_BOOT).previousShutdown()).isEqualTo(PreviousShutdown.PROCESS_CRASH);
    }

    @Test
    void foreignOrCorruptMarkerMeansMachineCrash() {
        marker(BOOT).markClean(INCARNATION);
        var other = new ShutdownStateMarker(disk, HOME, new UUID(2, 3), BOOT);
        assertThat(other.previousShutdown()).isEqualTo(PreviousShutdown.MACHINE_CRASH);

        try (var file = disk.open(HOME.resolve(ShutdownStateMarker.FILE))) {
            file.write(20, ByteBuffer.wrap(new byte[] {99}));
        }
        assertThat(marker(BOOT).previousShutdown()).isEqualTo(PreviousShutdown.MACHINE_CRASH);
        assertThat(marker(BOOT).read()).isEmpty();
    }

    @Test
    void readsStableBootId(@TempDir Path temporary) throws IOException {
        assertThat(BootId.ofThisMachine()).isEqualTo(BootId.ofThisMachine());
        var file = temporary.resolve("boot_id");
        assertThat(BootId.readFrom(file))
                .as("without /proc")
                .isEqualTo(BootId.readFrom(file))
                .isNotEqualTo(BootId.ofThisMachine());
        Files.writeString(file, "abc\n");
        assertThat(BootId.readFrom(file)).isEqualTo(new BootId("abc"));
    }

    private ShutdownStateMarker marker(BootId bootId) {
        return new ShutdownStateMarker(disk, HOME, DIRECTORY, bootId);
    }
}
