// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import static dev.weir.log.LogFixture.batch;
import static dev.weir.log.LogFixture.flush;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.LogFixture;
import dev.weir.log.PartitionLog;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/// Tests the recovery of records that a process crash has left only in the page cache.
class InterruptedRecoveryTest {
    private static final int RECORDS = 90;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, Path.of("/data"));

    @ParameterizedTest
    @ValueSource(ints = {1, 40})
    void powerLossDuringRecoveryIsNotMistakenForCorruption(int durableCount) {
        var log = LogFixture.log(fixture.open());
        for (int i = 0; i < RECORDS; i++) {
            log.append(batch("record " + i, 1), 0, 0);
            if (i + 1 == durableCount) {
                flush(log);
            }
        }
        assertThat(log.segments()).hasSizeGreaterThan(2);
        var written = LogFixture.batches(log, 0, 1 << 20);
        var restarted = disk.restarted();
        restarted.observe(
                operation -> {
                    for (var policy : List.of(CrashPolicy.none(), CrashPolicy.onlyMetadata())) {
                        var kept = recover(restarted.crashed(policy));
                        assertThat(kept)
                                .as("power was lost after %s, %s", operation, policy)
                                .hasSizeGreaterThanOrEqualTo(durableCount)
                                .isEqualTo(written.subList(0, kept.size()));
                    }
                });

        assertThat(recover(restarted)).isEqualTo(written);
    }

    private List<ByteBuffer> recover(SimulatedDisk from) {
        var directory = fixture.on(from).open();
        var log =
                PartitionLog.open(
                        directory,
                        LogFixture.PARTITION,
                        LogFixture.SMALL,
                        RecoveryMode.KEEP_ALL,
                        0);
        return LogFixture.batches(log, 0, 1 << 20);
    }
}
