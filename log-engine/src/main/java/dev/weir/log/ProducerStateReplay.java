// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.error.LogException;
import dev.weir.log.producer.ProducerBatchMetadata;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.recovery.AbortedChunkFiles;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.VerifiedBatchScan;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;

import java.util.List;
import java.util.Optional;

/// Rebuilds a log's producer state at an offset, from the newest usable snapshot and the batches
/// after it.
///
/// The replay normally verifies each batch's CRC, because state that was derived from a corrupt
/// batch would stay wrong even after the batch is repaired. As an optimization, it reads only the
/// batch's header and skips the CRC if both of these conditions hold:
///
/// - The log has no transactions.
/// - The header is plausible: it either has no producer id, or has the next sequence number
///   expected from its producer.
///
/// The replay may find a corrupt batch, which [VerifiedBatchScan] corrects if only one bit is
/// wrong. If the batch cannot be corrected, the result depends on the log:
///
/// - A log without transactions uses the batch's header as it is stored.
/// - A log with transactions fails, and is copied again from another replica.
/// - If there is no such replica, a log with transactions still opens, provided that the batch is a
///   data batch with a consistent header. A corrupt transaction marker needs a salvage.
///
/// Not thread-safe. Blocks on disk I/O.
final class ProducerStateReplay {

    private final PartitionFiles files;
    private final List<LogSegment> segments;
    private final long endOffset;
    private final long nowMs;

    /// @param unverified the corruption because of which `states` may be wrong; see
    ///   [VerifiedBatchScan#forEach]
    record Result(ProducerStates states, Optional<LogException> unverified) {}

    /// @param endOffset the offset at which the state is wanted
    /// @param nowMs the wall-clock time; replayed batches count as appended at this time
    ProducerStateReplay(
            PartitionFiles files, List<LogSegment> segments, long endOffset, long nowMs) {
        this.files = files;
        this.segments = segments;
        this.endOffset = endOffset;
        this.nowMs = nowMs;
    }

    /// Returns the rebuilt state. Modifies neither argument.
    ///
    /// @param atStart the state at the log start offset
    /// @param recent a state at or below the end offset
    /// @throws LogException.CorruptLogException if corruption hides the outcome of a transaction
    Result run(ProducerStates atStart, Optional<ProducerStates> recent) {
        var base =
                newestSnapshot(
                        atStart,
                        recent.filter(it -> it.mapEndOffset() > atStart.mapEndOffset())
                                .orElse(atStart));
        var states = base.copy();
        var unverified = replay(states);
        states.advanceTo(Math.max(states.mapEndOffset(), endOffset));
        return new Result(states, unverified);
    }

    private ProducerStates newestSnapshot(ProducerStates atStart, ProducerStates fallback) {
        var offsets = files.exists() ? files.producerSnapshots() : List.<Long>of();
        for (long offset : offsets.reversed()) {
            if (offset > endOffset || offset <= fallback.mapEndOffset()) {
                continue;
            }
            var snapshot = files.readProducerSnapshot(offset, ProducerStates.DEFAULT_MAX_PRODUCERS);
            // A crash can undo an advance of the log start that the snapshot already reflects.
            if (snapshot.isPresent()
                    && snapshot.get().abortedStartOffset() <= atStart.mapEndOffset()
                    && (!snapshot.get().hasTransactions()
                            || new AbortedChunkFiles(files).attach(snapshot.get().aborted()))) {
                return snapshot.get();
            }
        }
        return fallback;
    }

    private Optional<LogException> replay(ProducerStates states) {
        long from = states.mapEndOffset();
        var visitor = new StateUpdater(states, nowMs);
        Optional<LogException> unverified = Optional.empty();
        for (var segment : segments) {
            if (segment.endOffset() > from) {
                var found =
                        VerifiedBatchScan.forEach(
                                files.context(), segment, from, endOffset, visitor);
                unverified = unverified.or(() -> found);
                if (states.hasTransactions()) {
                    new AbortedChunkFiles(files).storeIfPossible(states.aborted());
                }
            }
        }
        return unverified;
    }

    private record StateUpdater(ProducerStates states, long nowMs)
            implements VerifiedBatchScan.Visitor {

        @Override
        public void accept(RecordBatch batch) {
            apply(states, batch, nowMs);
        }

        @Override
        public boolean hasTransactions() {
            return states.hasTransactions();
        }

        @Override
        public boolean expects(RecordBatch header) {
            return header.producerId() < 0
                    ? header.baseSequence() < 0
                    : states.continuesLastBatch(
                            header.producerId(),
                            header.producerEpoch(),
                            header.baseSequence(),
                            nowMs);
        }
    }

    /// Applies a batch that is in the log to the producer state. A marker must be complete; of any
    /// other batch only the header is read.
    static void apply(ProducerStates producers, RecordBatch batch, long nowMs) {
        if (!isSequenced(batch)) {
            if (batch.isControl() && batch.isTransactional()) {
                EndMarker.decode(batch)
                        .ifPresent(it -> producers.appendMarker(it, batch.baseOffset(), nowMs));
            }
            producers.advanceTo(batch.nextOffset());
            return;
        }
        var metadata =
                new ProducerBatchMetadata(
                        batch.baseSequence(),
                        batch.lastSequence(),
                        batch.baseOffset(),
                        batch.lastOffset(),
                        batch.maxTimestampMs());
        if (batch.isTransactional()) {
            producers.appendTransactional(
                    batch.producerId(), batch.producerEpoch(), metadata, nowMs);
        } else {
            producers.append(batch.producerId(), batch.producerEpoch(), metadata, nowMs);
        }
    }

    /// Returns whether the batch has valid producer fields. Corruption can leave values that no
    /// producer can have sent.
    private static boolean isSequenced(RecordBatch batch) {
        return batch.producerId() >= 0
                && batch.producerEpoch() >= 0
                && batch.baseSequence() >= 0
                && !batch.isControl();
    }
}
