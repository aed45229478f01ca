// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.log.LogException;
import dev.weir.log.compaction.CompactionState.Pass;
import dev.weir.log.compaction.CompactionState.Swap;
import dev.weir.log.segment.BufferedBatchReader;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFilter;
import dev.weir.record.RecordFormatException;
import dev.weir.record.RecordReader;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntConsumer;

/// One pass over a log's sealed segments, in pieces: each [#run] reads and writes until a new
/// segment is ready to take the place of old ones, and the log then makes the swap on its turn.
///
/// The first piece notes the newest offset of each key in the part that no pass has seen, as far as
/// memory reaches. Then every segment below is written anew without the records that have a newer
/// one, neighbours joined up to a segment's size.
///
/// **Threading:** `run` on a thread that may wait for the disk, one call at a time; [#cancel] by
/// any; the rest on the log's turn, between calls.
public final class CompactionTask implements Runnable {

    /// What a pass is told.
    ///
    /// @param segments sealed and durable, lowest first, without a gap; held until the pass is over
    /// @param offsetMapBytes memory for keys
    /// @param segmentBytes how large a joined segment may be
    /// @param indexIntervalBytes between index entries
    /// @param deleteRetentionMs see [dev.weir.log.compaction.CompactionConfig]
    /// @param producerLastOffsets last offsets of the newest batch of each producer: such a batch
    ///   stays, if need be without records, for followers to learn its sequences from
    /// @param nowMs wall time
    /// @param throttle told of bytes read, and may wait
    public record Parameters(
            List<LogSegment> segments,
            int offsetMapBytes,
            int segmentBytes,
            int indexIntervalBytes,
            long deleteRetentionMs,
            Set<Long> producerLastOffsets,
            long nowMs,
            IntConsumer throttle) {}

    /// A segment that is ready.
    ///
    /// @param replaced lowest first
    public record PendingSwap(List<LogSegment> replaced, CleanedSegment cleaned, Swap swap) {}

    private final PartitionFiles files;
    private final CompactionCheckpoint checkpoint;
    private final Parameters parameters;
    private final long generation;
    private final CompactionState initialState;
    private @Nullable OffsetMap offsetMap;
    private @Nullable Iterator<List<LogSegment>> groups;

    /// Tombstones below it have been seen by everybody who is to see them, and nothing is left
    /// below them that they would have to hide.
    private long tombstoneHorizon;

    /// Of the batch before.
    private int leaderEpoch = -1;

    private long scannedEndOffset;
    private long removedRecords;
    private @Nullable PendingSwap pendingSwap;
    private @Nullable LogException failure;
    private boolean isFinished;
    private boolean madeProgress;
    private volatile boolean isCancelled;

    /// On the log's turn.
    public CompactionTask(
            PartitionFiles files, CompactionCheckpoint checkpoint, Parameters parameters) {
        this.files = files;
        this.checkpoint = checkpoint;
        this.parameters = parameters;
        this.generation = checkpoint.generation();
        this.initialState = checkpoint.state();
        this.tombstoneHorizon =
                initialState.tombstoneHorizon(parameters.nowMs(), parameters.deleteRetentionMs());
    }

    /// Whether it has come to something: after one that has not, the next would not either.
    public boolean madeProgress() {
        return madeProgress;
    }

    /// When it was begun, wall time.
    public long startedMs() {
        return parameters.nowMs();
    }

    /// Lets the present piece end soon, and makes it the last.
    public void cancel() {
        isCancelled = true;
    }

    /// The segment that waits for its place; `null`: the pass is over.
    public @Nullable PendingSwap pendingSwap() {
        return pendingSwap;
    }

    /// Why it ended early, if the disk is to blame.
    public Optional<LogException> failure() {
        return Optional.ofNullable(failure);
    }

    /// Records that were left out so far.
    public long removedRecords() {
        return removedRecords;
    }

    @Override
    public void run() {
        var last = pendingSwap;
        pendingSwap = null;
        try {
            try {
                checkpoint.resolveSwap();
            } finally {
                if (last != null) {
                    last.cleaned().discard(files);
                }
            }
            pendingSwap = isCancelled ? null : nextSwap();
        } catch (LogException e) {
            failure = e;
        } finally {
            if (pendingSwap == null && !isFinished) {
                isFinished = true;
                parameters.segments().forEach(LogSegment::release);
            }
        }
    }

    private @Nullable PendingSwap nextSwap() {
        var remaining = groups;
        if (remaining == null) {
            var map = new OffsetMap(parameters.offsetMapBytes());
            offsetMap = map;
            buildOffsetMap(map);
            remaining = groupSegments().iterator();
            groups = remaining;
        }
        while (remaining.hasNext() && !isCancelled) {
            var group = remaining.next();
            var swap = new Swap(files.nonce(), group.stream().map(LogSegment::baseOffset).toList());
            var cleaned = write(group, swap.nonce()).orElse(null);
            if (cleaned == null) {
                continue;
            }
            var isPlanned = false;
            try {
                isPlanned = checkpoint.planSwap(generation, swap);
            } finally {
                if (!isPlanned) {
                    cleaned.discard(files);
                }
            }
            return isPlanned ? new PendingSwap(group, cleaned, swap) : null;
        }
        if (!isCancelled && scannedEndOffset > initialState.cleanedEndOffset()) {
            checkpoint.recordPass(generation, new Pass(scannedEndOffset, parameters.nowMs()));
            madeProgress = true;
        }
        return null;
    }

    // ---- keys

    private void buildOffsetMap(OffsetMap map) {
        for (var segment : parameters.segments()) {
            if (segment.endOffset() > initialState.cleanedEndOffset()
                    && !buildOffsetMap(map, segment)) {
                return;
            }
            scannedEndOffset = segment.endOffset();
        }
    }

    /// @return `false` if memory was full, or the pass is cancelled
    private boolean buildOffsetMap(OffsetMap map, LogSegment segment) {
        var window = new BufferedBatchReader(segment.file(), segment.sizeBytes());
        for (var position = 0; position < segment.sizeBytes(); ) {
            var batch = readBatch(segment, window, position);
            if (isCancelled || !buildOffsetMap(map, batch)) {
                return false;
            }
            scannedEndOffset = Math.max(scannedEndOffset, batch.nextOffset());
            position += batch.sizeBytes();
            parameters.throttle().accept(batch.sizeBytes());
        }
        return true;
    }

    private boolean buildOffsetMap(OffsetMap map, RecordBatch batch) {
        if (batch.isControl() || batch.nextOffset() <= initialState.cleanedEndOffset()) {
            return true;
        }
        try {
            for (var records = RecordReader.open(batch); records.hasNext(); ) {
                var record = records.next();
                if (record.key() != null && !map.put(record.key(), record.offset())) {
                    return false;
                }
            }
        } catch (RecordFormatException _) {
            // It stays as it is, and what it may hold replaces nothing.
        }
        return true;
    }

    // ---- segments

    /// Neighbours that together are no larger than a segment may be. What memory did not reach is
    /// left for the next pass, but the segment in which it ended is of this one: some of its keys
    /// are known.
    private List<List<LogSegment>> groupSegments() {
        var groups = new ArrayList<List<LogSegment>>();
        var group = new ArrayList<LogSegment>();
        var bytes = 0L;
        for (var segment : parameters.segments()) {
            if (!group.isEmpty() && bytes + segment.sizeBytes() > parameters.segmentBytes()) {
                groups.add(List.copyOf(group));
                group.clear();
                bytes = 0;
            }
            group.add(segment);
            bytes += segment.sizeBytes();
            if (segment.endOffset() > scannedEndOffset) {
                break;
            }
        }
        if (!group.isEmpty()) {
            groups.add(List.copyOf(group));
        }
        return groups;
    }

    /// @return empty if nothing would be gained, or the pass is cancelled
    private Optional<CleanedSegment> write(List<LogSegment> group, long nonce) {
        var cleaned =
                CleanedSegment.create(
                        files, group.getFirst(), nonce, parameters.indexIntervalBytes());
        var isDone = false;
        try {
            var removedBefore = removedRecords;
            for (var segment : group) {
                write(segment, cleaned, segment == group.getLast());
            }
            if (!isCancelled && (removedRecords > removedBefore || group.size() > 1)) {
                cleaned.finish(files, group.getLast().endOffset());
                isDone = true;
            }
        } finally {
            if (!isDone) {
                cleaned.discard(files);
            }
        }
        return isDone ? Optional.of(cleaned) : Optional.empty();
    }

    private void write(LogSegment segment, CleanedSegment cleaned, boolean isLast) {
        var window = new BufferedBatchReader(segment.file(), segment.sizeBytes());
        for (var position = 0; position < segment.sizeBytes() && !isCancelled; ) {
            var batch = readBatch(segment, window, position);
            position += batch.sizeBytes();
            // No segment ends in a hole, and every replica finds the same first offset of an epoch.
            var isBoundary =
                    batch.leaderEpoch() != leaderEpoch
                            || (isLast && position == segment.sizeBytes());
            leaderEpoch = batch.leaderEpoch();
            var isLastOfProducer = parameters.producerLastOffsets().contains(batch.lastOffset());
            var retained = filter(batch);
            removedRecords += batch.recordCount() - retained.recordCount();
            if (retained.recordCount() > 0 || isBoundary || isLastOfProducer) {
                cleaned.add(retained);
            }
            parameters.throttle().accept(batch.sizeBytes());
        }
    }

    private RecordBatch filter(RecordBatch batch) {
        if (batch.isControl()) {
            return batch;
        }
        var replaced = new int[1];
        try {
            var retained =
                    RecordBatch.at(
                            RecordBatchFilter.filter(
                                    batch,
                                    (offset, key, isTombstone) -> {
                                        var retain = shouldRetain(offset, key, isTombstone);
                                        replaced[0] += retain ? 0 : 1;
                                        return retain;
                                    }),
                            0);
            if (batch.recordCount() - retained.recordCount() < replaced[0]) {
                tombstoneHorizon = Math.min(tombstoneHorizon, batch.baseOffset());
            }
            return retained;
        } catch (RecordFormatException _) {
            // Nobody knows what it holds: deletions above it stay.
            tombstoneHorizon = Math.min(tombstoneHorizon, batch.baseOffset());
            return batch;
        }
    }

    private boolean shouldRetain(long offset, @Nullable ByteBuffer key, boolean isTombstone) {
        if (key == null || offsetMap == null) {
            return true;
        }
        return offsetMap.latestOffset(key) <= offset && !(isTombstone && offset < tombstoneHorizon);
    }

    private static RecordBatch readBatch(
            LogSegment segment, BufferedBatchReader window, int position) {
        return switch (window.batchAt(position)) {
            case BatchValidationResult.Valid(var batch) -> batch;
            case BatchValidationResult check -> {
                segment.markCorrupt();
                throw new LogException.CorruptLogException(
                        segment.path(), position, "a valid batch", check + "");
            }
        };
    }
}
