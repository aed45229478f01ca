// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.salvage;

import dev.weir.log.LogConfig;
import dev.weir.log.LogException;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.record.BatchCheck;
import dev.weir.record.BatchValidator;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFormat;
import dev.weir.record.RecordFilter;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;

/// Carries out a [SalvagePlan] on the node that it names.
///
/// Local segments that are whole are moved, not copied. Everything between them is written into a
/// staging directory from the plan's pieces. Lost offsets become a gap like those that compaction
/// leaves, which consumers and followers skip. Batches without records mark the end of a gap and
/// the start of each leader epoch in it.
///
/// Not thread-safe. All methods wait for the disk.
public final class LogRebuild {

    /// Reads from a directory of another node as [IntactLog#read] does. May block.
    @FunctionalInterface
    public interface RemoteReader {

        /// Returns the first batches of the piece, or no bytes if it has none.
        ByteBuffer read(SalvagePlan.Piece piece);
    }

    private record Kept(Path directory, long baseOffset) {}

    private final PartitionFiles staging;
    private final SalvagePlan plan;
    private final Map<String, IntactLog> local = new HashMap<>();
    private final RemoteReader remote;
    private final LogConfig config;
    private final List<Kept> kept = new ArrayList<>();
    private @Nullable SegmentWriter writer;
    private long nextOffset;
    private int epoch = -1;

    /// @param staging a directory that does not exist yet
    /// @param local the scans of this node that the plan was computed from
    public LogRebuild(
            PartitionFiles staging,
            SalvagePlan plan,
            List<IntactLog> local,
            RemoteReader remote,
            LogConfig config) {
        this.staging = staging;
        this.plan = plan;
        this.remote = remote;
        this.config = config;
        this.nextOffset = plan.startOffset();
        local.forEach(log -> this.local.put(log.summary().directory(), log));
    }

    /// The staging directory.
    public Path stagingDirectory() {
        return staging.directory();
    }

    /// The end offset of the rebuilt log.
    public long endOffset() {
        return plan.endOffset();
    }

    /// Fills the staging directory and changes nothing else. Durable on return.
    public void stage() {
        staging.create();
        try {
            staging.writeLogStart(plan.startOffset());
            plan.pieces().forEach(this::stage);
            finishSegmentAt(plan.endOffset());
        } finally {
            if (writer != null) {
                writer.close();
            }
        }
    }

    private void stage(SalvagePlan.Piece piece) {
        var log = piece.nodeId() == plan.nodeId() ? local.get(piece.directory()) : null;
        if (log != null) {
            for (var segment : log.segments()) {
                long from = Math.max(segment.baseOffset(), plan.startOffset());
                long to = segment.knownEndOffset();
                if (segment.isWhole()
                        && piece.range().from() <= from
                        && from < to
                        && to <= piece.range().to()) {
                    copy(piece, log, from);
                    finishSegmentAt(from);
                    kept.add(new Kept(log.files().directory(), segment.baseOffset()));
                    nextOffset = to;
                    epoch = segment.epochs().latestEpoch().orElse(epoch);
                }
            }
            copyProducerSnapshots(log.files(), piece.range());
        }
        copy(piece, log, piece.range().to());
    }

    private void copyProducerSnapshots(PartitionFiles from, OffsetRange range) {
        for (long offset : from.producerSnapshots()) {
            if (range.from() <= offset && offset <= range.to()) {
                from.readProducers(offset, ProducerStates.PRODUCERS_MAX_DEFAULT)
                        .ifPresent(
                                states -> staging.writeProducers(offset, states.encodeSnapshot()));
            }
        }
    }

    private void copy(SalvagePlan.Piece piece, @Nullable IntactLog log, long to) {
        for (long from = Math.max(nextOffset, piece.range().from()); from < to; from = nextOffset) {
            var rest =
                    new SalvagePlan.Piece(
                            new OffsetRange(from, to), piece.nodeId(), piece.directory());
            var batches = (log == null ? remote.read(rest) : log.read(rest.range())).slice();
            if (!batches.hasRemaining()) {
                return;
            }
            for (int at = 0; at < batches.limit(); ) {
                if (!(BatchValidator.checkStored(batches, at, batches.limit() - at)
                                instanceof BatchCheck.Valid(var batch))
                        || batch.baseOffset() < nextOffset
                        || batch.nextOffset() > to
                        || batch.leaderEpoch() < epoch) {
                    throw new LogException.CorruptLogException(
                            staging.directory(), at, "batches of " + rest, "one that does not fit");
                }
                markEpochsBelow(batch.baseOffset(), batch.leaderEpoch());
                add(batch);
                at += batch.sizeBytes();
            }
        }
    }

    /// Fills the log up to an offset and ends the segment there: no segment ends in a gap.
    private void finishSegmentAt(long offset) {
        if (nextOffset < offset) {
            int lastEpoch =
                    Math.max(Math.max(0, epoch), plan.epochs().epochAt(offset - 1).orElse(0));
            markEpochsBelow(offset - 1, lastEpoch);
            add(emptyBatch(offset - 1, lastEpoch));
        }
        finishSegment();
    }

    /// Followers derive the epoch history from the batches, so every epoch needs its first one.
    private void markEpochsBelow(long offset, int epochMax) {
        if (nextOffset == offset) {
            return;
        }
        int current = plan.epochs().epochAt(nextOffset).orElse(-1);
        for (var entry : plan.epochs().entries()) {
            long at = Math.max(nextOffset, entry.startOffset());
            int next = entry.leaderEpoch();
            if (next > epoch && next >= current && next <= epochMax && at < offset) {
                add(emptyBatch(at, next));
            }
        }
    }

    private void add(RecordBatch batch) {
        if (writer != null
                && writer.sizeBytes() + (long) batch.sizeBytes() > config.segmentBytes()) {
            finishSegment();
        }
        if (writer == null) {
            writer = new SegmentWriter(staging, nextOffset, config.indexIntervalBytes());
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
        var empty = RecordFilter.filter(RecordBatch.at(builder.build(), 0), (_, _, _) -> false);
        RecordBatch.stamp(empty, 0, offset, leaderEpoch);
        return RecordBatch.at(empty, 0);
    }

    /// Makes the staged files the partition's log and moves the whole segments into it. Durable on
    /// return. After a crash, every batch is in the partition's directory or in a quarantined one.
    ///
    /// @param log the partition's files; their directory has just been quarantined
    /// @param quarantined where that directory is now
    public void install(PartitionFiles log, Path quarantined) {
        var disk = log.context().disk();
        disk.rename(staging.directory(), log.directory());
        log.syncEntries(true);
        var sources = new LinkedHashSet<Path>();
        for (var segment : kept) {
            var from =
                    log.in(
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
