// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.journal;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Gatherers;

/// The write-ahead journal of one data directory, which makes appends to many log segments durable
/// with one flush. [#write] copies the appended batches into the journal file and flushes that
/// file. [#checkpoint] later flushes the segments themselves, and frees their space in the journal.
///
/// A full journal refuses writes instead of waiting for space. The affected logs then flush their
/// own segment files.
///
/// The journal file is created by the first write, and deleted by [#remove] or [#release]. Another
/// process might delete or damage the file. A write therefore counts as durable only if the file is
/// still at its path after the flush, and [#replaceIfLost] discards a damaged file.
///
/// Thread-safe. A write and a checkpoint can run at the same time.
public final class Journal {
    /// The intended interval between calls of [#checkpoint].
    public static final long CHECKPOINT_INTERVAL_MS = 100;

    private static final Logger LOG = LoggerFactory.getLogger(Journal.class);

    /// The checkpoint file is written once in this many rounds, unless space is short.
    private static final int ROUNDS_PER_FILE_WRITE = 10;

    /// The number of entries that are refused before the next attempt to get disk space.
    private static final int ENTRIES_PER_RETRY = 100;

    /// Bounds the threads of a group flush. Later groups find most of their files flushed.
    private static final int MAX_GROUP_SIZE = 1_000;

    private final Disk disk;
    private final Path directory;
    private final JournalConfig config;
    private final int maxSegments;
    private final LongSupplier nonces;
    private final JournalContents contents = new JournalContents();
    private final LongAdder writtenEntries = new LongAdder();
    private final LongAdder refusedEntries = new LongAdder();

    private volatile @Nullable JournalFile file;

    /// The content of the checkpoint file.
    private volatile JournalCheckpoint durableCheckpoint = JournalCheckpoint.EMPTY;

    /// Whether an entry has been refused for lack of space since [#durableCheckpoint] was written.
    private volatile boolean isFull;

    /// Whether entries are refused until a damaged or released journal has been removed.
    private volatile boolean isRetired;

    private final ReentrantLock writeLock = new ReentrantLock();

    @GuardedBy("writeLock")
    private final JournalBypass bypass = new JournalBypass();

    @GuardedBy("writeLock")
    private @Nullable ByteBuffer frameBuffer;

    @GuardedBy("writeLock")
    private boolean isWritable = true;

    @GuardedBy("writeLock")
    private long retryAtRefusedEntries;

    private final ReentrantLock checkpointLock = new ReentrantLock();

    @GuardedBy("checkpointLock")
    private final SegmentFlushPolicy policy;

    @GuardedBy("checkpointLock")
    private int roundsSinceFileWrite;

    @GuardedBy("checkpointLock")
    private long checkpointWrittenBytes;

    /// The tasks of [JournalEntry#storeEpochs] for which [#flushAllSegments] found no space.
    @GuardedBy("checkpointLock")
    private final Queue<Runnable> unstoredEpochs = new ArrayDeque<>();

    /// Totals since the directory was opened, and the current usage.
    ///
    /// @param writes the number of frames, each of which took one flush
    /// @param entries the number of log flushes that they served
    /// @param refusedEntries the number of log flushes that did not fit
    /// @param usedBytes the size of the frames that are needed until their segments are flushed
    public record Statistics(long writes, long entries, long refusedEntries, long usedBytes) {}

    /// Creates the journal of a directory in which [JournalReplay] has run. Performs no I/O.
    ///
    /// @param disk must fail permanently after its first I/O error, because a later flush of a
    ///   segment would prove nothing
    /// @param maxSegments the number of segments that can wait for a flush. Their files stay open.
    public Journal(
            Disk disk, Path directory, JournalConfig config, int maxSegments, LongSupplier nonces) {
        this.disk = disk;
        this.directory = directory;
        this.config = config;
        this.maxSegments = maxSegments;
        this.nonces = nonces;
        this.policy = new SegmentFlushPolicy(config.capacityBytes(), maxSegments);
    }

    /// Makes the new batches of segments durable, normally with one write and one flush. Blocks on
    /// disk I/O.
    ///
    /// @param entries at most one for each segment, of at most [JournalConfig#maxEntryBytes]. The
    ///   segment's files and all its earlier batches must be durable.
    /// @param onDurable receives the index of each entry that has become durable. The others were
    ///   refused. After an I/O error, a flush of their own files reports it.
    public void write(List<JournalEntry> entries, IntConsumer onDurable) {
        boolean wasIntact = !isRetired;
        writeLock.lock();
        try {
            var accepted = new ArrayList<Integer>();
            for (int next = 0; next < entries.size(); ) {
                next = writeFrame(entries, next, accepted);
            }
            writtenEntries.add(accepted.size());
            refusedEntries.add(entries.size() - accepted.size());
            accepted.forEach(onDurable::accept);
        } finally {
            writeLock.unlock();
        }
        if (wasIntact && isRetired) {
            try {
                // The records of earlier frames are now durable nowhere on this disk.
                replaceIfLost();
            } catch (LogException e) {
                LOG.debug("Failed to replace the journal of {}", directory, e);
            }
        }
    }

    /// Writes as many entries as fit in one chunk, beginning with `from`.
    ///
    /// @param accepted receives the indexes of the entries that were written
    /// @return the index of the first entry that is neither written nor refused
    @GuardedBy("writeLock")
    private int writeFrame(List<JournalEntry> entries, int from, List<Integer> accepted) {
        var target = fileWithSpaceFor(entries.get(from));
        if (target == null) {
            return entries.size();
        }
        var frame = emptyFrame(target.remainingBytes());
        var indexes = new ArrayList<Integer>();
        var added = new ArrayList<JournalEntry>();
        int freeSegments = maxSegments - contents.segmentCount();
        int next = from;
        for (; next < entries.size() && sizeOf(entries.get(next)) <= frame.remaining(); next++) {
            var entry = entries.get(next);
            if ((contents.contains(entry.segment()) || freeSegments-- > 0)
                    && tryAdd(entry, frame)) {
                indexes.add(next);
                added.add(entry);
            }
        }
        if (!indexes.isEmpty() && tryAppend(target, frame, added)) {
            accepted.addAll(indexes);
        }
        return next;
    }

    private static int sizeOf(JournalEntry entry) {
        return JournalFrame.ENTRY_HEADER_BYTES + entry.batches().unflushedBytes();
    }

    /// Returns the file, positioned where a frame with this entry fits, or null if it has no space.
    @GuardedBy("writeLock")
    private @Nullable JournalFile fileWithSpaceFor(JournalEntry entry) {
        if (!isWritable || isRetired || refusedEntries.sum() < retryAtRefusedEntries) {
            return null;
        }
        try {
            var current = file;
            if (current == null) {
                // The ID is never 0, so that a block of zeros is not a frame.
                current =
                        JournalFile.create(
                                disk, directory, nonces.getAsLong() | 1, config, durableCheckpoint);
                file = current;
            }
            if (current.remainingBytes() >= JournalFrame.HEADER_BYTES + sizeOf(entry)
                    || current.advanceToFreeChunk(durableCheckpoint.startSequence())) {
                return current;
            }
        } catch (LogException e) {
            LOG.debug("The journal of {} cannot grow", directory, e);
            retryAtRefusedEntries = refusedEntries.sum() + ENTRIES_PER_RETRY;
        }
        isFull = true;
        return null;
    }

    @GuardedBy("writeLock")
    private ByteBuffer emptyFrame(int maxBytes) {
        if (frameBuffer == null) {
            frameBuffer = ByteBuffer.allocateDirect(config.chunkBytes());
        }
        return frameBuffer.clear().limit(maxBytes).position(JournalFrame.HEADER_BYTES);
    }

    private static boolean tryAdd(JournalEntry entry, ByteBuffer frame) {
        int start = frame.position();
        JournalFrame.putEntryHeader(
                frame,
                entry.segment().identity(),
                entry.batches().startPosition(),
                entry.batches().unflushedBytes());
        if (entry.batches().tryCopyBatches(frame)) {
            return true;
        }
        frame.position(start);
        return false;
    }

    @GuardedBy("writeLock")
    private boolean tryAppend(JournalFile target, ByteBuffer frame, List<JournalEntry> entries) {
        try {
            int bytes = target.append(frame, contents.nextSequence());
            if (bytes > 0 && !target.isAt(disk, directory.resolve(JournalFile.NAME))) {
                logLoss(JournalFile.NAME);
                retire();
                return false;
            }
            if (bytes > 0) {
                contents.onFrame(entries, bytes);
                entries.forEach(bypass::onEntry);
            }
            return bytes > 0;
        } catch (LogException e) {
            // The frame may be complete on disk, so its sequence number cannot be used again.
            isWritable = false;
            LOG.warn(
                    "The journal of {} is not used until the node restarts: {}",
                    directory,
                    e.getMessage());
            return false;
        }
    }

    /// Returns whether [#checkpoint] has anything to do, now or later.
    public boolean needsCheckpoint() {
        return durableCheckpoint.startSequence() < contents.nextSequence();
    }

    /// Flushes some of the journaled segments, and frees the frames that are no longer needed. Call
    /// it every [#CHECKPOINT_INTERVAL_MS]. Blocks on disk I/O.
    ///
    /// @throws LogException.DiskFailedException if the disk has failed; nothing is freed then
    public void checkpoint() {
        checkpointLock.lock();
        try {
            var current = file;
            if (current == null) {
                return;
            }
            policy.beginRound(contents);
            while (policy.takeFlush(contents) || (isFull && isOldestFrameAtCheckpoint())) {
                flushOldestSegment();
                if (policy.takeGroupFlush(contents)) {
                    flushSegmentsAsGroup();
                }
            }
            if (++roundsSinceFileWrite >= ROUNDS_PER_FILE_WRITE
                    || isFull
                    || contents.writtenBytes() - checkpointWrittenBytes
                            > config.capacityBytes() / 8) {
                storeNeededFrames(current);
            }
        } catch (LogException.DiskFullException | LogException.ResourcesExhaustedException e) {
            LOG.debug("The checkpoint of the journal of {} is repeated later", directory, e);
        } finally {
            checkpointLock.unlock();
        }
    }

    /// Returns whether writing the checkpoint file would free no frame.
    private boolean isOldestFrameAtCheckpoint() {
        return contents.oldest()
                .filter(oldest -> oldest.firstSequence() <= durableCheckpoint.startSequence())
                .isPresent();
    }

    @GuardedBy("checkpointLock")
    private void flushOldestSegment() {
        contents.beginFlush().flushToLog();
        contents.onFlushed();
    }

    /// Prepares the removal of the journal. An epoch history needs a new file, for which a full
    /// disk may have space only after that removal, so [#replaceIfLost] tries it again.
    @GuardedBy("checkpointLock")
    private void flushAllSegments() {
        while (contents.oldest().isPresent()) {
            var entry = contents.beginFlush();
            entry.batches().flushJournaled();
            unstoredEpochs.add(entry.storeEpochs());
            contents.onFlushed();
        }
        tryStoreEpochs();
    }

    @GuardedBy("checkpointLock")
    private void tryStoreEpochs() {
        try {
            while (!unstoredEpochs.isEmpty()) {
                unstoredEpochs.element().run();
                unstoredEpochs.remove();
            }
        } catch (LogException.DiskFullException | LogException.ResourcesExhaustedException e) {
            LOG.debug("Leader epochs in {} are stored later", directory, e);
        }
    }

    @GuardedBy("checkpointLock")
    private void flushSegmentsAsGroup() {
        contents.latestEntries().stream()
                .<Runnable>map(
                        entry ->
                                () -> {
                                    entry.flushToLog();
                                    contents.onFlushedUpTo(entry);
                                })
                .gather(Gatherers.windowFixed(MAX_GROUP_SIZE))
                .forEach(disk::runSharingFlushes);
    }

    @GuardedBy("checkpointLock")
    private void storeNeededFrames(JournalFile current) {
        roundsSinceFileWrite = 0;
        checkpointWrittenBytes = contents.writtenBytes();
        isFull = false;
        var needed = contents.neededFrames();
        if (!needed.equals(durableCheckpoint)) {
            needed.write(disk, directory, current.id());
            durableCheckpoint = needed;
        }
    }

    /// Checks that a replay would still find the journal's two files. If another process has
    /// deleted, replaced or shortened one, flushes all journaled segments and removes the journal;
    /// the next write creates a new one. Logs flush their own files meanwhile. Call it every few
    /// seconds, because [#write] checks only the file that it writes, and the segments of an idle
    /// journal may not be flushed yet. Blocks on disk I/O.
    ///
    /// @throws LogException.DiskFailedException if the disk has failed
    public void replaceIfLost() {
        checkpointLock.lock();
        try {
            var current = file;
            if (current != null && (isRetired || detectLoss(current))) {
                discard(current);
            }
            tryStoreEpochs();
        } catch (LogException.DiskFullException | LogException.ResourcesExhaustedException e) {
            LOG.debug("The check of the journal of {} is repeated later", directory, e);
        } finally {
            checkpointLock.unlock();
        }
    }

    /// Frees the journal's disk space: flushes all journaled segments and removes its files. A
    /// later write creates a new journal if there is space. Blocks on disk I/O.
    ///
    /// @throws LogException.DiskFailedException if the disk has failed
    public void release() {
        checkpointLock.lock();
        try {
            if (file != null) {
                retire();
                replaceIfLost();
            }
        } finally {
            checkpointLock.unlock();
        }
    }

    @GuardedBy("checkpointLock")
    private boolean detectLoss(JournalFile current) {
        String name;
        if (!current.isAt(disk, directory.resolve(JournalFile.NAME))) {
            name = JournalFile.NAME;
        } else if (!JournalCheckpoint.read(disk, directory, current.id())
                .equals(Optional.of(durableCheckpoint))) {
            name = JournalFile.CHECKPOINT_NAME;
        } else {
            return false;
        }
        logLoss(name);
        retire();
        return true;
    }

    private void logLoss(String name) {
        LOG.error(
                "{} was deleted, replaced or truncated by another process; flushing all segments"
                        + " and starting a new journal. Stop that process: a power loss before this"
                        + " check could have lost acknowledged records",
                directory.resolve(name));
    }

    /// Refuses further entries. Waits for a running write, whose frame would otherwise escape the
    /// flushes of [#discard].
    private void retire() {
        writeLock.lock();
        try {
            isRetired = true;
        } finally {
            writeLock.unlock();
        }
    }

    @GuardedBy("checkpointLock")
    private void discard(JournalFile lost) {
        flushAllSegments();
        JournalFile.remove(disk, directory);
        writeLock.lock();
        try {
            lost.close();
            file = null;
            durableCheckpoint = contents.neededFrames();
            isRetired = false;
        } finally {
            writeLock.unlock();
        }
    }

    public Statistics statistics() {
        return new Statistics(
                contents.nextSequence() - JournalCheckpoint.EMPTY.endSequence(),
                writtenEntries.sum(),
                refusedEntries.sum(),
                contents.neededBytes());
    }

    /// Flushes all journaled segments and removes the journal. Later writes are refused.
    ///
    /// @throws LogException if that fails; the journal is then replayed at the next start
    public void remove() {
        close();
        checkpointLock.lock();
        try {
            flushAllSegments();
            JournalFile.remove(disk, directory);
        } finally {
            checkpointLock.unlock();
        }
    }

    /// Closes the file and leaves it for a replay. Later writes are refused. Idempotent.
    public void close() {
        writeLock.lock();
        try {
            var current = file;
            isWritable = false;
            file = null;
            if (current != null) {
                current.close();
            }
        } finally {
            writeLock.unlock();
        }
    }
}
