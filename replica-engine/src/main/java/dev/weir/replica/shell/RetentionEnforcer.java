// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.LogStartCheckpoint;
import dev.weir.log.PartitionLog;
import dev.weir.log.error.LogException;
import dev.weir.log.retention.RetentionScope;
import dev.weir.replica.core.status.ReplicaStateSnapshot;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// Applies retention to one partition's log. Advances the log start offset, checkpoints it in the
/// background, and then deletes the segments below it, a few at a time. Interrupted work resumes at
/// the next check.
///
/// Not thread-safe: confined to the partition's mailbox. Only the checkpoint is written on another
/// thread.
final class RetentionEnforcer {

    private static final Logger LOG = LoggerFactory.getLogger(RetentionEnforcer.class);

    private final PartitionLog log;
    private final Executor executor;
    private final Consumer<PartitionMailboxMessage> mailbox;
    private boolean isWriting;
    private boolean isCancelled;

    /// A finished checkpoint write whose result has not been applied to the log yet.
    private @Nullable LogStartCheckpoint completedCheckpoint;

    RetentionEnforcer(
            PartitionLog log, Executor executor, Consumer<PartitionMailboxMessage> mailbox) {
        this.log = log;
        this.executor = executor;
        this.mailbox = mailbox;
    }

    /// Returns what retention may delete from the local log. The records below the remote start
    /// have expired. If the log diverges from the remote log, none of its records is uploaded.
    ///
    /// @param usesLocalRetention see [dev.weir.replica.RemoteReader#allowsLocalRetention]
    static RetentionScope scopeOf(ReplicaStateSnapshot state, boolean usesLocalRetention) {
        var remote = state.remote();
        return remote.isEmpty()
                ? RetentionScope.untiered(state.deletedEndOffset())
                : new RetentionScope(
                        usesLocalRetention,
                        Math.max(state.deletedEndOffset(), remote.startOffset()),
                        state.divergesFromRemote() ? 0 : remote.endOffset());
    }

    /// Returns the scope that deletes the most. The time of the next cleanup is computed from it,
    /// because an idle partition is not notified when its verification ends.
    static RetentionScope widestScopeOf(ReplicaStateSnapshot state) {
        return scopeOf(state, true);
    }

    /// Returns whether a checkpoint is being written.
    boolean isRunning() {
        return isWriting;
    }

    void cancel() {
        isCancelled = true;
    }

    /// Advances the log start offset according to the topic's retention settings and requested
    /// deletions.
    ///
    /// @param removableEnd the exclusive limit; records at or above it are always kept
    /// @return whether the log start offset advanced
    boolean advanceLogStart(
            RetentionScope scope, long removableEnd, boolean keepsOpenTransactions, long wallMs) {
        long before = log.logStartOffset();
        long start = log.retentionStartOffset(scope, removableEnd, keepsOpenTransactions, wallMs);
        if (start == before) {
            return false;
        }
        LOG.atInfo()
                .addKeyValue("partition", log.partition())
                .log("Retention is advancing the log start offset from {} to {}", before, start);
        log.advanceLogStart(start);
        return true;
    }

    /// Records that the checkpoint write has finished, successfully or not.
    void onLogStartCheckpointed(LogStartCheckpoint start) {
        isWriting = false;
        completedCheckpoint = start;
    }

    /// Checkpoints the log start offset if necessary, and deletes segments below the checkpointed
    /// offset.
    ///
    /// @throws LogException if the log fails
    void resume() {
        var done = completedCheckpoint;
        completedCheckpoint = null;
        if (done != null) {
            log.complete(done);
        }
        if (isCancelled) {
            return;
        }
        // Repeating a failed write at once would keep a thread busy while the disk is full.
        if (!isWriting && (done == null || !done.hasFailed())) {
            log.beginLogStartCheckpoint().ifPresent(this::write);
        }
        if (log.deleteExpiredSegments()) {
            mailbox.accept(new PartitionMailboxMessage.Clean());
        }
    }

    private void write(LogStartCheckpoint start) {
        isWriting = true;
        executor.execute(
                () -> {
                    start.run();
                    mailbox.accept(new PartitionMailboxMessage.LogStartCheckpointed(start));
                });
    }
}
