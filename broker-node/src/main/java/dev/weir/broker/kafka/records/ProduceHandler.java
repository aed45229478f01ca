// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.KafkaUuids;
import dev.weir.broker.kafka.LeaderHintResolver;
import dev.weir.broker.kafka.LeaderHintResolver.Leader;
import dev.weir.broker.kafka.ProducerBatchOrder;
import dev.weir.broker.service.produce.ProduceBatchListener;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.produce.ProduceSession;
import dev.weir.broker.service.produce.validation.ValidationQueue;
import dev.weir.mailbox.OutputCork;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.time.Clock;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.NodeEndpoint;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicInteger;

/// Handles `Produce`: appends one record batch per partition, without re-encoding it, and responds
/// according to `acks`.
public final class ProduceHandler implements KafkaApiHandler<ProduceRequestData> {

    /// The first version that names the leader in an error response.
    private static final int LEADER_HINT_VERSION = 10;

    /// The first version whose transactional producers start each transaction at sequence 0.
    private static final int EPOCH_PER_TRANSACTION_VERSION = 12;

    /// Limits the record errors of one response, each of which is larger than a small record.
    private static final int MAX_RECORD_ERRORS = 10_000;

    private static final ByteBuffer NO_BYTES = ByteBuffer.allocate(0).asReadOnlyBuffer();

    private final ProduceService produceService;
    private final LeaderHintResolver leaders;
    private final RequestMeters meters;

    public ProduceHandler(
            ProduceService produceService, LeaderHintResolver leaders, RequestMeters meters) {
        this.produceService = produceService;
        this.leaders = leaders;
        this.meters = meters;
    }

    @Override
    public void handle(ProduceRequestData request, KafkaCall call) {
        var batches = new ArrayList<PartitionBatch>();
        var transactionErrors =
                request.transactionalId() == null
                        ? null
                        : call.connectionAttribute(
                                TransactionalBatchErrors.class, TransactionalBatchErrors::new);
        var order = call.connectionAttribute(ProducerBatchOrder.class, ProducerBatchOrder::new);
        order.onRequest();
        boolean mustStartAtZero =
                request.transactionalId() != null
                        && call.version() >= EPOCH_PER_TRANSACTION_VERSION;
        var pending = new PendingResponse(call, request.acks() == 0, transactionErrors, order);
        boolean isHeavy = false;
        long sizeBytes = 0;
        for (var topic : request.topicData()) {
            if (topic.partitionData().isEmpty()) {
                continue;
            }
            var topicResponse =
                    new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
            pending.response.responses().add(topicResponse);
            for (var partition : topic.partitionData()) {
                var result = new PartitionProduceResponse().setIndex(partition.index());
                topicResponse.partitionResponses().add(result);
                var submission = mustStartAtZero ? null : order.submit(topic.name(), partition);
                var batch = new PartitionBatch(key(topic), partition, submission, result, pending);
                isHeavy |= batch.isCompressed();
                sizeBytes += batch.bytes.remaining();
                batches.add(batch);
            }
        }
        produceService.meters(call.caller()).produceReceived(sizeBytes);
        pending.remaining.set(batches.size() + 1);
        pending.unreleased.set(batches.size());
        var queue = call.connectionAttribute(ValidationQueue.class, ValidationQueue::new);
        // Compressed batches are decompressed for validation, which is slow.
        call.runInOrder(
                isHeavy,
                () -> {
                    var session = produceService.openLeaderOnlySession(call.caller(), queue);
                    session.onRequest();
                    OutputCork.forEach(batches, batch -> append(batch, request, session, call));
                    pending.countDown();
                });
    }

    private void append(
            PartitionBatch batch,
            ProduceRequestData request,
            ProduceSession session,
            KafkaCall call) {
        ResolvedTopic topic;
        try {
            topic = session.topic(batch.key);
            var _ = topic.partition(batch.result.index());
        } catch (ApiException e) {
            batch.onBytesReleased();
            batch.onRejected(e.error());
            return;
        }
        var error = validate(batch, request, call.version());
        if (error != Errors.NONE) {
            batch.reject(error);
            return;
        }
        // Kafka uses the timeout only with acks=all, so other producers may leave it at 0.
        long waitMs =
                request.acks() == -1
                        ? Math.clamp(request.timeoutMs(), 1, ApiLimits.ACK_TIMEOUT_MS)
                        : ApiLimits.ACK_TIMEOUT_MS;
        var options =
                new ProduceSession.Options(
                        acks(request.acks()),
                        OptionalInt.empty(),
                        Clock.SYSTEM.monotonicMs() + waitMs,
                        false,
                        batch.isTransactional() ? request.transactionalId() : "",
                        batch.isFirstOutstanding(topic));
        batch.append(topic, session, options);
    }

    private static Errors validate(
            PartitionBatch batch, ProduceRequestData request, short version) {
        if (request.acks() < -1 || request.acks() > 1) {
            return Errors.INVALID_REQUIRED_ACKS;
        }
        var error = BatchFramingValidator.check(batch.bytes, version);
        if (error != Errors.NONE || !batch.isTransactional()) {
            return error;
        }
        // As in Kafka, a missing id is one that the client is not authorized for.
        if (request.transactionalId() == null || request.transactionalId().isEmpty()) {
            return Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
        }
        return request.acks() == -1 ? Errors.NONE : Errors.INVALID_REQUIRED_ACKS;
    }

    private static RequestedTopic key(TopicProduceData topic) {
        return Uuid.ZERO_UUID.equals(topic.topicId())
                ? new RequestedTopic.ByName(topic.name())
                : new RequestedTopic.ById(KafkaUuids.toJava(topic.topicId()));
    }

    private static Acks acks(short acks) {
        return switch (acks) {
            case 0 -> Acks.NONE;
            case 1 -> Acks.LEADER;
            default -> Acks.ALL;
        };
    }

    /// The response being assembled for one request, shared by all of its batches.
    private static final class PendingResponse {

        private final KafkaCall call;
        private final boolean isAcksNone;

        /// Null if the request has no transactional id.
        private final @Nullable TransactionalBatchErrors transactionErrors;

        private final ProducerBatchOrder order;

        private final ProduceResponseData response = new ProduceResponseData();

        /// The number of batches without a result, plus one until all have been submitted.
        private final AtomicInteger remaining = new AtomicInteger();

        /// The number of batches that still reference the request's bytes.
        private final AtomicInteger unreleased = new AtomicInteger();

        private final AtomicInteger recordErrors = new AtomicInteger();

        private volatile boolean isRejected;

        PendingResponse(
                KafkaCall call,
                boolean isAcksNone,
                @Nullable TransactionalBatchErrors transactionErrors,
                ProducerBatchOrder order) {
            this.order = order;
            this.transactionErrors = transactionErrors;
            this.call = call;
            this.isAcksNone = isAcksNone;
        }

        /// Adds the endpoint of a leader named in a leader hint (KIP-951).
        void addNodeEndpoint(Leader leader) {
            synchronized (response) {
                if (response.nodeEndpoints().find(leader.nodeId()) == null) {
                    response.nodeEndpoints()
                            .add(
                                    new NodeEndpoint()
                                            .setNodeId(leader.nodeId())
                                            .setHost(leader.endpoint().host())
                                            .setPort(leader.endpoint().port())
                                            .setRack(leader.rack().orElse(null)));
                }
            }
        }

        void countDown() {
            if (remaining.decrementAndGet() > 0) {
                return;
            }
            if (!isAcksNone) {
                call.respond(response);
            } else if (isRejected) {
                // With acks=0, closing the connection is the only way to signal an error.
                call.disconnect("a produce request with acks=0 was rejected");
            } else {
                call.completeWithoutResponse();
            }
        }
    }

    /// One partition's batch in the request, and the listener for its outcome.
    private final class PartitionBatch implements ProduceBatchListener {

        private final RequestedTopic key;
        private final PartitionProduceResponse result;
        private final PendingResponse pending;

        /// Null if the batch has no producer id, or if its producer must start at sequence 0.
        private final ProducerBatchOrder.@Nullable Submission submission;

        /// Replaced by an empty buffer once the batch is in the log: it points into the request,
        /// which is no longer counted while the batch waits for the followers.
        private volatile ByteBuffer bytes;

        private @Nullable ResolvedTopic topic;

        /// Set when a transactional batch is submitted.
        private TransactionalBatchErrors.@Nullable Writer writer;

        private int baseSequence;

        PartitionBatch(
                RequestedTopic key,
                PartitionProduceData data,
                ProducerBatchOrder.@Nullable Submission submission,
                PartitionProduceResponse result,
                PendingResponse pending) {
            this.key = key;
            this.submission = submission;
            this.result = result;
            this.pending = pending;
            this.bytes =
                    data.records() instanceof MemoryRecords records
                            ? records.buffer().slice()
                            : NO_BYTES;
        }

        boolean isFirstOutstanding(ResolvedTopic resolved) {
            return submission != null
                    && submission.position() == ProducerBatchOrder.Position.FIRST
                    && !(submission.isUnconfirmed()
                            && leaders.mayHaveFormerLeader(resolved, result.index()));
        }

        boolean isCompressed() {
            return bytes.remaining() >= RecordBatchFormat.HEADER_BYTES && compression() != 0;
        }

        /// Requires a batch that has passed [BatchFramingValidator#check].
        boolean isTransactional() {
            return RecordBatch.peek(bytes, 0).isTransactional();
        }

        int compression() {
            return bytes.get(RecordBatchFormat.ATTRIBUTES_POSITION + 1)
                    & RecordBatchFormat.COMPRESSION_MASK;
        }

        void append(
                ResolvedTopic topicImage, ProduceSession session, ProduceSession.Options options) {
            topic = topicImage;
            if (!BatchFramingValidator.startsAtZero(bytes)) {
                reject(Errors.INVALID_RECORD);
                return;
            }
            if (!options.transactionalId().isEmpty()) {
                var header = RecordBatch.peek(bytes, 0);
                baseSequence = header.baseSequence();
                writer =
                        new TransactionalBatchErrors.Writer(
                                topicImage.topicId(),
                                result.index(),
                                header.producerId(),
                                header.producerEpoch());
            }
            session.append(topicImage, result.index(), bytes, options, this);
        }

        @Override
        public void onBytesReleased() {
            bytes = NO_BYTES;
            if (pending.unreleased.decrementAndGet() == 0) {
                pending.call.releaseRequestMemory();
            }
        }

        @Override
        public void onStored(ProduceReceipt receipt) {
            result.setBaseOffset(receipt.baseOffset())
                    .setLogAppendTimeMs(receipt.logAppendTimeMs());
            if (writer != null && pending.transactionErrors != null) {
                pending.transactionErrors.onStored(writer, baseSequence);
            }
            complete(Errors.NONE);
        }

        /// Lists the offending records (KIP-467), so that clients can tell them from the others.
        @Override
        public void onRecordsRejected(List<Integer> indexes, String reason) {
            var message =
                    reason
                            + " in topic partition "
                            + Objects.requireNonNull(topic).name()
                            + "-"
                            + result.index();
            for (int index : indexes) {
                if (pending.recordErrors.incrementAndGet() > MAX_RECORD_ERRORS) {
                    return;
                }
                result.recordErrors()
                        .add(
                                new BatchIndexAndErrorMessage()
                                        .setBatchIndex(index)
                                        .setBatchIndexErrorMessage(message));
            }
        }

        @Override
        public void onRejected(ApiError error) {
            // Counted here also behind a gateway, which sees only the less precise Kafka code.
            meters.rejected("produce", error.reason().name());
            if (topic != null) {
                meters.topicFailed(topic.topicId(), "produce", error.reason().name());
            }
            result.setErrorMessage(error.message());
            var code =
                    isChecksumError(error) ? Errors.CORRUPT_MESSAGE : KafkaErrors.ofLookup(error);
            if (writer != null && pending.transactionErrors != null) {
                code =
                        pending.transactionErrors.onRejected(
                                writer, baseSequence, code, pending.call.version());
            }
            if (submission != null && code == Errors.UNKNOWN_PRODUCER_ID) {
                result.setErrorMessage("an earlier batch of the producer may be missing; retry");
                code = ProducerBatchOrder.RETRY_IN_ORDER;
            }
            complete(code);
        }

        /// Returns whether the CRC check failed. Such a batch may have been corrupted in transit,
        /// so unlike an invalid batch it is worth retrying.
        private static boolean isChecksumError(ApiError error) {
            return error.reason() == ErrorReason.CORRUPT_BATCH
                    && error.violations().stream()
                            .anyMatch(field -> field.subject().equals("record_batch.crc"));
        }

        /// Rejects a batch that was not submitted to the session.
        void reject(Errors error) {
            onBytesReleased();
            complete(error);
        }

        private void complete(Errors error) {
            if (topic != null
                    && error != Errors.MESSAGE_TOO_LARGE
                    && error != Errors.CORRUPT_MESSAGE) {
                // After UNKNOWN_PRODUCER_ID, clients use the log start offset to check whether
                // their records were deleted.
                result.setLogStartOffset(leaders.logStartOffset(topic, result.index()));
                if (error == Errors.NOT_LEADER_OR_FOLLOWER
                        && pending.call.version() >= LEADER_HINT_VERSION) {
                    addLeaderHint(topic);
                }
            }
            if (submission != null) {
                pending.order.complete(submission, error);
            }
            result.setErrorCode(error.code());
            if (error != Errors.NONE) {
                result.setBaseOffset(-1);
                pending.isRejected = true;
            }
            pending.countDown();
        }

        private void addLeaderHint(ResolvedTopic topicImage) {
            leaders.find(topicImage, result.index())
                    .ifPresent(
                            leader -> {
                                result.currentLeader()
                                        .setLeaderId(leader.nodeId())
                                        .setLeaderEpoch(leader.epoch());
                                pending.addNodeEndpoint(leader);
                            });
        }
    }
}
