// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.AbortedIndex;
import dev.weir.log.producer.ProducerStates;
import dev.weir.log.segment.PartitionFiles;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Writes the metadata files of a partition's log: the leader epoch history, producer snapshots and
/// the log start offset.
///
/// A flush that began before a truncation or reset must not restore the older state. Each write
/// therefore carries the log's generation, which those operations increment, and writes of an older
/// generation are dropped.
///
/// Thread-safe: called by flush threads and by the log's writer.
public final class LogMetadataFileWriter {

    /// The number of recent snapshots to keep. Older ones would only speed up a deep truncation.
    private static final int RETAINED_SNAPSHOTS = 3;

    private static final long CLOSED = -1;

    private final PartitionFiles files;
    private final LongSupplier logStartOffset;
    private final Supplier<AbortedIndex> aborted;
    private final ReentrantLock lock = new ReentrantLock();
    private long generation;
    private volatile LeaderEpochHistory writtenEpochs;

    /// An epoch history whose newest batches may be durable in the journal, without its file.
    ///
    /// @param storedEndOffset a batch boundary below which the file is complete
    private record JournaledEpochs(LeaderEpochHistory epochs, long storedEndOffset) {}

    private final AtomicReference<@Nullable JournaledEpochs> journaled = new AtomicReference<>();

    /// @param writtenEpochs the history that is currently on disk
    /// @param logStartOffset supplies the current log start offset
    /// @param aborted supplies the current aborted index
    public LogMetadataFileWriter(
            PartitionFiles files,
            LeaderEpochHistory writtenEpochs,
            LongSupplier logStartOffset,
            Supplier<AbortedIndex> aborted) {
        this.aborted = aborted;
        this.files = files;
        this.writtenEpochs = writtenEpochs;
        this.logStartOffset = logStartOffset;
    }

    /// The encoded producer state at an offset, captured by the log's writer.
    public static final class ProducerSnapshot {

        private final long offset;
        private final byte[] bytes;

        /// The index whose chunks the bytes refer to; absent if the log has no transactions.
        private final @Nullable AbortedIndex aborted;

        /// Creates the snapshot for a log start offset, which has no aborted transactions.
        public ProducerSnapshot(long offset, byte[] bytes) {
            this(offset, bytes, null);
        }

        /// Captures a state at the log end offset.
        public ProducerSnapshot(long offset, ProducerStates states) {
            this(
                    offset,
                    states.encodeSnapshot(),
                    states.hasTransactions() ? states.aborted() : null);
        }

        private ProducerSnapshot(long offset, byte[] bytes, @Nullable AbortedIndex aborted) {
            this.aborted = aborted;
            this.offset = offset;
            this.bytes = bytes;
        }

        public long offset() {
            return offset;
        }
    }

    /// Starts a new generation. Later writes of older generations are dropped.
    public void beginGeneration(long newGeneration) {
        lock.lock();
        try {
            generation = newGeneration;
        } finally {
            lock.unlock();
        }
    }

    /// Drops all later writes, because another log may use the directory's name.
    public void close() {
        beginGeneration(CLOSED);
    }

    /// Like [#storeJournaledEpochs], for a log that must close even if the disk is full or failed.
    public void tryStoreJournaledEpochs() {
        try {
            storeJournaledEpochs();
        } catch (LogException _) {
            // The recovery point stays below the new epoch, so recovery reads it from the batches.
        }
    }

    /// Records that the batches from `fromOffset` on are about to be offered to the journal. Called
    /// by the log's writer. Does not block.
    ///
    /// @param epochs the history that includes those batches
    public void beforeJournalFlush(LeaderEpochHistory epochs, long fromOffset) {
        var before = journaled.get();
        if (!epochs.equals(before == null ? writtenEpochs : before.epochs())) {
            journaled.set(
                    new JournaledEpochs(
                            epochs, before == null ? fromOffset : before.storedEndOffset()));
        }
    }

    /// Returns the offset below which the history's file covers all durable batches. Does not
    /// block.
    public long storedEpochsEndOffset() {
        var pending = journaled.get();
        return pending == null ? Long.MAX_VALUE : pending.storedEndOffset();
    }

    /// Writes the history of [#beforeJournalFlush], unless it is stored or the log is closed.
    /// Durable on return. After a lack of space or descriptors, the call can be repeated.
    public void storeJournaledEpochs() {
        if (journaled.get() == null) {
            return;
        }
        lock.lock();
        try {
            var pending = journaled.get();
            if (pending != null && generation != CLOSED) {
                // A flush may have written a newer history, and not synced the directory yet.
                var newest =
                        pending.epochs().latestEpoch().orElse(-1)
                                        >= writtenEpochs.latestEpoch().orElse(-1)
                                ? pending.epochs()
                                : writtenEpochs;
                files.writeEpochs(newest);
                writtenEpochs = newest;
                journaled.compareAndSet(pending, null);
            }
        } catch (LogException.MissingFileException _) {
            // Another process has deleted the directory. Restoring the log writes the history.
        } finally {
            lock.unlock();
        }
    }

    /// Writes the producer snapshot at the new log start offset, and then that offset. Durable on
    /// return.
    ///
    /// @return `false`, without writing anything, if the generation has ended
    public boolean writeLogStart(long expectedGeneration, ProducerSnapshot start) {
        lock.lock();
        try {
            if (expectedGeneration != generation) {
                return false;
            }
            // Recovery does not read the epochs of segments below the log start offset.
            storeJournaledEpochs();
            files.writeProducerSnapshot(start.offset, start.bytes);
            files.writeLogStart(start.offset);
            return true;
        } finally {
            lock.unlock();
        }
    }

    /// Writes the epoch history if it has changed. Durable once the partition's directory is
    /// synced.
    public void writeEpochs(long expectedGeneration, LeaderEpochHistory epochs) {
        lock.lock();
        try {
            if (expectedGeneration == generation && !epochs.equals(writtenEpochs)) {
                files.writeEpochsUnsynced(epochs);
                writtenEpochs = epochs;
            }
        } finally {
            lock.unlock();
        }
    }

    /// Writes the initial epoch history of a new log, without flushing it.
    public void writeFirstEpochs(long expectedGeneration, LeaderEpochHistory epochs) {
        lock.lock();
        try {
            if (expectedGeneration == generation && !epochs.equals(writtenEpochs)) {
                files.writeFirstEpochs(epochs);
                writtenEpochs = epochs;
            }
        } finally {
            lock.unlock();
        }
    }

    /// Returns whether [#storeAbortedChunks] has anything to do. Does not block.
    public boolean hasUnstoredAbortedChunks() {
        var chunks = aborted.get().chunks();
        return !chunks.isEmpty() && !chunks.getLast().isStored();
    }

    /// Moves the full chunks of the aborted index from the heap to files, if there are any.
    public void storeAbortedChunks(long expectedGeneration) {
        if (!hasUnstoredAbortedChunks()) {
            return;
        }
        lock.lock();
        try {
            if (expectedGeneration == generation) {
                new AbortedChunkFiles(files).storeIfPossible(aborted.get());
            }
        } finally {
            lock.unlock();
        }
    }

    /// Writes the epoch history, if it has changed, and the snapshots, and deletes old snapshots.
    /// The writes are durable on return. Does nothing if the generation has ended.
    public void write(
            long expectedGeneration, LeaderEpochHistory epochs, List<ProducerSnapshot> snapshots) {
        lock.lock();
        try {
            if (expectedGeneration != generation) {
                return;
            }
            if (!epochs.equals(writtenEpochs) || journaled.get() != null) {
                files.writeEpochs(epochs);
                writtenEpochs = epochs;
                journaled.set(null);
            }
            for (var snapshot : snapshots) {
                if (snapshot.aborted != null) {
                    new AbortedChunkFiles(files).store(snapshot.aborted);
                }
                files.writeProducerSnapshot(snapshot.offset, snapshot.bytes);
            }
            if (!snapshots.isEmpty()) {
                files.deleteOldProducerSnapshots(RETAINED_SNAPSHOTS, logStartOffset.getAsLong());
                var newest = snapshots.getLast().aborted;
                if (newest != null) {
                    new AbortedChunkFiles(files).deleteExcept(newest, aborted.get());
                }
            }
        } finally {
            lock.unlock();
        }
    }
}
