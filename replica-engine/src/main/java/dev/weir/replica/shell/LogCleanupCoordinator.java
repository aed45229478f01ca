// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.LogStartCheckpoint;
import dev.weir.log.PartitionLog;
import dev.weir.log.error.LogException;
import dev.weir.log.retention.RetentionScope;

import java.util.OptionalLong;
import java.util.function.Consumer;

/// Applies a topic's `cleanup.policy` to one partition's log by running retention
/// ([RetentionEnforcer]) and compaction ([LogCompactor]).
///
/// Not thread-safe: confined to the partition's mailbox.
final class LogCleanupCoordinator {

    private final RetentionEnforcer retention;
    private final LogCompactor compactor;

    LogCleanupCoordinator(
            PartitionLog log,
            PartitionExecutors threads,
            Consumer<PartitionMailboxMessage> mailbox,
            Consumer<LogException> onCorruption) {
        retention = new RetentionEnforcer(log, threads.blockingIo(), mailbox);
        compactor = new LogCompactor(log, threads.compactionScheduler(), mailbox, onCorruption);
    }

    /// Returns whether a background thread is working on the log's files.
    boolean isRunning() {
        return retention.isRunning() || compactor.isRunning();
    }

    /// Starts retention and compaction if they are due. Must not be called during a truncation.
    ///
    /// @param removableEnd the limit for retention, exclusive
    /// @param keepsOpenTransactions whether retention also stops at the last stable offset
    /// @param committedEnd the limit for compaction, exclusive
    /// @param expiryMs the wall-clock time against which ages are measured; empty if the clock is
    ///   not trusted
    /// @param mayRemoveTombstones whether every replica has the tombstones that are in the log
    /// @param firstCompleteEpoch see [dev.weir.log.compaction.UncertainAborts]
    /// @param reopenedEpoch see [dev.weir.log.compaction.UncertainAborts]
    /// @return whether the log start offset advanced
    boolean maybeStart(
            RetentionScope scope,
            long removableEnd,
            boolean keepsOpenTransactions,
            long committedEnd,
            OptionalLong expiryMs,
            boolean mayRemoveTombstones,
            int firstCompleteEpoch,
            int reopenedEpoch) {
        // At time 0 nothing has expired, but size-based retention still applies.
        var hasAdvanced =
                retention.advanceLogStart(
                        scope, removableEnd, keepsOpenTransactions, expiryMs.orElse(0));
        // Compaction needs a trusted clock, because it removes tombstones by age.
        expiryMs.ifPresent(
                wallMs ->
                        compactor.begin(
                                committedEnd,
                                wallMs,
                                mayRemoveTombstones,
                                firstCompleteEpoch,
                                reopenedEpoch));
        return hasAdvanced;
    }

    /// Records that the write of the log start checkpoint has finished, successfully or not.
    void onLogStartCheckpointed(LogStartCheckpoint start) {
        retention.onLogStartCheckpointed(start);
    }

    /// Records that a compaction step has finished.
    void onCompactionStepDone() {
        compactor.onStepDone();
    }

    /// Records that this log was granted the compaction permit that it was waiting for.
    void onCompactionSlot() {
        compactor.onCompactionSlot();
    }

    /// Releases the compaction permit if no compaction was started with it.
    void releaseUnusedSlot() {
        compactor.releaseUnusedSlot();
    }

    /// Applies the results of finished background work and starts the next steps. Must not be
    /// called during a truncation.
    ///
    /// @throws LogException if the log fails
    void resume() {
        // In this order, because segments can be deleted only once a pass has ended.
        compactor.resume();
        retention.resume();
    }

    /// Cancels running work and prevents new work from starting.
    void cancel() {
        retention.cancel();
        compactor.cancel();
    }
}
