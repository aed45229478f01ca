// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.ResponseRecord;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.client.ClientException;
import dev.weir.client.FetchedBatch;
import dev.weir.client.TopicPartition;
import dev.weir.record.Compression;
import dev.weir.record.Record;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/// Buffers the record batches that a `Consume` stream has fetched but not yet delivered, in arrival
/// order, and splits them into deliveries.
///
/// Batches are kept in their stored form, so they take no more than the stream's credit plus one
/// batch. Only the first is decoded. Not thread-safe.
final class ConsumeBatchBuffer implements AutoCloseable {

    /// The maximum record bytes in one delivery; a larger record is sent alone. gRPC clients reject
    /// messages above 4 MiB by default.
    static final int MAX_BYTES = 1024 * 1024;

    /// The memory that a stream may use for decoding without a reservation.
    private static final int UNRESERVED_DECODING_BYTES = 256 * 1024;

    /// The approximate heap of the objects for one decoded header.
    private static final int HEADER_OBJECT_BYTES = 128;

    /// Chooses the records of one delivery. The default methods choose all.
    interface Selector {
        Selector ALL = new Selector() {};

        /// Returns whether to examine a record now. If not, it must wait for the next delivery.
        default boolean isReady(Record record) {
            return true;
        }

        /// Returns the decoded data to deliver with a record, or null to leave the record out. The
        /// record is valid only during the call. If it does not fit, the next delivery repeats the
        /// call.
        default @Nullable DecodedParts select(Record record) {
            return DecodedParts.NONE;
        }
    }

    /// The records of one partition for one delivery.
    ///
    /// @param records empty if the batches contained nothing to deliver
    /// @param nextOffset the offset to commit once the records are processed
    record DeliveryChunk(TopicPartition partition, List<ResponseRecord> records, long nextOffset) {}

    private final boolean skipCorrupt;
    private final ArrayDeque<FetchedBatch> batches = new ArrayDeque<>();

    /// The reader of the first batch, or null if it has not been opened.
    private @Nullable PeekingRecordReader reader;

    /// The memory of the reader after the last delivery, or 0 if that completed its batch. It
    /// outlasts [#clear], because reading the batch again takes as much.
    private long decodingBytes;

    private long skippedBatches;

    /// Creates a buffer that skips undecodable batches if `skipCorrupt` is set.
    ConsumeBatchBuffer(boolean skipCorrupt) {
        this.skipCorrupt = skipCorrupt;
    }

    boolean isEmpty() {
        return batches.isEmpty();
    }

    /// Returns the topic of the next delivery. The buffer must not be empty.
    String nextTopic() {
        return batches.getFirst().partition().topic();
    }

    void add(FetchedBatch batch) {
        batches.add(batch);
    }

    /// Returns the memory that the stream must reserve in addition to its credit, in bytes. A large
    /// batch counts twice, because the member reads the next one ahead.
    long excessBytes() {
        long bytes = decodingBytes > UNRESERVED_DECODING_BYTES ? decodingBytes : 0;
        for (var each : batches) {
            if (each.batch().sizeBytes() > ConsumeOptions.CREDIT_BYTES) {
                bytes += 2L * each.batch().sizeBytes();
            }
        }
        return bytes;
    }

    /// Returns whether the next delivery has room for more than the buffered batches.
    boolean hasCapacity(int maxRecords) {
        if (decodingBytes > UNRESERVED_DECODING_BYTES) {
            // A reservation covers only one batch, so a second one might never fit.
            return false;
        }
        long records = 0;
        long bytes = 0;
        var partition = batches.isEmpty() ? null : batches.getFirst().partition();
        for (var each : batches) {
            if (!each.partition().equals(partition)) {
                return false;
            }
            records += each.batch().recordCount();
            bytes += each.batch().sizeBytes();
        }
        return records < maxRecords && bytes < ConsumeOptions.CREDIT_BYTES;
    }

    /// Removes and returns the records of the next delivery. The buffer must not be empty.
    ///
    /// @throws ClientException.CorruptBatch if the next record cannot be decoded; it stays in the
    ///   buffer
    DeliveryChunk next(int maxRecords) {
        return next(maxRecords, Selector.ALL);
    }

    /// Like [#next(int)], but removes the records that `selector` rejects without returning them.
    DeliveryChunk next(int maxRecords, Selector selector) {
        var partition = batches.getFirst().partition();
        var delivery = new DeliveryRecords(maxRecords, selector);
        var records = delivery.records;
        long nextOffset = batches.getFirst().fromOffset();
        while (!batches.isEmpty() && batches.getFirst().partition().equals(partition)) {
            var fetched = batches.getFirst();
            try {
                var batch = open(fetched);
                for (var record = batch.peek(); record != null; record = batch.peek()) {
                    if (!delivery.tryAdd(record)) {
                        decodingBytes = batch.memoryBytes();
                        stopAt(nextOffset);
                        return new DeliveryChunk(partition, records, nextOffset);
                    }
                    nextOffset = record.offset() + 1;
                    batch.advance();
                }
            } catch (RecordFormatException e) {
                if (!skipCorrupt) {
                    stopAt(nextOffset);
                    close();
                    if (records.isEmpty()) {
                        throw corruptBatch(fetched, e);
                    }
                    return new DeliveryChunk(partition, records, nextOffset);
                }
                skippedBatches++;
            }
            close();
            batches.remove();
            decodingBytes = 0;
            nextOffset = fetched.batch().nextOffset();
        }
        return new DeliveryChunk(partition, records, nextOffset);
    }

    private static ClientException.CorruptBatch corruptBatch(
            FetchedBatch fetched, RecordFormatException cause) {
        return new ClientException.CorruptBatch(
                fetched.partition(),
                fetched.batch().baseOffset(),
                OptionalLong.of(fetched.batch().nextOffset()),
                String.valueOf(cause.getMessage()),
                cause);
    }

    private PeekingRecordReader open(FetchedBatch fetched) {
        var batch = reader;
        if (batch == null) {
            batch = new PeekingRecordReader(fetched);
            reader = batch;
        }
        return batch;
    }

    /// Records that the next delivery from the first batch starts at `offset`.
    private void stopAt(long offset) {
        var first = batches.removeFirst();
        batches.addFirst(
                FetchedBatch.of(
                        first.partition(), Math.max(offset, first.fromOffset()), first.batch()));
    }

    /// Returns whether a buffered batch is compressed.
    boolean hasCompressedBatch() {
        return batches.stream().anyMatch(each -> each.batch().compression() != Compression.NONE);
    }

    /// Returns an action that undoes the following calls of [#next], and frees the decoded data.
    Runnable mark() {
        var markedBatches = List.copyOf(batches);
        long markedDecodingBytes = decodingBytes;
        long markedSkips = skippedBatches;
        return () -> {
            close();
            batches.clear();
            batches.addAll(markedBatches);
            decodingBytes = markedDecodingBytes;
            skippedBatches = markedSkips;
        };
    }

    /// Drops all batches.
    ///
    /// @return the first undelivered offset of each partition
    Map<TopicPartition, Long> clear() {
        var offsets = new HashMap<TopicPartition, Long>();
        batches.forEach(batch -> offsets.merge(batch.partition(), batch.fromOffset(), Math::min));
        close();
        batches.clear();
        return offsets;
    }

    /// Drops the batches of partitions that were revoked or lost.
    void drop(Set<TopicPartition> partitions) {
        if (!batches.isEmpty() && partitions.contains(batches.getFirst().partition())) {
            close();
        }
        batches.removeIf(each -> partitions.contains(each.partition()));
    }

    /// Returns the number of corrupt batches that were skipped.
    long skippedBatches() {
        return skippedBatches;
    }

    @Override
    public void close() {
        if (reader != null) {
            reader.close();
            reader = null;
        }
    }

    /// Collects the records of one delivery, up to its limits.
    private static final class DeliveryRecords {
        private final int maxRecords;
        private final Selector selector;
        private final List<ResponseRecord> records = new ArrayList<>();
        private long bytes;

        DeliveryRecords(int maxRecords, Selector selector) {
            this.maxRecords = maxRecords;
            this.selector = selector;
        }

        /// Adds a record or leaves it out. Returns false if the delivery must end before it.
        boolean tryAdd(Record record) {
            if (!fits(RecordCopies.sizeOf(record)) || !selector.isReady(record)) {
                return false;
            }
            var decoded = selector.select(record);
            if (decoded != null) {
                var copy = ResponseRecord.copyOf(record, decoded);
                long size = copy.sizeBytes();
                if (!fits(size)) {
                    return false;
                }
                records.add(copy);
                bytes += size;
            }
            return true;
        }

        private boolean fits(long size) {
            return records.isEmpty() || (records.size() < maxRecords && bytes + size <= MAX_BYTES);
        }
    }

    /// Iterates over the records of a fetched batch from the requested offset, with one record of
    /// lookahead. It decompresses incrementally, so it holds little more than one record however
    /// large the batch is. Not thread-safe.
    private static final class PeekingRecordReader implements AutoCloseable {

        private final long fromOffset;
        private final RecordReader records;
        private @Nullable Record next;

        /// Opens the batch.
        ///
        /// @throws dev.weir.record.RecordFormatException if it cannot be decoded
        PeekingRecordReader(FetchedBatch fetched) {
            this.fromOffset = fetched.fromOffset();
            this.records = RecordReader.open(fetched.batch());
        }

        /// Returns the next record without consuming it, or null at the end. See [#advance].
        ///
        /// @throws dev.weir.record.RecordFormatException if the record cannot be decoded
        @Nullable Record peek() {
            while (next == null && records.hasNext()) {
                var record = records.next();
                next = record.offset() < fromOffset ? null : record;
            }
            return next;
        }

        long memoryBytes() {
            long headers = next == null ? 0 : next.headers().size();
            return records.memoryBytes() + headers * HEADER_OBJECT_BYTES;
        }

        void advance() {
            next = null;
        }

        @Override
        public void close() {
            records.close();
        }
    }
}
