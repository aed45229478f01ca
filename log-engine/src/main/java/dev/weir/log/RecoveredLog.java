// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.producer.ProducerBatchMetadata;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.recovery.LogRecovery;
import dev.weir.log.recovery.RecoveryReport;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentReader;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// The state of a partition log after recovery: its segments and the producer state rebuilt from
/// snapshots and batches.
///
/// @param files the partition's files
/// @param outcome the recovered segments, offsets and epochs
/// @param producers the producer state at the log end offset
/// @param startProducers the producer state at the log start offset
/// @param nowMs the wall-clock time at which the log was opened
/// @param report the summary for [PartitionLog#recoveryReport]
record RecoveredLog(
        PartitionFiles files,
        LogRecovery.Result outcome,
        ProducerStates producers,
        ProducerStates startProducers,
        long nowMs,
        RecoveryReport report) {

    static RecoveredLog open(PartitionFiles files, LogRecovery.Request request, long nowMs) {
        var outcome = LogRecovery.recover(files, request);
        try {
            return open(files, outcome, request, nowMs);
        } catch (RuntimeException | Error e) {
            outcome.segments().forEach(segment -> segment.retire(Optional.empty()));
            var corruptOffset = corruptSegmentOffset(e);
            if (corruptOffset.isEmpty() || request.fullScanFromOffset() != Long.MAX_VALUE) {
                throw e;
            }
            // The replay found corruption in a part that recovery had skipped. Retry with a full
            // scan, which can repair most batch headers from the neighboring batches.
            return open(files, request.withFullScanFrom(corruptOffset.getAsLong()), nowMs);
        }
    }

    /// Returns the base offset of the segment in which `failure` reports corruption, if it does.
    private static OptionalLong corruptSegmentOffset(Throwable failure) {
        return failure instanceof LogException.CorruptLogException corrupt
                ? SegmentFileNames.offsetIn(
                        corrupt.path().getFileName().toString(), SegmentFileNames.LOG)
                : OptionalLong.empty();
    }

    private static RecoveredLog open(
            PartitionFiles files,
            LogRecovery.Result outcome,
            LogRecovery.Request request,
            long nowMs) {
        var start = outcome.logStartOffset();
        var producers =
                rebuildProducerStates(
                        files,
                        outcome.segments(),
                        producerStatesAt(files, start),
                        outcome.logEndOffset(),
                        nowMs);
        var report =
                new RecoveryReport(
                        start,
                        outcome.logEndOffset(),
                        request.recoveryPoint(),
                        outcome.scannedBytes(),
                        outcome.findings());
        return new RecoveredLog(
                files, outcome, producers, producerStatesAt(files, start), nowMs, report);
    }

    /// Rebuilds the producer state at `endOffset` from the newest snapshot at or below it and the
    /// batches after that snapshot.
    ///
    /// @param atStart the producer state at the log start offset, which may be modified and
    ///   returned
    static ProducerStates rebuildProducerStates(
            PartitionFiles files,
            List<LogSegment> segments,
            ProducerStates atStart,
            long endOffset,
            long nowMs) {
        var maxProducers = ProducerStates.DEFAULT_MAX_PRODUCERS;
        var states = atStart;
        if (files.exists()) {
            for (var snapshotOffset : files.producerSnapshots().reversed()) {
                var snapshot =
                        snapshotOffset <= endOffset && snapshotOffset > atStart.mapEndOffset()
                                ? files.readProducerSnapshot(snapshotOffset, maxProducers)
                                : Optional.<ProducerStates>empty();
                // A crash can undo an advance of the log start that the snapshot already reflects.
                if (snapshot.isPresent()
                        && snapshot.get().abortedStartOffset() <= atStart.mapEndOffset()) {
                    states = snapshot.get();
                    break;
                }
            }
        }
        var from = states.mapEndOffset();
        var result = states;
        for (var segment : segments) {
            if (segment.endOffset() > from) {
                SegmentReader.forEachHeader(
                        files.context(),
                        segment,
                        from,
                        endOffset,
                        batch -> updateProducerStates(result, batch, nowMs));
            }
        }
        result.advanceTo(Math.max(result.mapEndOffset(), endOffset));
        return result;
    }

    /// Reads the producer snapshot that a reset or a checkpoint wrote at the log start offset.
    /// Returns an empty state if there is none.
    private static ProducerStates producerStatesAt(PartitionFiles files, long logStartOffset) {
        var maxProducers = ProducerStates.DEFAULT_MAX_PRODUCERS;
        var stored =
                logStartOffset > 0 && files.exists()
                        ? files.readProducerSnapshot(logStartOffset, maxProducers)
                        : Optional.<ProducerStates>empty();
        return stored.orElseGet(() -> new ProducerStates(maxProducers, logStartOffset));
    }

    /// Applies a batch that is in the log to the producer state. A marker must be complete; of any
    /// other batch only the header is read.
    static void updateProducerStates(ProducerStates producers, RecordBatch batch, long nowMs) {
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
