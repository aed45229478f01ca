// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.TestTransactionalProducer.eventually;
import static dev.weir.broker.kafka.RawTransactionalProducer.TIMEOUT_MS;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.broker.service.transaction.core.TransactionSettings;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TransactionListing;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidProducerEpochException;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests Kafka's APIs for running and administering transactions. The tests send individual
/// protocol requests, so that they can check the exact error codes, for example for a fenced
/// producer or an invalid timeout.
@Timeout(60)
class KafkaTransactionRequestsTest {

    private static final int SHORT_TIMEOUT_MS = 50;

    @TempDir private static Path directory;

    private static TestNode node;
    private static Admin admin;
    private static int idCount;

    private String id;
    private RawTransactionalProducer producer;

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory);
        admin = Admin.create(Map.of("bootstrap.servers", bootstrap()));
    }

    @AfterAll
    static void stop() {
        admin.close();
        node.close();
    }

    @BeforeEach
    void startProducer() throws Exception {
        id = "id-" + ++idCount;
        admin.createTopics(List.of(new NewTopic(id, 1, (short) 1))).all().get();
        producer = newInstance();
    }

    @AfterEach
    void stopProducer() {
        producer.close();
    }

    private static String bootstrap() {
        return "127.0.0.1:" + node.node().port();
    }

    private RawTransactionalProducer newInstance() {
        var instance = new RawTransactionalProducer(node.node().port(), id);
        instance.start(TIMEOUT_MS);
        return instance;
    }

    private List<String> committed() {
        return KafkaClientTestUtils.readCommitted(bootstrap(), id);
    }

    private static void ok(Errors error) {
        assertThat(error).isEqualTo(Errors.NONE);
    }

    /// Flink's default transaction timeout of one hour is refused (FLINK-35870).
    @Test
    void timeoutOfOneHourIsAcceptedAndZeroOrAYearIsNot() {
        assertThat(producer.init(5, 0)).isEqualTo(Errors.INVALID_TRANSACTION_TIMEOUT);
        assertThat(producer.init(5, Integer.MAX_VALUE))
                .isEqualTo(Errors.INVALID_TRANSACTION_TIMEOUT);
        ok(producer.init(5, 3_600_000));
    }

    @Test
    void fencedInstanceGetsTheCodeThatItsVersionKnows() {
        ok(producer.produce(12, 0, "aborted"));

        newInstance().close();

        assertThat(
                        List.of(
                                producer.produce(12, 1, "late"),
                                producer.produce(7, 1, "late"),
                                producer.init(3, TIMEOUT_MS),
                                producer.addPartition(1),
                                producer.addOffsets(1),
                                producer.commit(1),
                                producer.abort(1)))
                .containsOnly(Errors.INVALID_PRODUCER_EPOCH);
        assertThat(
                        List.of(
                                producer.init(4, TIMEOUT_MS),
                                producer.addPartition(2),
                                producer.addOffsets(2),
                                producer.commit(2),
                                producer.abort(5)))
                .containsOnly(Errors.PRODUCER_FENCED);
        assertThat(committed()).isEmpty();
    }

    @Test
    void invalidBatchesAreRefusedAndLeaveTheTransactionIntact() {
        ok(producer.produce(12, 0, "first"));
        var own = producer.identity;

        assertThat(producer.produce(12, producer.produceRequest(1, "x").setAcks((short) 1)))
                .isEqualTo(Errors.INVALID_REQUIRED_ACKS);
        assertThat(producer.produce(12, producer.produceRequest(1, "x").setTransactionalId(null)))
                .isEqualTo(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        assertThat(
                        producer.produce(
                                11, producer.produceRequest(1, "x").setTransactionalId("other")))
                .isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
        assertThat(producer.produce(12, 5, "x")).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        producer.identity = new ProducerIdentity(7, (short) 0);
        assertThat(producer.produce(12, 0, "x")).isEqualTo(Errors.INVALID_RECORD);
        assertThat(producer.commit(5)).isEqualTo(Errors.PRODUCER_FENCED);
        assertThat(producer.abort(5)).isEqualTo(Errors.PRODUCER_FENCED);
        producer.identity = new ProducerIdentity(own.producerId(), (short) 9);
        assertThat(producer.commit(5)).isEqualTo(Errors.PRODUCER_FENCED);
        producer.identity = own;
        try (var other = producer.reconnect()) {
            other.send(KafkaApi.PRODUCE, 12, producer.produceRequest(1, "x").setAcks((short) 0));
            assertThat(other.isClosed()).isTrue();
        }

        ok(producer.commit(5));
        assertThat(committed()).containsExactly("first");
    }

    @Test
    void legacyWriteNeedsAddPartitionsWhichAddsAllOrNone() {
        assertThat(producer.addPartitions(3, List.of(0, 1)))
                .containsExactly(Errors.OPERATION_NOT_ATTEMPTED, Errors.UNKNOWN_TOPIC_OR_PARTITION);
        ok(producer.addOffsets(3));

        assertThat(producer.produce(11, 0, "x")).isEqualTo(Errors.INVALID_TXN_STATE);

        ok(producer.abort(3));
    }

    @Test
    void requestForAMillionPartitionsHasNoEffect() {
        var partitions = IntStream.range(0, 1_000_000).boxed().toList();

        assertThat(producer.addPartitions(3, partitions)).containsOnly(Errors.POLICY_VIOLATION);

        producer.awaitState("Empty");
    }

    @Test
    void endTxn5OfALegacyClientReturnsNoIdentityAndSequencesContinue() {
        ok(producer.addPartition(3));
        ok(producer.produce(11, 0, "first"));

        var response =
                producer.connection()
                        .call(
                                KafkaApi.END_TXN,
                                5,
                                producer.endRequest(true),
                                new EndTxnResponseData());

        assertThat(response).isEqualTo(new EndTxnResponseData());
        ok(producer.addPartition(3));
        ok(producer.produce(11, 1, "second"));
        ok(producer.commit(5));
        assertThat(committed()).containsExactly("first", "second");
    }

    /// The next transaction fails because AddOffsetsToTxn gets `CONCURRENT_TRANSACTIONS`
    /// (confluentinc/librdkafka 3003).
    @Test
    void legacyTransactionBeginsRightAfterThePreviousOneWithoutAnError() {
        eventually(() -> ok(producer.addOffsets(0)));
        for (int sequence = 0; sequence < 10; sequence++) {
            ok(producer.addOffsets(0));
            ok(producer.addPartition(0));
            ok(producer.produce(7, sequence, "value"));
            ok(producer.commit(1));
        }

        assertThat(committed()).hasSize(10);
    }

    @Test
    void restoredCommitterCommitsOnceHoweverOftenItRepeats() {
        ok(producer.produce(12, 0, "once"));
        producer.reconnect().close();

        ok(producer.commit(4));
        ok(producer.commit(4));
        newInstance().close();
        ok(producer.commit(4));

        assertThat(producer.abort(4)).isEqualTo(Errors.INVALID_TXN_STATE);
        assertThat(committed()).containsExactly("once");
    }

    @Test
    void probingFindsEpochZeroOnlyForAnUnusedIdAndAbortsWhatIsOpen() {
        assertThat(producer.identity.epoch()).isZero();
        ok(producer.produce(12, 0, "left open"));

        try (var probe = newInstance()) {
            assertThat(probe.identity.epoch()).isPositive();
        }

        assertThat(committed()).isEmpty();
    }

    /// That commit uses up the epochs of the producer id (FLINK-40689).
    @Test
    @Tag("transactions")
    @Timeout(600)
    void committerAndProbingWorkWhenTheEpochsRunOut() {
        while (producer.identity.epoch() < TransactionSettings.MAX_EPOCH) {
            ok(producer.commit(5));
        }
        ok(producer.produce(12, 0, "once"));

        ok(producer.commit(4));
        ok(producer.commit(4));

        try (var probe = newInstance()) {
            assertThat(probe.identity.producerId()).isNotEqualTo(producer.identity.producerId());
            assertThat(probe.identity.epoch()).isPositive();
        }
        ok(producer.commit(4));
        assertThat(committed()).containsExactly("once");
    }

    /// A Flink job commits from a snapshot whose transactional id has expired, and restarts forever
    /// (FLINK-39072).
    @Test
    void commitOfAnUnknownIdIsFencedAndItsAbortSucceeds() {
        try (var restored = new RawTransactionalProducer(node.node().port(), id + "-unknown")) {
            restored.identity = producer.identity;

            assertThat(restored.commit(4)).isEqualTo(Errors.PRODUCER_FENCED);
            assertThat(restored.addOffsets(3)).isEqualTo(Errors.INVALID_PRODUCER_ID_MAPPING);
            ok(restored.abort(4));
            restored.awaitState("");
        }
    }

    @Test
    void timedOutTransactionCannotCommitAndItsAbortReturnsTheNextIdentity() {
        producer.start(SHORT_TIMEOUT_MS);
        ok(producer.produce(12, 0, "late"));
        producer.awaitState("CompleteAbort");

        assertThat(producer.produce(12, 1, "late")).isEqualTo(Errors.INVALID_PRODUCER_EPOCH);
        assertThat(producer.commit(5)).isEqualTo(Errors.PRODUCER_FENCED);
        ok(producer.abort(5));

        ok(producer.produce(12, 0, "next"));
    }

    /// A transaction times out, and librdkafka reports that it is fenced (confluentinc/librdkafka
    /// 3297).
    @Test
    void legacyClientAbortsItsTimedOutTransactionAndContinues() {
        producer.start(SHORT_TIMEOUT_MS);
        ok(producer.addPartition(0));
        producer.awaitState("CompleteAbort");

        assertThat(List.of(producer.addPartition(0), producer.addOffsets(0), producer.commit(1)))
                .containsOnly(Errors.INVALID_PRODUCER_EPOCH);
        assertThat(producer.addPartition(3)).isEqualTo(Errors.UNKNOWN_PRODUCER_ID);
        assertThat(List.of(producer.addOffsets(3), producer.commit(3)))
                .containsOnly(Errors.PRODUCER_FENCED);
        ok(producer.abort(1));

        ok(producer.init(4, TIMEOUT_MS));
        ok(producer.addPartition(0));
        ok(producer.produce(7, 0, "next"));
        ok(producer.commit(1));
        assertThat(committed()).containsExactly("next");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 5})
    void endOfAnEmptyTransactionSucceeds(int version) {
        ok(producer.commit(version));
        ok(producer.abort(version));
        if (version < 5) {
            ok(producer.addPartition(0));
        }
        ok(producer.produce(version < 5 ? 7 : 12, 0, "value"));
        ok(producer.commit(version));
        ok(producer.abort(version));
        ok(producer.commit(version));

        assertThat(committed()).containsExactly("value");
    }

    /// Flink finds open transactions with DescribeProducers and ListTransactions (FLINK-40626).
    @Test
    void openTransactionIsFoundThroughItsPartitionAndAbortedByAnOperator() throws Exception {
        var partition = new TopicPartition(id, 0);
        ok(producer.produce(12, 0, "committed"));
        ok(producer.commit(5));
        ok(producer.produce(12, 0, "open"));
        producer.awaitState("Ongoing");

        var state =
                admin.describeProducers(List.of(partition))
                        .partitionResult(partition)
                        .get()
                        .activeProducers()
                        .getFirst();
        assertThat(state.currentTransactionStartOffset()).hasValue(2);
        var ongoing =
                new ListTransactionsOptions()
                        .filterProducerIds(List.of(state.producerId()))
                        .filterStates(List.of(TransactionState.ONGOING));
        assertThat(listed(ongoing)).containsExactly(id);
        assertThat(
                        listed(
                                new ListTransactionsOptions()
                                        .filterOnTransactionalIdPattern(id + "|none")))
                .containsExactly(id);
        assertThat(listed(new ListTransactionsOptions().filterOnDuration(3_600_000))).isEmpty();
        var description = admin.describeTransactions(List.of(id)).description(id).get();
        assertThat(description.topicPartitions()).containsExactly(partition);
        assertThat(description.transactionStartTimeMs()).isPresent();

        var stale =
                new AbortTransactionSpec(
                        partition, state.producerId(), (short) (state.producerEpoch() - 1), 0);
        assertThatThrownBy(() -> admin.abortTransaction(stale).all().get())
                .hasCauseInstanceOf(InvalidProducerEpochException.class);
        admin.abortTransaction(
                        new AbortTransactionSpec(
                                partition, state.producerId(), (short) state.producerEpoch(), 0))
                .all()
                .get();

        assertThat(committed()).containsExactly("committed");
        assertThat(listed(ongoing)).isEmpty();
        assertThat(producer.commit(5)).isEqualTo(Errors.PRODUCER_FENCED);
    }

    private static List<String> listed(ListTransactionsOptions options) throws Exception {
        return admin.listTransactions(options).all().get().stream()
                .map(TransactionListing::transactionalId)
                .toList();
    }

    @Test
    void writeTxnMarkersCannotCommit() {
        ok(producer.produce(12, 0, "open"));
        var marker =
                new WritableTxnMarker()
                        .setProducerId(producer.identity.producerId())
                        .setTransactionResult(true)
                        .setTopics(
                                List.of(
                                        new WritableTxnMarkerTopic()
                                                .setName(id)
                                                .setPartitionIndexes(List.of(0))));

        var response =
                producer.connection()
                        .call(
                                KafkaApi.WRITE_TXN_MARKERS,
                                1,
                                new WriteTxnMarkersRequestData().setMarkers(List.of(marker)),
                                new WriteTxnMarkersResponseData());

        assertThat(
                        response.markers()
                                .getFirst()
                                .topics()
                                .getFirst()
                                .partitions()
                                .getFirst()
                                .errorCode())
                .isEqualTo(Errors.INVALID_REQUEST.code());
        ok(producer.commit(5));
    }

    /// A topic is deleted during a transaction, which then cannot end (redpanda-data/redpanda
    /// 3544).
    @Test
    void transactionCommitsAfterItsTopicIsDeletedAndTheNextOneOpens() throws Exception {
        ok(producer.addPartition(3));
        ok(producer.produce(9, 0, "deleted"));
        admin.deleteTopics(List.of(id)).all().get();

        ok(producer.commit(3));

        admin.createTopics(List.of(new NewTopic(id, 1, (short) 1))).all().get();
        ok(producer.addPartition(3));
        ok(producer.produce(9, 1, "next"));
        ok(producer.commit(3));
        assertThat(committed()).containsExactly("next");
    }

    /// After an abort, offsets are one higher than on Kafka (redpanda-data/redpanda 13364).
    @Test
    void abortedTransactionTakesOneOffsetMoreThanItsRecords() throws Exception {
        var partition = new TopicPartition(id, 0);
        ok(producer.addPartition(3));
        ok(producer.produce(9, 0, "first"));
        ok(producer.produce(9, 1, "second"));

        ok(producer.abort(3));
        ok(producer.abort(3));
        newInstance().close();

        assertThat(committed()).isEmpty();
        var latest = admin.listOffsets(Map.of(partition, OffsetSpec.latest()));
        assertThat(latest.partitionResult(partition).get().offset()).isEqualTo(3);
    }

    /// A producer cannot continue after a delivery timeout, because the broker gives it no new
    /// epoch (redpanda-data/redpanda 5362).
    @Test
    void repeatedRequestForANewEpochGetsTheSameOneAndRestartsTheSequences() {
        ok(producer.addPartition(3));
        ok(producer.produce(9, 0, "aborted"));
        ok(producer.abort(3));
        var previous = producer.identity;
        ok(producer.init(4, TIMEOUT_MS));
        var raised = producer.identity;

        producer.identity = previous;
        producer.reconnect().close();
        ok(producer.init(4, TIMEOUT_MS));

        assertThat(producer.identity).isEqualTo(raised).isNotEqualTo(previous);
        ok(producer.addPartition(3));
        ok(producer.produce(9, 0, "next"));
        ok(producer.commit(3));
        assertThat(committed()).containsExactly("next");
    }

    /// A legacy client's batch is appended after its transaction has ended (KAFKA-14884).
    @Test
    void legacyBatchThatArrivesAfterItsAbortMarkerOpensNoTransaction() {
        ok(producer.addPartition(3));
        ok(producer.produce(9, 0, "aborted"));
        ok(producer.abort(3));
        // Waits for the marker.
        assertThat(committed()).isEmpty();

        assertThat(producer.produce(9, 1, "late")).isEqualTo(Errors.INVALID_TXN_STATE);

        ok(producer.addPartition(3));
        ok(producer.produce(9, 1, "next"));
        ok(producer.commit(3));
        assertThat(committed()).containsExactly("next");
    }

    /// One of several offsets is refused for the size of its metadata, but stays pending
    /// (KAFKA-16371).
    @Test
    void offsetWithTooMuchMetadataDoesNotStayPending() throws Exception {
        admin.createPartitions(Map.of(id, NewPartitions.increaseTo(2))).all().get();
        setOffset(1, 3);
        ok(producer.addOffsets(3));

        assertThat(producer.sendOffsets(3, 7, List.of("", "x".repeat(5_000))))
                .containsExactly(Errors.NONE, Errors.OFFSET_METADATA_TOO_LARGE);

        assertThat(stableOffset(1)).isEqualTo(3);
        ok(producer.commit(3));
        eventually(() -> assertThat(stableOffset(0)).isEqualTo(7));
        assertThat(stableOffset(1)).isEqualTo(3);
    }

    /// An application takes a new transactional id at each start, and its group's offsets stay
    /// unstable (redpanda-data/redpanda 6423).
    @Test
    void offsetOfAnAbandonedIdGivesWayToTheCommittedOneAfterTheTimeout() throws Exception {
        setOffset(0, 3);
        producer.start(SHORT_TIMEOUT_MS);

        assertThat(producer.sendOffsets(5, 7, List.of(""))).containsExactly(Errors.NONE);
        producer.reconnect().close();

        producer.awaitState("CompleteAbort");
        eventually(() -> assertThat(stableOffset(0)).isEqualTo(3));
    }

    /// Commits an offset outside a transaction, which also waits for the group's coordinator.
    private void setOffset(int partition, long offset) throws Exception {
        var offsets = Map.of(new TopicPartition(id, partition), new OffsetAndMetadata(offset));
        admin.alterConsumerGroupOffsets(id, offsets).all().get();
    }

    /// Returns -1 while the partition has a pending offset.
    private long stableOffset(int partition) {
        var topic =
                new OffsetFetchRequestTopic().setName(id).setPartitionIndexes(List.of(partition));
        var request =
                new OffsetFetchRequestData()
                        .setGroupId(id)
                        .setRequireStable(true)
                        .setTopics(List.of(topic));
        var response =
                producer.connection()
                        .call(KafkaApi.OFFSET_FETCH, 7, request, new OffsetFetchResponseData());
        ok(Errors.forCode(response.errorCode()));
        return response.topics().getFirst().partitions().getFirst().committedOffset();
    }
}
