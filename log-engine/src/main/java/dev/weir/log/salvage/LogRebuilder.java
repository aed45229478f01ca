// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.salvage;

import dev.weir.log.compaction.CompactionCheckpoint;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFilter;
import dev.weir.record.RecordBatchFormat;
import dev.weir.record.TransactionOutcomes;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/// Builds a new log for a partition from the intact records of its replicas, following a
/// [SalvagePlan]. Runs on the node that the plan names.
///
/// Fully intact local segments are moved, not copied. The ranges between them are written into a
/// staging directory. Lost offsets become a gap like those that compaction leaves, which consumers
/// and followers skip. Empty batches mark the end of a gap and the start of each leader epoch in
/// it.
///
/// The batches of a transaction whose marker may be among the lost offsets are dropped too (see
/// [TransactionOutcomes]). Otherwise the producer's next marker could commit aborted records.
///
/// A replica that took no part in the salvage may have the lost records, although its leader epochs
/// match the new log's. The new log therefore gets a purge offset above its end offset, which no
/// such replica reaches, so that each of them has to copy it.
///
/// Not thread-safe. All methods block on disk I/O.
public final class LogRebuilder {

    /// Reads from a directory of another node as [SalvageableLog#read] does. May block.
    @FunctionalInterface
    public interface RemoteReader {

        /// Returns the first batches of the range, or an empty buffer if it has none.
        ByteBuffer read(SalvagePlan.SourceRange sourceRange);
    }

    private record ReusedSegment(Path directory, long baseOffset) {}

    private final PartitionFiles staging;
    private final SalvagePlan plan;
    private final Map<String, SalvageableLog> local = new HashMap<>();
    private final RemoteReader remote;
    private final int segmentBytes;
    private final int indexIntervalBytes;
    private final List<ReusedSegment> reusedSegments = new ArrayList<>();
    private final TransactionOutcomes outcomes = new TransactionOutcomes();
    private @Nullable SealedSegmentWriter writer;
    private long nextOffset;
    private int epoch = -1;

    /// @param staging a directory that does not exist yet
    /// @param local the scans of this node that the plan was computed from
    /// @param segmentBytes the size limit of a new segment, unless it has only one batch
    /// @param indexIntervalBytes the distance between the index entries of a new segment
    public LogRebuilder(
            PartitionFiles staging,
            SalvagePlan plan,
            List<SalvageableLog> local,
            RemoteReader remote,
            int segmentBytes,
            int indexIntervalBytes) {
        this.staging = staging;
        this.plan = plan;
        this.remote = remote;
        this.segmentBytes = segmentBytes;
        this.indexIntervalBytes = indexIntervalBytes;
        this.nextOffset = plan.startOffset();
        local.forEach(log -> this.local.put(log.summary().directory(), log));
    }

    public Path stagingDirectory() {
        return staging.directory();
    }

    /// Returns the end offset of the rebuilt log, exclusive.
    public long endOffset() {
        return plan.endOffset();
    }

    /// Fills the staging directory and changes nothing else. Durable on return.
    public void stage() {
        staging.create();
        try {
            staging.writeLogStart(plan.startOffset());
            new CompactionCheckpoint(staging, plan.endOffset()).resetOffsets(plan.endOffset() + 1);
            if (!plan.lostRanges().isEmpty() || plan.skippedOffsets() > 0) {
                findOutcomes();
            }
            plan.sourceRanges().forEach(this::stage);
            finishSegmentAt(plan.endOffset());
        } finally {
            if (writer != null) {
                writer.close();
            }
        }
    }

    private void findOutcomes() {
        long endOffset = plan.startOffset();
        for (var sourceRange : plan.sourceRanges()) {
            var range = sourceRange.range();
            if (range.from() > endOffset) {
                outcomes.addLoss();
            }
            var log = localLog(sourceRange);
            if (log == null
                    || log.segments().stream().anyMatch(SalvageableSegment::hasTransactions)) {
                read(sourceRange, range, outcomes::add);
            }
            endOffset = range.to();
        }
        if (plan.endOffset() > endOffset) {
            outcomes.addLoss();
        }
    }

    private @Nullable SalvageableLog localLog(SalvagePlan.SourceRange sourceRange) {
        return sourceRange.nodeId() == plan.nodeId() ? local.get(sourceRange.directory()) : null;
    }

    private void stage(SalvagePlan.SourceRange sourceRange) {
        var log = localLog(sourceRange);
        if (log != null) {
            for (var segment : log.segments()) {
                long from = Math.max(segment.baseOffset(), plan.startOffset());
                long to = segment.knownEndOffset();
                if (segment.isFullyIntact()
                        && sourceRange.range().from() <= from
                        && from < to
                        && to <= sourceRange.range().to()
                        && !outcomes.hasDoubtIn(from, to)) {
                    copy(sourceRange, from);
                    finishSegmentAt(from);
                    reusedSegments.add(
                            new ReusedSegment(log.files().directory(), segment.baseOffset()));
                    nextOffset = to;
                    epoch = segment.epochs().latestEpoch().orElse(epoch);
                }
            }
            copyProducerSnapshots(log.files(), sourceRange.range());
        }
        copy(sourceRange, sourceRange.range().to());
    }

    /// The transactions in a snapshot describe the batches of one replica before the loss, so such
    /// a snapshot is left out and recovery replays the rebuilt log.
    private void copyProducerSnapshots(PartitionFiles from, OffsetRange range) {
        for (long offset : from.producerSnapshots()) {
            if (range.from() <= offset && offset <= range.to()) {
                from.readProducerSnapshot(offset, ProducerStates.DEFAULT_MAX_PRODUCERS)
                        .filter(states -> offset == plan.startOffset() || !states.hasTransactions())
                        .ifPresent(
                                states ->
                                        staging.writeProducerSnapshot(
                                                offset,
                                                states.snapshotAt(offset).encodeSnapshot()));
            }
        }
    }

    private void copy(SalvagePlan.SourceRange sourceRange, long to) {
        long from = Math.max(nextOffset, sourceRange.range().from());
        if (from < to) {
            read(sourceRange, new OffsetRange(from, to), this::copy);
        }
    }

    private void copy(RecordBatch batch) {
        if (batch.leaderEpoch() < epoch) {
            throw new LogException.CorruptLogException(
                    staging.directory(),
                    0,
                    "a leader epoch of at least " + epoch,
                    batch.toString());
        }
        markEpochsBelow(batch.baseOffset(), batch.leaderEpoch());
        add(
                outcomes.isInDoubt(batch)
                        ? RecordBatch.at(RecordBatchFilter.placeholderFor(batch), 0)
                        : batch);
    }

    /// Passes the batches in a part of a source range to `visitor`, in order.
    private void read(
            SalvagePlan.SourceRange sourceRange, OffsetRange part, Consumer<RecordBatch> visitor) {
        var log = localLog(sourceRange);
        for (long from = part.from(); from < part.to(); ) {
            var rest =
                    new SalvagePlan.SourceRange(
                            new OffsetRange(from, part.to()),
                            sourceRange.nodeId(),
                            sourceRange.directory());
            var batches = (log == null ? remote.read(rest) : log.read(rest.range())).slice();
            if (!batches.hasRemaining()) {
                return;
            }
            for (int at = 0; at < batches.limit(); ) {
                if (!(BatchValidator.checkStored(batches, at, batches.limit() - at)
                                instanceof BatchValidationResult.Valid(var batch))
                        || batch.baseOffset() < from
                        || batch.nextOffset() > part.to()) {
                    throw new LogException.CorruptLogException(
                            staging.directory(),
                            at,
                            "valid batches in offset order from " + rest,
                            "a batch that is corrupt, out of order or outside that range");
                }
                visitor.accept(batch);
                from = batch.nextOffset();
                at += batch.sizeBytes();
            }
        }
    }

    /// Ends the current segment at `offset`. Adds an empty batch if necessary, because a segment
    /// must not end in a gap.
    private void finishSegmentAt(long offset) {
        if (nextOffset < offset) {
            int lastEpoch =
                    Math.max(Math.max(0, epoch), plan.epochs().epochAt(offset - 1).orElse(0));
            markEpochsBelow(offset - 1, lastEpoch);
            add(emptyBatch(offset - 1, lastEpoch));
        }
        finishSegment();
    }

    /// Adds an empty batch for each epoch that starts in the gap below `offset`. Followers derive
    /// the epoch history from the batches, so every epoch needs at least one.
    private void markEpochsBelow(long offset, int maxEpoch) {
        if (nextOffset == offset) {
            return;
        }
        int current = plan.epochs().epochAt(nextOffset).orElse(-1);
        for (var entry : plan.epochs().entries()) {
            long at = Math.max(nextOffset, entry.startOffset());
            int next = entry.leaderEpoch();
            if (next > epoch && next >= current && next <= maxEpoch && at < offset) {
                add(emptyBatch(at, next));
            }
        }
    }

    private void add(RecordBatch batch) {
        if (writer != null && writer.sizeBytes() + (long) batch.sizeBytes() > segmentBytes) {
            finishSegment();
        }
        if (writer == null) {
            writer = new SealedSegmentWriter(staging, nextOffset, indexIntervalBytes);
        }
        writer.add(batch);
        nextOffset = batch.nextOffset();
        epoch = batch.leaderEpoch();
    }

    private void finishSegment() {
        if (writer != null) {
            writer.finish(nextOffset);
            writer.close();
            writer = null;
        }
    }

    private static RecordBatch emptyBatch(long offset, int leaderEpoch) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1_024);
        var _ =
                builder.tryAppend(
                        RecordBatchFormat.NO_TIMESTAMP_MS, (byte[]) null, null, List.of());
        var empty = RecordBatchFilter.filter(RecordBatch.at(builder.build(), 0), _ -> false);
        RecordBatch.stamp(empty, 0, offset, leaderEpoch);
        return RecordBatch.at(empty, 0);
    }

    /// Makes the staged files the partition's log and moves the reused segments into it. Durable on
    /// return. After a crash, every batch is in the partition's directory or in a quarantined one.
    ///
    /// @param log the partition's files; their directory has just been quarantined
    /// @param quarantined the new path of that directory
    public void install(PartitionFiles log, Path quarantined) {
        var disk = log.context().disk();
        disk.rename(staging.directory(), log.directory());
        log.syncEntries(true);
        var sources = new LinkedHashSet<Path>();
        for (var segment : reusedSegments) {
            var from =
                    log.withDirectory(
                            segment.directory().equals(log.directory())
                                    ? quarantined
                                    : segment.directory());
            long base = segment.baseOffset();
            disk.rename(from.log(base), log.log(base));
            disk.rename(from.sidecar(base), log.sidecar(base));
            sources.add(from.directory());
        }
        log.syncEntries(false);
        sources.forEach(disk::syncDirectory);
    }
}
