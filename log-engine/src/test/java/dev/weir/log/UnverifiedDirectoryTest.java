// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.log.LogFixture.batch;
import static dev.weir.log.LogFixture.flush;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.recovery.RecoveryMode;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.nio.file.Path;

/// Tests recovery of a data directory that had an I/O error, after an operator removed the failure
/// marker. Records above the last recovery point may exist only in the page cache.
class UnverifiedDirectoryTest {

    private static final Path DIRECTORY = Path.of("/data");

    private SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, DIRECTORY);
    private LogDirectory directory;

    /// Writes one record below the recovery point and two above it, fails the directory and removes
    /// the marker.
    @BeforeEach
    void failAndClear() {
        var failed = fixture.open();
        var log = LogFixture.log(failed);
        log.append(batch("proved", 1), 0, 0);
        flush(log);
        failed.checkpoint();
        log.append(batch("flushed", 1), 0, 0);
        flush(log);
        log.append(batch("written", 1), 0, 0);
        disk.inject(
                operation ->
                        operation.kind() == DiskOperation.Kind.FLUSH
                                        && operation.path().toString().endsWith(".log")
                                ? new DiskFault.IoError()
                                : new DiskFault.None());
        assertThat(flush(log)).isInstanceOf(FlushResult.Failed.class);
        disk.inject(_ -> new DiskFault.None());
        log.close();
        failed.close();
        disk.delete(DIRECTORY.resolve(DiskFailureMarker.FILE));
        directory = fixture.open();
    }

    private PartitionLog open(RecoveryMode mode) {
        return PartitionLog.open(directory, LogFixture.PARTITION, LogFixture.SMALL, mode, 0);
    }

    @Test
    void keepValidPrefixModeKeepsAllValidBatches() {
        var log = open(RecoveryMode.KEEP_VALID_PREFIX);

        assertThat(log.logEndOffset()).isEqualTo(3);
    }

    @Test
    void staysUnverifiedUntilMarkedVerified() {
        assertThat(directory.isUnverified()).isTrue();
        directory.close();
        directory = fixture.open();
        assertThat(directory.isUnverified()).isTrue();

        directory.markVerified();

        assertThat(directory.isUnverified()).isFalse();
    }
}
