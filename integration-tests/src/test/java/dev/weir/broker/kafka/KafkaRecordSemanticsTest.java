// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;
import dev.weir.testkit.Await;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;

/// Checks individual response fields of the record APIs against the values that Kafka returns.
class KafkaRecordSemanticsTest {

    private static final Map<String, String> COMPACTED = Map.of("cleanup.policy", "compact");
    private static final byte[] BYTES = new byte[100];
    private static final AtomicInteger TOPICS = new AtomicInteger();

    @SharedCluster private static TestNode node;
    private static WeirClient weir;
    private static RawKafkaClient client;

    @BeforeAll
    static void start() {
        weir = WeirClient.connect("127.0.0.1:" + node.node().port());
        client = new RawKafkaClient(node.node().port());
    }

    @AfterAll
    static void stop() {
        client.close();
        weir.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {12, 13})
    void metadataForUnknownTopicIdHasNullName(int version) {
        var id = Uuid.randomUuid();
        var request =
                new MetadataRequestData()
                        .setTopics(List.of(new MetadataRequestTopic().setTopicId(id)));

        var response = client.call(KafkaApi.METADATA, version, request, new MetadataResponseData());

        var topic = response.topics().iterator().next();
        assertThat(topic.errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_ID.code());
        assertThat(topic.topicId()).isEqualTo(id);
        assertThat(topic.name()).isNull();
    }

    /// A partition has lost an idempotent producer's state, and the producer sends more
    /// (aio-libs/aiokafka 510, redpanda-data/redpanda 22670, KAFKA-15591).
    @Test
    void unknownProducerContinuesAtAnySequenceButNotAheadOfARefusedBatch() {
        var topic = "semantics-first-sequence";
        long id = initProducerId(-1, -1).producerId();
        assertThat(Errors.forCode(produce(topic, sequenced(id, 10)).errorCode()))
                .isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        weir.admin().createTopic(new NewTopic(topic, 1, 1, Map.of()), false);

        assertThat(Errors.forCode(produce(topic, sequenced(id, 11)).errorCode()))
                .isEqualTo(Errors.NOT_ENOUGH_REPLICAS);

        assertThat(produce(topic, sequenced(id, 10)).baseOffset()).isZero();
        assertThat(produce(topic, sequenced(id, 11)).baseOffset()).isEqualTo(1);
        assertThat(produce(topic, sequenced(id, 10)).baseOffset()).isZero();
        assertThat(Errors.forCode(produce(topic, sequenced(id, 13)).errorCode()))
                .isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
    }

    @Test
    void initProducerIdWithoutTransactionalIdIgnoresTheIdInTheRequest() {
        var owner = initProducerId(-1, -1);

        var second = initProducerId(owner.producerId(), 0);
        var third = initProducerId(owner.producerId(), 0);

        var all = List.of(owner, second, third);
        assertThat(all).allMatch(given -> given.errorCode() == 0 && given.producerEpoch() == 0);
        assertThat(all).extracting(InitProducerIdResponseData::producerId).doesNotHaveDuplicates();
    }

    /// The sequence numbers wrap to 0 inside a batch, which is refused and stops its producer
    /// (redpanda-data/redpanda 27832).
    @Test
    void batchWhoseSequencesWrapIsStoredOnceAndItsProducerContinues() {
        var topic = topic(Map.of());
        long id = initProducerId(-1, -1).producerId();
        assertThat(produce(topic, sequenced(id, Integer.MAX_VALUE - 1)).baseOffset()).isZero();

        for (int attempt = 0; attempt < 2; attempt++) {
            var batch = TestApiClient.sequenced(id, 0, Integer.MAX_VALUE, "a", "b", "c");
            assertThat(produce(topic, batch).baseOffset()).isEqualTo(1);
        }

        assertThat(produce(topic, sequenced(id, 2)).baseOffset()).isEqualTo(4);
    }

    /// An idempotent producer raises its epoch without asking the broker, which mishandles its next
    /// batches (redpanda-data/redpanda 22687).
    @Test
    void epochThatTheClientRaisesItselfRestartsTheSequencesOfOnePartitionAtATime() {
        var first = topic(Map.of());
        var second = topic(Map.of());
        long id = initProducerId(-1, -1).producerId();
        assertThat(produce(first, sequenced(id, 0)).baseOffset()).isZero();
        assertThat(produce(second, sequenced(id, 0)).baseOffset()).isZero();

        var raised = produce(first, TestApiClient.sequenced(id, 1, 0, "value"));

        assertThat(raised.baseOffset()).isEqualTo(1);
        assertThat(Errors.forCode(produce(first, sequenced(id, 1)).errorCode()))
                .isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
        assertThat(produce(second, sequenced(id, 1)).baseOffset()).isEqualTo(1);
    }

    /// A retry after a lost connection is reported as out of order, so the client writes it again
    /// under a new epoch (redpanda-data/redpanda 3039).
    @Test
    void fiveBatchesThatAreResentOnAnotherConnectionKeepTheirOffsets() {
        var topic = topic(Map.of());
        long id = initProducerId(-1, -1).producerId();
        try (var lost = new RawKafkaClient(node.node().port())) {
            for (int sequence = 0; sequence < 5; sequence++) {
                var request = RecordRequestFactory.produce(-1, topic, 0, sequenced(id, sequence));
                var _ = lost.call(KafkaApi.PRODUCE, 9, request, new ProduceResponseData());
            }
        }
        assertThat(latestOffset(topic)).isEqualTo(5);

        for (int sequence = 0; sequence < 5; sequence++) {
            assertThat(produce(topic, sequenced(id, sequence)).baseOffset()).isEqualTo(sequence);
        }

        assertThat(latestOffset(topic)).isEqualTo(5);
    }

    /// Kafka Streams deletes the records that it has consumed, and the partition forgets their
    /// producer (KAFKA-7190).
    @Test
    void retryOfADeletedBatchIsStillADuplicate() {
        var topic = topic(Map.of());
        long id = initProducerId(-1, -1).producerId();
        assertThat(produce(topic, sequenced(id, 0)).baseOffset()).isZero();

        assertThat(deleteRecords(topic, 1)).isEqualTo(1);

        assertThat(produce(topic, sequenced(id, 0)).baseOffset()).isZero();
        assertThat(produce(topic, sequenced(id, 1)).baseOffset()).isEqualTo(1);
    }

    /// librdkafka writes 0 into the header of a batch whose timestamps are all negative.
    @ParameterizedTest
    @CsvSource({"-1, 0, -1", "-5, 0, -1", "1000, 5000, 1000", "1000, 9223372036854775807, 1000"})
    void produceCorrectsMaxTimestamp(long timestampMs, long sentMaxMs, long storedMaxMs) {
        var topic = topic(Map.of());
        var batch = RecordRequestFactory.batch(Compression.NONE, "value");
        batch.putLong(RecordBatchFormat.BASE_TIMESTAMP_POSITION, timestampMs);
        batch.putLong(RecordBatchFormat.MAX_TIMESTAMP_POSITION, sentMaxMs);

        assertThat(produce(topic, RecordRequestFactory.withValidCrc(batch)).errorCode()).isZero();

        var stored = fetch(topic, 0).batches().iterator().next();
        stored.ensureValid();
        assertThat(stored.maxTimestamp()).isEqualTo(storedMaxMs);
        assertThat(stored.iterator().next().timestamp()).isEqualTo(timestampMs);
    }

    @ParameterizedTest
    @EnumSource(Compression.class)
    void compactedTopicRejectsBatchAndListsRecordsWithoutKey(Compression codec) {
        var topic = topic(COMPACTED);

        var rejected = produce(topic, batch(codec, 25, i -> i % 10 != 0));

        assertThat(rejected.errorCode()).isEqualTo(Errors.INVALID_RECORD.code());
        assertThat(rejected.baseOffset()).isEqualTo(-1);
        assertThat(rejected.recordErrors())
                .extracting(BatchIndexAndErrorMessage::batchIndex)
                .containsExactly(0, 10, 20);
        var accepted = produce(topic, batch(codec, 25, _ -> true));
        assertThat(accepted.errorCode()).isZero();
        assertThat(accepted.baseOffset()).isZero();
    }

    @Test
    void recordErrorsOfOneResponseAreBounded() {
        var topic = topic(COMPACTED);
        var request =
                RecordRequestFactory.produce(
                        -1, topic, 0, batch(Compression.LZ4, 7_000, _ -> false));
        var data = request.topicData().iterator().next();
        var partition = data.partitionData().getFirst();
        data.setPartitionData(List.of(partition, partition.duplicate().setIndex(1)));

        var response = client.call(KafkaApi.PRODUCE, 9, request, new ProduceResponseData());

        assertThat(response.responses().iterator().next().partitionResponses())
                .allMatch(result -> result.errorCode() == Errors.INVALID_RECORD.code())
                .extracting(result -> result.recordErrors().size())
                .containsExactly(7_000, 3_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, -1})
    void acknowledgedRecordIsVisibleToTheNextRequest(int acks) {
        var topic = topic(Map.of());
        for (long offset = 0; offset < 60; offset++) {
            assertThat(produce(acks, topic, batch(Compression.NONE, 1, _ -> true)).baseOffset())
                    .isEqualTo(offset);

            switch ((int) (offset % 3)) {
                case 0 -> assertThat(latestOffset(topic)).isEqualTo(offset + 1);
                case 1 -> assertThat(fetch(topic, offset).sizeInBytes()).isPositive();
                default -> assertThat(deleteRecords(topic, offset + 1)).isEqualTo(offset + 1);
            }
        }
    }

    /// The requests take many time slices, so most are still unread when the connection ends.
    @Test
    void storesBurstWithoutAcknowledgementsAfterTheClientHasClosed() {
        var topic = topic(Map.of());
        var request =
                RecordRequestFactory.produce(0, topic, 0, batch(Compression.NONE, 1, _ -> false));
        byte[] frame = RawKafkaClient.frame(KafkaApi.PRODUCE, 9, 0, request);
        int count = 5_000;
        var burst = ByteBuffer.allocate(count * frame.length);
        while (burst.hasRemaining()) {
            burst.put(frame);
        }

        try (var producer = new RawKafkaClient(node.node().port())) {
            producer.sendBytes(burst.array());
        }

        Await.await("all records")
                .untilAsserted(() -> assertThat(latestOffset(topic)).isEqualTo(count));
    }

    private static long latestOffset(String topic) {
        var partition = new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(-1);
        var request = new ListOffsetsRequestData().setReplicaId(-1);
        request.topics()
                .add(
                        new ListOffsetsRequestData.ListOffsetsTopic()
                                .setName(topic)
                                .setPartitions(List.of(partition)));
        var response =
                client.call(KafkaApi.LIST_OFFSETS, 7, request, new ListOffsetsResponseData());
        return response.topics().getFirst().partitions().getFirst().offset();
    }

    /// Returns the new log start offset, or -1 after an error.
    private static long deleteRecords(String topic, long offset) {
        var partition = new DeleteRecordsRequestData.DeleteRecordsPartition().setOffset(offset);
        var request = new DeleteRecordsRequestData().setTimeoutMs(10_000);
        request.topics()
                .add(
                        new DeleteRecordsRequestData.DeleteRecordsTopic()
                                .setName(topic)
                                .setPartitions(List.of(partition)));
        var response =
                client.call(KafkaApi.DELETE_RECORDS, 2, request, new DeleteRecordsResponseData());
        return response.topics().iterator().next().partitions().iterator().next().lowWatermark();
    }

    private static String topic(Map<String, String> configs) {
        var name = "topic-" + TOPICS.incrementAndGet();
        weir.admin().createTopic(new NewTopic(name, 2, 1, configs), false);
        return name;
    }

    private static ByteBuffer batch(Compression codec, int count, IntPredicate hasKey) {
        var builder = new RecordBatchBuilder(codec, 1 << 20);
        for (int i = 0; i < count; i++) {
            // An empty key is valid; only a null key is missing.
            var key = hasKey.test(i) ? new byte[0] : null;
            assertThat(builder.tryAppend(1_000 + i, key, BYTES, List.of())).isTrue();
        }
        return builder.build();
    }

    private static ByteBuffer sequenced(long producerId, int sequence) {
        return TestApiClient.sequenced(producerId, 0, sequence, "value");
    }

    private static InitProducerIdResponseData initProducerId(long producerId, int epoch) {
        var request =
                new InitProducerIdRequestData()
                        .setTransactionalId(null)
                        .setProducerId(producerId)
                        .setProducerEpoch((short) epoch);
        return client.call(KafkaApi.INIT_PRODUCER_ID, 4, request, new InitProducerIdResponseData());
    }

    private static PartitionProduceResponse produce(String topic, ByteBuffer batch) {
        return produce(-1, topic, batch);
    }

    private static PartitionProduceResponse produce(int acks, String topic, ByteBuffer batch) {
        var request = RecordRequestFactory.produce(acks, topic, 0, batch);
        var response = client.call(KafkaApi.PRODUCE, 9, request, new ProduceResponseData());
        return response.responses().iterator().next().partitionResponses().getFirst();
    }

    private static MemoryRecords fetch(String topic, long offset) {
        var request = RecordRequestFactory.fetch(topic, 0, offset).setMaxWaitMs(10_000);
        var response = client.call(KafkaApi.FETCH, 12, request, new FetchResponseData());
        return (MemoryRecords) response.responses().getFirst().partitions().getFirst().records();
    }
}
