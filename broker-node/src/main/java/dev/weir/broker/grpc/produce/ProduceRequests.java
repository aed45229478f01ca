// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.ProduceRequest;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.Defects;
import dev.weir.broker.grpc.produce.RecordSetEncoder.Placement;
import dev.weir.broker.limits.ParsedSize;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.net.TopicRefs;
import dev.weir.broker.net.WritableBytes;
import dev.weir.broker.produce.BatchListener;
import dev.weir.broker.produce.Sender;
import dev.weir.broker.produce.Senders;
import dev.weir.broker.routing.PartitionRouter;
import dev.weir.metadata.image.TopicImage;
import dev.weir.record.RecordBatchFormat;
import dev.weir.replica.core.Acks;
import dev.weir.replica.core.Receipt;

import java.util.List;
import java.util.OptionalInt;

/// Produce requests, of streams and of calls, as batches for a [Sender]; receipts as answers.
///
/// **Threading:** any thread. Callers bring on a worker what [#computes].
public final class ProduceRequests {

    private final Senders senders;
    private final RecordSetEncoder encoder;
    private final RequestMeters meters;

    public ProduceRequests(Senders senders, RecordSetEncoder encoder, RequestMeters meters) {
        this.senders = senders;
        this.encoder = encoder;
        this.meters = meters;
    }

    /// Makes senders for streams and calls.
    Senders senders() {
        return senders;
    }

    /// Whether a request is a worker's: structured records are encoded, and compressed ones
    /// decompressed to look through them, which may take tens of milliseconds for a few kilobytes.
    static boolean computes(ProduceRequest request) {
        var batch = request.getRecordBatch();
        int attributesAt = RecordBatchFormat.ATTRIBUTES_AT + 1;
        return request.hasRecords()
                || (batch.size() > attributesAt
                        && (batch.byteAt(attributesAt) & RecordBatchFormat.COMPRESSION_MASK) != 0);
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
        return 3 * sizeBytes + parts * ParsedSize.PART_BYTES;
    }

    /// Carries out a request. The message is consumed: its batch is stamped in place.
    ///
    /// @param deadlineMs monotonic; an acknowledgement that comes later is an unknown outcome
    public void produce(
            ProduceRequest request, Sender sender, long deadlineMs, ProduceAnswer answer) {
        var once = new MeteredAnswer(answer, meters);
        try {
            var topic = sender.topic(TopicRefs.key(request.getTopic()));
            once.found(topic);
            var terms =
                    new Sender.Terms(
                            acks(request), epoch(request), deadlineMs, request.getKeepOffsets());
            switch (request.getPayloadCase()) {
                case RECORD_BATCH -> batch(request, topic, sender, terms, once);
                case RECORDS -> records(request, topic, sender, terms, once);
                case PAYLOAD_NOT_SET ->
                        throw new ApiException(
                                ApiError.badField("payload", "must be records or record_batch"));
            }
        } catch (ApiException e) {
            once.refused(e.error());
        } catch (RuntimeException | Error e) {
            once.refused(Defects.answer("the produce request", e));
        }
    }

    private static void batch(
            ProduceRequest request,
            TopicImage topic,
            Sender sender,
            Sender.Terms terms,
            ProduceAnswer answer) {
        if (!request.hasPartition()) {
            throw new ApiException(ApiError.badField("partition", "must be set with a batch"));
        }
        var topicId = topic.topicId();
        int partition = request.getPartition();
        var batch = WritableBytes.of(request.getRecordBatch());
        boolean isAtLeastOnce = !Receipts.isSequenced(batch);
        sender.append(
                topic,
                partition,
                batch,
                terms,
                new BatchListener() {
                    @Override
                    public void bytesReleased() {
                        answer.bytesReleased();
                    }

                    @Override
                    public void stored(Receipt receipt) {
                        var written = Receipts.of(topicId, partition, receipt, isAtLeastOnce);
                        answer.accepted(List.of(written), List.of());
                    }

                    @Override
                    public void refused(ApiError error) {
                        answer.refused(error);
                    }
                });
    }

    private void records(
            ProduceRequest request,
            TopicImage topic,
            Sender sender,
            Sender.Terms terms,
            ProduceAnswer answer) {
        if (request.getKeepOffsets()) {
            throw new ApiException(
                    ApiError.badField(
                            "keep_offsets", "must not be set: only a record_batch has any"));
        }
        var fixed =
                request.hasPartition()
                        ? OptionalInt.of(PartitionRouter.partition(topic, request.getPartition()))
                        : OptionalInt.empty();
        int count = topic.partitions().size();
        var placement = new Placement(fixed, count, senders.keylessPartition(topic));
        var batches = encoder.encode(topic, request.getRecords(), placement);
        // Nothing is sent before it is known that every partition can be.
        batches.forEach(batch -> sender.requireLeader(topic, batch.partition(), terms));
        var gathered = new GatheredReceipts(topic.topicId(), request.getRecords(), batches, answer);
        for (int at = 0; at < batches.size(); at++) {
            var batch = batches.get(at);
            sender.append(topic, batch.partition(), batch.batch(), terms, gathered.listener(at));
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
