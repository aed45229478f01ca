// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.LogException;
import dev.weir.log.LogStartCheckpoint;
import dev.weir.log.PartitionLog;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.Executor;
import java.util.function.Consumer;

/// What a partition's log loses from its start, in steps: the start rises, it is written down off
/// the turn, and then the files below it go, a few a turn. What is interrupted goes on at the next
/// look.
///
/// **Threading:** the partition's turn; the start is written down on a thread of the directory's.
final class RetentionEnforcer {

    private static final Logger LOG = LoggerFactory.getLogger(RetentionEnforcer.class);

    private final PartitionLog log;
    private final Executor executor;
    private final Consumer<PartitionTask> mailbox;
    private boolean isWriting;
    private boolean isCancelled;

    /// Was written, and the log has not heard of it.
    private @Nullable LogStartCheckpoint completedCheckpoint;

    RetentionEnforcer(PartitionLog log, Executor executor, Consumer<PartitionTask> mailbox) {
        this.log = log;
        this.executor = executor;
        this.mailbox = mailbox;
    }

    /// Whether a thread writes to the log's directory.
    boolean isRunning() {
        return isWriting;
    }

    void cancel() {
        isCancelled = true;
    }

    /// Shows no more of the log than its topic keeps.
    ///
    /// @param deletedEnd exclusive end of what somebody had deleted
    /// @param removableEnd exclusive: what lies above it stays in any case
    /// @return whether the log begins later now
    boolean advanceLogStart(long deletedEnd, long removableEnd, long wallMs) {
        long before = log.logStartOffset();
        long start = log.retentionStartOffset(deletedEnd, removableEnd, wallMs);
        if (start == before) {
            return false;
        }
        LOG.atInfo()
                .addKeyValue("partition", log.partition())
                .log("Retention: records {} to {} go", before, start);
        log.advanceLogStart(start);
        return true;
    }

    /// The start was written down, or not.
    void onLogStartCheckpointed(LogStartCheckpoint start) {
        isWriting = false;
        completedCheckpoint = start;
    }

    /// Removes what lies below the start, as far as that is possible now.
    ///
    /// @throws LogException the log failed
    void resume() {
        var done = completedCheckpoint;
        completedCheckpoint = null;
        if (done != null) {
            log.complete(done);
        }
        if (isCancelled) {
            return;
        }
        if (!isWriting) {
            log.beginLogStartCheckpoint().ifPresent(this::write);
        }
        if (log.deleteExpiredSegments()) {
            mailbox.accept(new PartitionTask.Clean());
        }
    }

    private void write(LogStartCheckpoint start) {
        isWriting = true;
        executor.execute(
                () -> {
                    start.run();
                    mailbox.accept(new PartitionTask.LogStartCheckpointed(start));
                });
    }
}
