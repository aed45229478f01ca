// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.PartitionBatchCursor.Item;
import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.record.RecordBatch;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/// Finds out whether a run of `weir backup create` has copied only part of a committed transaction.
///
/// A transaction is identified by its producer id and epoch. It is split if the run has copied one
/// of its batches, and another one lies beyond the end of a partition's copy. Older Kafka clients
/// use one epoch for many transactions, so for them the check can report a split where there is
/// none. Thread-safe.
final class TransactionSplitCheck {
    /// How much is read beyond the end of a partition's copy before the check gives up.
    private static final long MAX_TAIL_BYTES = 8 << 20;

    /// The highest epoch of which a batch was copied, by producer id.
    private final Map<Long, Integer> epochs = new ConcurrentHashMap<>();

    /// Notes a batch that the run has copied.
    void onCopied(RecordBatch batch) {
        if (isTransactional(batch)) {
            epochs.merge(batch.producerId(), (int) batch.producerEpoch(), Math::max);
        }
    }

    boolean hasCopiedTransactions() {
        return !epochs.isEmpty();
    }

    /// Returns whether the batches from the cursor's position to `endOffset` (exclusive) may
    /// include one of a copied transaction. Call it after all partitions are copied.
    ///
    /// @throws dev.weir.client.ClientException if the batches cannot be read
    boolean mayContinueIn(PartitionBatchCursor cursor, long endOffset) {
        long readBytes = 0;
        while (cursor.position() < endOffset) {
            if (readBytes > MAX_TAIL_BYTES || !(cursor.next() instanceof Item.Batch(var batch))) {
                return true;
            }
            if (isTransactional(batch)
                    && batch.producerEpoch() <= epochs.getOrDefault(batch.producerId(), -1)) {
                return true;
            }
            readBytes += batch.sizeBytes();
        }
        return false;
    }

    private static boolean isTransactional(RecordBatch batch) {
        return batch.isTransactional() && BackupSegment.hasRecords(batch);
    }
}
