// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.error.LogException;
import dev.weir.replica.core.produce.ProduceOutcome;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Tracks whether a partition's log is rejecting appends for lack of disk space or other resources.
/// Logs once when the rejections start and once when they end, rather than for every retried batch.
///
/// Confined to the partition's mailbox, except that [#wasRecentlyRejected] is thread-safe.
final class AppendRejectionTracker {

    private static final Logger LOG = LoggerFactory.getLogger(AppendRejectionTracker.class);

    /// How long a rejection is reported. It must expire, because only an append can show that there
    /// is space again, and a replica outside the ISR may not get one.
    static final long REJECTION_TTL_MS = 5_000;

    private static final long NEVER = Long.MIN_VALUE;

    private final TopicIdPartition partition;

    /// The monotonic time of the last rejected append, or [#NEVER] if an append has succeeded
    /// since.
    private volatile long lastRejectedMs = NEVER;

    AppendRejectionTracker(TopicIdPartition partition) {
        this.partition = partition;
    }

    /// Records that an append was rejected because of a temporary shortage of resources.
    ///
    /// @return the error for the affected produce requests
    ProduceOutcome onRejected(LogException cause, long nowMs) {
        if (lastRejectedMs == NEVER) {
            LOG.atWarn()
                    .addKeyValue("partition", partition)
                    .log(
                            "Rejecting writes for lack of disk space or other resources; reads"
                                    + " continue: {}",
                            cause.getMessage());
        }
        lastRejectedMs = nowMs;
        return switch (cause) {
            case LogException.DiskFullException full ->
                    new ProduceOutcome.LogDirFull(full.detail());
            default -> new ProduceOutcome.Overloaded("file descriptors or memory");
        };
    }

    /// Records a successful append.
    void onAppended() {
        if (lastRejectedMs != NEVER) {
            lastRejectedMs = NEVER;
            LOG.atInfo().addKeyValue("partition", partition).log("The log accepts writes again");
        }
    }

    /// Returns whether the last append was rejected less than [#REJECTION_TTL_MS] ago.
    boolean wasRecentlyRejected(long nowMs) {
        var since = lastRejectedMs;
        return since != NEVER && nowMs - since < REJECTION_TTL_MS;
    }
}
