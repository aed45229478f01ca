// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/// Tests that a log durably knows the offset below which it may have removed tombstones.
class PurgeOffsetTest {
    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, Path.of("/data"));
    private final CompactedLogFixture keyed = new CompactedLogFixture(fixture.open());

    private void fill() {
        for (int i = 0; i < 100; i++) {
            keyed.put("other", "value");
        }
        keyed.flush();
    }

    private PartitionLog afterPowerLoss() {
        return new CompactedLogFixture(fixture.on(disk.crashed(CrashPolicy.none())).open()).log;
    }

    @Test
    void purgeOffsetIsDurableBeforeTheTombstoneIsRemoved() {
        keyed.put("gone", "secret");
        keyed.put("gone", null);
        keyed.put("other", null);
        fill();
        keyed.compact(10_000);
        assertThat(keyed.log.purgeOffset()).as("after removing a superseded tombstone").isZero();
        fill();
        var pass =
                keyed.log
                        .beginCompaction(
                                keyed.log.logEndOffset(), 20_000, true, () -> true, _ -> {})
                        .orElseThrow();

        pass.run();

        assertThat(CompactedLogFixture.records(keyed.log))
                .anyMatch(record -> "gone".equals(record.getKey()));
        assertThat(keyed.log.purgeOffset()).isEqualTo(2);
        var recovered = afterPowerLoss();
        assertThat(recovered.purgeOffset()).isEqualTo(2);
        assertThat(CompactedLogFixture.records(recovered))
                .noneMatch(record -> "gone".equals(record.getKey()));
    }

    @Test
    void copyKeepsTheLeadersPurgeOffsetAfterAPowerLoss() {
        keyed.log.resetTo(0, LeaderEpochHistory.empty(), new ProducerStates(10, 0), 500);
        assertThat(afterPowerLoss().purgeOffset()).isEqualTo(500);

        fill();
        keyed.compact(10_000);
        assertThat(afterPowerLoss().purgeOffset()).isEqualTo(500);

        keyed.log.resetTo(0, LeaderEpochHistory.empty(), new ProducerStates(10, 0), 7);
        assertThat(afterPowerLoss().purgeOffset()).isEqualTo(7);
    }

    @Test
    void checkpointOfAnEarlierVersionCountsItsWholeCompactedRange() {
        fill();
        var onePassAndNoSwap = ByteBuffer.allocate(24).putInt(1).putLong(40).putLong(1).putInt(0);
        new CheckpointFile(disk, fixture.partitionPath(), "compaction", "CMPT", 1)
                .write(onePassAndNoSwap.array());

        assertThat(afterPowerLoss().purgeOffset()).isEqualTo(40);
    }
}
