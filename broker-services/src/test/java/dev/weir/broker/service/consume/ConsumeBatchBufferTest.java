// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.service.fetch.wire.RecordProtos;
import dev.weir.client.ClientException;
import dev.weir.client.FetchedBatch;
import dev.weir.client.TopicPartition;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;

/// Tests how [ConsumeBatchBuffer] buffers fetched batches and turns them into the deliveries of a
/// `Consume` stream.
class ConsumeBatchBufferTest {

    private static final TopicPartition P = new TopicPartition("t", 0);
    private static final int ALL = 10_000;

    private final ConsumeBatchBuffer buffer = new ConsumeBatchBuffer(false);

    @Test
    void splitsHighlyCompressedBatchIntoDeliveries() {
        buffer.add(at(0, records(Compression.ZSTD, 5_000, 4_000)));

        long next = 0;
        int pieces = 0;
        while (!buffer.isEmpty()) {
            var chunk = buffer.next(ALL);
            assertThat(chunk.records().getFirst().offset()).isEqualTo(next);
            assertThat(
                            chunk.records().stream()
                                    .mapToLong(each -> RecordProtos.wrap(each).getSerializedSize())
                                    .sum())
                    .isLessThan(ConsumeBatchBuffer.MAX_BYTES);
            next = chunk.nextOffset();
            pieces++;
        }

        assertThat(next).isEqualTo(5_000);
        assertThat(pieces).isEqualTo(20);
    }

    @Test
    void recordAboveLimitIsDeliveredAlone() {
        buffer.add(at(0, records(Compression.NONE, 3, 2_000_000)));
        assertThat(buffer.next(ALL).records()).hasSize(1);
        assertThat(buffer.next(ALL).nextOffset()).isEqualTo(2);
    }

    @Test
    void smallBatchesOfOnePartitionShareDelivery() {
        buffer.add(at(0, records(Compression.NONE, 10, 10)));
        buffer.add(at(10, records(Compression.ZSTD, 10, 10)));
        assertThat(buffer.hasCapacity(21)).isTrue();
        assertThat(buffer.hasCapacity(20)).isFalse();
        buffer.add(
                FetchedBatch.of(new TopicPartition("t", 1), 0, records(Compression.NONE, 10, 10)));

        assertThat(buffer.next(ALL).records()).hasSize(20);
        assertThat(buffer.next(ALL).partition()).isEqualTo(new TopicPartition("t", 1));
        assertThat(buffer.isEmpty()).isTrue();
    }

    @Test
    void deliversRecordsBeforeCorruptOneThenKeepsFailing() {
        buffer.add(at(0, corruptAt(6)));

        assertThat(buffer.next(ALL).nextOffset()).isEqualTo(6);
        for (int i = 0; i < 2; i++) {
            assertThatThrownBy(() -> buffer.next(ALL))
                    .isInstanceOfSatisfying(
                            ClientException.CorruptBatch.class,
                            e -> assertThat(e.nextOffset()).hasValue(10));
        }
    }

    @Test
    void skippingCorruptBatchAdvancesOffset() {
        var skipping = new ConsumeBatchBuffer(true);
        skipping.add(at(0, corruptAt(0)));

        assertThat(skipping.next(ALL))
                .isEqualTo(new ConsumeBatchBuffer.DeliveryChunk(P, List.of(), 10));
        assertThat(skipping.skippedBatches()).isEqualTo(1);
    }

    @Test
    void dropsBatchesOfRevokedPartitions() {
        buffer.add(at(0, records(Compression.ZSTD, 1_000, 4_000)));
        buffer.next(10);

        buffer.drop(Set.of(P));

        assertThat(buffer.isEmpty()).isTrue();
    }

    private static FetchedBatch at(long offset, RecordBatch batch) {
        RecordBatch.stamp(batch.buffer(), 0, offset, 0);
        return FetchedBatch.of(P, offset, batch);
    }

    /// Builds a batch whose values start with up to 100 random bytes, followed by zeros.
    private static RecordBatch records(Compression compression, int count, int valueBytes) {
        var random = new Random(1);
        var builder = new RecordBatchBuilder(compression, 64 * 1024 * 1024);
        for (int i = 0; i < count; i++) {
            var value = new byte[valueBytes];
            var noise = new byte[Math.min(valueBytes, 100)];
            random.nextBytes(noise);
            System.arraycopy(noise, 0, value, 0, noise.length);
            builder.tryAppend(0, (byte[]) null, value, List.of());
        }
        return copy(builder.build());
    }

    private static RecordBatch corruptAt(int index) {
        var batch = records(Compression.NONE, 10, 1).buffer();
        int recordBytes = (batch.limit() - RecordBatchFormat.HEADER_BYTES) / 10;
        batch.put(RecordBatchFormat.HEADER_BYTES + index * recordBytes, (byte) 2);
        return RecordBatch.at(batch, 0);
    }

    private static RecordBatch copy(ByteBuffer batch) {
        return RecordBatch.at(ByteBuffer.wrap(Arrays.copyOf(batch.array(), batch.limit())), 0);
    }
}
