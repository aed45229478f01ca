// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.producer.ProducerStates;
import dev.weir.log.recovery.LogMetadataFileWriter;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/// Holds a partition log's start offset, the start offset that is checkpointed on disk, and the
/// producer state at the start offset.
///
/// The start offset advances in memory first ([#advanceTo]) and is then checkpointed
/// ([#beginCheckpoint], [#completeCheckpoint]). Segments are deleted only below the checkpointed
/// offset. After a crash the log therefore begins either at its old start, or at the new start with
/// files below it that are never read and that the next recovery deletes. The only other change is
/// a reset, for which [SegmentedLog] writes the checkpoint itself.
///
/// Not thread-safe: used only by the log's writer, except where a method says otherwise. A
/// [LogStartCheckpoint] runs on another thread.
final class LogStartState {

    /// A state with up to this many producers is not worth shrinking.
    private static final int FEW_PRODUCERS = 16;

    private final LogWritabilityState lifecycle;
    private volatile long offset;
    private volatile long checkpointedOffset;

    /// The producer state at the start offset, which is replaced but never modified. It is that of
    /// an empty log unless a reset supplied it or the start offset has advanced.
    private final AtomicReference<ProducerStates> startProducers;

    /// @param offset the start offset that recovery found
    /// @param producers the producer state at that offset
    LogStartState(LogWritabilityState lifecycle, long offset, ProducerStates producers) {
        this.lifecycle = lifecycle;
        this.offset = offset;
        this.checkpointedOffset = offset;
        this.startProducers = new AtomicReference<>(producers.copy());
    }

    /// Returns the first offset that readers may see. Thread-safe.
    long offset() {
        return offset;
    }

    /// Returns whether the start offset is not durable yet. Thread-safe.
    boolean needsCheckpoint() {
        return offset > checkpointedOffset;
    }

    /// Returns the start offset that is durable on disk, which is at most [#offset]. Files below it
    /// may be deleted.
    long checkpointedOffset() {
        return checkpointedOffset;
    }

    /// Returns the producer state at the start offset. The caller must not modify it.
    ProducerStates producers() {
        return Objects.requireNonNull(startProducers.get());
    }

    /// Encodes the producer state at the start offset.
    byte[] producerSnapshot() {
        return producers().encodeSnapshot();
    }

    /// Removes the producers that `current` no longer has from the state at the start offset, which
    /// would otherwise keep their memory. Thread-safe.
    void retainProducers(ProducerStates current) {
        var before = producers();
        if (before.size() > FEW_PRODUCERS) {
            startProducers.compareAndSet(before, before.retainedIn(current));
        }
    }

    /// Advances the start offset in memory. Does nothing if it is already at or above `newOffset`.
    ///
    /// @param endOffset the log end offset, which `newOffset` must not exceed
    /// @param producers the producer state at the log end
    void advanceTo(long newOffset, long endOffset, ProducerStates producers) {
        if (newOffset > endOffset) {
            throw new IllegalArgumentException(
                    "the new log start offset "
                            + newOffset
                            + " is above the log end offset "
                            + endOffset);
        }
        if (newOffset > offset) {
            offset = newOffset;
            startProducers.set(producers.snapshotAt(newOffset));
        }
    }

    /// Returns a task that checkpoints the start offset, or empty if the checkpoint is current or
    /// the log is not writable. Performs no I/O.
    ///
    /// @param generation the log's generation; the task writes nothing once that has ended
    Optional<LogStartCheckpoint> beginCheckpoint(
            LogMetadataFileWriter stateFiles, long generation) {
        return lifecycle.isWritable() && needsCheckpoint()
                ? Optional.of(
                        new LogStartCheckpoint(
                                stateFiles,
                                generation,
                                new LogMetadataFileWriter.ProducerSnapshot(
                                        offset, producerSnapshot())))
                : Optional.empty();
    }

    /// Applies the result of a checkpoint task that has run.
    ///
    /// @return the checkpointed start offset
    long completeCheckpoint(LogStartCheckpoint checkpoint) {
        var failure = checkpoint.failure();
        if (failure != null && !lifecycle.isClosed() && !LogWritabilityState.isRetriable(failure)) {
            throw lifecycle.fail(failure);
        }
        // A reset checkpoints its own start offset and supersedes checkpoints begun before it.
        if (checkpoint.isWritten() && checkpoint.offset() <= offset) {
            checkpointedOffset = Math.max(checkpointedOffset, checkpoint.offset());
        }
        return checkpointedOffset;
    }

    /// Replaces the producer state at the start of the log, before a reset writes it to disk.
    void beginReset(ProducerStates newProducers) {
        startProducers.set(newProducers.copy());
    }

    /// Publishes the start offset that a reset has made durable.
    void completeReset(long newOffset) {
        offset = newOffset;
        checkpointedOffset = newOffset;
    }
}
