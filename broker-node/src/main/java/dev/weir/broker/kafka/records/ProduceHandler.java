// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.Ids;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.kafka.Leaders;
import dev.weir.broker.kafka.Leaders.Leader;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.produce.BatchListener;
import dev.weir.broker.produce.Sender;
import dev.weir.broker.produce.Senders;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.broker.security.TopicKey;
import dev.weir.metadata.image.TopicImage;
import dev.weir.record.RecordBatchFormat;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.Receipt;
import dev.weir.turns.StreamTimers;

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
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Stores batches, one a partition, as they are.
public final class ProduceHandler implements Handler<ProduceRequestData> {

    /// The first version that names the leader in an error response.
    private static final int LEADER_HINT_VERSION = 10;

    /// Limits the record errors of one response, each of which is larger than a small record.
    private static final int RECORD_ERRORS_MAX = 10_000;

    private static final ByteBuffer NO_BYTES = ByteBuffer.allocate(0).asReadOnlyBuffer();

    private final Senders senders;
    private final Leaders leaders;
    private final RequestMeters meters;

    public ProduceHandler(Senders senders, Leaders leaders, RequestMeters meters) {
        this.senders = senders;
        this.leaders = leaders;
        this.meters = meters;
    }

    @Override
    public void handle(ProduceRequestData request, Call call) {
        var batches = new ArrayList<Batch>();
        var answer = new Answer(call, request.acks() == 0);
        boolean isHeavy = false;
        long sizeBytes = 0;
        for (var topic : request.topicData()) {
            if (topic.partitionData().isEmpty()) {
                continue;
            }
            var told = new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
            answer.response.responses().add(told);
            for (var partition : topic.partitionData()) {
                var place = new PartitionProduceResponse().setIndex(partition.index());
                told.partitionResponses().add(place);
                var batch = new Batch(key(topic), partition, place, answer);
                isHeavy |= batch.isCompressed();
                sizeBytes += batch.bytes.remaining();
                batches.add(batch);
            }
        }
        meters.produceReceived(sizeBytes);
        answer.left.set(batches.size() + 1);
        answer.unread.set(batches.size());
        // Compressed batches are opened before they are stored, which takes long.
        call.inOrder(
                isHeavy,
                () -> {
                    var sender = senders.atLeaders(call.caller());
                    batches.forEach(batch -> append(batch, request, sender, call));
                    answer.one();
                });
    }

    private void append(Batch batch, ProduceRequestData request, Sender sender, Call call) {
        try {
            var topic = sender.topic(batch.key);
            PartitionRouter.partition(topic, batch.place.index());
            var refusal = refusal(batch, request, call.version());
            if (refusal != Errors.NONE) {
                batch.end(refusal);
                return;
            }
            long waitMs = Math.clamp(request.timeoutMs(), 1, ApiLimits.ACK_TIMEOUT_MS);
            var terms =
                    new Sender.Terms(
                            acks(request.acks()),
                            OptionalInt.empty(),
                            StreamTimers.nowMs() + waitMs);
            batch.append(topic, sender, terms);
        } catch (ApiException e) {
            batch.refused(e.error());
        }
    }

    private static Errors refusal(Batch batch, ProduceRequestData request, short version) {
        if (request.acks() < -1 || request.acks() > 1) {
            return Errors.INVALID_REQUIRED_ACKS;
        }
        if (request.transactionalId() != null) {
            return Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
        }
        return BatchFraming.check(batch.bytes, version);
    }

    private static TopicKey key(TopicProduceData topic) {
        return Uuid.ZERO_UUID.equals(topic.topicId())
                ? new TopicKey.ByName(topic.name())
                : new TopicKey.ById(Ids.uuid(topic.topicId()));
    }

    private static Acks acks(short acks) {
        return switch (acks) {
            case 0 -> Acks.NONE;
            case 1 -> Acks.LEADER;
            default -> Acks.ALL;
        };
    }

    /// What is known of all partitions' batches together.
    private static final class Answer {

        private final Call call;
        private final boolean isSilent;
        private final ProduceResponseData response = new ProduceResponseData();

        /// Batches without an answer, and one for the request itself.
        private final AtomicInteger left = new AtomicInteger();

        /// Batches whose bytes are still needed.
        private final AtomicInteger unread = new AtomicInteger();

        private final AtomicInteger recordErrors = new AtomicInteger();

        private volatile boolean isRefused;

        Answer(Call call, boolean isSilent) {
            this.call = call;
            this.isSilent = isSilent;
        }

        /// Lists a leader that a refusal names.
        void name(Leader leader) {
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

        void one() {
            if (left.decrementAndGet() > 0) {
                return;
            }
            if (!isSilent) {
                call.answer(response);
            } else if (isRefused) {
                // All that a client hears that wants no answers.
                call.disconnect("records that want no answer were refused");
            } else {
                call.end();
            }
        }
    }

    /// One partition's batch.
    private final class Batch implements BatchListener {

        private final TopicKey key;
        private final PartitionProduceResponse place;
        private final Answer answer;

        /// Replaced by an empty buffer once the batch is in the log: it points into the request,
        /// which is no longer counted while the batch waits for the followers.
        private volatile ByteBuffer bytes;

        private final AtomicBoolean isRead = new AtomicBoolean();
        private @Nullable TopicImage topic;

        Batch(
                TopicKey key,
                PartitionProduceData data,
                PartitionProduceResponse place,
                Answer answer) {
            this.key = key;
            this.place = place;
            this.answer = answer;
            this.bytes =
                    data.records() instanceof MemoryRecords records
                            ? records.buffer().slice()
                            : NO_BYTES;
        }

        boolean isCompressed() {
            return bytes.remaining() >= RecordBatchFormat.HEADER_BYTES && compression() != 0;
        }

        int compression() {
            return bytes.get(RecordBatchFormat.ATTRIBUTES_AT + 1)
                    & RecordBatchFormat.COMPRESSION_MASK;
        }

        void append(TopicImage found, Sender sender, Sender.Terms terms) {
            topic = found;
            if (!BatchFraming.startsAtZero(bytes)) {
                end(Errors.INVALID_RECORD);
                return;
            }
            sender.append(found, place.index(), bytes, terms, this);
        }

        @Override
        public void bytesReleased() {
            bytes = NO_BYTES;
            if (isRead.compareAndSet(false, true) && answer.unread.decrementAndGet() == 0) {
                answer.call.bytesReleased();
            }
        }

        @Override
        public void stored(Receipt receipt) {
            place.setBaseOffset(receipt.baseOffset()).setLogAppendTimeMs(receipt.logAppendTimeMs());
            end(Errors.NONE);
        }

        /// Lists the offending records (KIP-467), so that clients can tell them from the others.
        @Override
        public void recordsRejected(List<Integer> indexes, String reason) {
            var message =
                    reason
                            + " in topic partition "
                            + Objects.requireNonNull(topic).name()
                            + "-"
                            + place.index();
            for (int index : indexes) {
                if (answer.recordErrors.incrementAndGet() > RECORD_ERRORS_MAX) {
                    return;
                }
                place.recordErrors()
                        .add(
                                new BatchIndexAndErrorMessage()
                                        .setBatchIndex(index)
                                        .setBatchIndexErrorMessage(message));
            }
        }

        @Override
        public void refused(ApiError error) {
            meters.refused("produce", error.reason().name());
            place.setErrorMessage(error.message());
            end(isDamaged(error) ? Errors.CORRUPT_MESSAGE : KafkaErrors.ofLookup(error));
        }

        /// What a line has damaged is worth sending again, unlike what was wrong from the start.
        private static boolean isDamaged(ApiError error) {
            return error.reason() == ErrorReason.CORRUPT_BATCH
                    && error.violations().stream()
                            .anyMatch(field -> field.subject().equals("record_batch.crc"));
        }

        void end(Errors error) {
            if (topic != null
                    && error != Errors.MESSAGE_TOO_LARGE
                    && error != Errors.CORRUPT_MESSAGE) {
                // With an unknown producer, clients go by it whether its records were deleted.
                place.setLogStartOffset(leaders.logStartOffset(topic, place.index()));
                if (error == Errors.NOT_LEADER_OR_FOLLOWER
                        && answer.call.version() >= LEADER_HINT_VERSION) {
                    hint(topic);
                }
            }
            place.setErrorCode(error.code());
            if (error != Errors.NONE) {
                place.setBaseOffset(-1);
                answer.isRefused = true;
            }
            bytesReleased();
            answer.one();
        }

        private void hint(TopicImage found) {
            leaders.of(found, place.index())
                    .ifPresent(
                            leader -> {
                                place.currentLeader()
                                        .setLeaderId(leader.nodeId())
                                        .setLeaderEpoch(leader.epoch());
                                answer.name(leader);
                            });
        }
    }
}
