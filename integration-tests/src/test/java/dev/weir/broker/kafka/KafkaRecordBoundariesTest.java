// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;

import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData.DeleteRecordsPartitionResult;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tests boundary cases of the Kafka requests that produce, fetch, look up and delete records. The
/// expected values are those of Apache Kafka 4.3.1.
class KafkaRecordBoundariesTest {

    @SharedCluster private static TestNode node;

    private RawKafkaClient client;
    private String topic;

    @BeforeEach
    void connect(TestInfo test) {
        client = new RawKafkaClient(node.node().port());
        topic = test.getTestMethod().orElseThrow().getName();
        try (var weir = WeirClient.connect("127.0.0.1:" + node.node().port())) {
            weir.admin().createTopic(new NewTopic(topic, 1, 1, Map.of()), false);
        }
    }

    @AfterEach
    void disconnect() {
        client.close();
    }

    private static void assertError(short code, Errors expected) {
        assertThat(Errors.forCode(code)).isEqualTo(expected);
    }

    @Test
    void produceToInvalidNameOrNegativePartitionReturnsUnknownTopicOrPartition() {
        assertError(produce(topic, -1, batch()).errorCode(), Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertError(produce("a b", 0, batch()).errorCode(), Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void produceRejectsMalformedBatchesWithKafkasErrors() {
        assertError(
                produce(topic, 0, batch().put(RecordBatchFormat.MAGIC_POSITION, (byte) 1))
                        .errorCode(),
                Errors.INVALID_RECORD);
        assertError(
                produce(topic, 0, batch().put(RecordBatchFormat.MAGIC_POSITION, (byte) 3))
                        .errorCode(),
                Errors.CORRUPT_MESSAGE);
        assertError(
                produce(topic, 0, batch().putInt(Long.BYTES, -1)).errorCode(),
                Errors.CORRUPT_MESSAGE);
        assertError(produce(topic, 0, batch().putLong(0, 7)).errorCode(), Errors.INVALID_RECORD);
        var transactional =
                RecordRequestFactory.withValidCrc(
                        batch().putShort(RecordBatchFormat.ATTRIBUTES_POSITION, (short) 0x10));
        assertError(
                produce(topic, 0, transactional).errorCode(),
                Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
    }

    @Test
    void produceChecksTheTimestampOfEveryRecordAndListsTheInvalidOnes() {
        var limited = topic + "2";
        try (var weir = WeirClient.connect("127.0.0.1:" + node.node().port())) {
            weir.admin()
                    .createTopic(
                            new NewTopic(
                                    limited,
                                    1,
                                    1,
                                    Map.of("message.timestamp.before.max.ms", "3600000")),
                            false);
        }
        long nowMs = System.currentTimeMillis();
        var builder = new RecordBatchBuilder(Compression.GZIP, 1 << 20);
        for (long timestampMs : new long[] {nowMs, nowMs - 7_200_000, nowMs}) {
            assertThat(builder.tryAppend(timestampMs, null, new byte[1], List.of())).isTrue();
        }

        var result = produce(limited, 0, builder.build());

        assertError(result.errorCode(), Errors.INVALID_TIMESTAMP);
        assertThat(result.recordErrors())
                .extracting(error -> error.batchIndex())
                .containsExactly(1);
    }

    @Test
    void produceOmitsTopicsWithoutPartitions() {
        var request = RecordRequestFactory.produce(1, topic, 0, batch());
        request.topicData().forEach(each -> each.setPartitionData(List.of()));

        assertThat(client.call(KafkaApi.PRODUCE, 9, request, new ProduceResponseData()).responses())
                .isEmpty();
    }

    @Test
    void fetchOutOfRangeReturnsNoOffsets() {
        produce(topic, 0, batch());

        var partition =
                fetch(12, RecordRequestFactory.fetch(topic, 0, 9))
                        .responses()
                        .getFirst()
                        .partitions()
                        .getFirst();

        assertError(partition.errorCode(), Errors.OFFSET_OUT_OF_RANGE);
        assertThat(
                        List.of(
                                partition.highWatermark(),
                                partition.lastStableOffset(),
                                partition.logStartOffset()))
                .containsOnly(-1L);
    }

    @Test
    void fetchReportsOffsetsAndErrorsOfPartitionsBeyondItsByteLimit() {
        var second = topic + "2";
        try (var weir = WeirClient.connect("127.0.0.1:" + node.node().port())) {
            weir.admin().createTopic(new NewTopic(second, 1, 1, Map.of()), false);
        }
        produce(topic, 0, batch());
        produce(second, 0, batch());
        var topics =
                Stream.of(topic, second, "unknown")
                        .map(name -> RecordRequestFactory.fetch(name, 0, 0).topics().getFirst())
                        .toList();

        var response =
                fetch(12, RecordRequestFactory.fetch(topic, 0, 0).setTopics(topics).setMaxBytes(1));

        assertThat(response.responses())
                .map(each -> each.partitions().getFirst())
                .map(each -> Errors.forCode(each.errorCode()).name() + " " + each.highWatermark())
                .containsExactly("NONE 1", "NONE 1", "UNKNOWN_TOPIC_OR_PARTITION -1");
    }

    @Test
    void fetchSessionEndsWhenItsLastPartitionIsRemoved() {
        int session =
                fetch(
                                12,
                                RecordRequestFactory.fetch(topic, 0, 0)
                                        .setMaxWaitMs(0)
                                        .setSessionEpoch(0))
                        .sessionId();
        var removal =
                new FetchRequestData()
                        .setSessionId(session)
                        .setSessionEpoch(1)
                        .setForgottenTopicsData(
                                List.of(
                                        new ForgottenTopic()
                                                .setTopic(topic)
                                                .setPartitions(List.of(0))));

        assertThat(session).isPositive();
        assertThat(fetch(12, removal).sessionId()).isZero();
        assertError(
                fetch(12, removal.setSessionEpoch(2)).errorCode(),
                Errors.FETCH_SESSION_ID_NOT_FOUND);
    }

    @Test
    void listOffsetsRejectsSpecialTimestampsThatTheVersionDoesNotHave() {
        produce(topic, 0, batch());

        assertError(listOffsets(6, topic, at(-3)).errorCode(), Errors.UNSUPPORTED_VERSION);
        assertError(listOffsets(7, topic, at(-3)).errorCode(), Errors.NONE);
        assertError(listOffsets(11, topic, at(-7)).errorCode(), Errors.UNSUPPORTED_VERSION);
    }

    /// A client names a partition twice in ListOffsets (librdkafka #2176).
    @Test
    void listOffsetsRejectsDuplicatesBadEpochsAndInvalidNames() {
        produce(topic, 0, batch());

        assertError(listOffsets(7, topic, at(-1), at(-2)).errorCode(), Errors.INVALID_REQUEST);
        assertError(
                listOffsets(7, topic, at(-1).setCurrentLeaderEpoch(-2)).errorCode(),
                Errors.FENCED_LEADER_EPOCH);
        assertError(
                listOffsets(9, "unknown", at(-5)).errorCode(), Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertError(listOffsets(7, "..", at(-1)).errorCode(), Errors.UNKNOWN_TOPIC_OR_PARTITION);
    }

    @Test
    void offsetForLeaderEpochReturnsNoOffsetForTheUndefinedEpoch() {
        produce(topic, 0, batch());
        var request = new OffsetForLeaderEpochRequestData();
        request.topics()
                .add(
                        new OffsetForLeaderTopic()
                                .setTopic(topic)
                                .setPartitions(
                                        List.of(
                                                new OffsetForLeaderPartition()
                                                        .setLeaderEpoch(-1))));

        var response =
                client.call(
                        KafkaApi.OFFSET_FOR_LEADER_EPOCH,
                        4,
                        request,
                        new OffsetForLeaderEpochResponseData());

        assertThat(response.topics().find(topic).partitions().getFirst().endOffset()).isEqualTo(-1);
    }

    @Test
    void initProducerIdRejectsAnIdWithoutAnEpoch() {
        var request = new InitProducerIdRequestData().setTransactionalId(null).setProducerId(0);

        assertError(
                client.call(KafkaApi.INIT_PRODUCER_ID, 4, request, new InitProducerIdResponseData())
                        .errorCode(),
                Errors.INVALID_REQUEST);
    }

    @Test
    void deleteRecordsUsesTheLastEntryForAPartition() {
        produce(topic, 0, RecordRequestFactory.batch(Compression.NONE, "a", "b"));
        var partitions =
                List.of(
                        new DeleteRecordsPartition().setOffset(2),
                        new DeleteRecordsPartition().setOffset(1));
        var request =
                new DeleteRecordsRequestData()
                        .setTimeoutMs(10_000)
                        .setTopics(
                                List.of(
                                        new DeleteRecordsTopic()
                                                .setName(topic)
                                                .setPartitions(partitions)));

        var response =
                client.call(KafkaApi.DELETE_RECORDS, 2, request, new DeleteRecordsResponseData());

        assertThat(response.topics().find(topic).partitions())
                .extracting(DeleteRecordsPartitionResult::lowWatermark)
                .containsExactly(1L);
    }

    private static ByteBuffer batch() {
        return RecordRequestFactory.batch(Compression.NONE, "value");
    }

    private PartitionProduceResponse produce(String name, int partition, ByteBuffer batch) {
        return client.call(
                        KafkaApi.PRODUCE,
                        9,
                        RecordRequestFactory.produce(-1, name, partition, batch),
                        new ProduceResponseData())
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .getFirst();
    }

    private FetchResponseData fetch(int version, FetchRequestData request) {
        return client.call(KafkaApi.FETCH, version, request, new FetchResponseData());
    }

    private static ListOffsetsPartition at(long timestamp) {
        return new ListOffsetsPartition().setTimestamp(timestamp);
    }

    private ListOffsetsPartitionResponse listOffsets(
            int version, String name, ListOffsetsPartition... partitions) {
        var request =
                new ListOffsetsRequestData()
                        .setReplicaId(-1)
                        .setTopics(
                                List.of(
                                        new ListOffsetsTopic()
                                                .setName(name)
                                                .setPartitions(List.of(partitions))));
        var results =
                client.call(KafkaApi.LIST_OFFSETS, version, request, new ListOffsetsResponseData())
                        .topics()
                        .getFirst()
                        .partitions();
        assertThat(results).hasSize(1);
        return results.getFirst();
    }
}
