// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.compaction.CompactionTask;
import dev.weir.log.disk.ReservedSpaceDisk;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.error.LogException;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.Compression;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatchBuilder;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/// Tests which writes of a log may use the reserved space of an otherwise full disk.
class DiskReserveTest {

    private static final int RESERVED_BYTES = 256 << 10;

    private final SimulatedDisk disk = new SimulatedDisk();
    private final LogDirectory directory =
            LogFixture.formatted(
                            new ReservedSpaceDisk(disk, RESERVED_BYTES, ".log", ".cleaned"),
                            Path.of("/data"))
                    .open();

    @Test
    void markersBetweenRejectedBatchesNeedNoNewSegments() {
        disk.limitTo(RESERVED_BYTES + 20_000);
        var log = PartitionLog.open(directory, LogFixture.PARTITION, LogConfig.DEFAULT, 0);
        for (int id = 0; id < 20; id++) {
            log.append(batch(builder().producer(id, (short) 0, 0).transactional()), 0, 0);
        }

        for (int id = 0; id < 20; id++) {
            fill(log);
            log.append(EndMarker.encode(id, (short) 1, true, 0), 0, 0);
        }

        assertThat(log.producers().openTransactions()).isEmpty();
        assertThat(log.segments()).hasSize(1);
    }

    @Test
    void compactionReturnsTheReserveThatACoordinatorHasUsed() {
        var log = sealedCoordinatorLog();

        compact(log, 0);
        log.append(batch(builder()), 0, 0);

        assertThat(log.isDiskReserveLow()).isFalse();
    }

    @Test
    void compactionThatLackedSpaceIsRepeatedAtTheNextRetentionCheck() {
        var log = sealedCoordinatorLog();
        disk.limitTo(RESERVED_BYTES / 2);
        assertThat(compact(log, 0).failure())
                .containsInstanceOf(LogException.DiskFullException.class);

        disk.limitTo(RESERVED_BYTES);

        assertThat(compact(log, 60_000).madeProgress()).isTrue();
    }

    private PartitionLog sealedCoordinatorLog() {
        disk.limitTo(RESERVED_BYTES);
        var config =
                new LogConfig(
                        1 << 20,
                        1_000_000,
                        4_096,
                        true,
                        RetentionPolicy.FOREVER,
                        new CompactionConfig(true, 0, 0, Long.MAX_VALUE),
                        WritePriority.TRANSACTION_STATE);
        var log = PartitionLog.open(directory, LogFixture.PARTITION, config, 0);
        while (!log.isDiskReserveLow()) {
            log.append(batch(builder()), 0, 0);
        }

        assertThat(log.sealForCompaction(0)).isTrue();
        LogFixture.flush(log);
        return log;
    }

    private static CompactionTask compact(PartitionLog log, long nowMs) {
        var task =
                log.beginCompaction(log.logEndOffset(), nowMs, true, () -> true, _ -> {})
                        .orElseThrow();
        do {
            task.run();
        } while (log.complete(task));
        return task;
    }

    private static void fill(PartitionLog log) {
        assertThatThrownBy(
                        () -> {
                            while (true) {
                                log.append(batch(builder()), 0, 0);
                            }
                        })
                .isInstanceOf(LogException.DiskFullException.class);
    }

    private static RecordBatchBuilder builder() {
        return new RecordBatchBuilder(Compression.NONE, 1_024);
    }

    private static ByteBuffer batch(RecordBatchBuilder builder) {
        assertThat(builder.tryAppend(0, new byte[1], new byte[200], List.of())).isTrue();
        return builder.build();
    }
}
