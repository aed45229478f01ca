// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing.core;

import org.jspecify.annotations.Nullable;

/// Decides which node a forwarded request is sent to, when to retry it, and when to give up. An
/// instance serves one request, or one stream across any number of leader changes.
///
/// The caller runs this loop and reports the outcome of each attempt:
///
/// ```
///   next(leadership, now)
///     ├─ Wait:   call next() again after the delay
///     ├─ GiveUp: return an error to the client
///     └─ Send:   send to that node, report the outcome, call next() again
///          ├─ it is not the leader:                  onRejected(epoch, now)
///          ├─ it is unreachable, or the call breaks: onFailed(now)
///          └─ it serves the request:                 onServed(), perhaps later one of the above
/// ```
///
/// The policy:
///
/// 1. **Stale epochs are ignored.** A rejection carries the latest leader epoch known to the
///    rejecting node. Nothing is sent until the local metadata has reached that epoch.
/// 2. **A new leader is tried immediately.** The same leader is retried after a backoff that starts
///    at 10 ms and doubles up to 100 ms.
/// 3. **An attempt in flight is abandoned only for a newer leader on another node.** A hung node
///    cannot report that it lost leadership, so the metadata is polled during the attempt. The
///    caller ignores a late response.
/// 4. **The wait is bounded.** The request fails after [#LEADER_WAIT_MS] without being served, or
///    after [#SERVED_WAIT_MS] for a stream that was served before.
/// 5. **Time spent being served does not count.** The wait for the next leader starts when the
///    previous one fails. A node that holds a request for a long time, such as a long-polling
///    fetch, also counts as serving it. A leader that has not been tried yet is tried even after
///    the timeout.
///
/// The caller decides which errors are leadership errors; all others are final. Times are monotonic
/// milliseconds.
///
/// Not thread-safe.
public final class LeaderRetryPolicy {

    /// How long a request waits for a leader before it fails: longer than an election, but short
    /// enough not to hide an offline partition.
    public static final long LEADER_WAIT_MS = 5_000;

    /// How long a stream that has already been served waits for the next leader.
    public static final long SERVED_WAIT_MS = 30_000;

    /// The interval between metadata checks while no attempt is in flight.
    public static final long POLL_INTERVAL_MS = 5;

    /// The interval between metadata checks while an attempt is in flight.
    public static final long LEADER_CHECK_INTERVAL_MS = 200;

    /// An attempt that lasted this long must have reached its node, because connecting takes less
    /// time.
    private static final long CONNECTED_THRESHOLD_MS = 2_500;

    private static final long MIN_BACKOFF_MS = 10;
    private static final long MAX_BACKOFF_MS = 100;

    /// The caller's next action.
    public sealed interface Step {

        /// Send to `leader`, abandoning any attempt in flight.
        record Send(Leadership.Leader leader) implements Step {}

        /// Call [LeaderRetryPolicy#next] again after `delayMs`, or earlier if an event occurs.
        record Wait(long delayMs) implements Step {}

        /// Fail the request.
        ///
        /// @param isDeleted true if the partition was deleted, false if the wait timed out
        record GiveUp(boolean isDeleted) implements Step {}
    }

    /// The start of the current wait for a leader.
    private long sinceMs;

    private long waitMs = LEADER_WAIT_MS;

    /// The highest leader epoch seen so far. It never decreases.
    private int minEpoch = -1;

    /// The target of the latest attempt, which is still in progress while [#isInFlight].
    private Leadership.@Nullable Leader leader;

    private boolean isInFlight;
    private boolean isServed;
    private long sentAtMs;
    private long notBeforeMs = Long.MIN_VALUE;
    private long backoffMs = MIN_BACKOFF_MS;

    /// Creates a policy whose wait starts at `nowMs`.
    public LeaderRetryPolicy(long nowMs) {
        this.sinceMs = nowMs;
    }

    /// Restarts the wait for a leader. Keeps the known leader epoch and the backoff.
    public void restart(long nowMs) {
        isInFlight = false;
        isServed = false;
        sinceMs = nowMs;
    }

    /// Returns the caller's next action.
    ///
    /// @param leadership the partition's leader in the latest metadata image
    public Step next(Leadership leadership, long nowMs) {
        if (leadership instanceof Leadership.Deleted) {
            return new Step.GiveUp(true);
        }
        var current =
                leadership instanceof Leadership.Leader known && known.epoch() >= minEpoch
                        ? known
                        : null;
        if (current != null && isNew(current)) {
            onFailed(nowMs);
            backoffMs = MIN_BACKOFF_MS;
            return send(current, nowMs);
        }
        if (isInFlight) {
            return new Step.Wait(LEADER_CHECK_INTERVAL_MS);
        }
        if (nowMs - sinceMs >= waitMs) {
            return new Step.GiveUp(false);
        }
        return current != null && nowMs >= notBeforeMs
                ? send(current, nowMs)
                : new Step.Wait(POLL_INTERVAL_MS);
    }

    /// Reports that the node rejected the attempt because it is not currently the leader.
    ///
    /// @param epoch the leader epoch in the rejection, or -1 if there is none
    public void onRejected(int epoch, long nowMs) {
        minEpoch = Math.max(minEpoch, epoch);
        onFailed(nowMs);
    }

    /// Reports that the node is unreachable or that its connection ended. Does nothing if no
    /// attempt is in flight.
    public void onFailed(long nowMs) {
        if (!isInFlight) {
            return;
        }
        isInFlight = false;
        if (isServed || nowMs - sentAtMs >= CONNECTED_THRESHOLD_MS) {
            sinceMs = nowMs;
        }
        isServed = false;
        notBeforeMs = nowMs + backoffMs;
        backoffMs = Math.min(MAX_BACKOFF_MS, backoffMs * 2);
    }

    /// Reports that the node is serving the request.
    public void onServed() {
        isServed = true;
        waitMs = SERVED_WAIT_MS;
        backoffMs = MIN_BACKOFF_MS;
    }

    /// Returns whether `current` needs a new attempt. A node that is reelected while it holds the
    /// request handles the new epoch itself.
    private boolean isNew(Leadership.Leader current) {
        var last = leader;
        return last == null
                || (current.epoch() > last.epoch()
                        && !(isInFlight && current.nodeId() == last.nodeId()));
    }

    private Step send(Leadership.Leader current, long nowMs) {
        leader = current;
        minEpoch = current.epoch();
        isInFlight = true;
        sentAtMs = nowMs;
        return new Step.Send(current);
    }
}
