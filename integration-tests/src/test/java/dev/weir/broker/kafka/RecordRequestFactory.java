// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.record.internal.MemoryRecords;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;

/// Builds record batches and Kafka Produce and Fetch requests for tests.
public final class RecordRequestFactory {

    private RecordRequestFactory() {}

    public static ByteBuffer batch(Compression codec, String... values) {
        var builder = new RecordBatchBuilder(codec, 1 << 20);
        for (var value : values) {
            var bytes = value.getBytes(StandardCharsets.UTF_8);
            if (!builder.tryAppend(System.currentTimeMillis(), null, bytes, List.of())) {
                throw new IllegalArgumentException("too large: " + value);
            }
        }
        return builder.build();
    }

    /// Recomputes the CRC of a modified batch, in place.
    static ByteBuffer withValidCrc(ByteBuffer batch) {
        return batch.putInt(
                RecordBatchFormat.CRC_POSITION, RecordBatch.peek(batch, 0).computeCrc());
    }

    public static ProduceRequestData produce(
            int acks, String topic, int partition, ByteBuffer batch) {
        var request = new ProduceRequestData().setAcks((short) acks).setTimeoutMs(10_000);
        request.topicData()
                .add(
                        new TopicProduceData()
                                .setName(topic)
                                .setPartitionData(
                                        List.of(
                                                new PartitionProduceData()
                                                        .setIndex(partition)
                                                        .setRecords(
                                                                MemoryRecords.readableRecords(
                                                                        batch)))));
        return request;
    }

    public static FetchRequestData fetch(String topic, int partition, long offset) {
        return new FetchRequestData()
                .setMaxWaitMs(500)
                .setMinBytes(1)
                .setMaxBytes(1 << 20)
                .setSessionEpoch(-1)
                .setTopics(
                        List.of(
                                new FetchTopic()
                                        .setTopic(topic)
                                        .setPartitions(
                                                List.of(
                                                        new FetchPartition()
                                                                .setPartition(partition)
                                                                .setFetchOffset(offset)
                                                                .setPartitionMaxBytes(1 << 20)))));
    }
}
