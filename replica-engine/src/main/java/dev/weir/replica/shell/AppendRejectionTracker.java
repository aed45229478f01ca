// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogException;
import dev.weir.replica.core.ProduceOutcome;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Whether a partition's log takes more records. Said when it begins to refuse them and when that
/// is over, not for each batch that is sent again and again.
///
/// **Threading:** the partition's turn; [#wasRecentlyRejected] any thread.
final class AppendRejectionTracker {

    private static final Logger LOG = LoggerFactory.getLogger(AppendRejectionTracker.class);

    /// How long a refusal counts. Nobody can tell that a disk has room for a log but by an append,
    /// and none may come to a replica that nobody waits for.
    static final long REJECTION_TTL_MS = 5_000;

    private static final long NEVER = Long.MIN_VALUE;

    private final TopicIdPartition partition;

    /// When an append was refused last, monotonic; [#NEVER] since one was not.
    private volatile long lastRejectedMs = NEVER;

    AppendRejectionTracker(TopicIdPartition partition) {
        this.partition = partition;
    }

    /// An append was refused for want of something that may be there later.
    ///
    /// @return what is missing, for those who sent something
    ProduceOutcome onRejected(LogException cause, long nowMs) {
        if (lastRejectedMs == NEVER) {
            LOG.atWarn()
                    .addKeyValue("partition", partition)
                    .log("No room for records; reads go on: {}", cause.getMessage());
        }
        lastRejectedMs = nowMs;
        return switch (cause) {
            case LogException.DiskFullException full ->
                    new ProduceOutcome.LogDirFull(full.detail());
            default -> new ProduceOutcome.Overloaded("file descriptors or memory");
        };
    }

    /// An append was not refused.
    void onAppended() {
        if (lastRejectedMs != NEVER) {
            lastRejectedMs = NEVER;
            LOG.atInfo().addKeyValue("partition", partition).log("There is room for records again");
        }
    }

    /// Whether the last append was refused, and that is not long ago.
    boolean wasRecentlyRejected(long nowMs) {
        var since = lastRejectedMs;
        return since != NEVER && nowMs - since < REJECTION_TTL_MS;
    }
}
