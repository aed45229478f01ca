// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.LogException;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.record.RecordBatches;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;

/// One file of batches in offset order, from its base offset on: a head that is appended to, or
/// sealed for good.
///
/// **Invariant:** no byte position is written twice in its life. A sealed segment is never written
/// again; only space that was never written is trimmed from it.
///
/// **Threading:** one writer, the log's. Readers use what is volatile and hold a reference while
/// they use the file.
public final class LogSegment {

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

    // How often somebody found damage, and how many of these are mended.
    private final AtomicInteger corruptionCount = new AtomicInteger();
    private volatile int repairedCount;

    /// Held while it gets another end or other sums, and while its files get other names.
    private final ReentrantLock endLock = new ReentrantLock();

    // What a sealed one consists of; never null once it is sealed.
    private volatile @Nullable IndexSnapshot sealedIndex;

    // Of a head: what the last flush made durable, and what of that is no longer new.
    private volatile @Nullable IndexSnapshot durableIndex;
    private volatile @Nullable IndexSnapshot settledIndex;

    /// What was written, as the index knows it.
    ///
    /// @param entries the beginning and all others
    /// @param end of the batches
    record IndexSnapshot(SegmentIndex.View entries, SegmentIndex.Entry end) {}

    // The writer's own.
    private @Nullable SegmentPreallocator preallocator;
    private long writtenBytes;
    private int flushedBytes;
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
    /// @param path of the batches
    /// @param file the batches
    /// @param sidecar the rest
    public record SegmentFiles(Path path, DiskFile file, SegmentSidecar sidecar) {}

    /// A new, empty head. Nothing of it is durable: neither bytes nor directory entries.
    ///
    /// @param preallocatedBytes zeros that the file holds already and that the space budget counts
    /// @param options how it grows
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
        return segment;
    }

    /// How a head grows.
    ///
    /// @param segmentBytes where it rolls
    /// @param indexIntervalBytes between index entries
    /// @param initialStepBytes next step of prepared space
    /// @param maxStepBytes largest step
    /// @param syncPreallocation whether prepared space is flushed
    public record ActiveOptions(
            int segmentBytes,
            int indexIntervalBytes,
            int initialStepBytes,
            int maxStepBytes,
            boolean syncPreallocation) {}

    /// A segment that recovery accepted: sealed, flushed, its entries durable.
    ///
    /// @param end the end that recovery established
    public static LogSegment recovered(
            SegmentContext context,
            SegmentFiles files,
            SegmentIndex index,
            SegmentIndex.Entry end) {
        var segment = new LogSegment(context, files, index, 0, true);
        segment.sizeBytes = end.position();
        segment.writtenBytes = files.file().sizeBytes();
        segment.flushedBytes = end.position();
        segment.endOffset = end.offset();
        segment.maxTimestampMs = end.maxTimestampMs();
        segment.sealedIndex = new IndexSnapshot(index.view(), end);
        segment.sidecarDirty = false;
        segment.entryDirty = false;
        return segment;
    }

    /// The same of a head that a process left behind: no more is appended to it, and its sidecar
    /// does not say so yet.
    public static LogSegment recoveredActive(
            SegmentContext context,
            SegmentFiles files,
            SegmentIndex index,
            SegmentIndex.Entry end) {
        var segment = recovered(context, files, index, end);
        segment.sidecarDirty = true;
        return segment;
    }

    /// First offset it may hold.
    public long baseOffset() {
        return identity.baseOffset();
    }

    /// Whose it is.
    public SegmentIdentity identity() {
        return identity;
    }

    /// Name of the file of batches when it was made.
    public Path path() {
        return path;
    }

    /// The file of batches; only while a reference is held.
    public DiskFile file() {
        return file;
    }

    /// Its sidecar; only while a reference is held.
    public SegmentSidecar sidecar() {
        return sidecar;
    }

    /// Its index.
    public SegmentIndex index() {
        return index;
    }

    /// What of it was not written just now: the system may have let go of its pages, and what is
    /// read may come from the disk. All of a sealed one; `null` for none of a head.
    @Nullable IndexSnapshot settledIndex() {
        return sealed ? sealedIndex : settledIndex;
    }

    /// Whether any of it was not written just now. *Any thread.*
    public boolean hasSettledData() {
        return settledIndex() != null;
    }

    /// What is durable now is no longer new. *Any thread.*
    public void settle() {
        settledIndex = durableIndex;
    }

    /// Length of its batches in bytes.
    public int sizeBytes() {
        return sizeBytes;
    }

    /// Exclusive end of its offsets.
    public long endOffset() {
        return endOffset;
    }

    /// Largest timestamp of its batches; -1 for none.
    public long maxTimestampMs() {
        return maxTimestampMs;
    }

    /// Whether it takes no more appends.
    public boolean isSealed() {
        return sealed;
    }

    /// Somebody found bytes that are not what was written. *Any thread.*
    public void markCorrupt() {
        corruptionCount.incrementAndGet();
    }

    /// How often damage was found. *Any thread.*
    public int corruptionCount() {
        return corruptionCount.get();
    }

    /// Everything is whole again that had been found by then. *Any thread.*
    ///
    /// @param observedCount from [#corruptionCount], before the look that says so
    public void markRepaired(int observedCount) {
        repairedCount = observedCount;
    }

    /// Whether some of its bytes are known not to be what was written. *Any thread.*
    public boolean isCorrupt() {
        return corruptionCount.get() != repairedCount;
    }

    /// When its first append came, in wall time.
    public long createdMs() {
        return createdMs;
    }

    /// Writes batches behind the end with one gathering write, and publishes them.
    ///
    /// When it throws, nothing is published, and what the file holds behind the end is undefined:
    /// the segment must be sealed.
    ///
    /// @param batches whole batches, stamped, one or more a buffer; positions and limits stay
    /// @param bytes of all of them
    /// @param newEndOffset the segment's end with them
    public void append(ByteBuffer[] batches, int bytes, long newEndOffset) {
        if (sealed) {
            throw new IllegalStateException("append to sealed segment " + path);
        }
        var position = sizeBytes;
        var newSize = Math.addExact(position, bytes);
        var current = preallocator();
        current.beforeWrite(newSize);
        writtenBytes = newSize;
        var sources = new ByteBuffer[batches.length];
        for (var i = 0; i < sources.length; i++) {
            sources[i] = batches[i].duplicate();
        }
        file.write(position, sources);
        var at = position;
        for (var batch : batches) {
            for (var view : RecordBatches.in(batch)) {
                index.add(view, at);
                at += view.sizeBytes();
            }
        }
        maxTimestampMs = index.maxTimestampMs();
        sizeBytes = newSize;
        endOffset = newEndOffset;
        current.afterWrite(bytes, newSize);
    }

    /// Takes no more appends. Space that was never written is trimmed in the background.
    ///
    /// @param end exclusive end of its offsets: where the next segment begins
    public void seal(long end) {
        if (sealed) {
            return;
        }
        sealedIndex = new IndexSnapshot(index.view(), index.end(end, sizeBytes));
        sealed = true;
        endOffset = end;
        sidecarDirty = true;
        preallocator().stop();
        runInBackground(mapping::refreshAndTrim);
    }

    /// Keeps only the batches below a cut, for good, and seals. Durable on return, but for the
    /// batches themselves.
    ///
    /// @param end where the first dropped batch begins, from [SegmentReader#findTruncationPoint]
    public void truncateTo(SegmentIndex.Entry end) {
        if (!sealed) {
            sealedIndex = new IndexSnapshot(index.view(), index.end(endOffset, sizeBytes));
            sealed = true;
            preallocator().stop();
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
        flushedBytes = Math.min(flushedBytes, sizeBytes);
        endOffset = end.offset();
        maxTimestampMs = end.maxTimestampMs();
        runInBackground(mapping::refreshAndTrim);
    }

    /// Makes the sums of its index anew, because a checksum was damaged when they were made.
    /// Durable on return. Waits for the disk. *Any thread.*
    ///
    /// @param part in which the batch is, between two entries
    /// @param copy of the part's batches, whole
    /// @return `false` if it is a head, was cut meanwhile, or has more damage behind the part
    public boolean rebuildChecksums(SegmentRange part, ByteBuffer copy) {
        endLock.lock();
        try {
            var current = sealedIndex;
            if (!sealed
                    || current == null
                    || !SegmentRange.covering(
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

    /// Runs what takes it out of the log and gives its files other names: meanwhile nobody replaces
    /// one of them.
    public void runExclusively(Runnable removal) {
        endLock.lock();
        try {
            removal.run();
        } finally {
            endLock.unlock();
        }
    }

    /// Whether another program has deleted, replaced or shortened the file of batches. Thread-safe;
    /// waits for the disk. Returns `false` while the log itself changes the segment's files.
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

    /// Whether space that is prepared from now on is flushed. Of a head.
    public void setSyncPreallocation(boolean synced) {
        preallocator().setSynced(synced);
    }

    /// The size of the next step of prepared space.
    public int nextStepBytes(int defaultBytes) {
        var current = preallocator;
        return current == null ? defaultBytes : current.stepBytes();
    }

    // Flushing: the writer captures, a flush thread works, the writer takes note.

    /// Whether a flush has something to do here.
    public boolean isDirty() {
        return flushedBytes < sizeBytes || sidecarDirty || entryDirty;
    }

    /// Whether all of its batches are, and its files' names: only its sidecar may have more to say.
    public boolean isDurable() {
        return flushedBytes == sizeBytes && !entryDirty;
    }

    /// Bytes of batches not yet proved durable.
    public int unflushedBytes() {
        return sizeBytes - flushedBytes;
    }

    /// What a flush that begins now covers. Holds a reference: the file is not closed before.
    public SegmentFlush beginFlush() {
        if (!tryRetain()) {
            throw new IllegalStateException("flush of a segment that is gone: " + path);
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

    /// Takes note of a flush that succeeded, unless the log was cut since.
    public void onFlushed(SegmentFlush part) {
        flushedBytes = Math.max(flushedBytes, part.end().position());
        durableIndex = new IndexSnapshot(part.entries(), part.end());
        entryDirty = false;
        if (part.sealed() == sealed) {
            sidecarDirty = false;
        }
        if (sealed && !isDirty()) {
            runInBackground(mapping::trim);
        }
    }

    // References: the log's own one, and one for every reader, flush and background task.

    /// Adds a reference, unless the last one has gone.
    public boolean tryRetain() {
        for (var count = references.get(); count > 0; count = references.get()) {
            if (references.compareAndSet(count, count + 1)) {
                return true;
            }
        }
        return false;
    }

    /// Takes a reference away. After the last one the files are closed, and deleted if doomed.
    public void release() {
        var remaining = references.decrementAndGet();
        if (remaining < 0) {
            throw new IllegalStateException("released more often than retained: " + path);
        }
        if (remaining == 0) {
            runInBackground(this::closeFiles);
        }
    }

    /// Gives up the log's own reference. The bytes stay for readers that hold one.
    ///
    /// @param renamedTo where the file of batches is now, if it is to be deleted in time
    public void retire(Optional<Path> renamedTo) {
        if (!sealed) {
            sealedIndex = new IndexSnapshot(index.view(), index.end(endOffset, sizeBytes));
            sealed = true;
            preallocator().stop();
        }
        renamedTo.ifPresent(
                deletedPath -> {
                    currentPath = deletedPath;
                    deleteOnClose = true;
                });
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
                // The next opening finds it by its name.
            }
        }
    }

    /// What of it is mapped.
    SegmentMapping mapping() {
        return mapping;
    }

    /// Has it mapped as far as it reaches, in the background.
    void scheduleMapping() {
        runInBackground(mapping::refresh);
    }

    /// How far it was ever written: above that lie zeros. Does not change once it is sealed.
    long writtenBytes() {
        return writtenBytes;
    }

    private void runInBackground(Runnable task) {
        try {
            context.background().execute(task);
        } catch (RejectedExecutionException e) {
            task.run(); // The directory is closing: nobody else will.
        }
    }

    private SegmentPreallocator preallocator() {
        var current = preallocator;
        if (current == null) {
            throw new IllegalStateException("not a head: " + path);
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
