// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.RecordSet;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.limits.request.ParsedRequestLimits;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.net.WritableBytes;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.grpc.produce.ProtoRecordBatchEncoder.Partitioner;
import dev.weir.broker.service.produce.ProduceService;
import dev.weir.broker.service.produce.ProduceSession;
import dev.weir.broker.service.produce.wire.ProduceConditionMessages;
import dev.weir.record.RecordBatchFormat;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceCondition;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/// Converts gRPC produce requests to record batches, appends them through a [ProduceSession], and
/// reports the results to a [ProduceCall]. Serves both streams and unary calls.
///
/// Thread-safe. Requests for which [#needsWorker] is true must be dispatched on a worker thread.
public final class ProduceRequestDispatcher {

    private final ProduceService produceService;
    private final ProtoRecordBatchEncoder encoder;

    public ProduceRequestDispatcher(
            ProduceService produceService, ProtoRecordBatchEncoder encoder) {
        this.produceService = produceService;
        this.encoder = encoder;
    }

    ProduceService produceService() {
        return produceService;
    }

    /// Returns whether the request must run on a worker. Structured records must be encoded, and
    /// compressed batches must be decompressed for validation, which can take tens of milliseconds
    /// for a few kilobytes.
    static boolean needsWorker(ProduceRequest received) {
        var request = withoutCondition(received);
        var batch = request.getRecordBatch();
        int attributesOffset = RecordBatchFormat.ATTRIBUTES_POSITION + 1;
        return request.hasRecords()
                || (batch.size() > attributesOffset
                        && (batch.byteAt(attributesOffset) & RecordBatchFormat.COMPRESSION_MASK)
                                != 0);
    }

    /// Estimates the heap that a request takes until its batches are in a log. Structured records
    /// are held twice, as objects and as batches that grow by doubling.
    static long memoryBytes(ProduceRequest received) {
        long sizeBytes = received.getSerializedSize();
        var request = withoutCondition(received);
        if (!request.hasRecords()) {
            return sizeBytes;
        }
        return memoryBytes(request.getRecords(), sizeBytes);
    }

    /// Like [#memoryBytes(ProduceRequest)], for the records of a request of `sizeBytes`. JSON
    /// records are held once more, in their encoded form.
    static long memoryBytes(RecordSet records, long sizeBytes) {
        long parts = 0;
        for (var record : records.getRecordsList()) {
            parts += 2 + record.getHeadersCount();
        }
        long objectBytes = sizeBytes + parts * ParsedRequestLimits.PART_BYTES;
        return 2 * sizeBytes + (JsonRecordMessages.isJson(records) ? 2 : 1) * objectBytes;
    }

    /// Returns whether the request must pass through [#encodeJson] before it is executed.
    static boolean hasJson(ProduceRequest request) {
        return JsonRecordMessages.isJson(recordSet(request));
    }

    private static RecordSet recordSet(ProduceRequest request) {
        return request.hasConditional()
                ? request.getConditional().getRecords()
                : request.getRecords();
    }

    /// Encodes the JSON records of a request with their schemas, by the caller's deadline.
    ///
    /// @param call takes over the memory by which the records grow
    /// @return a request without JSON; fails with an [ApiException]
    CompletableFuture<ProduceRequest> encodeJson(
            ProduceRequest request, RequestContext caller, ProduceCall call) {
        if (!hasJson(request)) {
            return CompletableFuture.completedFuture(request);
        }
        var set = recordSet(request);
        try {
            return produceService
                    .encodeJson(
                            caller,
                            TopicRefs.key(request.getTopic()),
                            JsonRecordMessages.schemas(set),
                            JsonRecordMessages.keysAndValues(set))
                    .thenApply(
                            encoded -> {
                                call.addMemory(encoded.chargedBytes());
                                return withRecords(
                                        request,
                                        JsonRecordMessages.withEncoded(set, encoded.records()));
                            });
        } catch (RuntimeException | Error e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static ProduceRequest withRecords(ProduceRequest request, RecordSet records) {
        var result = request.toBuilder();
        if (request.hasConditional()) {
            result.getConditionalBuilder().setRecords(records);
        } else {
            result.setRecords(records);
        }
        return result.build();
    }

    /// Executes a request. The request cannot be reused, because its batch is modified in place.
    ///
    /// @param deadlineMs monotonic time; if no acknowledgement arrives by then, the outcome is
    ///   reported as unknown
    public void produce(
            ProduceRequest received, ProduceSession session, long deadlineMs, ProduceCall call) {
        var request = withoutCondition(received);
        session.onRequest();
        Runnable append;
        try {
            var topic = session.topic(TopicRefs.key(request.getTopic()));
            call.setTopic(topic);
            var options =
                    new ProduceSession.Options(
                            acks(request),
                            epoch(request),
                            deadlineMs,
                            request.getKeepOffsets(),
                            transactionalId(request),
                            false,
                            condition(received));
            append =
                    switch (request.getPayloadCase()) {
                        case RECORD_BATCH -> prepareBatch(request, topic, session, options, call);
                        case RECORDS -> prepareRecords(request, topic, session, options, call);
                        case CONDITIONAL, PAYLOAD_NOT_SET ->
                                throw new ApiException(
                                        ApiError.badField(
                                                "payload", "must be records or record_batch"));
                    };
        } catch (RuntimeException | Error e) {
            call.reject(Failures.toError("the produce request", e));
            return;
        }
        // From here on, the session reports the outcome.
        append.run();
    }

    /// Moves the records of a conditional request to where other requests have them. The records
    /// are not copied.
    private static ProduceRequest withoutCondition(ProduceRequest request) {
        if (!request.hasConditional()) {
            return request;
        }
        var conditional = request.getConditional();
        return switch (conditional.getPayloadCase()) {
            case RECORDS -> request.toBuilder().setRecords(conditional.getRecords()).build();
            case RECORD_BATCH ->
                    request.toBuilder().setRecordBatch(conditional.getRecordBatch()).build();
            case PAYLOAD_NOT_SET -> request;
        };
    }

    private static @Nullable ProduceCondition condition(ProduceRequest request) {
        if (!request.hasConditional()) {
            return null;
        }
        if (!request.hasPartition()) {
            throw new ApiException(
                    ApiError.badField(
                            "partition",
                            "must be set, because a condition has an offset of one partition"));
        }
        return ProduceConditionMessages.decode(request.getConditional());
    }

    private static Runnable prepareBatch(
            ProduceRequest request,
            ResolvedTopic topic,
            ProduceSession session,
            ProduceSession.Options options,
            ProduceCall call) {
        if (!request.hasPartition()) {
            throw new ApiException(
                    ApiError.badField(
                            "partition", "must be set when the payload is a record_batch"));
        }
        int partition = request.getPartition();
        var batch = WritableBytes.of(request.getRecordBatch());
        call.expectReceipt(partition, !ReceiptMessages.isSequenced(batch));
        return () -> session.append(topic, partition, batch, options, call);
    }

    private Runnable prepareRecords(
            ProduceRequest request,
            ResolvedTopic topic,
            ProduceSession session,
            ProduceSession.Options options,
            ProduceCall call) {
        if (request.getKeepOffsets()) {
            throw new ApiException(
                    ApiError.badField(
                            "keep_offsets",
                            "is allowed only with a record_batch, because structured records have"
                                    + " no offsets"));
        }
        var fixed =
                request.hasPartition()
                        ? OptionalInt.of(topic.partition(request.getPartition()).partition())
                        : OptionalInt.empty();
        int count = topic.partitionCount();
        var placement = new Partitioner(fixed, count, produceService.keylessPartition(topic));
        var batches = encoder.encode(topic, request.getRecords(), placement);
        // Check all partitions first, so that nothing is sent if one of them cannot be written.
        batches.forEach(batch -> session.requireLeader(topic, batch.partition(), options));
        var collector = new ReceiptCollector(topic.topicId(), request.getRecords(), batches, call);
        return () -> {
            for (int index = 0; index < batches.size(); index++) {
                var batch = batches.get(index);
                session.append(
                        topic,
                        batch.partition(),
                        batch.batch(),
                        options,
                        collector.listener(index));
            }
        };
    }

    private static String transactionalId(ProduceRequest request) {
        if (request.hasRecords() && !request.getTransactionalId().isEmpty()) {
            throw new ApiException(
                    ApiError.badField(
                            "transactional_id",
                            "is allowed only with a record_batch; write structured records on the"
                                    + " Transact stream"));
        }
        return request.getTransactionalId();
    }

    private static Acks acks(ProduceRequest request) {
        return switch (request.getAcks()) {
            case ACKS_UNSPECIFIED, ACKS_ALL -> Acks.ALL;
            case ACKS_LEADER -> Acks.LEADER;
            case ACKS_NONE -> Acks.NONE;
            case UNRECOGNIZED ->
                    throw new ApiException(
                            ApiError.badField(
                                    "acks", "has an unknown value: " + request.getAcksValue()));
        };
    }

    private static OptionalInt epoch(ProduceRequest request) {
        return request.hasLeaderEpoch()
                ? OptionalInt.of(request.getLeaderEpoch())
                : OptionalInt.empty();
    }
}
