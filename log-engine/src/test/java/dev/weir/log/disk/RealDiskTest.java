// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.diskspace.DiskShortage;
import dev.weir.log.error.LogException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests behavior of [RealDisk] that depends on the operating system.
class RealDiskTest {

    /// A device on which every write fails with ENOSPC.
    private static final Path FULL = Path.of("/dev/full");

    @TempDir Path home;

    private final RealDisk disk = new RealDisk();

    @Test
    void fullDiskThrowsDiskFullException() {
        try (var file = disk.open(FULL)) {
            assertThatThrownBy(() -> file.allocate(0, 4096))
                    .isInstanceOfSatisfying(
                            LogException.DiskFullException.class,
                            e -> {
                                assertThat(e.path()).isEqualTo(FULL);
                                assertThat(e.requestedBytes()).isEqualTo(4096);
                            });
            assertThatThrownBy(() -> file.write(0, ByteBuffer.allocate(10)))
                    .isInstanceOf(LogException.DiskFullException.class);
        }
    }

    @Test
    void fullDiskDuringFlushIsDiskFailure() {
        var error = new IOException("No space left on device");

        assertThat(IoExceptionMapper.ofFlush(FULL, "flush", error))
                .isInstanceOf(LogException.DiskFailedException.class);
        assertThat(IoExceptionMapper.of(FULL, "write", 1, error))
                .isInstanceOf(LogException.DiskFullException.class);
        assertThat(IoExceptionMapper.of(FULL, "write", 1, new IOException("Input/output error")))
                .isInstanceOf(LogException.DiskFailedException.class);
    }

    @Test
    void interruptIsDiskFailure() {
        try (var file = disk.create(home.resolve("f"))) {
            Thread.currentThread().interrupt();
            assertThatThrownBy(() -> file.write(0, ByteBuffer.allocate(10)))
                    .isInstanceOf(LogException.DiskFailedException.class);
        } finally {
            Thread.interrupted();
        }
    }

    @Test
    void volumeRequiresKernelThatReportsSyncfsErrors() {
        assertThat(SyncfsVolume.syncfsReportsErrors("Linux", "6.18.44-cloud")).isTrue();
        assertThat(SyncfsVolume.syncfsReportsErrors("Linux", "5.8.0")).isTrue();
        assertThat(SyncfsVolume.syncfsReportsErrors("Linux", "5.4.0-190-generic")).isFalse();
        assertThat(SyncfsVolume.syncfsReportsErrors("Mac OS X", "15.1")).isFalse();
    }

    @Test
    void volumeCountsDirtyPagesAndThoseBeingWritten() {
        var meminfo = "MemFree:  900 kB\nDirty:    3 kB\nWriteback:   4 kB\nWritebackTmp: 50 kB\n";

        assertThat(SyncfsVolume.unwrittenBytes(meminfo)).isEqualTo(7 << 10);
    }

    @Test
    void unknownFileSystemHasNoVolume() {
        assertThat(disk.volume(Path.of("/proc"))).isEmpty();
    }

    @Test
    void volumeDistinguishesALackOfSpaceFromOtherErrors() {
        disk.volume(home)
                .ifPresent(
                        volume -> {
                            volume.flush();
                            volume.close();
                        });

        assertThat(SyncfsVolume.errorOf(28)).matches(DiskShortage::isCauseOf);
        assertThat(SyncfsVolume.errorOf(122)).matches(DiskShortage::isCauseOf);
        assertThat(DiskShortage.isCauseOf(SyncfsVolume.errorOf(5))).isFalse();
    }

    @Test
    void statusIdentifiesAFileIndependentlyOfItsName() throws IOException {
        var file = Files.write(home.resolve("file"), new byte[3]);
        var status = disk.status(file).orElseThrow();
        assertThat(status.sizeBytes()).isEqualTo(3);
        assertThat(status).isEqualTo(FileStatusReader.readWithTimestamps(file));

        assertThat(disk.status(Files.move(file, home.resolve("moved")))).contains(status);
        assertThat(disk.status(file)).isEmpty();
        assertThat(disk.status(Files.write(file, new byte[3])).orElseThrow()).isNotEqualTo(status);
    }
}
