// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.log.producer.ProducerOwner;
import dev.weir.log.producer.SequenceCheck;
import dev.weir.replica.core.produce.BatchSummary;
import dev.weir.replica.core.produce.ProducerStateView;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;

/// Tracks the sequence numbers of idempotent batches that the leader has accepted but not yet
/// written to the log. Several batches of one producer may be accepted and then written together,
/// so the log's own producer state is not enough to check the next batch.
///
/// Not thread-safe: owned by the replica's state machine. Holds at most the batches of one turn.
final class PendingProducerSequences {

    private record PendingBatch(
            int baseSequence,
            int lastSequence,
            long baseOffset,
            long lastOffset,
            long maxTimestampMs) {}

    private record Producer(short epoch, List<PendingBatch> batches) {}

    private final ProducerStateView log;
    private final HashMap<Long, Producer> producers = new HashMap<>(2);

    PendingProducerSequences(ProducerStateView log) {
        this.log = log;
    }

    /// Checks an idempotent batch's sequence as if all pending batches were already in the log.
    SequenceCheck check(BatchSummary batch, long wallMs) {
        var producer = producers.get(ProducerOwner.keyOf(batch.producerId()));
        if (producer == null) {
            return checkAgainstLog(batch, wallMs);
        }
        if (batch.producerEpoch() < producer.epoch) {
            return new SequenceCheck.FencedEpoch(producer.epoch);
        }
        if (batch.producerEpoch() > producer.epoch) {
            return batch.baseSequence() == 0
                    ? new SequenceCheck.InOrder()
                    : new SequenceCheck.OutOfOrder(0);
        }
        for (var pending : producer.batches) {
            if (pending.baseSequence == batch.baseSequence()
                    && pending.lastSequence == batch.lastSequence()) {
                return new SequenceCheck.Duplicate(
                        pending.baseOffset, pending.lastOffset, pending.maxTimestampMs);
            }
        }
        var expected = BatchSummary.sequenceAfter(producer.batches.getLast().lastSequence, 1);
        if (batch.baseSequence() == expected) {
            return new SequenceCheck.InOrder();
        }
        var inLog = checkAgainstLog(batch, wallMs);
        return inLog instanceof SequenceCheck.Duplicate
                        || inLog instanceof SequenceCheck.Unverifiable
                ? inLog
                : new SequenceCheck.OutOfOrder(expected);
    }

    /// Records that an idempotent batch was assigned `baseOffset`.
    ///
    /// @param maxTimestampMs the largest timestamp of the batch as it will be stored
    void add(BatchSummary batch, long baseOffset, long maxTimestampMs) {
        var producer = producers.get(ProducerOwner.keyOf(batch.producerId()));
        if (producer == null || producer.epoch != batch.producerEpoch()) {
            producer = new Producer(batch.producerEpoch(), new ArrayList<>());
            producers.put(ProducerOwner.keyOf(batch.producerId()), producer);
        }
        producer.batches.add(
                new PendingBatch(
                        batch.baseSequence(),
                        batch.lastSequence(),
                        baseOffset,
                        baseOffset + batch.recordCount() - 1,
                        maxTimestampMs));
    }

    /// Discards all pending batches, once they have been appended or rejected.
    void clear() {
        producers.clear();
    }

    private SequenceCheck checkAgainstLog(BatchSummary batch, long wallMs) {
        return log.check(
                batch.producerId(),
                batch.producerEpoch(),
                batch.baseSequence(),
                batch.recordCount(),
                wallMs);
    }
}
