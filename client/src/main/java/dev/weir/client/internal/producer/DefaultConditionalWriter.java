// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.AppendResponse;
import dev.weir.api.v1.ConditionalRecords;
import dev.weir.api.v1.InitProducerRequest;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.Sequence;
import dev.weir.api.v1.TopicRef;
import dev.weir.client.AppendCondition;
import dev.weir.client.ClientException;
import dev.weir.client.ConditionalWriter;
import dev.weir.client.ErrorReasons;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Receipt;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.IntStream;

/// Implements [ConditionalWriter] with one unary call for each batch.
///
/// Every batch has a sequence number, so the leader answers the retry of a stored batch with its
/// receipt. A conflict leaves its number to the next batch. After any other failure, the writer
/// takes a new producer id, because the next batch could otherwise be mistaken for a retry.
///
/// Thread-safe.
public final class DefaultConditionalWriter implements ConditionalWriter {

    private final RetryingRpcClient rpc;
    private final TopicPartition partition;
    private final ByteString topicId;

    /// Held during an append. Unlike a monitor, it does not pin a virtual thread on Java 21.
    private final ReentrantLock lock = new ReentrantLock();

    /// Null if the next batch needs a new producer id.
    private @Nullable Sequence nextSequence;

    /// Whether an attempt of the current batch has ended without a definite result.
    private boolean mayBeStored;

    public DefaultConditionalWriter(RetryingRpcClient rpc, TopicPartition partition) {
        this.rpc = rpc;
        this.partition = partition;
        this.topicId =
                rpc.query(channel -> rpc.describeTopic(channel, partition.topic()))
                        .getTopic()
                        .getId();
    }

    @Override
    public List<Receipt> append(AppendCondition condition, List<ProducerRecord> records) {
        var batch = toMessage(condition);
        records.forEach(record -> batch.getRecordsBuilder().addRecords(toMessage(record)));
        lock.lock();
        try {
            return send(batch);
        } catch (ClientException.Rejected e) {
            if (!e.reason().equals(ErrorReasons.UNKNOWN_PRODUCER_ID)
                    && !e.reason().equals(ErrorReasons.OUT_OF_ORDER_SEQUENCE)) {
                throw e;
            }
            // The partition has dropped this producer's state, for example after a long pause.
            return send(batch);
        } finally {
            lock.unlock();
        }
    }

    private List<Receipt> send(ConditionalRecords.Builder batch) {
        var sequence = nextSequence == null ? initProducer() : nextSequence;
        int count = batch.getRecordsBuilder().setSequence(sequence).getRecordsCount();
        var request =
                AppendRequest.newBuilder()
                        .setTopic(TopicRef.newBuilder().setId(topicId))
                        .setPartition(partition.partition())
                        .setConditional(batch)
                        .build();
        nextSequence = null;
        mayBeStored = false;
        try {
            var response = rpc.queryLeader(partition, channel -> attempt(channel, request));
            int next = (sequence.getBaseSequence() + count) & Integer.MAX_VALUE;
            nextSequence = sequence.toBuilder().setBaseSequence(next).build();
            var ack = ProduceResponseParser.ack(response.getReceipts(0));
            return IntStream.range(0, count)
                    .mapToObj(index -> ReceiptImpl.of(partition, ack, index))
                    .toList();
        } catch (ClientException e) {
            if (e.reason().equals(ErrorReasons.OFFSET_MISMATCH)) {
                // The leader reports a conflict only if no attempt is or can be stored.
                nextSequence = sequence;
            } else if (mayBeStored) {
                throw new ClientException.OutcomeUnknown(
                        "the conditional append to "
                                + partition
                                + " may or may not be stored ("
                                + e.getMessage()
                                + "): read the partition and look for its records before repeating"
                                + " it",
                        e);
            }
            throw e;
        }
    }

    private AppendResponse attempt(Channel channel, AppendRequest request) {
        try {
            return ProduceServiceGrpc.newBlockingStub(channel).append(request);
        } catch (StatusRuntimeException e) {
            var failure = GrpcErrorMapper.toException(e);
            mayBeStored |= isOutcomeUnknown(failure);
            if (!failure.reason().equals(ErrorReasons.UNKNOWN_TOPIC_ID)) {
                throw e;
            }
            var current = rpc.query(any -> rpc.describeTopic(any, partition.topic())).getTopic();
            if (!current.getId().equals(topicId)) {
                throw failure;
            }
            throw Status.UNAVAILABLE
                    .withDescription("the leader of " + partition + " does not know the topic yet")
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    private static boolean isOutcomeUnknown(ClientException failure) {
        return RetryingRpcClient.mayHaveBeenApplied(failure)
                || failure instanceof ClientException.Closed
                || failure.reason().equals(ErrorReasons.OUTCOME_UNKNOWN)
                || failure.reason().equals(ErrorReasons.INTERNAL_ERROR);
    }

    private Sequence initProducer() {
        var producer =
                rpc.query(
                        ProduceServiceGrpc::newBlockingStub,
                        stub -> stub.initProducer(InitProducerRequest.getDefaultInstance()));
        return Sequence.newBuilder()
                .setProducerId(producer.getProducerId())
                .setProducerEpoch(producer.getProducerEpoch())
                .build();
    }

    private static ConditionalRecords.Builder toMessage(AppendCondition condition) {
        var message = ConditionalRecords.newBuilder();
        condition
                .lastRead()
                .ifPresent(
                        last ->
                                message.getLastReadBuilder()
                                        .setOffset(last.offset())
                                        .setLeaderEpoch(last.leaderEpoch()));
        return condition.isPerKey()
                ? message.setKeyUnchangedSince(condition.offset())
                : message.setExpectedEndOffset(condition.offset());
    }

    private NewRecord toMessage(ProducerRecord record) {
        int index = Objects.requireNonNullElse(record.partition(), partition.partition());
        if (!record.topic().equals(partition.topic()) || index != partition.partition()) {
            throw new IllegalArgumentException(
                    "the writer for " + partition + " cannot append " + record);
        }
        var message = NewRecord.newBuilder();
        bytes(record.key()).ifPresent(message::setKey);
        bytes(record.value()).ifPresent(message::setValue);
        Optional.ofNullable(record.timestampMs()).ifPresent(message::setTimestampMs);
        for (var header : record.headers()) {
            var added = message.addHeadersBuilder().setKey(header.key());
            bytes(header.valueBytes()).ifPresent(added::setValue);
        }
        return message.build();
    }

    private static Optional<ByteString> bytes(byte @Nullable [] array) {
        return array == null ? Optional.empty() : Optional.of(ByteString.copyFrom(array));
    }
}
