// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.error.LogException;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.recovery.LogRecovery;
import dev.weir.log.recovery.RecoveryReport;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentFileNames;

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
        ProducerStateReplay.Result producers,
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
                new ProducerStateReplay(files, outcome.segments(), outcome.logEndOffset(), nowMs)
                        .run(producerStatesAt(files, start), Optional.empty());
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

    /// Reads the producer snapshot that a reset or a checkpoint wrote at the log start offset.
    /// Returns an empty state if there is none.
    private static ProducerStates producerStatesAt(PartitionFiles files, long logStartOffset) {
        var maxProducers = ProducerStates.DEFAULT_MAX_PRODUCERS;
        var stored =
                logStartOffset > 0 && files.exists()
                        ? files.readProducerSnapshot(logStartOffset, maxProducers)
                        : Optional.<ProducerStates>empty();
        // It may be the snapshot of a roll, whose aborted transactions all end below the log start.
        return stored.map(states -> states.snapshotAt(logStartOffset))
                .orElseGet(() -> new ProducerStates(maxProducers, logStartOffset));
    }
}
