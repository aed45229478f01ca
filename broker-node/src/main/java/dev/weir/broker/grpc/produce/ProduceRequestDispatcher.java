// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.ProduceRequest;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.InternalErrors;
import dev.weir.broker.grpc.produce.ProtoRecordBatchEncoder.Partitioner;
import dev.weir.broker.limits.ParsedRequestLimits;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.net.WritableBytes;
import dev.weir.broker.produce.ProduceBatchListener;
import dev.weir.broker.produce.ProduceService;
import dev.weir.broker.produce.ProduceSession;
import dev.weir.broker.security.ResolvedTopic;
import dev.weir.record.RecordBatchFormat;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.ProduceReceipt;

import java.util.List;
import java.util.OptionalInt;

/// Converts gRPC produce requests to record batches, appends them through a [ProduceSession], and
/// reports the results to a callback. Serves both streams and unary calls.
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
    static boolean needsWorker(ProduceRequest request) {
        var batch = request.getRecordBatch();
        int attributesOffset = RecordBatchFormat.ATTRIBUTES_POSITION + 1;
        return request.hasRecords()
                || (batch.size() > attributesOffset
                        && (batch.byteAt(attributesOffset) & RecordBatchFormat.COMPRESSION_MASK)
                                != 0);
    }

    /// Estimates the heap that a request takes until its batches are in a log. Structured records
    /// are held twice, as objects and as batches that grow by doubling.
    static long memoryBytes(ProduceRequest request) {
        long sizeBytes = request.getSerializedSize();
        if (!request.hasRecords()) {
            return sizeBytes;
        }
        long parts = 0;
        for (var record : request.getRecords().getRecordsList()) {
            parts += 2 + record.getHeadersCount();
        }
        return 3 * sizeBytes + parts * ParsedRequestLimits.PART_BYTES;
    }

    /// Executes a request. The request cannot be reused, because its batch is modified in place.
    ///
    /// @param deadlineMs monotonic time; if no acknowledgement arrives by then, the outcome is
    ///   reported as unknown
    public void produce(
            ProduceRequest request,
            ProduceSession session,
            long deadlineMs,
            ProduceResponseCallback callback) {
        var metered = new MeteredProduceCallback(callback, session.meters());
        try {
            var topic = session.topic(TopicRefs.key(request.getTopic()));
            metered.onTopicResolved(topic);
            var options =
                    new ProduceSession.Options(
                            acks(request), epoch(request), deadlineMs, request.getKeepOffsets());
            switch (request.getPayloadCase()) {
                case RECORD_BATCH -> appendBatch(request, topic, session, options, metered);
                case RECORDS -> appendRecords(request, topic, session, options, metered);
                case PAYLOAD_NOT_SET ->
                        throw new ApiException(
                                ApiError.badField("payload", "must be records or record_batch"));
            }
        } catch (ApiException e) {
            metered.onRejected(e.error());
        } catch (RuntimeException | Error e) {
            metered.onRejected(InternalErrors.logAndConvert("the produce request", e));
        }
    }

    private static void appendBatch(
            ProduceRequest request,
            ResolvedTopic topic,
            ProduceSession session,
            ProduceSession.Options options,
            ProduceResponseCallback callback) {
        if (!request.hasPartition()) {
            throw new ApiException(
                    ApiError.badField(
                            "partition", "must be set when the payload is a record_batch"));
        }
        var topicId = topic.topicId();
        int partition = request.getPartition();
        var batch = WritableBytes.of(request.getRecordBatch());
        boolean isAtLeastOnce = !ReceiptMessages.isSequenced(batch);
        session.append(
                topic,
                partition,
                batch,
                options,
                new ProduceBatchListener() {
                    @Override
                    public void onBytesReleased() {
                        callback.onBytesReleased();
                    }

                    @Override
                    public void onStored(ProduceReceipt receipt) {
                        var written =
                                ReceiptMessages.of(topicId, partition, receipt, isAtLeastOnce);
                        callback.onAccepted(List.of(written), List.of());
                    }

                    @Override
                    public void onRejected(ApiError error) {
                        callback.onRejected(error);
                    }
                });
    }

    private void appendRecords(
            ProduceRequest request,
            ResolvedTopic topic,
            ProduceSession session,
            ProduceSession.Options options,
            ProduceResponseCallback callback) {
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
        var collector =
                new ReceiptCollector(topic.topicId(), request.getRecords(), batches, callback);
        for (int index = 0; index < batches.size(); index++) {
            var batch = batches.get(index);
            session.append(
                    topic, batch.partition(), batch.batch(), options, collector.listener(index));
        }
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
