// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFilter;
import dev.weir.record.RecordBatchFormat;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.produce.Acks;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;

/// Tests what a partition reports about a single offset: stored, compacted, removed, unwritten, a
/// control batch or undecodable.
class OffsetInspectorTest {

    private final PartitionFixture fixture = PartitionFixture.leading();

    private OffsetInspection inspect(long offset) {
        return fixture.partition.contentAt(offset).join();
    }

    @Test
    void findsUncommittedRecordWithTimestampAndBatchHeader() {
        fixture.produce("a", TestBatches.of("x"), Acks.LEADER);
        fixture.produce("b", TestBatches.sequenced(77, 2, 0, "y", "z"), Acks.LEADER);

        assertThat(fixture.partition.status().highWatermark()).isZero();
        assertThat(inspect(2))
                .isInstanceOfSatisfying(
                        OffsetInspection.Stored.class,
                        stored -> {
                            assertThat(stored.timestampMs()).isEqualTo(TestBatches.WALL_MS);
                            assertThat(stored.batch().baseOffset()).isEqualTo(1);
                            assertThat(stored.batch().lastOffset()).isEqualTo(2);
                            assertThat(stored.batch().leaderEpoch()).isEqualTo(1);
                            assertThat(stored.batch().producerId()).isEqualTo(77);
                            assertThat(stored.batch().producerEpoch()).isEqualTo((short) 2);
                        });
        assertThat(inspect(3)).isEqualTo(new OffsetInspection.Unwritten(3));
        assertThat(inspect(300)).isEqualTo(new OffsetInspection.Unwritten(3));
    }

    @Test
    void reportsCompactedGapsWithinAndBetweenBatches() {
        append(0, withoutTheSecond(TestBatches.of("a", "b", "c", "d")));
        append(7, TestBatches.of("e"));

        assertThat(inspect(0)).isInstanceOf(OffsetInspection.Stored.class);
        assertThat(inspect(1)).isEqualTo(new OffsetInspection.Compacted(2));
        assertThat(inspect(3)).isInstanceOf(OffsetInspection.Stored.class);
        assertThat(inspect(4)).isEqualTo(new OffsetInspection.Compacted(7));
        assertThat(inspect(7)).isInstanceOf(OffsetInspection.Stored.class);
    }

    @Test
    void reportsControlBatch() {
        append(0, control(TestBatches.of("marker")));

        assertThat(inspect(0)).isInstanceOf(OffsetInspection.Control.class);
    }

    @Test
    void reportsRemovedBelowLogStart() {
        append(0, TestBatches.of("a", "b", "c"));
        fixture.partition.log().advanceLogStart(2);

        assertThat(inspect(1)).isEqualTo(new OffsetInspection.Removed(2));
        assertThat(inspect(2)).isInstanceOf(OffsetInspection.Stored.class);
    }

    @Test
    void findsRecordInHighlyCompressedBatch() {
        append(0, TestBatches.compressedAt(TestBatches.WALL_MS, "x".repeat(500_000), "y"));

        assertThat(inspect(1))
                .isInstanceOfSatisfying(
                        OffsetInspection.Stored.class,
                        stored ->
                                assertThat(stored.timestampMs())
                                        .isEqualTo(TestBatches.WALL_MS + 1));
    }

    @Test
    void reportsUndecodableBatchAsNotCorrupt() {
        var undecodable = TestBatches.compressedAt(TestBatches.WALL_MS, "x".repeat(500));
        undecodable.putLong(RecordBatchFormat.HEADER_BYTES, -1);
        undecodable.putInt(
                RecordBatchFormat.CRC_POSITION, RecordBatch.at(undecodable, 0).computeCrc());
        append(0, undecodable);

        assertThat(inspect(0)).isInstanceOf(OffsetInspection.Undecodable.class);
    }

    private void append(long baseOffset, ByteBuffer batch) {
        RecordBatch.stamp(batch, 0, baseOffset, 1);
        fixture.partition.log().appendReplicated(batch, TestBatches.WALL_MS);
    }

    private static ByteBuffer withoutTheSecond(ByteBuffer batch) {
        return RecordBatchFilter.filter(RecordBatch.at(batch, 0), index -> index != 1);
    }

    private static ByteBuffer control(ByteBuffer batch) {
        batch.putShort(
                RecordBatchFormat.ATTRIBUTES_POSITION, (short) RecordBatchFormat.CONTROL_MASK);
        batch.putInt(RecordBatchFormat.CRC_POSITION, RecordBatch.at(batch, 0).computeCrc());
        return batch;
    }
}
