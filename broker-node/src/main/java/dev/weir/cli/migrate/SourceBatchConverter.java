// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import static dev.weir.record.RecordBatchFormat.*;

import dev.weir.client.TopicPartition;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordReader;

import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.MemoryRecords;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Set;

/// Makes of what Kafka sends the batches that Weir stores: the same records at the same offsets,
/// and nothing of producers and transactions that are over.
///
/// Markers and what was rolled back leave their offsets empty. Stateless.
final class SourceBatchConverter {

    /// Type of a marker, in its key.
    private static final int ABORT = 0;

    /// Kafka's compaction marks batches with tombstones by it, and has their base timestamp say
    /// when these may go. Records' times are relative to that one too, so it stays.
    private static final int DELETE_HORIZON_MASK = 0x40;

    private SourceBatchConverter() {}

    /// The batches from `offset` on, without gaps between them.
    ///
    /// @param partition for messages
    /// @param offset where the copy ends; nothing of what is sent may begin before it and reach
    ///   beyond it
    /// @return writable, in order; empty if there is nothing yet
    /// @throws MigrationException the partition has batches of Kafka's formats before 0.11
    static List<ByteBuffer> convert(TopicPartition partition, PartitionData fetched, long offset) {
        if (!(fetched.records() instanceof MemoryRecords records)) {
            return List.of();
        }
        var received = records.buffer().duplicate();
        if (received.remaining() > MAGIC_POSITION
                && received.get(received.position() + MAGIC_POSITION) != MAGIC) {
            throw MigrationException.fatal(
                    ("%s has records in a format from before Kafka 0.11 at offset %d: write them"
                                    + " anew there, or leave the topic out with --exclude")
                            .formatted(partition, received.getLong(received.position())));
        }
        return convert(received, aborted(fetched), offset);
    }

    private static PriorityQueue<AbortedTransaction> aborted(PartitionData fetched) {
        var aborted =
                new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
        if (fetched.abortedTransactions() != null) {
            aborted.addAll(fetched.abortedTransactions());
        }
        return aborted;
    }

    private static List<ByteBuffer> convert(
            ByteBuffer received, PriorityQueue<AbortedTransaction> aborted, long offset) {
        var copies = new ArrayList<ByteBuffer>();
        var abortedProducers = new HashSet<Long>();
        long next = offset;
        while (received.remaining() >= HEADER_BYTES) {
            int position = received.position();
            int bytes = received.getInt(position + BATCH_LENGTH_POSITION) + LENGTH_PREFIX_BYTES;
            if (bytes > received.remaining() || received.get(position + MAGIC_POSITION) != MAGIC) {
                // Cut, or of an old format: then the next answer begins with it.
                break;
            }
            received.position(position + bytes);
            var batch = RecordBatch.peek(received, position);
            if (batch.nextOffset() <= next) {
                continue;
            }
            while (!aborted.isEmpty() && aborted.peek().firstOffset() <= batch.lastOffset()) {
                abortedProducers.add(aborted.remove().producerId());
            }
            boolean isKept = !batch.isControl() && !isAborted(batch, abortedProducers);
            if (isKept && batch.recordCount() > 0) {
                fillGap(copies, next, batch.baseOffset());
                copies.add(copy(received, position, bytes));
            } else {
                if (batch.isControl() && isAbort(batch)) {
                    abortedProducers.remove(batch.producerId());
                }
                fillGap(copies, next, batch.nextOffset());
            }
            next = batch.nextOffset();
        }
        copies.forEach(SourceBatchConverter::finalizeBatch);
        return copies;
    }

    private static boolean isAborted(RecordBatch batch, Set<Long> abortedProducers) {
        return batch.isTransactional() && abortedProducers.contains(batch.producerId());
    }

    private static boolean isAbort(RecordBatch marker) {
        if (marker.recordCount() == 0) {
            return false; // Compaction took what it said.
        }
        var key = RecordReader.open(marker).next().key();
        return key != null && key.remaining() >= 4 && key.getShort(key.position() + 2) == ABORT;
    }

    /// Makes offsets that have no record part of the batch before them, or a batch of their own.
    static void fillGap(List<ByteBuffer> copies, long from, long to) {
        long next = from;
        if (next < to && !copies.isEmpty()) {
            var last = copies.getLast();
            long base = last.getLong(0);
            long delta = to - 1 - base;
            if (delta < Integer.MAX_VALUE) {
                last.putInt(LAST_OFFSET_DELTA_POSITION, (int) delta);
                return;
            }
        }
        while (next < to) {
            int count = (int) Math.min(to - next, Integer.MAX_VALUE - 1);
            copies.add(empty(next, count));
            next += count;
        }
    }

    private static ByteBuffer empty(long baseOffset, int offsets) {
        return ByteBuffer.allocate(HEADER_BYTES)
                .putLong(0, baseOffset)
                .putInt(BATCH_LENGTH_POSITION, HEADER_BYTES - LENGTH_PREFIX_BYTES)
                .put(MAGIC_POSITION, MAGIC)
                .putInt(LAST_OFFSET_DELTA_POSITION, offsets - 1)
                .putLong(BASE_TIMESTAMP_POSITION, -1)
                .putLong(MAX_TIMESTAMP_POSITION, -1);
    }

    private static ByteBuffer copy(ByteBuffer received, int position, int bytes) {
        var copy = ByteBuffer.allocate(bytes).put(0, received, position, bytes);
        int attributes =
                copy.getShort(ATTRIBUTES_POSITION) & ~(TRANSACTIONAL_MASK | DELETE_HORIZON_MASK);
        return copy.putShort(ATTRIBUTES_POSITION, (short) attributes);
    }

    /// Where the first batch begins, which may be before what was asked for.
    static OptionalLong firstOffset(PartitionData fetched) {
        return fetched.records() instanceof MemoryRecords records
                        && records.buffer().remaining() >= HEADER_BYTES
                ? OptionalLong.of(records.buffer().getLong(records.buffer().position()))
                : OptionalLong.empty();
    }

    /// The offset behind a batch.
    static long nextOffset(ByteBuffer copy) {
        return RecordBatch.peek(copy, 0).nextOffset();
    }

    /// Takes the producer out, and makes the sum anew.
    static void finalizeBatch(ByteBuffer copy) {
        copy.putLong(PRODUCER_ID_POSITION, -1)
                .putShort(PRODUCER_EPOCH_POSITION, (short) -1)
                .putInt(BASE_SEQUENCE_POSITION, -1);
        copy.putInt(CRC_POSITION, RecordBatch.peek(copy, 0).computeCrc());
    }
}
