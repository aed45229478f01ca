// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.fetch.model.RecordCopies;
import dev.weir.broker.service.fetch.model.ResponseRecord;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.broker.service.schema.decode.SchemaDecoder;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.common.TopicIdPartition;
import dev.weir.record.Compression;
import dev.weir.record.Record;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// Decodes the records that one fetch of a [ReceiveStream] has locked, as far as they fit into one
/// response.
///
/// The coordinator knows only the stored size of records, which can be thousands of times less than
/// their decompressed size. The records that do not fit are therefore returned to the group, and
/// this delivery does not count for them. Every locked offset ends up in either [#entries] or
/// [#omitted].
///
/// The response also ends before a record whose schema is not loaded yet.
///
/// Not thread-safe.
final class AcquiredRecords {

    /// The most record bytes in one response; a larger record is sent alone.
    static final int MAX_BYTES = 1024 * 1024;

    /// No further batch is opened after this many bytes, including those of skipped records.
    private static final int MAX_DECODED_BYTES = 16 * MAX_BYTES;

    /// No further record is converted to JSON after this work; see [SchemaDecoder#takeSteps].
    private static final long MAX_STEPS = 4_000_000;

    /// The approximate heap of the objects for one record or header, and for its message.
    private static final int OBJECT_BYTES = 256;

    /// The size of a delivery's fields, other than its record and topic.
    private static final int ENVELOPE_BYTES = 32;

    /// A record to deliver, which shares no memory with its batch.
    record Entry(
            String topic,
            TopicIdPartition partition,
            ResponseRecord record,
            int deliveryCount,
            long pollSequence,
            boolean isUndecided) {}

    private final List<Entry> entries = new ArrayList<>();
    private final List<Acknowledgement> omitted = new ArrayList<>();
    private final @Nullable SchemaDecoder decoder;
    private long steps;
    private long responseBytes;
    private long objectBytes;
    private long decodedBytes;
    private boolean isFull;

    private AcquiredRecords(
            List<ShareSession.Delivery> fetched, @Nullable SchemaDecoder decoder, boolean isFull) {
        this.decoder = decoder;
        this.isFull = isFull;
        fetched.forEach(partition -> new PartitionDecoder(partition).decode());
    }

    /// Decodes the partitions in the given order.
    ///
    /// @param decoder null if the client has not asked for JSON
    static AcquiredRecords decode(
            List<ShareSession.Delivery> fetched, @Nullable SchemaDecoder decoder) {
        return new AcquiredRecords(fetched, decoder, false);
    }

    /// Returns all records to the group without decoding them.
    static AcquiredRecords omitAll(List<ShareSession.Delivery> fetched) {
        return new AcquiredRecords(fetched, null, true);
    }

    static boolean hasCompressedBatch(List<ShareSession.Delivery> fetched) {
        return fetched.stream()
                .flatMap(partition -> partition.batches().stream())
                .anyMatch(bytes -> batchOf(bytes).compression() != Compression.NONE);
    }

    private static RecordBatch batchOf(ByteBuffer bytes) {
        return RecordBatch.at(bytes, bytes.position());
    }

    List<Entry> entries() {
        return entries;
    }

    /// Returns the acknowledgements that the node must send for the other offsets.
    List<Acknowledgement> omitted() {
        return omitted;
    }

    /// Returns the approximate memory of the entries.
    long memoryBytes() {
        return responseBytes + objectBytes;
    }

    private final class PartitionDecoder {

        private final ShareSession.Delivery fetched;

        /// The offsets that are neither delivered nor omitted yet.
        private final ArrayDeque<AcquiredRange> remaining;

        PartitionDecoder(ShareSession.Delivery fetched) {
            this.fetched = fetched;
            this.remaining = new ArrayDeque<>(fetched.ranges());
        }

        void decode() {
            for (var bytes : fetched.batches()) {
                isFull |= decodedBytes >= MAX_DECODED_BYTES;
                var batch = batchOf(bytes);
                if (needs(batch)) {
                    decodeBatch(batch);
                }
            }
            omitBelow(
                    Long.MAX_VALUE,
                    isFull ? Acknowledgement.Type.UNDELIVERED : Acknowledgement.Type.GAP);
        }

        private boolean needs(RecordBatch batch) {
            return !isFull && hasOffsetBelow(batch.nextOffset());
        }

        private void decodeBatch(RecordBatch batch) {
            try (var reader = RecordReader.open(batch)) {
                decodedBytes += reader.skipBelow(remaining.getFirst().firstOffset());
                while (needs(batch) && reader.hasNext()) {
                    offer(reader.next());
                }
            } catch (RecordFormatException _) {
                // These attempts count, so the records become dead letters unless they are
                // repaired.
                omitBelow(batch.nextOffset(), Acknowledgement.Type.RELEASE);
                return;
            }
            if (!isFull) {
                omitBelow(batch.nextOffset(), Acknowledgement.Type.GAP);
            }
        }

        private void offer(Record record) {
            long bytes = RecordCopies.sizeOf(record) + fetched.topic().length() + ENVELOPE_BYTES;
            decodedBytes += bytes;
            omitBelow(record.offset(), Acknowledgement.Type.GAP);
            if (!hasOffsetBelow(record.offset() + 1)) {
                return;
            }
            var copy = fits(bytes) ? copyIfReady(record) : null;
            bytes += copy == null ? 0 : copy.decoded().sizeBytes();
            if (copy == null || !fits(bytes)) {
                isFull = true;
                return;
            }
            var range = removeBelow(record.offset() + 1);
            entries.add(
                    new Entry(
                            fetched.topic(),
                            fetched.partition(),
                            copy,
                            range.deliveryCount(),
                            fetched.pollSequence(),
                            range.isUndecided()));
            responseBytes += bytes;
            objectBytes += (1L + record.headers().size()) * OBJECT_BYTES;
            isFull = responseBytes >= MAX_BYTES || steps >= MAX_STEPS;
        }

        private boolean fits(long bytes) {
            return entries.isEmpty() || responseBytes + bytes <= MAX_BYTES;
        }

        private @Nullable ResponseRecord copyIfReady(Record record) {
            if (decoder == null) {
                return ResponseRecord.copyOf(record, DecodedParts.NONE);
            }
            if (!decoder.isReady(record, DecodeScope.ALL)) {
                return null;
            }
            try {
                return ResponseRecord.copyOf(record, decoder.decode(record, DecodeScope.ALL));
            } catch (ApiException _) {
                // A lack of memory must not use up delivery attempts. The lookups report it.
                return null;
            } finally {
                steps += decoder.takeSteps();
            }
        }

        private boolean hasOffsetBelow(long endOffset) {
            return !remaining.isEmpty() && remaining.getFirst().firstOffset() < endOffset;
        }

        /// Removes the part of the first range that is below `endOffset`, which must not be empty.
        private AcquiredRange removeBelow(long endOffset) {
            var range = remaining.removeFirst();
            if (range.lastOffset() < endOffset) {
                return range;
            }
            remaining.addFirst(range.withBounds(endOffset, range.lastOffset()));
            return range.withBounds(range.firstOffset(), endOffset - 1);
        }

        private void omitBelow(long endOffset, Acknowledgement.Type type) {
            int delayMs =
                    type == Acknowledgement.Type.UNDELIVERED ? 0 : Acknowledgement.DEFAULT_DELAY;
            while (hasOffsetBelow(endOffset)) {
                var range = removeBelow(endOffset);
                omitted.add(
                        new Acknowledgement(
                                fetched.partition(),
                                range.firstOffset(),
                                range.lastOffset(),
                                type,
                                range.deliveryCount(),
                                delayMs,
                                ""));
            }
        }
    }
}
