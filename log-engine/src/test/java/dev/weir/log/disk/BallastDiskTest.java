// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.diskspace.DiskShortage;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.error.LogException;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.List;

/// Tests when a failed flush is reported as a full disk rather than as a disk failure. The class
/// under test, [BallastDisk], keeps space in reserve so that a node can still write its state files
/// on a full disk.
class BallastDiskTest {

    @TempDir private Path directory;

    private final ArrayDeque<IOException> flushErrors = new ArrayDeque<>();
    private Disk ballastDisk;

    @BeforeEach
    void createDisk() {
        var failing =
                new ForwardingDisk(new RealDisk()) {
                    @Override
                    public DiskFile create(Path path) {
                        return failing(disk.create(path));
                    }
                };
        ballastDisk = new BallastDisk(failing, directory, List.of(".log"), ".sidecar");
    }

    private DiskFile failing(DiskFile real) {
        return new ForwardingDiskFile(real) {
            @Override
            public void allocate(long fromBytes, long toBytes) {
                real.allocate(fromBytes, toBytes);
            }

            @Override
            public void write(long position, ByteBuffer... sources) {
                real.write(position, sources);
            }

            @Override
            public void flush() {
                if (!flushErrors.isEmpty()) {
                    throw IoExceptionMapper.ofFlush(path(), "flush", flushErrors.remove());
                }
            }
        };
    }

    @Test
    void stateFileKeepsItsContentsIfTheFlushOfTheNextVersionLacksSpace() {
        CheckpointFile.replace(ballastDisk, directory, "state", new byte[] {1});
        flushErrors.add(DiskShortage.error());

        assertThatThrownBy(
                        () ->
                                CheckpointFile.replace(
                                        ballastDisk, directory, "state", new byte[] {2}))
                .isInstanceOf(LogException.DiskFullException.class);

        assertThat(directory.resolve("state")).hasBinaryContent(new byte[] {1});
        CheckpointFile.replace(ballastDisk, directory, "state", new byte[] {3});
        assertThat(directory.resolve("state")).hasBinaryContent(new byte[] {3});
    }

    @Test
    void temporaryFileIsNeverDurableAfterAFailedFlush() {
        flushErrors.add(DiskShortage.error());

        try (var file = ballastDisk.create(directory.resolve("state.tmp"))) {
            assertThatThrownBy(file::flush).isInstanceOf(LogException.DiskFullException.class);
            assertThatThrownBy(file::flush).isInstanceOf(LogException.DiskFullException.class);
        }
    }

    @Test
    void otherFailedFlushesAreDiskFailures() {
        assertDiskFailure("state.tmp", new IOException("Input/output error"));
        assertDiskFailure("0.sidecar", DiskShortage.error());
        assertDiskFailure("0.log", DiskShortage.error());
    }

    private void assertDiskFailure(String name, IOException error) {
        flushErrors.add(error);
        try (var file = ballastDisk.create(directory.resolve(name))) {
            assertThatThrownBy(file::flush).isInstanceOf(LogException.DiskFailedException.class);
        }
    }
}
