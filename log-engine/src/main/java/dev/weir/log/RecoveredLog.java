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
import dev.weir.record.RecordBatch;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// What opening a log yields: recovered segments, and producer states replayed over them.
///
/// @param files the partition's
/// @param outcome of recovery
/// @param producers states at the log end
/// @param startProducers states at the log start
/// @param nowMs when
/// @param report for the caller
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
            // Recovery did not read there, and can tell most headers from what lies around them.
            return open(files, request.withFullScanFrom(corruptOffset.getAsLong()), nowMs);
        }
    }

    /// The segment in which a batch cannot be told from the next.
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

    /// The producer states at an end, from the newest snapshot below it and the batches above that.
    ///
    /// @param atStart states at the log start; changed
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
                if (snapshot.isPresent()) {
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

    /// As they came with a reset or were written with a later start; none where there was neither.
    private static ProducerStates producerStatesAt(PartitionFiles files, long logStartOffset) {
        var maxProducers = ProducerStates.DEFAULT_MAX_PRODUCERS;
        var stored =
                logStartOffset > 0 && files.exists()
                        ? files.readProducerSnapshot(logStartOffset, maxProducers)
                        : Optional.<ProducerStates>empty();
        return stored.orElseGet(() -> new ProducerStates(maxProducers, logStartOffset));
    }

    /// Tells the producer states of a batch that is in the log.
    static void updateProducerStates(ProducerStates producers, RecordBatch batch, long nowMs) {
        if (isSequenced(batch)) {
            producers.append(
                    batch.producerId(),
                    batch.producerEpoch(),
                    new ProducerBatchMetadata(
                            batch.baseSequence(),
                            batch.lastSequence(),
                            batch.baseOffset(),
                            batch.lastOffset(),
                            batch.maxTimestampMs()),
                    nowMs);
        } else {
            producers.advanceTo(batch.nextOffset());
        }
    }

    /// Not of a batch that a disk has changed so that no producer can have sent it.
    private static boolean isSequenced(RecordBatch batch) {
        return batch.producerId() >= 0
                && batch.producerEpoch() >= 0
                && batch.baseSequence() >= 0
                && !batch.isControl();
    }
}
