// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.core;

import dev.weir.broker.cluster.routing.core.LeaderRetryPolicy;

/// The delivery state of one produce batch that is being forwarded to its partition's leader. Only
/// its [ForwardQueue] changes it. A subclass adds the data. Times are monotonic milliseconds.
public class ForwardedBatch {

    /// The producer id of an idempotent batch, which is stored once however often it is sent;
    /// otherwise -1.
    final long producerId;

    private final long deadlineMs;
    private final long sinceMs;

    boolean isInFlight;
    long sentAtMs;

    /// Whether a newer leader has replaced the one that the latest attempt was sent to.
    boolean isLeaderReplaced;

    /// Whether an attempt may have stored the batch.
    boolean isMaybeStored;

    /// Whether the latest attempt was rejected for a gap in the producer's sequence numbers.
    boolean isRejectedForGap;

    /// Whether the local replica rejected it, so that it precedes the batches forwarded since.
    boolean isReturned;

    /// @param deadlineMs the time by which the producer must get a response
    public ForwardedBatch(long producerId, long deadlineMs, long nowMs) {
        this.producerId = producerId;
        this.deadlineMs = deadlineMs;
        this.sinceMs = nowMs;
    }

    /// Returns whether a failure must be reported as an unknown outcome. A leader that finds a gap
    /// before the batch does not have it, whatever happened to earlier attempts.
    public final boolean mayBeStored() {
        return isMaybeStored && !isRejectedForGap;
    }

    /// Returns whether the wait for the response to the attempt in flight is over.
    public final boolean isOverdue(long nowMs) {
        return nowMs >= deadlineMs
                || (isLeaderReplaced && nowMs - sentAtMs > ForwardQueue.LEADER_TIMEOUT_MS);
    }

    /// Returns whether the wait for a leader is over. A batch that may be stored waits until its
    /// deadline, because only a leader can tell its outcome.
    public final boolean isExpired(long nowMs) {
        return nowMs >= deadlineMs
                || (!isMaybeStored && nowMs - sinceMs >= LeaderRetryPolicy.LEADER_WAIT_MS);
    }
}
