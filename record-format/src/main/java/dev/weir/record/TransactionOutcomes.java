// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/// Determines which transactions in a log have committed, even if ranges of offsets are missing
/// from the log. It is used by tools that copy the batches of a damaged or abandoned log.
///
/// If a transaction is open where a gap begins, its commit or abort marker may have been lost in
/// the gap. The producer's next commit marker could then belong to a later transaction. The records
/// before the gap are therefore reported as *in doubt*, not as committed.
///
/// There is one exception: the producer writes with epoch E both before and after the gap, and its
/// commit marker has epoch E + 1. Such a producer bumps its epoch after every transaction
/// (KIP-890), so the records on both sides of the gap belong to the same committed transaction.
///
/// Add all batches and gaps in offset order before asking about a batch. Not thread-safe.
public final class TransactionOutcomes {

    private static final class Open {
        final long firstOffset;
        short epoch;

        /// The start of the last lost range since `firstOffset`, or -1.
        long lossOffset = -1;

        boolean continuesAfterLoss;
        boolean hasChangedEpochAfterLoss;

        Open(long firstOffset) {
            this.firstOffset = firstOffset;
        }
    }

    /// Disjoint ranges of offsets for each producer.
    private static final class Ranges {
        private final Map<Long, NavigableMap<Long, Long>> endOffsets = new HashMap<>();

        void add(long producerId, long fromOffset, long toOffset) {
            endOffsets.computeIfAbsent(producerId, id -> new TreeMap<>()).put(fromOffset, toOffset);
        }

        boolean contains(RecordBatch batch) {
            var ofProducer = endOffsets.get(batch.producerId());
            var range = ofProducer == null ? null : ofProducer.floorEntry(batch.baseOffset());
            return range != null && batch.baseOffset() < range.getValue();
        }
    }

    private final Map<Long, Open> open = new HashMap<>();
    private final Ranges aborted = new Ranges();
    private final Ranges inDoubt = new Ranges();
    private long nextOffset;

    /// Records the next batch, which must be complete.
    public void add(RecordBatch batch) {
        nextOffset = batch.nextOffset();
        if (batch.isControl()) {
            EndMarker.decode(batch).ifPresent(marker -> end(marker, batch.baseOffset()));
        } else if (batch.isTransactional()) {
            var transaction =
                    open.computeIfAbsent(batch.producerId(), id -> new Open(batch.baseOffset()));
            if (transaction.lossOffset >= 0) {
                transaction.continuesAfterLoss = true;
                transaction.hasChangedEpochAfterLoss |= transaction.epoch != batch.producerEpoch();
            }
            transaction.epoch = batch.producerEpoch();
        }
    }

    /// Records that batches may be missing after the last one that was added.
    public void addLoss() {
        for (var transaction : open.values()) {
            transaction.lossOffset = nextOffset;
            transaction.continuesAfterLoss = false;
        }
    }

    private void end(EndMarker marker, long offset) {
        var ended = open.remove(marker.producerId());
        if (ended == null) {
            return;
        }
        boolean isSameTransaction =
                ended.continuesAfterLoss
                        && !ended.hasChangedEpochAfterLoss
                        && marker.epoch() == ended.epoch + 1;
        if (!marker.isCommit()) {
            aborted.add(marker.producerId(), ended.firstOffset, offset);
        } else if (ended.lossOffset >= 0 && !isSameTransaction) {
            inDoubt.add(marker.producerId(), ended.firstOffset, ended.lossOffset);
        }
    }

    /// Returns whether a batch holds records whose marker may be lost, and which a later marker
    /// could wrongly commit.
    public boolean isInDoubt(RecordBatch batch) {
        if (!batch.isTransactional() || batch.isControl()) {
            return false;
        }
        var transaction = open.get(batch.producerId());
        return inDoubt.contains(batch)
                || (transaction != null
                        && transaction.firstOffset <= batch.baseOffset()
                        && batch.baseOffset() < transaction.lossOffset);
    }

    /// Returns whether [#isInDoubt] may be true for a batch in a range of offsets.
    ///
    /// @param toOffset the end of the range, exclusive
    public boolean hasDoubtIn(long fromOffset, long toOffset) {
        return inDoubt.endOffsets.values().stream()
                        .map(ranges -> ranges.lowerEntry(toOffset))
                        .anyMatch(range -> range != null && range.getValue() > fromOffset)
                || open.values().stream()
                        .anyMatch(it -> it.firstOffset < toOffset && it.lossOffset > fromOffset);
    }

    /// Returns whether a data batch was written outside a transaction or in one that is known to
    /// have been committed.
    public boolean isCommitted(RecordBatch batch) {
        if (!batch.isTransactional()) {
            return true;
        }
        var transaction = open.get(batch.producerId());
        return (transaction == null || batch.baseOffset() < transaction.firstOffset)
                && !aborted.contains(batch)
                && !inDoubt.contains(batch);
    }
}
