// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.client.TopicPartition;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// The migration progress of one partition. It is updated by the partition's copier thread and may
/// be read by any thread.
final class PartitionCopyProgress {

    /// The value of [#nextOffset] while the target's end offset is not known.
    static final long UNKNOWN = -1;

    /// How long a topic must be missing to count as deleted. A broker that has just started may
    /// briefly report its topics as unknown.
    private static final long DELETED_AFTER_NS = TimeUnit.SECONDS.toNanos(30);

    private static final long BACKOFF_NS = TimeUnit.SECONDS.toNanos(1);

    final TopicPartition partition;

    /// The exclusive end offset of the copy in the target.
    volatile long nextOffset = UNKNOWN;

    /// The number of source offsets, with or without a record, that are not copied yet.
    private volatile long lag = Long.MAX_VALUE;

    /// The monotonic time since which there has been nothing to copy, or 0 if the partition is not
    /// idle.
    private volatile long quietSinceNs;

    /// A human-readable reason why copying is blocked, or `null`.
    private volatile @Nullable String blocker;

    /// Whether the topic was deleted from the source. The copy is then left unchanged.
    private volatile boolean isDeleted;

    private final AtomicLong copiedBytes = new AtomicLong();

    /// The number of offsets after the start of the copy that the source deleted before they were
    /// copied.
    private final AtomicLong missedOffsets = new AtomicLong();

    // Accessed only by the copier thread.
    private long missingSinceNs;
    private long backoffUntilNs;

    PartitionCopyProgress(TopicPartition partition) {
        this.partition = partition;
    }

    long copiedBytes() {
        return copiedBytes.get();
    }

    long missedOffsets() {
        return missedOffsets.get();
    }

    void onMissed(long offsets) {
        missedOffsets.addAndGet(offsets);
    }

    /// Returns the number of records left to copy, or 0 if it is unknown.
    long lag() {
        return lag == Long.MAX_VALUE || isDeleted ? 0 : lag;
    }

    @Nullable String blocker() {
        return blocker;
    }

    boolean isDeleted() {
        return isDeleted;
    }

    /// Records a successful fetch.
    ///
    /// @param bytes the number of bytes copied
    /// @param remaining the number of records still to copy
    void onFetched(long bytes, long remaining) {
        copiedBytes.addAndGet(bytes);
        lag = remaining;
        blocker = null;
        missingSinceNs = 0;
        if (bytes > 0 || remaining > 0) {
            quietSinceNs = 0;
        } else if (quietSinceNs == 0) {
            quietSinceNs = System.nanoTime() | 1;
        }
    }

    /// Marks the partition as blocked and delays the next attempt by one second.
    void backOff(String reason) {
        quietSinceNs = 0;
        blocker = reason;
        backoffUntilNs = System.nanoTime() + BACKOFF_NS;
    }

    /// Records that the source reported the topic as unknown. After [#DELETED_AFTER_NS], it counts
    /// as deleted.
    void onTopicMissing(String reason) {
        backOff(reason);
        long nowNs = System.nanoTime();
        if (missingSinceNs == 0) {
            missingSinceNs = nowNs | 1;
        }
        isDeleted = nowNs - missingSinceNs > DELETED_AFTER_NS;
    }

    /// Returns whether the copier should skip the partition for now.
    boolean isBackingOff() {
        return isDeleted || (backoffUntilNs != 0 && System.nanoTime() - backoffUntilNs < 0);
    }

    /// Returns whether there has been nothing to copy for at least `durationNs`.
    boolean isQuiet(long nowNs, long durationNs) {
        long since = quietSinceNs;
        return isDeleted || (since != 0 && nowNs - since >= durationNs);
    }
}
