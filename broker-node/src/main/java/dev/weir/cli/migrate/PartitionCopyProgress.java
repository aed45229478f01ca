// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.client.TopicPartition;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// How far the copy of a partition has come. Written by its copier, read by any thread.
final class PartitionCopyProgress {

    /// The copy's end is not known.
    static final long UNKNOWN = -1;

    /// A broker that has just started does not know its topics for a moment.
    private static final long DELETED_AFTER_NS = TimeUnit.SECONDS.toNanos(30);

    private static final long BACKOFF_NS = TimeUnit.SECONDS.toNanos(1);

    final TopicPartition partition;

    /// Where the copy ends, exclusive.
    volatile long nextOffset = UNKNOWN;

    /// Records, or offsets without one, that are in the source and not in the copy.
    private volatile long lag = Long.MAX_VALUE;

    /// Since when there was nothing more to copy, monotonic; 0: there was.
    private volatile long quietSinceNs;

    /// Why it does not go on now, for people.
    private volatile @Nullable String blocker;

    /// The topic was deleted there; the copy stays as it is.
    private volatile boolean isDeleted;

    private final AtomicLong copiedBytes = new AtomicLong();

    // Its copier's own.
    private long missingSinceNs;
    private long backoffUntilNs;

    PartitionCopyProgress(TopicPartition partition) {
        this.partition = partition;
    }

    long copiedBytes() {
        return copiedBytes.get();
    }

    /// Records that are left to copy; 0 while that is not known.
    long lag() {
        return lag == Long.MAX_VALUE || isDeleted ? 0 : lag;
    }

    @Nullable String blocker() {
        return blocker;
    }

    boolean isDeleted() {
        return isDeleted;
    }

    /// The copier got an answer.
    ///
    /// @param bytes that it copied
    /// @param remaining records that are there and not here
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

    /// It cannot go on at present, and is tried again in a second.
    void backOff(String reason) {
        quietSinceNs = 0;
        blocker = reason;
        backoffUntilNs = System.nanoTime() + BACKOFF_NS;
    }

    /// There was no such topic. After a while that is believed.
    void onTopicMissing(String reason) {
        backOff(reason);
        long nowNs = System.nanoTime();
        if (missingSinceNs == 0) {
            missingSinceNs = nowNs | 1;
        }
        isDeleted = nowNs - missingSinceNs > DELETED_AFTER_NS;
    }

    /// Whether the copier is to leave it alone now.
    boolean isBackingOff() {
        return isDeleted || (backoffUntilNs != 0 && System.nanoTime() - backoffUntilNs < 0);
    }

    /// Whether there has been nothing to copy for so long.
    boolean isQuiet(long nowNs, long durationNs) {
        long since = quietSinceNs;
        return isDeleted || (since != 0 && nowNs - since >= durationNs);
    }
}
