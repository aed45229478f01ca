// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.checkpoint.DiskFailureMarker;
import dev.weir.log.error.LogException;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskFault;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.List;

/// Injects an I/O error at each disk operation of a seeded workload in turn. Nothing may be
/// acknowledged after the error, and all records acknowledged before it must survive a restart.
@Tag("long")
class DiskErrorTest {

    private static final long SEED = 5;
    private static final int STEPS = 160;

    @Test
    void acknowledgesNothingAfterIoErrorAndKeepsEarlierRecords() {
        var operations = countOperations();
        assertThat(operations).isGreaterThan(200);
        for (var failing = 1L; failing <= operations; failing++) {
            failAt(failing);
        }
    }

    private static long countOperations() {
        var disk = formatted();
        var before = disk.operations();
        var script = new LogCrashWorkload(disk, LogCrashWorkload.SMALL_SEGMENTS, SEED);
        for (var step = 0; step < STEPS; step++) {
            script.step();
        }
        return disk.operations() - before;
    }

    private static void failAt(long failing) {
        var disk = formatted();
        var number = disk.operations() + failing;
        var hit = new DiskOperation[1];
        disk.inject(
                operation -> {
                    if (operation.number() != number) {
                        return new DiskFault.None();
                    }
                    hit[0] = operation;
                    return new DiskFault.IoError();
                });
        LogCrashWorkload script;
        try {
            script = new LogCrashWorkload(disk, LogCrashWorkload.SMALL_SEGMENTS, SEED);
        } catch (LogException.DiskFailedException e) {
            return; // Nothing has been acknowledged yet.
        }
        run(script);
        var context = "I/O error at " + hit[0];
        var durable = script.durableEnd();
        assertThat(durable).as(context).isLessThanOrEqualTo(script.model.end());
        assertThat(script.tryAppendAndFlush()).as(context).isFalse();
        assertThat(script.tryAppendAndFlush()).as(context).isFalse();
        assertThat(script.durableEnd()).as(context).isEqualTo(durable);

        var expectation = script.model.expectation();
        for (var policy :
                List.of(CrashPolicy.all(), CrashPolicy.none(), CrashPolicy.random(failing))) {
            var crashed = disk.crashed(policy);
            var marker = LogCrashWorkload.DIRECTORY.resolve(DiskFailureMarker.FILE);
            if (crashed.exists(marker)) {
                assertThatThrownBy(() -> LogCrashWorkload.openDirectory(crashed))
                        .isInstanceOf(LogException.PreviousFailureException.class);
                crashed.delete(marker);
            }
            var after = LogCrashWorkload.openDirectory(crashed);
            try {
                var log = LogCrashWorkload.openLog(after, LogCrashWorkload.SMALL_SEGMENTS);
                expectation.check(log.logStartOffset(), LabeledRecords.readAll(log));
            } catch (LogException | AssertionError e) {
                throw new AssertionError(context + ", " + policy, e);
            }
        }
    }

    private static void run(LogCrashWorkload script) {
        try {
            for (var step = 0; step < STEPS; step++) {
                script.step();
            }
        } catch (LogException _) {
            // Expected. The caller checks how the log behaves after the error.
        }
    }

    private static SimulatedDisk formatted() {
        var disk = new SimulatedDisk();
        LogCrashWorkload.format(disk);
        return disk;
    }
}
