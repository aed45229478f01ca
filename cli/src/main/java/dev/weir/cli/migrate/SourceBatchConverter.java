// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import static dev.weir.record.RecordBatchFormat.*;

import dev.weir.cli.copy.CopiedBatches;
import dev.weir.client.TopicPartition;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;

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

/// Converts the batches fetched from the source Kafka cluster into batches for Weir. Records keep
/// their offsets, and producer ids and transaction state are removed.
///
/// Transaction markers and aborted records are dropped, leaving their offsets empty. Stateless.
final class SourceBatchConverter {

    private SourceBatchConverter() {}

    /// Returns converted batches that cover the offsets from `offset` on without gaps.
    ///
    /// @param partition used in error messages
    /// @param offset the end offset of the copy; no fetched batch may straddle it
    /// @return writable buffers in offset order; empty if there are no new records
    /// @throws MigrationException if the partition has batches in a format from before Kafka 0.11
    static List<ByteBuffer> convert(TopicPartition partition, PartitionData fetched, long offset) {
        if (!(fetched.records() instanceof MemoryRecords records)) {
            return List.of();
        }
        var received = records.buffer().duplicate();
        if (received.remaining() > MAGIC_POSITION
                && received.get(received.position() + MAGIC_POSITION) != MAGIC) {
            throw MigrationException.fatal(
                    ("%s has records in a format from before Kafka 0.11 at offset %d: rewrite them"
                                    + " in the source, or skip the topic with --exclude")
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
                // The batch is incomplete or in an old format. The next fetch starts with it.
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
                CopiedBatches.fillGap(copies, next, batch.baseOffset());
                copies.add(CopiedBatches.copyOf(batch));
            } else {
                if (EndMarker.decode(batch).filter(marker -> !marker.isCommit()).isPresent()) {
                    abortedProducers.remove(batch.producerId());
                }
                CopiedBatches.fillGap(copies, next, batch.nextOffset());
            }
            next = batch.nextOffset();
        }
        copies.forEach(CopiedBatches::finalizeBatch);
        return copies;
    }

    private static boolean isAborted(RecordBatch batch, Set<Long> abortedProducers) {
        return batch.isTransactional() && abortedProducers.contains(batch.producerId());
    }

    /// Returns the base offset of the first fetched batch, which may be below the requested offset.
    static OptionalLong firstOffset(PartitionData fetched) {
        return fetched.records() instanceof MemoryRecords records
                        && records.buffer().remaining() >= HEADER_BYTES
                ? OptionalLong.of(records.buffer().getLong(records.buffer().position()))
                : OptionalLong.empty();
    }
}
