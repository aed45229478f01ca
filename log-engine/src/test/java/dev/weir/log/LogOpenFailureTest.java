// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.error.LogException;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;

/// Injects an I/O error at each disk operation of opening a log. A failed open is retried, so it
/// must not leak open files.
class LogOpenFailureTest {

    private static final long SEED = 7;
    private static final int STEPS = 120;

    @Test
    void failedOpenLeaksNoFiles() {
        var crashedDisk = crashed();
        long failures = 0;
        for (var at = 1L; ; at++) {
            var disk = crashedDisk.crashed(CrashPolicy.all());
            var directory = LogCrashWorkload.openDirectory(disk);
            var openBefore = disk.openFiles();
            var number = disk.operations() + at;
            disk.inject(
                    operation ->
                            operation.number() == number
                                    ? new DiskFault.IoError()
                                    : new DiskFault.None());
            try {
                LogCrashWorkload.openLog(directory, LogCrashWorkload.SMALL_SEGMENTS);
                break;
            } catch (LogException e) {
                failures++;
                assertThat(disk.openFiles()).as("failed at %s: %s", at, e).isEqualTo(openBefore);
            }
        }
        assertThat(failures).isGreaterThan(3);
    }

    private static SimulatedDisk crashed() {
        var disk = new SimulatedDisk();
        LogCrashWorkload.format(disk);
        var script = new LogCrashWorkload(disk, LogCrashWorkload.SMALL_SEGMENTS, SEED);
        for (var step = 0; step < STEPS; step++) {
            script.step();
        }
        return disk.crashed(CrashPolicy.all());
    }
}
