// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.LogException;
import dev.weir.log.LogStartCheckpoint;
import dev.weir.log.PartitionLog;

import java.util.OptionalLong;
import java.util.function.Consumer;

/// What a partition's log loses by its topic's `cleanup.policy`: old segments, and records that
/// newer ones replace.
///
/// **Threading:** the partition's turn.
final class LogCleanupCoordinator {

    private final RetentionEnforcer retention;
    private final LogCompactor compactor;

    LogCleanupCoordinator(
            PartitionLog log, PartitionExecutors threads, Consumer<PartitionTask> mailbox) {
        retention = new RetentionEnforcer(log, threads.blockingIo(), mailbox);
        compactor = new LogCompactor(log, threads.compactionScheduler(), mailbox);
    }

    /// Whether another thread works on the log's files.
    boolean isRunning() {
        return retention.isRunning() || compactor.isRunning();
    }

    /// Begins what is due. Not while the log is being cut.
    ///
    /// @param deletedEnd exclusive end of what somebody had deleted
    /// @param removableEnd exclusive end of what may go as a whole
    /// @param committedEnd exclusive end of what may be compacted
    /// @param expiryMs wall time by which things are old; empty: nothing is known to be
    /// @param mayRemoveTombstones whether every replica has the deletions that are in the log
    /// @return whether the log begins later now
    boolean maybeStart(
            long deletedEnd,
            long removableEnd,
            long committedEnd,
            OptionalLong expiryMs,
            boolean mayRemoveTombstones) {
        // At the beginning of time nothing is old, and a log may be too large all the same.
        var hasAdvanced = retention.advanceLogStart(deletedEnd, removableEnd, expiryMs.orElse(0));
        // A pass takes tombstones away by their age.
        expiryMs.ifPresent(wallMs -> compactor.begin(committedEnd, wallMs, mayRemoveTombstones));
        return hasAdvanced;
    }

    /// The log start was written down, or not.
    void onLogStartCheckpointed(LogStartCheckpoint start) {
        retention.onLogStartCheckpointed(start);
    }

    /// A piece of a pass is done.
    void onCompactionStepDone() {
        compactor.onStepDone();
    }

    /// The cleaner, which was busy, has time for this log.
    void onCompactionSlot() {
        compactor.onCompactionSlot();
    }

    /// Everything that was due has begun.
    void releaseUnusedSlot() {
        compactor.releaseUnusedSlot();
    }

    /// Takes what other threads have done, and goes on. Not while the log is being cut.
    ///
    /// @throws LogException the log failed
    void resume() {
        retention.resume();
        compactor.resume();
    }

    /// Begins nothing any more, and ends soon.
    void cancel() {
        retention.cancel();
        compactor.cancel();
    }
}
