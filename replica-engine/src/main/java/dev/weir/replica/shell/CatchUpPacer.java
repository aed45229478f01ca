// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.replica.core.replication.CatchUpPriority;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.throttle.CatchUpThrottle;

import org.jspecify.annotations.Nullable;

/// Decides when a leader may send records to a follower that is catching up, and how many bytes.
///
/// Catch-up traffic is limited by both the leader's outgoing throttle and the follower's incoming
/// throttle. With these limits alone, a follower would never catch up if producers wrote faster
/// than the throttled rate. For every byte that producers append, the leader may therefore send one
/// extra byte unthrottled. For example, with a throttle of 10 MB/s and writes of 30 MB/s, the
/// leader may send 40 MB/s. [#MAX_EXEMPT_BYTES] limits how many unused extra bytes are saved for
/// later.
///
/// Only batches wait for the throttle. Session requests, empty pushes and acknowledgements do not,
/// so throttling causes no timeout.
///
/// Not thread-safe: used only by the partition's tasks, which run one at a time.
final class CatchUpPacer {
    /// The number of appended bytes that are collected for one unthrottled push.
    private static final int MIN_EXEMPT_BYTES = 64 << 10;

    /// Reads end at a batch boundary. This margin lets one push use up a whole grant, instead of
    /// leaving a remainder for a second, tiny push.
    private static final int READ_MARGIN_BYTES = 16 << 10;

    /// The maximum number of unused exempt bytes that are kept when more are appended. It covers a
    /// short pause of the stream, and limits the burst after a long one.
    static final int MAX_EXEMPT_BYTES = 4 * FollowerPushStream.WINDOW_BYTES;

    private final CatchUpThrottle.Share share;

    /// The bytes that may be pushed unthrottled. Negative after a batch that was larger.
    private long exemptBytes;

    private long throttledBytes;

    /// The follower's limit for `throttledBytes`. Zero until its first acknowledgement.
    private long creditBytes;

    /// The permission for one push.
    ///
    /// @param maxBytes the maximum size, which only a single batch may exceed
    /// @param isThrottled whether the push counts toward the limits of both nodes
    record Permit(int maxBytes, boolean isThrottled) {}

    CatchUpPacer(CatchUpThrottle.Share share) {
        this.share = share;
    }

    void onAppended(long bytes) {
        exemptBytes = Math.min(exemptBytes, MAX_EXEMPT_BYTES) + bytes;
    }

    void onAck(ReplicaMessage.Ack ack) {
        creditBytes = ack.creditBytes();
    }

    void setPriority(CatchUpPriority priority) {
        share.setPriority(priority);
    }

    /// Returns the permission for the next push, or `null` if it must wait for an append, an
    /// acknowledgement or a grant.
    @Nullable Permit tryAcquire() {
        if (exemptBytes >= MIN_EXEMPT_BYTES) {
            return new Permit((int) Math.min(exemptBytes, FollowerPushStream.PUSH_BYTES), false);
        }
        // Without credit a grant could not be used, and would be withheld from other sessions.
        if (creditBytes <= throttledBytes) {
            return null;
        }
        share.requestUpTo(1);
        long bytes = Math.min(share.availableBytes(), creditBytes - throttledBytes);
        int maxBytes = FollowerPushStream.PUSH_BYTES;
        return bytes == 0
                ? null
                : new Permit((int) Math.min(bytes, maxBytes) + READ_MARGIN_BYTES, true);
    }

    void onPushed(int bytes, boolean isThrottled) {
        if (isThrottled) {
            throttledBytes += bytes;
            share.spend(bytes);
        } else {
            exemptBytes -= bytes;
        }
    }

    void close() {
        share.close();
    }
}
