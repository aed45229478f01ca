// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;

/// Tests Kafka's `ListOffsets` and `OffsetForLeaderEpoch` requests on a single node.
class KafkaOffsetsTest {

    private static final TopicPartition RECORDS = new TopicPartition("offsets-timed", 0);
    private static final TopicPartition EMPTY = new TopicPartition("offsets-empty", 0);
    private static final long START_MS = System.currentTimeMillis() - 3_600_000;

    @SharedCluster private static TestNode node;
    private static Map<String, Object> config;
    private static int epoch;

    @BeforeAll
    static void start() throws Exception {
        var bootstrap = "127.0.0.1:" + node.node().port();
        config = Map.of("bootstrap.servers", bootstrap);
        try (var client = WeirClient.connect(bootstrap);
                var producer =
                        new KafkaProducer<>(
                                config, new StringSerializer(), new StringSerializer())) {
            client.admin().createTopic(new NewTopic(RECORDS.topic(), 1, 1, Map.of()), false);
            client.admin().createTopic(new NewTopic(EMPTY.topic(), 1, 1, Map.of()), false);
            // The record with the largest timestamp is not the last one.
            for (long time : new long[] {0, 10, 30, 20, 5}) {
                var record = new ProducerRecord<>(RECORDS.topic(), 0, START_MS + time, "k", "v");
                producer.send(record).get();
            }
            epoch =
                    client.admin()
                            .describeTopic(RECORDS.topic())
                            .getTopic()
                            .getPartitions(0)
                            .getLeaderEpoch();
        }
    }

    @Test
    void timestampAfterAllRecordsReturnsNoOffset() {
        try (var consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            var found =
                    consumer.offsetsForTimes(
                            Map.of(RECORDS, START_MS + 3_600_000, EMPTY, START_MS));

            assertThat(found).containsEntry(RECORDS, null).containsEntry(EMPTY, null);
            assertThat(consumer.offsetsForTimes(Map.of(RECORDS, START_MS + 11)).get(RECORDS))
                    .satisfies(
                            first -> {
                                assertThat(first.offset()).isEqualTo(2);
                                assertThat(first.timestamp()).isEqualTo(START_MS + 30);
                            });
        }
    }

    @Test
    void maxTimestampFindsRecordWithLargestTimestamp() throws Exception {
        try (var admin = Admin.create(config)) {
            var newest =
                    admin.listOffsets(
                                    Map.of(
                                            RECORDS,
                                            OffsetSpec.maxTimestamp(),
                                            EMPTY,
                                            OffsetSpec.maxTimestamp()))
                            .all()
                            .get();

            assertThat(newest.get(RECORDS).offset()).isEqualTo(2);
            assertThat(newest.get(RECORDS).timestamp()).isEqualTo(START_MS + 30);
            assertThat(newest.get(EMPTY).offset()).isEqualTo(-1);
        }
    }

    @Test
    void tieredStorageTimestampsReturnNoOffset() {
        for (long tier : new long[] {-5, -6}) {
            assertThat(offset(epoch, tier).errorCode()).isZero();
            assertThat(offset(epoch, tier).offset()).isEqualTo(-1);
        }
        assertThat(offset(epoch, -4).offset()).isZero();
        assertThat(offset(epoch, Long.MIN_VALUE).errorCode())
                .isEqualTo(Errors.UNSUPPORTED_VERSION.code());
    }

    @Test
    void mismatchedLeaderEpochReturnsUnknownOrFencedError() {
        assertThat(offset(epoch + 1, -1).errorCode()).isEqualTo(Errors.UNKNOWN_LEADER_EPOCH.code());
        assertThat(end(epoch + 1, epoch).errorCode()).isEqualTo(Errors.UNKNOWN_LEADER_EPOCH.code());
        if (epoch > 0) {
            assertThat(offset(epoch - 1, -1).errorCode())
                    .isEqualTo(Errors.FENCED_LEADER_EPOCH.code());
        }
        assertThat(offset(epoch, -1).offset()).isEqualTo(5);
    }

    @Test
    void offsetForLeaderEpochReturnsEndOfEpoch() {
        assertThat(end(-1, epoch).endOffset()).isEqualTo(5);
        assertThat(end(-1, epoch).leaderEpoch()).isEqualTo(epoch);
        assertThat(end(-1, epoch + 1).endOffset()).isEqualTo(-1);
        assertThat(end(-1, epoch + 1).errorCode()).isZero();
    }

    private static ListOffsetsResponseData.ListOffsetsPartitionResponse offset(
            int currentEpoch, long timestamp) {
        var partition =
                new ListOffsetsPartition()
                        .setPartitionIndex(0)
                        .setCurrentLeaderEpoch(currentEpoch)
                        .setTimestamp(timestamp);
        var request =
                new ListOffsetsRequestData()
                        .setTopics(
                                List.of(
                                        new ListOffsetsTopic()
                                                .setName(RECORDS.topic())
                                                .setPartitions(List.of(partition))));
        try (var client = new RawKafkaClient(node.node().port())) {
            return client.call(KafkaApi.LIST_OFFSETS, 11, request, new ListOffsetsResponseData())
                    .topics()
                    .getFirst()
                    .partitions()
                    .getFirst();
        }
    }

    private static EpochEndOffset end(int currentEpoch, int requestedEpoch) {
        var topic =
                new OffsetForLeaderTopic()
                        .setTopic(RECORDS.topic())
                        .setPartitions(
                                List.of(
                                        new OffsetForLeaderPartition()
                                                .setPartition(0)
                                                .setCurrentLeaderEpoch(currentEpoch)
                                                .setLeaderEpoch(requestedEpoch)));
        var request = new OffsetForLeaderEpochRequestData();
        request.topics().add(topic);
        try (var client = new RawKafkaClient(node.node().port())) {
            return client.call(
                            KafkaApi.OFFSET_FOR_LEADER_EPOCH,
                            4,
                            request,
                            new OffsetForLeaderEpochResponseData())
                    .topics()
                    .find(RECORDS.topic())
                    .partitions()
                    .getFirst();
        }
    }
}
