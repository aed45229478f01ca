// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.broker.TestTransactionalProducer.eventually;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

import java.util.List;

/// Sends the requests of a transactional Kafka producer one by one, and returns their error codes.
/// It writes to partition 0 of the topic that is named like its transactional id.
final class RawTransactionalProducer implements AutoCloseable {

    static final int TIMEOUT_MS = 60_000;

    private final int port;
    private final String id;
    private RawKafkaClient connection;

    /// Tests may replace it with a stale or foreign one.
    ProducerIdentity identity = new ProducerIdentity(-1, (short) -1);

    RawTransactionalProducer(int port, String id) {
        this.port = port;
        this.id = id;
        this.connection = new RawKafkaClient(port);
    }

    /// Opens another connection, and returns the previous one, which stays open.
    RawKafkaClient reconnect() {
        var previous = connection;
        connection = new RawKafkaClient(port);
        return previous;
    }

    RawKafkaClient connection() {
        return connection;
    }

    FindCoordinatorResponseData findCoordinator() {
        var request = new FindCoordinatorRequestData().setKey(id).setKeyType((byte) 1);
        return connection.call(
                KafkaApi.FIND_COORDINATOR, 3, request, new FindCoordinatorResponseData());
    }

    /// Initializes the id as a new instance, and waits for its coordinator if necessary.
    void start(int timeoutMs) {
        identity = new ProducerIdentity(-1, (short) -1);
        eventually(
                () -> {
                    assertThat(findCoordinator().errorCode()).isZero();
                    assertThat(init(5, timeoutMs)).isEqualTo(Errors.NONE);
                });
    }

    Errors init(int version, int timeoutMs) {
        var request =
                new InitProducerIdRequestData()
                        .setTransactionalId(id)
                        .setTransactionTimeoutMs(timeoutMs)
                        .setProducerId(identity.producerId())
                        .setProducerEpoch(identity.epoch());
        var response =
                connection.call(
                        KafkaApi.INIT_PRODUCER_ID,
                        version,
                        request,
                        new InitProducerIdResponseData());
        if (response.errorCode() == 0) {
            identity = new ProducerIdentity(response.producerId(), response.producerEpoch());
        }
        return Errors.forCode(response.errorCode());
    }

    Errors addPartition(int version) {
        return addPartitions(version, List.of(0)).getFirst();
    }

    List<Errors> addPartitions(int version, List<Integer> partitions) {
        var request =
                new AddPartitionsToTxnRequestData()
                        .setV3AndBelowTransactionalId(id)
                        .setV3AndBelowProducerId(identity.producerId())
                        .setV3AndBelowProducerEpoch(identity.epoch());
        request.v3AndBelowTopics()
                .add(new AddPartitionsToTxnTopic().setName(id).setPartitions(partitions));
        return connection
                .call(
                        KafkaApi.ADD_PARTITIONS_TO_TXN,
                        version,
                        request,
                        new AddPartitionsToTxnResponseData())
                .resultsByTopicV3AndBelow()
                .find(id)
                .resultsByPartition()
                .stream()
                .map(result -> Errors.forCode(result.partitionErrorCode()))
                .toList();
    }

    Errors addOffsets(int version) {
        var request =
                new AddOffsetsToTxnRequestData()
                        .setTransactionalId(id)
                        .setGroupId(id)
                        .setProducerId(identity.producerId())
                        .setProducerEpoch(identity.epoch());
        return Errors.forCode(
                connection
                        .call(
                                KafkaApi.ADD_OFFSETS_TO_TXN,
                                version,
                                request,
                                new AddOffsetsToTxnResponseData())
                        .errorCode());
    }

    /// Sends an offset for the group that is named like the transactional id, without a member.
    ///
    /// @param metadata one entry for each partition, from partition 0 on
    List<Errors> sendOffsets(int version, long offset, List<String> metadata) {
        var topic = new TxnOffsetCommitRequestTopic().setName(id);
        for (int i = 0; i < metadata.size(); i++) {
            var partition =
                    new TxnOffsetCommitRequestPartition()
                            .setPartitionIndex(i)
                            .setCommittedOffset(offset)
                            .setCommittedMetadata(metadata.get(i));
            topic.partitions().add(partition);
        }
        var request =
                new TxnOffsetCommitRequestData()
                        .setTransactionalId(id)
                        .setGroupId(id)
                        .setProducerId(identity.producerId())
                        .setProducerEpoch(identity.epoch())
                        .setTopics(List.of(topic));
        var response =
                connection.call(
                        KafkaApi.TXN_OFFSET_COMMIT,
                        version,
                        request,
                        new TxnOffsetCommitResponseData());
        return response.topics().getFirst().partitions().stream()
                .map(result -> Errors.forCode(result.errorCode()))
                .toList();
    }

    ProduceRequestData produceRequest(int sequence, String value) {
        var records =
                MemoryRecords.withTransactionalRecords(
                        Compression.NONE,
                        identity.producerId(),
                        identity.epoch(),
                        sequence,
                        new SimpleRecord(System.currentTimeMillis(), value.getBytes(UTF_8)));
        return RecordRequestFactory.produce(-1, id, 0, records.buffer()).setTransactionalId(id);
    }

    Errors produce(int version, int sequence, String value) {
        return produce(version, produceRequest(sequence, value));
    }

    Errors produce(int version, ProduceRequestData request) {
        var response =
                connection.call(KafkaApi.PRODUCE, version, request, new ProduceResponseData());
        return Errors.forCode(
                response.responses().iterator().next().partitionResponses().getFirst().errorCode());
    }

    EndTxnRequestData endRequest(boolean isCommit) {
        return new EndTxnRequestData()
                .setTransactionalId(id)
                .setCommitted(isCommit)
                .setProducerId(identity.producerId())
                .setProducerEpoch(identity.epoch());
    }

    Errors commit(int version) {
        return end(version, true);
    }

    Errors abort(int version) {
        return end(version, false);
    }

    private Errors end(int version, boolean isCommit) {
        var response =
                connection.call(
                        KafkaApi.END_TXN, version, endRequest(isCommit), new EndTxnResponseData());
        if (response.producerId() != -1) {
            identity = new ProducerIdentity(response.producerId(), response.producerEpoch());
        }
        return Errors.forCode(response.errorCode());
    }

    /// Waits until DescribeTransactions reports this state or, for an unknown id, the empty string.
    void awaitState(String state) {
        var request = new DescribeTransactionsRequestData().setTransactionalIds(List.of(id));
        eventually(
                () ->
                        assertThat(
                                        connection
                                                .call(
                                                        KafkaApi.DESCRIBE_TRANSACTIONS,
                                                        0,
                                                        request,
                                                        new DescribeTransactionsResponseData())
                                                .transactionStates()
                                                .getFirst()
                                                .transactionState())
                                .isEqualTo(state));
    }

    @Override
    public void close() {
        connection.close();
    }
}
