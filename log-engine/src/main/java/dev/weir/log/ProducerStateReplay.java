// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.producer.ProducerBatchMetadata;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.recovery.AbortedChunkFiles;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentReader;
import dev.weir.log.segment.VerifiedBatchScan;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;

import java.util.List;
import java.util.Optional;

/// Rebuilds a log's producer state at an offset, from the newest usable snapshot and the batches
/// after it.
///
/// For a log without transactions it reads only batch headers. With transactions it verifies every
/// batch, because a corrupt producer ID or flag would misplace the start or end of a transaction,
/// and the mistake would outlive the repair of the batch.
///
/// Not thread-safe. Blocks on disk I/O.
final class ProducerStateReplay {

    private final PartitionFiles files;
    private final List<LogSegment> segments;
    private final long endOffset;
    private final long nowMs;
    private boolean hasFoundTransaction;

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
    ProducerStates run(ProducerStates atStart, Optional<ProducerStates> recent) {
        var base =
                newestSnapshot(
                        atStart,
                        recent.filter(it -> it.mapEndOffset() > atStart.mapEndOffset())
                                .orElse(atStart));
        var states = base.copy();
        if (!base.hasTransactions()) {
            replayHeaders(states);
        }
        if (base.hasTransactions() || hasFoundTransaction) {
            states = base.copy();
            replayVerified(states);
        }
        states.advanceTo(Math.max(states.mapEndOffset(), endOffset));
        return states;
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

    private void replayHeaders(ProducerStates states) {
        long from = states.mapEndOffset();
        for (var segment : segments) {
            if (segment.endOffset() > from && !hasFoundTransaction) {
                SegmentReader.forEachHeader(
                        files.context(),
                        segment,
                        from,
                        endOffset,
                        header -> {
                            hasFoundTransaction |=
                                    header.isTransactional() && header.hasProducerId();
                            if (!hasFoundTransaction) {
                                apply(states, header, nowMs);
                            }
                        });
            }
        }
    }

    private void replayVerified(ProducerStates states) {
        long from = states.mapEndOffset();
        for (var segment : segments) {
            if (segment.endOffset() > from) {
                VerifiedBatchScan.forEach(
                        segment,
                        from,
                        endOffset,
                        states::hasTransactions,
                        batch -> apply(states, batch, nowMs));
                new AbortedChunkFiles(files).storeIfPossible(states.aborted());
            }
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
