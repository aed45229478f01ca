// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.kafka.protocol.KafkaApi;

import io.netty.buffer.Unpooled;

import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.util.Random;

/// Tests that the batches that do not fit are dropped from an oversized Produce request while it is
/// received, for several API versions and read sizes.
class OversizedProduceTrimmerTest {

    private static final int CAPACITY_BYTES = 1 << 20;

    private final Random random = new Random(1);

    @ParameterizedTest
    @CsvSource({"3, 1", "8, 7", "8, 300000", "9, 1", "9, 4099", "11, 5000000"})
    void keepsTheBatchesThatFitAndNullsTheOthers(short version, int readBytes) {
        var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(1_000);
        var first = addTopic(request, "first", 300_000, 300_000, 100);
        var second = addTopic(request, "zweit\u00e4", 2_000_000, 0, 200_000, 200_000);
        var wire =
                Unpooled.wrappedBuffer(RawKafkaClient.frame(KafkaApi.PRODUCE, version, 7, request));
        int sizeBytes = wire.readInt();
        var memory = new RequestMemoryTracker(new MemoryBudget(1), 0);
        var frame = new RequestFrame(wire.readShort(), sizeBytes, CAPACITY_BYTES, memory);

        while (wire.isReadable()) {
            var read = wire.readSlice(Math.min(readBytes, wire.readableBytes()));
            while (read.isReadable()) {
                frame.append(read);
            }
        }

        assertThat(frame.isComplete()).isTrue();
        var bytes = new ByteBufferAccessor(frame.buffer());
        var header = new RequestHeaderData(bytes, KafkaApi.PRODUCE.requestHeaderVersion(version));
        var kept = new ProduceRequestData(bytes, version);
        first.partitionData().get(1).setRecords(null);
        second.partitionData().get(0).setRecords(null);
        second.partitionData().get(3).setRecords(null);
        assertThat(header.correlationId()).isEqualTo(7);
        assertThat(kept).isEqualTo(request);
        assertThat(bytes.remaining()).isZero();
    }

    private TopicProduceData addTopic(ProduceRequestData request, String name, int... batchBytes) {
        var topic = new TopicProduceData().setName(name);
        for (int partition = 0; partition < batchBytes.length; partition++) {
            var bytes = new byte[batchBytes[partition]];
            random.nextBytes(bytes);
            topic.partitionData()
                    .add(
                            new PartitionProduceData()
                                    .setIndex(partition)
                                    .setRecords(
                                            MemoryRecords.readableRecords(ByteBuffer.wrap(bytes))));
        }
        request.topicData().add(topic);
        return topic;
    }
}
