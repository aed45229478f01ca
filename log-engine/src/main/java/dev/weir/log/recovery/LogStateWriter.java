// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import dev.weir.log.epoch.LeaderEpochHistory;
import dev.weir.log.segment.PartitionFiles;

import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/// Writes a log's small files: epoch history, producer snapshots, log start.
///
/// A flush that was begun before a truncation or reset must not bring the older state back, so each
/// write names its generation and older ones are dropped.
///
/// **Threading:** any thread: flushes and the log's writer.
public final class LogStateWriter {

    /// Newest snapshots that are kept. Older ones would only save work at a deep truncation.
    private static final int RETAINED_SNAPSHOTS = 3;

    private final PartitionFiles files;
    private final LongSupplier logStartOffset;
    private final ReentrantLock lock = new ReentrantLock();
    private long generation;
    private LeaderEpochHistory writtenEpochs;

    /// @param writtenEpochs epochs as the file has them
    /// @param logStartOffset where the log begins now
    public LogStateWriter(
            PartitionFiles files, LeaderEpochHistory writtenEpochs, LongSupplier logStartOffset) {
        this.files = files;
        this.writtenEpochs = writtenEpochs;
        this.logStartOffset = logStartOffset;
    }

    /// Producer states at an offset, encoded on the log's turn.
    public static final class ProducerSnapshot {

        private final long offset;
        private final byte[] bytes;

        public ProducerSnapshot(long offset, byte[] bytes) {
            this.offset = offset;
            this.bytes = bytes;
        }

        public long offset() {
            return offset;
        }
    }

    /// Drops all writes of older generations from here on.
    public void beginGeneration(long newGeneration) {
        lock.lock();
        try {
            generation = newGeneration;
        } finally {
            lock.unlock();
        }
    }

    /// Writes the log start down, and before it what is known of producers there. Durable on
    /// return.
    ///
    /// @return `false` if the generation is over: nothing was written
    public boolean writeLogStart(long expectedGeneration, ProducerSnapshot start) {
        lock.lock();
        try {
            if (expectedGeneration != generation) {
                return false;
            }
            files.writeProducerSnapshot(start.offset, start.bytes);
            files.writeLogStart(start.offset);
            return true;
        } finally {
            lock.unlock();
        }
    }

    /// Writes the epochs, if they changed. Durable once the partition's entries are synced.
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

    /// Writes the first epochs of a log, without waiting for the disk.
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

    /// Writes what changed. Durable on return, unless the generation is over.
    public void write(
            long expectedGeneration, LeaderEpochHistory epochs, List<ProducerSnapshot> snapshots) {
        lock.lock();
        try {
            if (expectedGeneration != generation) {
                return;
            }
            if (!epochs.equals(writtenEpochs)) {
                files.writeEpochs(epochs);
                writtenEpochs = epochs;
            }
            for (var snapshot : snapshots) {
                files.writeProducerSnapshot(snapshot.offset, snapshot.bytes);
            }
            if (!snapshots.isEmpty()) {
                files.deleteOldProducerSnapshots(RETAINED_SNAPSHOTS, logStartOffset.getAsLong());
            }
        } finally {
            lock.unlock();
        }
    }
}
