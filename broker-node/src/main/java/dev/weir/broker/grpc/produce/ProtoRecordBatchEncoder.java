// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.Header;
import dev.weir.api.v1.NewRecord;
import dev.weir.api.v1.RecordSet;
import dev.weir.api.v1.Sequence;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.record.Compression;
import dev.weir.record.Murmur2;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;
import dev.weir.record.RecordHeader;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.ToIntFunction;

/// Encodes the structured (protobuf) records of a produce request into Kafka record batches, one
/// per partition. Keyed records are partitioned with murmur2, as in Kafka's Java producer.
///
/// Thread-safe. Encoding can take milliseconds, so it must not run on a network thread.
public final class ProtoRecordBatchEncoder {

    private final ToIntFunction<ResolvedTopic> batchLimits;
    private final Clock clock;

    /// Creates an encoder.
    ///
    /// @param batchLimits returns the maximum batch size for a topic, in bytes, before compression
    /// @param clock supplies the timestamp of records that have none
    public ProtoRecordBatchEncoder(ToIntFunction<ResolvedTopic> batchLimits, Clock clock) {
        this.batchLimits = batchLimits;
        this.clock = clock;
    }

    /// Selects the partition of each record.
    ///
    /// @param fixed the partition given in the request, if any
    /// @param count the topic's partition count
    /// @param keyless the partition for records without a key if `fixed` is empty
    public record Partitioner(OptionalInt fixed, int count, int keyless) {

        int partitionOf(NewRecord record) {
            if (fixed.isPresent()) {
                return fixed.getAsInt();
            }
            return record.hasKey()
                    ? Murmur2.partition(record.getKey().toByteArray(), count)
                    : keyless;
        }
    }

    /// An encoded batch for one partition.
    ///
    /// @param batch writable, from index 0 to the limit
    /// @param recordIndexes the indexes in the request of the batch's records, in order
    public record EncodedBatch(int partition, ByteBuffer batch, List<Integer> recordIndexes) {}

    private static final class OpenBatch {
        private final RecordBatchBuilder builder;
        private final List<Integer> recordIndexes = new ArrayList<>();

        OpenBatch(RecordBatchBuilder builder) {
            this.builder = builder;
        }
    }

    /// Encodes the records and returns the batches in ascending partition order.
    ///
    /// @throws ApiException `INVALID_REQUEST`, `INVALID_TIMESTAMP` or `MESSAGE_TOO_LARGE`
    public List<EncodedBatch> encode(ResolvedTopic topic, RecordSet set, Partitioner partitioner) {
        if (set.getRecordsCount() == 0) {
            throw new ApiException(ApiError.badField("records.records", "must not be empty"));
        }
        int maxBatchBytes = batchLimits.applyAsInt(topic);
        var compression = compression(set);
        var sequence = set.hasSequence() ? validate(set.getSequence()) : null;
        var openBatches = new TreeMap<Integer, OpenBatch>();
        // Divide the initial size, so that many partitions do not each get a large buffer.
        int initialBytes =
                Math.min(
                        maxBatchBytes,
                        RecordBatchFormat.HEADER_BYTES
                                + set.getSerializedSize()
                                        / (partitioner.fixed.isPresent() ? 1 : partitioner.count));
        long now = clock.wallMs();
        for (int index = 0; index < set.getRecordsCount(); index++) {
            var record = set.getRecords(index);
            int partition = partitioner.partitionOf(record);
            var batch =
                    openBatches.computeIfAbsent(
                            partition,
                            _ ->
                                    new OpenBatch(
                                            new RecordBatchBuilder(
                                                    compression,
                                                    maxBatchBytes,
                                                    new byte[initialBytes])));
            if (sequence != null && openBatches.size() > 1) {
                throw new ApiException(
                        ApiError.badField(
                                "records.sequence",
                                "requires all records to go to one partition: set `partition`, or"
                                        + " send one request per partition"));
            }
            append(batch, record, index, now, maxBatchBytes);
        }
        var batches = new ArrayList<EncodedBatch>(openBatches.size());
        openBatches.forEach((partition, batch) -> batches.add(encoded(partition, batch, sequence)));
        return batches;
    }

    /// Returns the timestamp of the record at `index` of a request, or `nowMs` if it has none.
    ///
    /// @throws ApiException `INVALID_TIMESTAMP` if it is negative
    public static long timestampMs(NewRecord record, int index, long nowMs) {
        long timestampMs = record.hasTimestampMs() ? record.getTimestampMs() : nowMs;
        if (timestampMs < 0) {
            throw new ApiException(
                    ApiError.of(
                                    ErrorReason.INVALID_TIMESTAMP,
                                    "timestamp_ms of record " + index + " is negative")
                            .withViolation(
                                    "records.records[" + index + "].timestamp_ms", "0 or more"));
        }
        return timestampMs;
    }

    private void append(OpenBatch batch, NewRecord record, int index, long now, int maxBatchBytes) {
        boolean added =
                batch.builder.tryAppend(
                        timestampMs(record, index, now),
                        record.hasKey() ? record.getKey().asReadOnlyByteBuffer() : null,
                        record.hasValue() ? record.getValue().asReadOnlyByteBuffer() : null,
                        headers(record));
        if (!added) {
            throw new ApiException(
                    ApiError.of(
                                    ErrorReason.MESSAGE_TOO_LARGE,
                                    "the records of one partition in one request must fit into a"
                                            + " batch of "
                                            + maxBatchBytes
                                            + " bytes; record "
                                            + index
                                            + (batch.recordIndexes.isEmpty()
                                                    ? " alone does not; increase the topic's"
                                                            + " max.message.bytes"
                                                    : " does not; send fewer at once"))
                            .with("limit", maxBatchBytes)
                            .withViolation(
                                    "records.records[" + index + "]",
                                    "at most " + maxBatchBytes + " bytes per partition"));
        }
        batch.recordIndexes.add(index);
    }

    private static EncodedBatch encoded(
            int partition, OpenBatch batch, @Nullable Sequence sequence) {
        if (sequence != null) {
            batch.builder.producer(
                    sequence.getProducerId(),
                    (short) sequence.getProducerEpoch(),
                    sequence.getBaseSequence());
        }
        return new EncodedBatch(partition, batch.builder.build(), batch.recordIndexes);
    }

    /// Returns the requested codec.
    ///
    /// @throws ApiException `INVALID_REQUEST` if it is unknown
    public static Compression compression(RecordSet set) {
        return Compression.forId(set.getCompressionValue())
                .orElseThrow(
                        () ->
                                new ApiException(
                                        ApiError.badField(
                                                "records.compression",
                                                "is not a known codec: "
                                                        + set.getCompressionValue())));
    }

    private static Sequence validate(Sequence sequence) {
        boolean isValid =
                sequence.getProducerId() >= 0
                        && sequence.getProducerEpoch() >= 0
                        && sequence.getProducerEpoch() <= Short.MAX_VALUE
                        && sequence.getBaseSequence() >= 0;
        if (!isValid) {
            throw new ApiException(
                    ApiError.badField(
                            "records.sequence",
                            "needs producer_id and base_sequence of 0 or more and producer_epoch"
                                    + " from 0 to 32767"));
        }
        return sequence;
    }

    /// Returns the record's headers, without copying their values.
    public static List<RecordHeader> headers(NewRecord record) {
        if (record.getHeadersCount() == 0) {
            return List.of();
        }
        var headers = new ArrayList<RecordHeader>(record.getHeadersCount());
        for (Header header : record.getHeadersList()) {
            headers.add(
                    new RecordHeader(
                            header.getKey(), header.hasValue() ? buffer(header.getValue()) : null));
        }
        return headers;
    }

    private static ByteBuffer buffer(ByteString bytes) {
        return bytes.asReadOnlyByteBuffer();
    }
}
