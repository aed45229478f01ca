// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.client.TopicPartition;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Tests [SourceBatchConverter] with batches that are built by Kafka's own record classes.
class SourceBatchConverterTest {

    private static final int MAX_BATCH_BYTES = 1 << 20;
    private static final TopicPartition ORDERS = new TopicPartition("orders", 3);

    private final ByteBuffer sent = ByteBuffer.allocate(1 << 16);

    private void records(long producerId, long offset, String... values) {
        var simple = new ArrayList<SimpleRecord>();
        for (var value : values) {
            simple.add(new SimpleRecord(offset, null, value.getBytes(StandardCharsets.UTF_8)));
        }
        sent.put(
                MemoryRecords.withTransactionalRecords(
                                offset,
                                Compression.NONE,
                                producerId,
                                (short) 0,
                                0,
                                0,
                                simple.toArray(SimpleRecord[]::new))
                        .buffer());
    }

    private void end(long producerId, long offset, ControlRecordType type) {
        sent.put(
                MemoryRecords.withEndTransactionMarker(
                                offset,
                                0,
                                0,
                                producerId,
                                (short) 0,
                                new EndTransactionMarker(type, 0))
                        .buffer());
    }

    private List<String> copied(long from, AbortedTransaction... aborted) {
        var fetched =
                new PartitionData()
                        .setRecords(MemoryRecords.readableRecords(sent.flip()))
                        .setAbortedTransactions(List.of(aborted));
        var read = new ArrayList<String>();
        long next = from;
        for (var copy : SourceBatchConverter.convert(ORDERS, fetched, from)) {
            assertThat(BatchValidator.checkForCopy(copy, 0, copy.capacity(), MAX_BATCH_BYTES))
                    .isInstanceOf(BatchValidationResult.Valid.class);
            var batch = RecordBatch.peek(copy, 0);
            assertThat(batch.baseOffset()).isEqualTo(next);
            next = batch.nextOffset();
            RecordReader.open(batch)
                    .forEachRemaining(
                            record -> read.add(record.offset() + " " + text(record.value())));
        }
        read.add("end " + next);
        return read;
    }

    private static String text(ByteBuffer value) {
        return StandardCharsets.UTF_8.decode(value.duplicate()).toString();
    }

    @Test
    void abortedRecordsAndMarkersBecomeOffsetGaps() {
        records(1, 10, "a", "b");
        records(2, 12, "no");
        end(1, 13, ControlRecordType.COMMIT);
        end(2, 14, ControlRecordType.ABORT);
        records(2, 15, "c");
        end(2, 16, ControlRecordType.COMMIT);

        assertThat(copied(10, new AbortedTransaction().setProducerId(2).setFirstOffset(12)))
                .containsExactly("10 a", "11 b", "15 c", "end 17");
    }

    @Test
    void fillsOffsetGapsLeftByCompaction() {
        records(1, 10, "a");
        records(1, 30, "b");

        assertThat(copied(5)).containsExactly("10 a", "30 b", "end 31");
    }

    @Test
    void emptyControlBatchIsNotAnAbort() {
        records(1, 10, "a");
        var empty = ByteBuffer.allocate(100);
        DefaultRecordBatch.writeEmptyHeader(
                empty,
                org.apache.kafka.common.record.internal.RecordBatch.CURRENT_MAGIC_VALUE,
                1,
                (short) 0,
                -1,
                11,
                11,
                0,
                TimestampType.CREATE_TIME,
                7,
                true,
                true);
        sent.put(empty.flip());
        records(1, 12, "b");

        assertThat(copied(10)).containsExactly("10 a", "12 b", "end 13");
    }

    /// When Kafka's log cleaner keeps a tombstone, it sets the batch's base timestamp to the delete
    /// horizon, and the records' timestamp deltas become relative to that.
    @Test
    void keepsTimestampsOfTombstonesWithDeleteHorizon() {
        var buffer = ByteBuffer.allocate(1_000);
        var stream = new ByteBufferOutputStream(buffer);
        long horizonMs = 50_000;
        try (var builder =
                new MemoryRecordsBuilder(
                        stream,
                        org.apache.kafka.common.record.internal.RecordBatch.CURRENT_MAGIC_VALUE,
                        Compression.NONE,
                        TimestampType.CREATE_TIME,
                        20,
                        -1,
                        -1,
                        (short) -1,
                        -1,
                        false,
                        false,
                        7,
                        1_000,
                        horizonMs)) {
            builder.append(1_234, "k".getBytes(StandardCharsets.UTF_8), null);
        }
        var fetched =
                new PartitionData()
                        .setRecords(MemoryRecords.readableRecords(stream.buffer().flip()));

        var copy = SourceBatchConverter.convert(ORDERS, fetched, 20).getFirst();

        assertThat(BatchValidator.checkForCopy(copy, 0, copy.capacity(), MAX_BATCH_BYTES))
                .isInstanceOf(BatchValidationResult.Valid.class);
        var record = RecordReader.open(RecordBatch.peek(copy, 0)).next();
        assertThat(record.timestampMs()).isEqualTo(1_234);
        assertThat(record.value()).isNull();
    }

    @Test
    void rejectsOldMessageFormatsAndNamesPartition() {
        var old =
                MemoryRecords.withRecords(
                        (byte) 1,
                        Compression.NONE,
                        new SimpleRecord(7, null, "a".getBytes(StandardCharsets.UTF_8)));
        var fetched = new PartitionData().setRecords(old);

        assertThatThrownBy(() -> SourceBatchConverter.convert(ORDERS, fetched, 0))
                .hasMessageContaining("orders-3")
                .hasMessageContaining("before Kafka 0.11");
    }

    @Test
    void preservesLogAppendTimestamps() {
        var stamped =
                MemoryRecords.withRecords(
                        org.apache.kafka.common.record.internal.RecordBatch.CURRENT_MAGIC_VALUE,
                        0,
                        Compression.NONE,
                        TimestampType.LOG_APPEND_TIME,
                        new SimpleRecord(7, null, "a".getBytes(StandardCharsets.UTF_8)));
        var fetched = new PartitionData().setRecords(stamped);
        long timeMs = stamped.records().iterator().next().timestamp();

        var copy = SourceBatchConverter.convert(ORDERS, fetched, 0).getFirst();

        assertThat(BatchValidator.checkForCopy(copy, 0, copy.capacity(), MAX_BATCH_BYTES))
                .isInstanceOf(BatchValidationResult.Valid.class);
        assertThat(RecordReader.open(RecordBatch.peek(copy, 0)).next().timestampMs())
                .isEqualTo(timeMs);
    }
}
