// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static dev.weir.log.LogFixture.SMALL;
import static dev.weir.log.LogFixture.batch;
import static dev.weir.log.LogFixture.flush;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.DiskOperation;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;

/// Checks that a log whose producers do not wait for flushes still preallocates space but does not
/// flush it.
class UnsyncedPreallocationTest {

    private static final LogConfig UNSYNCED =
            new LogConfig(
                    SMALL.segmentBytes(),
                    SMALL.segmentMs(),
                    SMALL.indexIntervalBytes(),
                    false,
                    RetentionPolicy.FOREVER,
                    CompactionConfig.OFF);

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogFixture fixture = LogFixture.formatted(disk, Path.of("/data"));
    private final LogDirectory directory = fixture.open();
    private final PartitionLog log =
            PartitionLog.open(directory, LogFixture.PARTITION, UNSYNCED, 0);
    private int allocations;
    private int flushes;

    private void count(DiskOperation operation) {
        switch (operation.kind()) {
            case ALLOCATE -> allocations++;
            case FLUSH -> flushes++;
            case CREATE,
                    WRITE,
                    TRIM,
                    CREATE_DIRECTORY,
                    RENAME,
                    DELETE,
                    SYNC_DIRECTORY,
                    SYNC_ALL -> {}
        }
    }

    private void appendThreeSegments() {
        disk.observe(this::count);
        var before = log.segments().size();
        while (log.segments().size() < before + 3) {
            log.append(batch("some text", 1), 0, 0);
        }
    }

    @Test
    void preallocatesWithoutFlushing() {
        appendThreeSegments();

        assertThat(allocations).isGreaterThan(3);
        assertThat(flushes).isZero();
        assertThat(directory.preallocatedBytes()).isPositive();
    }

    @Test
    void flushesPreallocationOnceSyncIsEnabled() {
        log.append(batch("some text", 1), 0, 0);
        disk.observe(this::count);

        log.configure(SMALL);
        while (allocations == 0) {
            log.append(batch("some text", 1), 0, 0);
        }

        assertThat(log.segments()).as("the active segment has not rolled").hasSize(1);
        assertThat(flushes).isEqualTo(1);
    }

    @Test
    void stopsFlushingPreallocationOnceSyncIsDisabled() {
        log.configure(SMALL);
        appendThreeSegments();
        var before = flushes;
        assertThat(before).isPositive();

        log.configure(UNSYNCED);
        appendThreeSegments();

        assertThat(flushes).isEqualTo(before);
    }

    @Test
    void keepsFlushedRecordsAfterPowerLoss() {
        for (var i = 0; i < 5; i++) {
            log.append(batch("durable", 1), 0, 0);
        }
        assertThat(flush(log)).isEqualTo(new FlushResult.Durable(5));
        log.append(batch("not durable", 1), 0, 0);

        for (var policy :
                new CrashPolicy[] {
                    CrashPolicy.none(), CrashPolicy.onlyMetadata(), CrashPolicy.random(1)
                }) {
            try (var again = fixture.on(disk.crashed(policy)).open();
                    var recovered = PartitionLog.open(again, LogFixture.PARTITION, UNSYNCED, 0)) {
                assertThat(recovered.logEndOffset()).as("%s", policy).isBetween(5L, 6L);
            }
        }
    }
}
