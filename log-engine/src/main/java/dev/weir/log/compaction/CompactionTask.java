// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.log.compaction.CompactionState.Pass;
import dev.weir.log.compaction.CompactionState.Swap;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.AbortedIndex;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFilter;
import dev.weir.record.RecordFormatException;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.LongPredicate;

/// Runs one compaction pass over the sealed segments of a log, in steps. Each [#run] produces one
/// compacted segment, which the log's writer swaps in before the next step.
///
/// The first step builds an [OffsetMap] of the latest offset of each key in the dirty part of the
/// log, until the map is full. The segments up to that point are then rewritten without superseded
/// records, and adjacent segments are merged up to the segment size. A segment that would not
/// change is only read.
///
/// All segments lie below the last stable offset, so the outcome of every transaction in them is
/// known. Aborted records supersede nothing and are removed. Committed batches lose their
/// transactional flag, and [RedundantMarkers] decides which markers are removed.
///
/// `run` blocks on disk I/O and must not be called concurrently. [#cancel] is thread-safe. The
/// log's writer calls all other methods, between steps.
public final class CompactionTask implements Runnable {

    /// The inputs of a compaction pass.
    ///
    /// @param segments consecutive sealed and durable segments in offset order, already retained;
    ///   the task releases them after each swap, and the rest when it ends
    /// @param offsetMapBytes the memory limit of the [OffsetMap]
    /// @param segmentBytes the maximum size of a merged segment
    /// @param indexIntervalBytes the number of bytes between index entries
    /// @param deleteRetentionMs see [CompactionConfig#deleteRetentionMs]
    /// @param producerLastOffsets the last offset of each producer's latest batch. Such a batch is
    ///   kept even if it becomes empty, so that followers can rebuild the producer's sequence
    ///   numbers.
    /// @param aborted the log's aborted transactions; empty if it has never had a transaction
    /// @param uncertainAborts keeps the aborted records that may have been committed
    /// @param nowMs the wall-clock time
    /// @param throttle receives the number of bytes read, and may block to limit the rate
    public record Parameters(
            List<LogSegment> segments,
            long offsetMapBytes,
            int segmentBytes,
            int indexIntervalBytes,
            long deleteRetentionMs,
            LongPredicate producerLastOffsets,
            Optional<AbortedIndex> aborted,
            UncertainAborts uncertainAborts,
            WritePriority priority,
            long nowMs,
            IntConsumer throttle) {}

    /// A compacted segment that is ready to be installed.
    ///
    /// @param replaced the segments that it replaces, in offset order
    public record PendingSwap(List<LogSegment> replaced, CleanedSegment cleaned, Swap swap) {}

    /// Clients and restores with default settings accept a batch of this size.
    private static final int MAX_GROWN_BATCH_BYTES = 1 << 20;

    /// A larger group could outgrow the 2 GiB that a segment can address.
    private static final long MAX_GROWING_GROUP_BYTES = 1_280 << 20;

    private final PartitionFiles files;
    private final CompactionCheckpoint checkpoint;
    private final Parameters parameters;
    private final long generation;
    private final CompactionState initialState;
    private final TombstonePurge tombstones;
    private final RedundantMarkers markers = new RedundantMarkers();
    private @Nullable OffsetMap offsetMap;
    private @Nullable Iterator<List<LogSegment>> groups;

    /// The leader epoch of the previous batch.
    private int leaderEpoch = -1;

    /// The number of control batches in the segments that have been rewritten or skipped.
    private int markerCount;

    /// The number of leading segments of the pass that have been released.
    private int releasedCount;

    /// The leader epoch of the first uncertain abort in the group that was written last, or -1.
    private int uncertainEpoch = -1;

    /// Whether the batches of the group that is being written may grow.
    private boolean mayGrow;

    private long scannedEndOffset;
    private long removedRecords;
    private long changedBatches;
    private @Nullable PendingSwap pendingSwap;
    private @Nullable LogException failure;
    private boolean madeProgress;
    private volatile boolean isCancelled;

    /// Creates a pass. Must be called by the log's writer.
    public CompactionTask(
            PartitionFiles files, CompactionCheckpoint checkpoint, Parameters parameters) {
        this.files = files;
        this.checkpoint = checkpoint;
        this.parameters = parameters;
        this.generation = checkpoint.generation();
        this.initialState = checkpoint.state();
        this.tombstones =
                new TombstonePurge(
                        checkpoint.purgeOffset(),
                        checkpoint.tombstoneStartOffset(),
                        initialState.tombstoneHorizon(
                                parameters.nowMs(), parameters.deleteRetentionMs()));
    }

    /// Returns whether the pass advanced the compacted range, or completed with only tombstones to
    /// process. If it did not, an immediate retry would not either.
    public boolean madeProgress() {
        return madeProgress;
    }

    /// Returns whether the pass has left records for the next, because its offset map was full.
    public boolean hasRemainder() {
        boolean hasUnscanned = scannedEndOffset < parameters.segments().getLast().endOffset();
        return madeProgress && (hasUnscanned || remainingTombstoneOffset().isPresent());
    }

    /// Returns the offset of the first expired tombstone that the pass has left for the next.
    public OptionalLong remainingTombstoneOffset() {
        return tombstones.remainderOffset();
    }

    /// Returns the base offset of a batch that could not be read or rewritten, and therefore keeps
    /// later tombstones beyond their retention time. Empty if none of them has expired.
    public OptionalLong blockingBatchOffset() {
        return tombstones.blockingOffset();
    }

    /// Returns whether [#cancel] or a truncation of the log ended the pass.
    public boolean wasCancelled() {
        return isCancelled;
    }

    /// Returns the wall-clock time at which the pass began.
    public long startedMs() {
        return parameters.nowMs();
    }

    /// Stops the current step soon and ends the pass.
    public void cancel() {
        isCancelled = true;
    }

    /// Returns the segment that the last step prepared, or `null` if the pass has ended.
    public @Nullable PendingSwap pendingSwap() {
        return pendingSwap;
    }

    /// Returns the storage error that ended the pass early, if any.
    public Optional<LogException> failure() {
        return Optional.ofNullable(failure);
    }

    /// Returns the number of records removed so far.
    public long removedRecords() {
        return removedRecords;
    }

    @Override
    public void run() {
        parameters.priority().run(this::runStep);
    }

    private void runStep() {
        var last = pendingSwap;
        pendingSwap = null;
        try {
            try {
                checkpoint.resolveSwap();
            } finally {
                if (last != null) {
                    last.cleaned().discard(files);
                    releaseFirst(parameters.segments().indexOf(last.replaced().getLast()) + 1);
                }
            }
            pendingSwap = isCancelled ? null : nextSwap();
        } catch (LogException e) {
            failure = e;
        } finally {
            if (pendingSwap == null) {
                freeOffsetMap();
                releaseFirst(parameters.segments().size());
            }
        }
    }

    private void freeOffsetMap() {
        if (offsetMap != null) {
            offsetMap.close();
            offsetMap = null;
        }
    }

    /// A replaced segment holds a file descriptor and its disk space until it is released.
    private void releaseFirst(int count) {
        while (releasedCount < count) {
            parameters.segments().get(releasedCount++).release();
        }
    }

    private @Nullable PendingSwap nextSwap() {
        var remaining = groups;
        if (remaining == null) {
            var hash = new SipHash(files.nonce(), files.nonce());
            var map = new OffsetMap(parameters.offsetMapBytes(), neededKeys(), hash);
            offsetMap = map;
            buildOffsetMap(map);
            remaining = groupSegments().iterator();
            groups = remaining;
        }
        while (remaining.hasNext() && !isCancelled) {
            var group = remaining.next();
            if (group.size() == 1 && skipIfUnchanged(group.getFirst())) {
                continue;
            }
            var swap = new Swap(files.nonce(), group.stream().map(LogSegment::baseOffset).toList());
            var cleaned = write(group, swap.nonce()).orElse(null);
            if (cleaned == null) {
                continue;
            }
            var isPlanned = false;
            try {
                if (uncertainEpoch >= 0) {
                    parameters
                            .uncertainAborts()
                            .keep(
                                    group.getFirst().baseOffset(),
                                    uncertainEpoch,
                                    sink -> readUncertainAborts(group, sink),
                                    parameters.nowMs());
                }
                isPlanned = checkpoint.planSwap(generation, swap, tombstones.purgeOffset());
            } finally {
                if (!isPlanned) {
                    cleaned.discard(files);
                }
            }
            if (isPlanned) {
                return new PendingSwap(group, cleaned, swap);
            }
            cancel();
        }
        if (isCancelled) {
            return null;
        }
        if (scannedEndOffset > initialState.cleanedEndOffset()) {
            recordPass(new Pass(scannedEndOffset, parameters.nowMs()));
        } else if (parameters.segments().getLast().endOffset() <= initialState.cleanedEndOffset()) {
            // Only tombstones were left. A new time would restart their retention.
            recordPass(initialState.passes().getLast());
        }
        return null;
    }

    private void recordPass(Pass pass) {
        long tombstoneStartOffset = Math.min(tombstones.endOffset(), scannedEndOffset);
        madeProgress = checkpoint.recordPass(generation, pass, tombstoneStartOffset);
        if (!madeProgress) {
            cancel();
        }
    }

    // Building the offset map

    /// Estimates the highest capacity that the map can need. Tombstones may use only half of it.
    private long neededKeys() {
        long keys = 0;
        for (var segment : parameters.segments()) {
            long records =
                    Math.min(segment.endOffset() - segment.baseOffset(), segment.sizeBytes());
            if (mayHaveExpiredTombstones(segment)) {
                keys += 2 * records;
            } else if (segment.endOffset() > initialState.cleanedEndOffset()) {
                keys += records;
            }
        }
        return keys;
    }

    private boolean mayHaveExpiredTombstones(LogSegment segment) {
        return tombstones.overlaps(segment.baseOffset(), segment.endOffset());
    }

    private void buildOffsetMap(OffsetMap map) {
        for (var segment : parameters.segments()) {
            // The markers that earlier passes had to keep may have become redundant since.
            var needsScan =
                    segment.endOffset() > initialState.cleanedEndOffset()
                            || mayHaveExpiredTombstones(segment)
                            || parameters.aborted().isPresent();
            if (needsScan && !buildOffsetMap(map, segment)) {
                return;
            }
            scannedEndOffset = segment.endOffset();
        }
    }

    /// Adds the keys of a segment. Returns `false` if the map is full or the pass is cancelled.
    private boolean buildOffsetMap(OffsetMap map, LogSegment segment) {
        boolean hasSpace = true;
        // Reads on when the map is full, because only the segment's end verifies the offsets in it.
        for (var batches = new SealedSegmentReader(segment); batches.hasNext(); ) {
            var batch = batches.next();
            if (isCancelled) {
                return false;
            }
            if (hasSpace) {
                long endOffset = buildOffsetMap(map, batch);
                scannedEndOffset = Math.max(scannedEndOffset, endOffset);
                hasSpace = endOffset == batch.nextOffset();
            }
            parameters.throttle().accept(batch.sizeBytes());
        }
        return hasSpace;
    }

    /// Adds the keys of a batch, and returns the offset up to which it did. That may lie within the
    /// batch, which can have more keys than an empty map holds.
    private long buildOffsetMap(OffsetMap map, RecordBatch batch) {
        if (batch.isControl()) {
            markers.observe(batch);
            return batch.nextOffset();
        }
        if (isAborted(batch)) {
            return batch.nextOffset();
        }
        try {
            tombstones.addTo(map, batch);
            return batch.nextOffset() <= initialState.cleanedEndOffset()
                    ? batch.nextOffset()
                    : map.putAll(batch, initialState.cleanedEndOffset());
        } catch (RecordFormatException _) {
            // An unreadable batch is kept unchanged, and its unread records supersede nothing.
            return batch.nextOffset();
        }
    }

    private boolean isAborted(RecordBatch batch) {
        return batch.isTransactional()
                && parameters.aborted().orElse(AbortedIndex.EMPTY).contains(batch);
    }

    private boolean isUncertainAbort(RecordBatch batch) {
        return parameters
                .uncertainAborts()
                .contains(batch, parameters.aborted().orElse(AbortedIndex.EMPTY));
    }

    private void readUncertainAborts(List<LogSegment> group, Consumer<RecordBatch> sink) {
        for (var segment : group) {
            for (var batches = new SealedSegmentReader(segment); batches.hasNext(); ) {
                var batch = batches.next();
                if (isUncertainAbort(batch)) {
                    sink.accept(batch);
                }
            }
        }
    }

    // Rewriting segments

    /// Groups adjacent segments up to the maximum segment size. Segments beyond the offset map are
    /// left for the next pass. The segment in which the map became full is included, because some
    /// of its keys are in the map.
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

    /// Reads a segment up to the first batch that a rewrite may change. If there is none, moves the
    /// pass beyond the segment and returns `true`. The result is meaningless after a cancellation.
    private boolean skipIfUnchanged(LogSegment segment) {
        int epoch = leaderEpoch;
        int ordinal = markerCount;
        for (var batches = new SealedSegmentReader(segment); batches.hasNext() && !isCancelled; ) {
            var batch = batches.next();
            boolean isUnchanged =
                    batch.isControl()
                            ? !markers.isRedundant(ordinal++)
                                    || isBoundary(batch, epoch, !batches.hasNext())
                            : !batch.isTransactional() && retainsAll(batch);
            if (!isUnchanged) {
                return false;
            }
            epoch = batch.leaderEpoch();
            parameters.throttle().accept(batch.sizeBytes());
        }
        leaderEpoch = epoch;
        markerCount = ordinal;
        return true;
    }

    private boolean retainsAll(RecordBatch batch) {
        try {
            return findObsolete(batch).isEmpty();
        } catch (RecordFormatException _) {
            // The rewrite must see the batch, in order to keep later tombstones.
            return false;
        }
    }

    /// A boundary batch is kept even if it is empty, so that no segment ends in an offset gap and
    /// all replicas derive the same start offset for each epoch.
    private static boolean isBoundary(RecordBatch batch, int previousEpoch, boolean endsSegment) {
        return endsSegment || batch.leaderEpoch() != previousEpoch;
    }

    /// Compacts a group into one segment. Returns empty if nothing would change or the pass is
    /// cancelled.
    private Optional<CleanedSegment> write(List<LogSegment> group, long nonce) {
        var cleaned =
                CleanedSegment.create(
                        files, group.getFirst(), nonce, parameters.indexIntervalBytes());
        var isDone = false;
        try {
            var changedBefore = changedBatches;
            uncertainEpoch = -1;
            mayGrow =
                    group.stream().mapToLong(LogSegment::sizeBytes).sum()
                            <= MAX_GROWING_GROUP_BYTES;
            for (var segment : group) {
                write(segment, cleaned, segment == group.getLast());
            }
            if (!isCancelled && (changedBatches > changedBefore || group.size() > 1)) {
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
        for (var batches = new SealedSegmentReader(segment); batches.hasNext() && !isCancelled; ) {
            var batch = batches.next();
            var isBoundary = isBoundary(batch, leaderEpoch, isLast && !batches.hasNext());
            leaderEpoch = batch.leaderEpoch();
            if (!batch.isControl()) {
                writeRecords(batch, cleaned, isBoundary);
            } else if (markers.isRedundant(markerCount++) && !isBoundary) {
                changedBatches++;
            } else {
                cleaned.add(batch);
            }
            parameters.throttle().accept(batch.sizeBytes());
        }
    }

    private void writeRecords(RecordBatch batch, CleanedSegment cleaned, boolean isBoundary) {
        if (uncertainEpoch < 0 && isUncertainAbort(batch)) {
            uncertainEpoch = batch.leaderEpoch();
        }
        var retained = isAborted(batch) ? RecordBatchFilter.withoutRecords(batch) : filter(batch);
        removedRecords += batch.recordCount() - retained.recordCount();
        if (retained.recordCount() < batch.recordCount() || batch.isTransactional()) {
            changedBatches++;
        }
        var isLastOfProducer =
                batch.hasProducerId() && parameters.producerLastOffsets().test(batch.lastOffset());
        if (retained.recordCount() > 0 || isBoundary || isLastOfProducer) {
            cleaned.add(
                    batch.isTransactional()
                            ? RecordBatchFilter.withoutTransactionalFlag(retained)
                            : retained);
        }
    }

    private RecordBatch filter(RecordBatch batch) {
        try {
            var obsolete = findObsolete(batch);
            if (obsolete.isEmpty()) {
                return batch;
            }
            if (obsolete.cardinality() == batch.recordCount()) {
                return RecordBatchFilter.withoutRecords(batch);
            }
            var retained =
                    RecordBatch.at(
                            RecordBatchFilter.filter(
                                    batch, index -> !obsolete.get(index), maxFilteredBytes(batch)),
                            0);
            if (retained.recordCount() == batch.recordCount()) {
                tombstones.stopAt(batch);
            }
            return retained;
        } catch (RecordFormatException _) {
            // The batch's keys are unknown, so later tombstones must be kept.
            tombstones.stopAt(batch);
            return batch;
        }
    }

    /// Returns the indexes of the superseded records and expired tombstones of a batch.
    ///
    /// Records without a key, which were written before compaction was enabled, are kept.
    private BitSet findObsolete(RecordBatch batch) {
        var obsolete = new BitSet();
        if (batch.baseOffset() < scannedEndOffset) {
            Objects.requireNonNull(offsetMap)
                    .lookUpAll(
                            batch,
                            (index, offset, isTombstone, isSuperseded) -> {
                                if (isSuperseded || (isTombstone && tombstones.tryPurge(offset))) {
                                    obsolete.set(index);
                                }
                            });
        }
        return obsolete;
    }

    /// Returns the size that a batch may have after records are removed. It can grow, because its
    /// producer may have compressed it better than Weir does.
    private int maxFilteredBytes(RecordBatch batch) {
        int bytes = batch.sizeBytes();
        return mayGrow
                ? Math.max(bytes, Math.min(bytes + bytes / 2, MAX_GROWN_BATCH_BYTES))
                : bytes;
    }
}
