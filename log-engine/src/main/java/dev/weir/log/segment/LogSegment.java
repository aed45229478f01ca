// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.disk.WritePriority;
import dev.weir.log.error.LogException;
import dev.weir.record.RecordBatches;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/// One segment of a partition's log: a file of record batches in offset order, with its index. A
/// segment is either active and accepts appends, or permanently sealed.
///
/// Appends never write a file position twice. The only changes to a sealed segment's file are the
/// trimming of unwritten space and repairs that restore the original bytes.
///
/// Overwriting truncated batches would change bytes that a reader or a socket may still be using,
/// and a crash could bring the old batches back (ADR 0003).
///
/// The log's writer is the only writer. Readers use the volatile fields and hold a reference
/// ([#tryRetain]) while they use the file.
public final class LogSegment {

    /// The newest entries of an active segment stay, so that reads at the log end remain short.
    private static final int KEPT_TAIL_ENTRIES = 16;

    private final SegmentContext context;
    private final SegmentIdentity identity;
    private final Path path;
    private final DiskFile file;
    private final Optional<Object> fileKey;
    private final SegmentSidecar sidecar;
    private final SegmentIndex index;
    private final long createdMs;
    private final AtomicInteger references = new AtomicInteger(1);
    private final SegmentMapping mapping;

    // Published to readers.
    private volatile int sizeBytes;
    private volatile long endOffset;
    private volatile boolean sealed;
    private volatile long maxTimestampMs = -1;
    private volatile boolean deleteOnClose;
    private volatile Path currentPath;
    private volatile AppendCache.@Nullable Entry lastAppend;

    // The number of times corruption was reported, and the value of that count at the last complete
    // repair.
    private final AtomicInteger corruptionCount = new AtomicInteger();
    private volatile int repairedCount;

    /// Held while the segment is truncated, its checksums are rebuilt, or its files are renamed.
    private final ReentrantLock endLock = new ReentrantLock();

    // The final index; never null once the segment is sealed.
    private volatile @Nullable IndexSnapshot sealedIndex;

    // The index at the last flush of the file, and its value at the last call of settle().
    private final AtomicReference<@Nullable IndexSnapshot> flushedIndex = new AtomicReference<>();
    private final AtomicReference<@Nullable IndexSnapshot> settledIndex = new AtomicReference<>();

    /// An immutable index of the batches up to some position.
    ///
    /// @param entries the index entries, starting with the one for position 0
    /// @param end the end of the batches
    record IndexSnapshot(SegmentIndex.View entries, SegmentIndex.Entry end) {

        IndexSnapshot map(UnaryOperator<SegmentIndex.View> change) {
            return new IndexSnapshot(change.apply(entries), end);
        }
    }

    /// The last flush if it went to the journal.
    private final AtomicReference<@Nullable SegmentFlush> journaled = new AtomicReference<>();

    // Set before the segment is published; null unless it was created as an active segment.
    private @Nullable SegmentPreallocator preallocator;

    private volatile boolean isJournalBypassed;

    // Used only by the log's writer.
    private long writtenBytes;
    private int durableBytes;
    private boolean isLastAppendBuffered;

    private boolean sidecarDirty = true;
    private boolean entryDirty = true;

    private LogSegment(
            SegmentContext context,
            SegmentFiles files,
            SegmentIndex index,
            long createdMs,
            boolean sealed) {
        this.context = context;
        this.identity = files.sidecar().identity();
        this.path = files.path();
        this.currentPath = path;
        this.file = files.file();
        this.fileKey = context.disk().status(path).map(Disk.FileStatus::key);
        this.sidecar = files.sidecar();
        this.index = index;
        this.createdMs = createdMs;
        this.mapping = new SegmentMapping(this, context);
        this.sealed = sealed;
        this.endOffset = identity.baseOffset();
    }

    /// The two open files of a segment.
    ///
    /// @param path the path of the `.log` file
    /// @param file the `.log` file, which contains the batches
    /// @param sidecar the file that contains the segment's identity, index and end
    public record SegmentFiles(Path path, DiskFile file, SegmentSidecar sidecar) {}

    /// Creates an empty active segment. Neither its files nor their directory entries are durable
    /// yet.
    ///
    /// @param preallocatedBytes the zero-filled space that the file already has, which is already
    ///   charged to the [PreallocationBudget]
    public static LogSegment createActive(
            SegmentContext context,
            SegmentFiles files,
            ActiveOptions options,
            long preallocatedBytes,
            long nowMs) {
        var index =
                new SegmentIndex(
                        files.sidecar().identity().baseOffset(), options.indexIntervalBytes());
        var segment = new LogSegment(context, files, index, nowMs, false);
        var preallocator =
                new SegmentPreallocator(
                        files.file(),
                        options.segmentBytes(),
                        new SegmentPreallocator.StepConfig(
                                options.initialStepBytes(),
                                options.maxStepBytes(),
                                options.syncPreallocation()),
                        context.preallocationBudget(),
                        context.background(),
                        segment.mapping::refresh);
        preallocator.adopt(preallocatedBytes);
        segment.preallocator = preallocator;
        context.indexMemory().add(segment);
        return segment;
    }

    /// The settings of an active segment.
    ///
    /// @param segmentBytes the size at which the segment rolls, which limits preallocation
    /// @param indexIntervalBytes the number of bytes between index entries
    /// @param initialStepBytes the size of the first preallocation step
    /// @param maxStepBytes the size of the largest preallocation step
    /// @param syncPreallocation whether preallocated space is flushed
    public record ActiveOptions(
            int segmentBytes,
            int indexIntervalBytes,
            int initialStepBytes,
            int maxStepBytes,
            boolean syncPreallocation) {}

    /// Creates a sealed segment from files that are already durable, after recovery or compaction.
    ///
    /// @param end the end of the valid batches
    public static LogSegment recovered(
            SegmentContext context,
            SegmentFiles files,
            SegmentIndex index,
            SegmentIndex.Entry end) {
        var segment = new LogSegment(context, files, index, 0, true);
        segment.sizeBytes = end.position();
        segment.writtenBytes = files.file().sizeBytes();
        segment.durableBytes = end.position();
        segment.endOffset = end.offset();
        segment.maxTimestampMs = end.maxTimestampMs();
        segment.sealedIndex = new IndexSnapshot(index.view(), end);
        segment.flushedIndex.set(segment.sealedIndex);
        segment.sidecarDirty = false;
        segment.entryDirty = false;
        context.indexMemory().add(segment);
        return segment;
    }

    /// Like [#recovered], for a segment that was active in the previous run. It accepts no appends,
    /// and the next flush records its end in the sidecar.
    public static LogSegment recoveredActive(
            SegmentContext context,
            SegmentFiles files,
            SegmentIndex index,
            SegmentIndex.Entry end) {
        var segment = recovered(context, files, index, end);
        segment.sidecarDirty = true;
        return segment;
    }

    /// Returns the lowest offset that the segment can contain.
    public long baseOffset() {
        return identity.baseOffset();
    }

    public SegmentIdentity identity() {
        return identity;
    }

    /// Returns the original path of the `.log` file, even after it was renamed for deletion.
    public Path path() {
        return path;
    }

    /// Returns the `.log` file, which may be used only while a reference is held.
    public DiskFile file() {
        return file;
    }

    /// Returns the sidecar, which may be used only while a reference is held.
    public SegmentSidecar sidecar() {
        return sidecar;
    }

    public SegmentIndex index() {
        return index;
    }

    /// Returns the index of the settled data (see [#settle]), which is all data of a sealed
    /// segment. Returns `null` if an active segment has none.
    @Nullable IndexSnapshot settledIndex() {
        return sealed ? sealedIndex : settledIndex.get();
    }

    /// Keeps one index entry for each interval, also in the snapshots of the index. Does nothing
    /// while the segment is being truncated or repaired. Thread-safe.
    void downsampleIndex(int intervalBytes) {
        if (!endLock.tryLock()) {
            return;
        }
        try {
            // An entry that has not reached the sidecar could not be read back.
            int tailCount =
                    Math.max(sealed ? 1 : KEPT_TAIL_ENTRIES, sidecar.pendingEntries(index.view()));
            UnaryOperator<SegmentIndex.View> downsample =
                    view -> view.downsampled(intervalBytes, tailCount);
            index.downsample(intervalBytes, tailCount);
            var last = sealedIndex;
            if (last != null) {
                sealedIndex = last.map(downsample);
            }
            flushedIndex.updateAndGet(each -> each == null ? null : each.map(downsample));
            settledIndex.updateAndGet(each -> each == null ? null : each.map(downsample));
            journaled.updateAndGet(
                    each ->
                            each == null
                                    ? null
                                    : each.withEntries(downsample.apply(each.entries())));
        } finally {
            endLock.unlock();
        }
    }

    /// Returns `snapshot` with the entries that downsampling has removed from some of its batches,
    /// as far as the sidecar has them. Thread-safe; blocks on disk I/O if the index is downsampled.
    ///
    /// @param isAfterStart whether an entry lies after the start of those batches
    /// @param spanBytes their size
    IndexSnapshot withStoredEntries(
            IndexSnapshot snapshot, Predicate<SegmentIndex.Entry> isAfterStart, int spanBytes) {
        if (!index.isDownsampled()) {
            return snapshot;
        }
        var stored = sidecar.readEntriesAround(isAfterStart, spanBytes);
        return snapshot.map(view -> view.merged(stored, snapshot.end().position()));
    }

    /// Returns the last index entry at or below `offset`, even if downsampling has removed it.
    /// Thread-safe; blocks on disk I/O if the index is downsampled.
    SegmentIndex.Entry floorEntry(long offset) {
        var view = index.view();
        if (index.isDownsampled()) {
            view =
                    view.merged(
                            sidecar.readEntriesAround(entry -> entry.offset() > offset, 0),
                            sizeBytes);
        }
        return view.floorOffset(offset);
    }

    /// Returns whether the segment is sealed or has settled data (see [#settle]). Thread-safe.
    public boolean hasSettledData() {
        return settledIndex() != null;
    }

    /// Marks the data that is currently flushed as settled. Settled data may have been evicted from
    /// the page cache and read back from disk, so reads and the scrubber verify it. Thread-safe.
    public void settle() {
        settledIndex.set(flushedIndex.get());
    }

    /// Returns the total size of the batches in bytes, excluding preallocated space.
    public int sizeBytes() {
        return sizeBytes;
    }

    /// Returns the end offset of the segment, exclusive.
    public long endOffset() {
        return endOffset;
    }

    /// Returns the maximum timestamp of the batches, or -1 if there is none.
    public long maxTimestampMs() {
        return maxTimestampMs;
    }

    /// Returns whether the segment no longer accepts appends.
    public boolean isSealed() {
        return sealed;
    }

    /// Records that corruption was found in this segment. Thread-safe.
    public void markCorrupt() {
        corruptionCount.incrementAndGet();
        context.onCorruption()
                .accept(new TopicIdPartition(identity.topicId(), identity.partition()));
    }

    /// Returns how often corruption has been reported. Thread-safe.
    public int corruptionCount() {
        return corruptionCount.get();
    }

    /// Records that a scan found no unrepaired corruption. Corruption reported after the scan began
    /// remains marked. Thread-safe.
    ///
    /// @param observedCount the value of [#corruptionCount] before the scan
    public void markRepaired(int observedCount) {
        repairedCount = observedCount;
    }

    /// Returns whether the segment has known, unrepaired corruption. Thread-safe.
    public boolean isCorrupt() {
        return corruptionCount.get() != repairedCount;
    }

    /// Returns the wall-clock time of the first append, or 0 for a recovered or compacted segment.
    public long createdMs() {
        return createdMs;
    }

    /// Appends batches with one gathering write, and publishes them to readers.
    ///
    /// If this throws, nothing is published and the file's content after the end is undefined. The
    /// caller must then seal the segment, unless the write was refused before it began.
    ///
    /// @param batches buffers of one or more complete batches with assigned offsets; their
    ///   positions and limits are not changed
    /// @param bytes the total size of the batches
    /// @param newEndOffset the end offset of the segment after the append
    /// @param mayWriteBehind whether a small append may use [DiskFile#writeBehind]
    public void append(
            ByteBuffer[] batches,
            int bytes,
            long newEndOffset,
            WritePriority priority,
            boolean mayWriteBehind) {
        if (sealed) {
            throw new IllegalStateException("cannot append to the sealed segment " + path);
        }
        var position = sizeBytes;
        var newSize = Math.addExact(position, bytes);
        var current = preallocator();
        current.beforeWrite(newSize);
        writtenBytes = newSize;
        boolean isSmall =
                newSize - durableBytes
                        <= Math.min(AppendCache.MAX_UNFLUSHED_BYTES, maxJournalEntryBytes());
        var copy = isSmall ? AppendCache.copyOf(batches, bytes) : null;
        priority.run(() -> write(position, batches, mayWriteBehind ? copy : null));
        var at = position;
        for (var batch : batches) {
            for (var view : RecordBatches.in(batch)) {
                if (index.add(view, at)) {
                    context.indexMemory().onEntryAdded();
                }
                at += view.sizeBytes();
            }
        }
        lastAppend =
                copy == null
                        ? null
                        : context.appends().add(lastAppend, position, copy, newEndOffset);
        maxTimestampMs = index.maxTimestampMs();
        sizeBytes = newSize;
        endOffset = newEndOffset;
        // Zeros make only a flush of this file cheaper. A small flush goes to the journal.
        current.afterWrite(bytes, newSize, unflushedBytes() > maxJournalEntryBytes());
    }

    /// @param copy the bytes of the batches if they may be buffered
    private void write(int position, ByteBuffer[] batches, byte @Nullable [] copy) {
        if (copy != null) {
            isLastAppendBuffered = file.writeBehind(position, copy);
            return;
        }
        var sources = new ByteBuffer[batches.length];
        for (var i = 0; i < sources.length; i++) {
            sources[i] = batches[i].duplicate();
        }
        file.write(position, sources);
        isLastAppendBuffered = false;
    }

    /// Returns whether the file may lack appends until [#drain].
    public boolean mayHaveBufferedAppends() {
        return isLastAppendBuffered;
    }

    /// Writes the buffered appends to the file. Returns `false` if the disk has failed, which the
    /// next append or flush reports.
    public boolean drain() {
        if (isLastAppendBuffered) {
            try {
                file.drain();
            } catch (LogException _) {
                return false;
            }
            isLastAppendBuffered = false;
        }
        return true;
    }

    /// Returns the last append if it was cached and the segment is active. Thread-safe.
    AppendCache.@Nullable Entry lastAppend() {
        return sealed ? null : lastAppend;
    }

    /// Returns whether [#seal] would free preallocated space.
    public boolean hasUnusedSpace() {
        var current = preallocator;
        return !sealed && current != null && current.allocatedBytes() > sizeBytes;
    }

    /// Seals the segment, so that it accepts no more appends. Unused preallocated space is trimmed
    /// in the background.
    ///
    /// @param end the exclusive end offset, at which the next segment starts
    public void seal(long end) {
        if (sealed) {
            return;
        }
        stopAppends(end);
        endOffset = end;
        sidecarDirty = true;
        runInBackground(mapping::refreshAndTrim);
    }

    private void stopAppends(long end) {
        var _ = drain();
        sealedIndex = new IndexSnapshot(index.view(), index.end(end, sizeBytes));
        sealed = true;
        preallocator().stop();
    }

    /// Truncates and seals the segment by recording a new end in its sidecar. The new end is
    /// durable on return. Of the remaining batches, only those in the journal are flushed.
    ///
    /// @param end the start of the first batch to remove, from [SegmentReader#findTruncationPoint]
    public void truncateTo(SegmentIndex.Entry end) {
        // A replay of the journal skips a segment that has an end.
        flushJournaled();
        if (!sealed) {
            stopAppends(endOffset);
        }
        endLock.lock();
        try {
            index.truncateTo(end);
            sealedIndex = new IndexSnapshot(index.view(), end);
            sidecar.writeEntries(index.view());
            sidecar.writeTruncation(end);
            sidecar.flush();
        } finally {
            endLock.unlock();
        }
        sidecarDirty = false;
        sizeBytes = end.position();
        durableBytes = Math.min(durableBytes, sizeBytes);
        endOffset = end.offset();
        maxTimestampMs = end.maxTimestampMs();
        runInBackground(mapping::refreshAndTrim);
    }

    /// Recomputes the index's checksums, which are wrong if it was built from a batch with a
    /// corrupt CRC field. Durable on return. Thread-safe; blocks on disk I/O.
    ///
    /// @param part the range between the two index entries around that batch
    /// @param copy the intact batches of that range
    /// @return `false` if the segment is active, was truncated concurrently, or has more corruption
    ///   after the range
    public boolean rebuildChecksums(ChecksummedBatchRange part, ByteBuffer copy) {
        endLock.lock();
        try {
            var last = sealedIndex;
            if (!sealed || last == null) {
                return false;
            }
            var current = withStoredEntries(last, _ -> true, sizeBytes);
            if (!ChecksummedBatchRange.covering(
                            current, part.from().position(), part.from().position() + 1)
                    .equals(part)) {
                return false;
            }
            var rebuilt = new ChecksumRebuilder(this, current).rebuildFrom(part, copy);
            rebuilt.ifPresent(
                    next -> {
                        sidecar.replaceWith(next.entries().stored(), next.end());
                        index.replace(next.entries());
                        sealedIndex = next;
                        maxTimestampMs = next.end().maxTimestampMs();
                    });
            return rebuilt.isPresent();
        } finally {
            endLock.unlock();
        }
    }

    /// Runs an action that removes the segment from the log or renames its files, while preventing
    /// a concurrent replacement of its sidecar.
    public void runExclusively(Runnable removal) {
        endLock.lock();
        try {
            removal.run();
        } finally {
            endLock.unlock();
        }
    }

    /// Returns whether another process has deleted, replaced or shortened the `.log` file. Returns
    /// `false` while the log itself changes the segment's files. Thread-safe; blocks on disk I/O.
    public boolean isFileLost() {
        if (!endLock.tryLock()) {
            return false;
        }
        try {
            int bytes = sizeBytes;
            return context.disk()
                            .status(path)
                            .filter(current -> current.sizeBytes() >= bytes)
                            .filter(current -> fileKey.equals(Optional.of(current.key())))
                            .isEmpty()
                    && !sidecar.isRetired();
        } finally {
            endLock.unlock();
        }
    }

    /// Sets whether space that is preallocated from now on is flushed. The segment must be active.
    public void setSyncPreallocation(boolean synced) {
        preallocator().setSynced(synced);
    }

    /// Returns the size of the next preallocation step, or `defaultBytes` for a recovered segment.
    public int nextStepBytes(int defaultBytes) {
        var current = preallocator;
        return current == null ? defaultBytes : current.stepBytes();
    }

    // Flushing: the writer captures the state, a flush thread syncs it, and the writer applies the
    // result.

    /// Returns whether the batches, the sidecar or the directory entries need a flush.
    public boolean isDirty() {
        return durableBytes < sizeBytes || sidecarDirty || entryDirty;
    }

    /// Returns whether all batches and the directory entries are durable. The sidecar may still
    /// need a flush.
    public boolean isDurable() {
        return durableBytes == sizeBytes && !entryDirty;
    }

    /// Returns the size in bytes of the batches that are not known to be durable.
    public int unflushedBytes() {
        return sizeBytes - durableBytes;
    }

    /// Captures the state for a flush. The result holds a reference, which keeps the files open
    /// until it is released.
    public SegmentFlush beginFlush() {
        if (!tryRetain()) {
            throw new IllegalStateException(
                    "cannot flush a segment that has been released: " + path);
        }
        return new SegmentFlush(
                this,
                index.end(endOffset, sizeBytes),
                index.view(),
                sealed,
                unflushedBytes(),
                sidecarDirty,
                entryDirty);
    }

    /// Returns whether a flush would consist only of a few batches, which the journal can take.
    public boolean canJournalFlush() {
        return !sealed
                && !entryDirty
                && !sidecarDirty
                && unflushedBytes() > 0
                && unflushedBytes() <= maxJournalEntryBytes();
    }

    private int maxJournalEntryBytes() {
        return isJournalBypassed ? 0 : context.maxJournalEntryBytes();
    }

    /// Sets whether small flushes, too, use the segment's own file. Thread-safe.
    public void setJournalBypassed(boolean isBypassed) {
        isJournalBypassed = isBypassed;
    }

    /// Applies a flush that the journal has made durable. Must not be called if the log was
    /// truncated after the flush began.
    public void onJournaled(SegmentFlush part) {
        durableBytes = part.end().position();
        journaled.set(part);
    }

    /// Flushes the batches that are durable only in the journal. Blocks on disk I/O.
    public void flushJournaled() {
        var last = journaled.get();
        if (last != null) {
            last.flushJournaled();
        }
    }

    /// Returns the offset below which the file itself has been flushed. Thread-safe.
    public long flushedEndOffset() {
        var flushed = flushedIndex.get();
        return flushed == null ? baseOffset() : flushed.end().offset();
    }

    /// Returns whether the file itself has been flushed up to `end`. Thread-safe.
    boolean isFlushedTo(SegmentIndex.Entry end) {
        var flushed = flushedIndex.get();
        return end.position() <= (flushed == null ? 0 : flushed.end().position());
    }

    /// Records a successful flush of the file. Thread-safe.
    void onFileFlushed(SegmentFlush part) {
        var next = new IndexSnapshot(part.entries(), part.end());
        flushedIndex.updateAndGet(
                last ->
                        last != null && last.end().position() > next.end().position()
                                ? last
                                : next);
    }

    /// Applies a successful flush of the segment's own files. Must not be called if the log was
    /// truncated after the flush began.
    public void onFlushed(SegmentFlush part) {
        durableBytes = Math.max(durableBytes, part.end().position());
        journaled.set(null);
        onFileFlushed(part);
        entryDirty = false;
        if (part.sealed() == sealed) {
            sidecarDirty = false;
        }
        if (sealed && !isDirty()) {
            runInBackground(mapping::trim);
        }
    }

    // Reference counting: the log holds one reference, as does each reader, flush and background
    // task.

    /// Adds a reference. Returns `false` if the last reference has already been released.
    public boolean tryRetain() {
        for (var count = references.get(); count > 0; count = references.get()) {
            if (references.compareAndSet(count, count + 1)) {
                return true;
            }
        }
        return false;
    }

    /// Releases a reference. After the last one, the files are closed, and deleted if [#retire]
    /// requested it.
    public void release() {
        var remaining = references.decrementAndGet();
        if (remaining < 0) {
            throw new IllegalStateException(
                    "the segment was released more often than it was retained: " + path);
        }
        if (remaining == 0) {
            runInBackground(this::closeFiles);
        }
    }

    /// Releases the log's own reference. Readers that hold a reference can still read the segment.
    ///
    /// @param renamedTo the new path of the `.log` file, if it is to be deleted after the last
    ///   release
    public void retire(Optional<Path> renamedTo) {
        if (!sealed) {
            stopAppends(endOffset);
        }
        renamedTo.ifPresent(
                deletedPath -> {
                    currentPath = deletedPath;
                    deleteOnClose = true;
                });
        context.indexMemory().remove(this);
        sidecar.retire();
        mapping.retire();
        release();
    }

    private void closeFiles() {
        if (!deleteOnClose) {
            mapping.trimRetained();
        }
        file.close();
        sidecar.close();
        if (deleteOnClose) {
            try {
                context.disk().delete(currentPath);
            } catch (LogException _) {
                // Recovery deletes the leftover file.
            }
        }
    }

    /// Returns whether the segment is active and its appends extend the file, so that they outgrow
    /// any mapping. Thread-safe.
    boolean isExtendedByAppends() {
        var current = preallocator;
        return !sealed && current != null && current.allocatedBytes() <= sizeBytes;
    }

    SegmentMapping mapping() {
        return mapping;
    }

    /// Maps the segment up to its current size, in the background.
    void scheduleMapping() {
        runInBackground(mapping::refresh);
    }

    /// Returns the highest position ever written, beyond which the file has only zeros. Constant
    /// once the segment is sealed.
    long writtenBytes() {
        return writtenBytes;
    }

    private void runInBackground(Runnable task) {
        try {
            context.background().execute(task);
        } catch (RejectedExecutionException e) {
            task.run(); // The executor is shutting down.
        }
    }

    private SegmentPreallocator preallocator() {
        var current = preallocator;
        if (current == null) {
            throw new IllegalStateException("not an active segment: " + path);
        }
        return current;
    }

    @Override
    public String toString() {
        return "Segment["
                + path.getFileName()
                + ", end "
                + endOffset
                + ", bytes "
                + sizeBytes
                + "]";
    }
}
