// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.producer.ProducerOwner;
import dev.weir.log.producer.ProducerStateBudget;
import dev.weir.log.producer.ProducerStates;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Counts the memory of one log's producer state against the node-wide limit, a
/// [ProducerStateBudget]. It does nothing until [#begin] supplies that budget.
///
/// The log also keeps in-memory copies of its producer state at earlier offsets. When the budget
/// evicts producers, this class shrinks or drops those copies, so that the memory is really freed.
///
/// Not thread-safe: used only by the log's writer.
final class ProducerStateAccounting {

    /// The origin of the batches of one append: who sent them, and whether they may be old.
    ///
    /// @param writers the client that sent each buffer; empty if they are not known
    /// @param committedEndOffset batches below this offset were committed before this replica got
    ///   them, so they may be old
    record Origin(List<ProducerOwner> writers, long committedEndOffset) {}

    private final LogStartState start;
    private final RecentProducerStates recent;
    private @Nullable ProducerStateBudget budget;

    ProducerStateAccounting(LogStartState start, RecentProducerStates recent) {
        this.start = start;
        this.recent = recent;
    }

    /// Charges the recovered state.
    void begin(ProducerStateBudget nodeBudget, ProducerStates recovered, long nowMs) {
        budget = nodeBudget;
        start.retainProducers(recovered);
        attach(recovered);
        nodeBudget.evictExcess(nowMs);
    }

    /// Charges a state that has replaced the previous one, which must be detached. An excess
    /// remains until the next [#evict], which needs the current time.
    void attach(ProducerStates states) {
        if (budget != null) {
            states.attach(budget, () -> shrinkCopies(states));
        }
    }

    /// Runs on any thread.
    private void shrinkCopies(ProducerStates current) {
        recent.truncateTo(0);
        start.retainProducers(current);
    }

    /// See [ProducerStates#admit].
    boolean admit(
            ProducerStates states,
            ProducerOwner writer,
            long producerId,
            boolean isTransactional,
            long nowMs) {
        return budget == null || states.admit(budget, writer, producerId, isTransactional, nowMs);
    }

    /// Charges the producer of a batch that has been applied.
    ///
    /// @param index the position of the batch's buffer in the append
    void onBatch(ProducerStates states, RecordBatch batch, Origin origin, int index) {
        if (budget != null && batch.hasProducerId()) {
            states.setOrigin(
                    batch.producerId(),
                    origin.writers().isEmpty()
                            ? ProducerOwner.UNKNOWN
                            : origin.writers().get(index),
                    batch.baseOffset() >= origin.committedEndOffset());
        }
    }

    /// Evicts the producers that the budget has no space for, in any log of the node.
    void evict(long nowMs) {
        if (budget != null) {
            budget.evictIdle(nowMs);
            budget.evictExcess(nowMs);
        }
    }
}
