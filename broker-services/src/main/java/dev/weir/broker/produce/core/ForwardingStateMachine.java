// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import dev.weir.broker.produce.core.ForwardEffect.Failure;
import dev.weir.broker.produce.core.ForwardEffect.Timer;
import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.replica.core.ProduceReceipt;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Decides when and where to send one produce session's forwarded batches, retrying them across
/// leader changes. [ForwardQueue] defines the ordering rules.
///
/// A batch that was rejected because the node is not the leader is resent once the metadata is at
/// least as new as the rejection. A batch with an unknown outcome is resent only if it is
/// idempotent, so that the leader can deduplicate it.
///
/// Each event method returns the effects to execute, in order. Every batch ends with exactly one
/// final effect. Not thread-safe.
///
/// @param <P> the type that identifies a partition
/// @param <T> the caller's request type
public final class ForwardingStateMachine<P, T> {

    /// How long to wait for a response from a leader once the metadata shows a newer one.
    static final long LEADER_TIMEOUT_MS = 300;

    private final ForwardQueues<P, T> queues = new ForwardQueues<>();

    /// The batches that are waiting for a response, by request id.
    private final Map<Long, ForwardedBatch<P, T>> inFlight = new HashMap<>();

    private final Set<Timer> timers = EnumSet.noneOf(Timer.class);
    private List<ForwardEffect<P, T>> effects = new ArrayList<>();
    private long lastRequestId;
    private boolean isStopping;
    private boolean isClosed;

    /// The effect of a leader's rejection on a forwarded batch.
    public enum RejectionKind {
        /// Nothing was stored, because the node is not currently the leader.
        NOT_LEADER,
        /// Nothing was stored, because of a gap in the producer's sequence numbers.
        GAP,
        /// The batch may or may not have been stored.
        UNKNOWN,
        /// Nothing was stored, and the batch is not retried.
        FINAL
    }

    /// Queues a batch for forwarding, behind the earlier ones.
    public List<ForwardEffect<P, T>> onBatch(
            ForwardedBatch<P, T> batch, ForwardingContext<P> context) {
        if (isClosed) {
            effects.add(new ForwardEffect.Dropped<>(batch));
        } else {
            queues.add(batch);
        }
        return advance(context);
    }

    /// Resumes sending, because a stream has capacity again or no batch remains at the local
    /// replica.
    public List<ForwardEffect<P, T>> onReady(ForwardingContext<P> context) {
        return advance(context);
    }

    // ------------------------------------------------------------------ send results

    /// Reports that the batch was sent.
    public List<ForwardEffect<P, T>> onSent(
            ForwardEffect.Send<P, T> send, ForwardingContext<P> context) {
        var batch = send.batch();
        var queue = queueOf(batch);
        batch.requestId = send.requestId();
        batch.nodeId = send.leader().nodeId();
        inFlight.put(batch.requestId, batch);
        queue.onSent(batch, context.nowMs());
        sendNext(queue, context);
        return drainEffects();
    }

    /// Reports that the stream cannot take the batch now. [#onReady] follows when it can.
    public List<ForwardEffect<P, T>> onHeld(ForwardEffect.Send<P, T> send) {
        var queue = queueOf(send.batch());
        queue.isSending = false;
        scheduleIf(queue.isWaiting(), Timer.POLL);
        return drainEffects();
    }

    /// Reports that the leader is unreachable.
    public List<ForwardEffect<P, T>> onUnreachable(
            ForwardEffect.Send<P, T> send, ForwardingContext<P> context) {
        queueOf(send.batch()).onConnectionFailed(context.nowMs());
        return onHeld(send);
    }

    // ------------------------------------------------------------------ leader responses

    /// Reports that a leader has stored a batch.
    public List<ForwardEffect<P, T>> onStored(
            long requestId, ProduceReceipt receipt, ForwardingContext<P> context) {
        var batch = inFlight.get(requestId);
        if (batch != null) {
            var queue = removeInFlight(batch);
            queue.confirmLeader();
            queue.complete(batch);
            effects.add(new ForwardEffect.Stored<>(batch, receipt));
        }
        return advance(context);
    }

    /// Reports that a leader has rejected a batch.
    ///
    /// @param epoch the latest leader epoch in the rejection, or -1 if there is none
    public List<ForwardEffect<P, T>> onRejected(
            long requestId, RejectionKind rejection, int epoch, ForwardingContext<P> context) {
        var batch = inFlight.get(requestId);
        if (batch != null) {
            handleRejection(batch, rejection, epoch, context.nowMs());
        }
        return advance(context);
    }

    private void handleRejection(
            ForwardedBatch<P, T> batch, RejectionKind rejection, int epoch, long nowMs) {
        var queue = removeInFlight(batch);
        batch.isRejectedForGap = rejection == RejectionKind.GAP;
        if (rejection == RejectionKind.UNKNOWN) {
            handleUnknownOutcome(queue, batch, epoch, nowMs);
        } else if (rejection == RejectionKind.NOT_LEADER
                || (rejection == RejectionKind.GAP && queue.hasEarlierBatchOfProducer(batch))) {
            queue.requeue(batch, epoch, nowMs);
        } else {
            queue.confirmLeader();
            fail(queue, batch, Failure.LEADER_ERROR);
        }
    }

    /// Returns the request with this id, or null if it is no longer in flight.
    public @Nullable T inFlightRequest(long requestId) {
        var batch = inFlight.get(requestId);
        return batch == null ? null : batch.request();
    }

    /// Returns whether any batch is waiting for a response from a node.
    public boolean hasInFlight(int nodeId) {
        return inFlight.values().stream().anyMatch(batch -> batch.nodeId == nodeId);
    }

    /// Reports that the stream to a node has ended, so the outcome of its in-flight batches is
    /// unknown.
    public List<ForwardEffect<P, T>> onStreamEnded(int nodeId, ForwardingContext<P> context) {
        for (var queue : queues.active()) {
            for (var batch : queue.batches()) {
                if (batch.isInFlight && batch.nodeId == nodeId) {
                    handleUnknownOutcome(removeInFlight(batch), batch, -1, context.nowMs());
                }
            }
        }
        for (var queue : queues.all()) {
            if (queue.isSentTo(nodeId)) {
                queue.onConnectionFailed(context.nowMs());
            }
        }
        return advance(context);
    }

    private ForwardQueue<P, T> removeInFlight(ForwardedBatch<P, T> batch) {
        inFlight.remove(batch.requestId);
        return queueOf(batch);
    }

    private ForwardQueue<P, T> queueOf(ForwardedBatch<P, T> batch) {
        var queue = queues.find(batch.partition());
        if (queue == null) {
            throw new IllegalStateException("an uncompleted batch has no forward queue");
        }
        return queue;
    }

    /// Retries an idempotent batch whose outcome is unknown, and fails any other.
    private void handleUnknownOutcome(
            ForwardQueue<P, T> queue, ForwardedBatch<P, T> batch, int epoch, long nowMs) {
        batch.isMaybeStored = true;
        if (batch.isSequenced()) {
            queue.requeue(batch, epoch, nowMs);
        } else {
            fail(queue, batch, Failure.UNKNOWN);
        }
    }

    /// Fails a batch. One that may have been stored is reported as `UNKNOWN`, unless a leader
    /// rejected it for a sequence gap.
    private void fail(ForwardQueue<P, T> queue, ForwardedBatch<P, T> batch, Failure failure) {
        queue.complete(batch);
        boolean isLeaderVerdict = failure == Failure.LEADER_ERROR || failure == Failure.NO_LEADER;
        boolean isKnown = !batch.isMaybeStored || (isLeaderVerdict && batch.isRejectedForGap);
        effects.add(new ForwardEffect.Rejected<>(batch, isKnown ? failure : Failure.UNKNOWN));
    }

    // ------------------------------------------------------------------ timers and shutdown

    public List<ForwardEffect<P, T>> onTimer(Timer timer, ForwardingContext<P> context) {
        timers.remove(timer);
        if (timer == Timer.WATCH) {
            checkTimeouts(context);
        }
        return advance(context);
    }

    /// Starts rejecting the batches that wait for a leader, because the node is shutting down.
    public List<ForwardEffect<P, T>> onStop(ForwardingContext<P> context) {
        isStopping = true;
        return advance(context);
    }

    /// Drops all batches, because the producer has disconnected or received all responses.
    public List<ForwardEffect<P, T>> onClose() {
        isClosed = true;
        for (var queue : queues.active()) {
            queue.batches().forEach(batch -> effects.add(new ForwardEffect.Dropped<>(batch)));
        }
        queues.clear();
        inFlight.clear();
        return drainEffects();
    }

    /// Handles expired deadlines, expired waits for a leader, and unresponsive leaders that have
    /// been replaced.
    private void checkTimeouts(ForwardingContext<P> context) {
        long nowMs = context.nowMs();
        queues.removeIdle(nowMs);
        for (var queue : queues.active()) {
            boolean isReplaced = queue.isTargetReplaced(context.leader(queue.partition));
            for (var batch : queue.batches()) {
                boolean isUnresponsive = isReplaced && nowMs - batch.sentAtMs > LEADER_TIMEOUT_MS;
                if (batch.isInFlight && (isUnresponsive || nowMs >= batch.options.deadlineMs())) {
                    handleUnknownOutcome(removeInFlight(batch), batch, -1, nowMs);
                }
            }
            for (var batch : queue.batches()) {
                if (!batch.isInFlight && isExpired(batch, nowMs)) {
                    fail(queue, batch, Failure.NO_LEADER);
                } else if (!batch.isInFlight && isStopping) {
                    fail(queue, batch, Failure.STOPPING);
                }
            }
        }
    }

    private static boolean isExpired(ForwardedBatch<?, ?> batch, long nowMs) {
        return nowMs >= batch.options.deadlineMs()
                || (!batch.isMaybeStored
                        && nowMs - batch.sinceMs >= LeaderRetryPolicy.LEADER_WAIT_MS);
    }

    // ------------------------------------------------------------------ sending

    /// Sends whatever can be sent and schedules the timers. Runs at the end of an event.
    private List<ForwardEffect<P, T>> advance(ForwardingContext<P> context) {
        boolean isWaiting = false;
        for (var queue : queues.active()) {
            sendNext(queue, context);
            isWaiting |= queue.isWaiting();
            if (queue.isEmpty()) {
                queues.onEmptied(queue, context.nowMs());
            }
        }
        scheduleIf(isWaiting, Timer.POLL);
        scheduleIf(!queues.isEmpty(), Timer.WATCH);
        return drainEffects();
    }

    private void sendNext(ForwardQueue<P, T> queue, ForwardingContext<P> context) {
        var partition = queue.partition;
        if (queue.isEmpty() || queue.isSending || context.isLocal(partition)) {
            return;
        }
        var leadership = context.leader(partition);
        if (leadership instanceof Leadership.Deleted) {
            for (var batch : queue.batches()) {
                if (!batch.isInFlight) {
                    fail(queue, batch, Failure.DELETED);
                }
            }
            return;
        }
        var batch = queue.next(leadership, context.nowMs());
        var target = queue.target();
        if (batch != null && target != null) {
            queue.isSending = true;
            effects.add(new ForwardEffect.Send<>(batch, ++lastRequestId, target));
        }
    }

    private void scheduleIf(boolean isNeeded, Timer timer) {
        if (isNeeded && timers.add(timer)) {
            effects.add(new ForwardEffect.ScheduleTimer<>(timer));
        }
    }

    private List<ForwardEffect<P, T>> drainEffects() {
        if (effects.isEmpty()) {
            return List.of();
        }
        var drained = effects;
        effects = new ArrayList<>();
        return drained;
    }
}
