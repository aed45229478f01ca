// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing.core;

import org.jspecify.annotations.Nullable;

/// Decides which node to ask about a partition, when to ask again, and when to give up: for one
/// question, or for a stream that goes on through any number of leaders.
///
/// The caller runs this loop, and reports what became of each try:
///
/// ```
///            ┌──────────────── next(who leads by the image, now) ◀───────────────┐
///            ▼                        │                     │                    │
///    Ask: ask that node           Wait: look again      GiveUp: tell the         │
///            │                    after so long ──▶     sender why               │
///            ├─ it refuses, since it does not lead ──▶ refused(epoch, now) ──────┤
///            ├─ it cannot be reached, or the connection ends ──▶ failed(now) ────┤
///            └─ it serves ──▶ served(), and later perhaps one of the above ──────┘
/// ```
///
/// The rules:
///
/// 1. **An older epoch is not believed.** A refusal names the newest leader epoch that its node
///    knows. An image that is older than that names a leader of the past, and is waited out.
/// 2. **A new leader is asked at once**, the same one again after a pause: 10 ms, then twice as
///    long each time, up to 100 ms.
/// 3. **A node that has the question is left only for a newer leader on another node.** A node that
///    hangs says nothing, not even that it leads no more, so the image is looked at while it is
///    asked. If it answers after all, the caller ignores that.
/// 4. **The sender is told in the end**: after [#LEADER_WAIT_MS] in which nobody served, or after
///    [#SERVED_WAIT_MS] if it is a stream that was served before.
/// 5. **Time in which a node served does not count.** When a leader ends after an hour, the wait
///    for the next begins then. A node also serves while it keeps the question for long, as it does
///    with a read that waits for records. And a leader that was never asked is asked even when the
///    time is over.
///
/// Which refusals mean "ask another node" is known to the caller; every other one is an answer.
/// Times are monotonic milliseconds.
///
/// **Threading:** owned by its caller's turns.
public final class LeaderRetryPolicy {

    /// How long something waits for a leader before its sender hears that there is none: longer
    /// than an election, short enough not to hide that nobody can lead.
    public static final long LEADER_WAIT_MS = 5_000;

    /// How long a stream that was served waits for the next leader.
    public static final long SERVED_WAIT_MS = 30_000;

    /// How often the image is looked at while nobody is asked.
    public static final long POLL_INTERVAL_MS = 5;

    /// How often the image is looked at while a node is asked.
    public static final long LEADER_CHECK_INTERVAL_MS = 200;

    /// A node that kept a question for so long was not just unreachable: connecting takes less.
    private static final long CONNECTED_THRESHOLD_MS = 2_500;

    private static final long MIN_BACKOFF_MS = 10;
    private static final long MAX_BACKOFF_MS = 100;

    /// What to do now.
    public sealed interface Step {

        /// Ask this node, and leave the one that was asked before, if any.
        record Send(Leadership.Leader leader) implements Step {}

        /// Nothing; look again after this time, or when something happened.
        record Wait(long delayMs) implements Step {}

        /// There is nobody to ask.
        ///
        /// @param isDeleted whether the partition is gone; otherwise the time is over
        record GiveUp(boolean isDeleted) implements Step {}
    }

    /// Since when nobody has served.
    private long sinceMs;

    private long waitMs = LEADER_WAIT_MS;

    /// The highest leader epoch that is known of: it never falls.
    private int minEpoch = -1;

    /// The leader that was asked last. It has the question while [#isInFlight].
    private Leadership.@Nullable Leader leader;

    private boolean isInFlight;
    private boolean isServed;
    private long sentAtMs;
    private long notBeforeMs = Long.MIN_VALUE;
    private long backoffMs = MIN_BACKOFF_MS;

    /// Begins to wait.
    public LeaderRetryPolicy(long nowMs) {
        this.sinceMs = nowMs;
    }

    /// The question was answered for good, and another one begins to wait: what is known of leaders
    /// stays, and their pauses too.
    public void restart(long nowMs) {
        isInFlight = false;
        isServed = false;
        sinceMs = nowMs;
    }

    /// What to do now.
    ///
    /// @param leadership who leads by the newest image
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

    /// The node that was asked refused: it does not lead, or not yet, or not any more.
    ///
    /// @param epoch the newest leader epoch that the refusal tells of; -1: none
    public void onRejected(int epoch, long nowMs) {
        minEpoch = Math.max(minEpoch, epoch);
        onFailed(nowMs);
    }

    /// The node that was asked cannot be reached, or its connection ended. Nothing, if none has the
    /// question.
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

    /// The node that was asked serves.
    public void onServed() {
        isServed = true;
        waitMs = SERVED_WAIT_MS;
        backoffMs = MIN_BACKOFF_MS;
    }

    /// The leader that has the question; `null`: none.
    public Leadership.@Nullable Leader inFlightLeader() {
        return isInFlight ? leader : null;
    }

    /// A node that has the question and leads again in a newer epoch knows that itself.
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
