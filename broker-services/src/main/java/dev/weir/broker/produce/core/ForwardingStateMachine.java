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

/// Brings the forwarded batches of one sender to the leaders of their partitions, through changes
/// of leader; [ForwardQueue] has the rules of order.
///
/// A batch that was refused as not led there waits for an image that new and goes again. One whose
/// outcome is unknown goes again only if it has a sequence: the leader then tells whether it was
/// stored. Each event answers with what is to be done now, in this order; each batch ends with one
/// effect.
///
/// @param <P> names a partition
/// @param <T> what the shell sends and answers
public final class ForwardingStateMachine<P, T> {

    /// Silence of a leader after which a newer one in the image is believed instead.
    static final long LEADER_TIMEOUT_MS = 300;

    private final ForwardQueues<P, T> queues = new ForwardQueues<>();

    /// What an answer is awaited for, by request id.
    private final Map<Long, ForwardedBatch<P, T>> inFlight = new HashMap<>();

    private final Set<Timer> timers = EnumSet.noneOf(Timer.class);
    private List<ForwardEffect<P, T>> effects = new ArrayList<>();
    private long lastRequestId;
    private boolean isStopping;
    private boolean isClosed;

    /// What a leader's refusal means for a batch.
    public enum RejectionKind {
        /// Nothing was stored: the node does not lead, or not yet, or not any more.
        NOT_LEADER,
        /// Nothing was stored, because of what came before the batch, or did not.
        GAP,
        /// The batch may be stored or not.
        UNKNOWN,
        /// Nothing was stored, and nothing will be.
        FINAL
    }

    /// A batch is to be forwarded, behind those before it.
    public List<ForwardEffect<P, T>> onBatch(
            ForwardedBatch<P, T> batch, ForwardingContext<P> context) {
        if (isClosed) {
            effects.add(new ForwardEffect.Dropped<>(batch));
        } else {
            queues.add(batch);
        }
        return advance(context);
    }

    /// Something may go on: a stream takes more, or no batch is at the replica here any more.
    public List<ForwardEffect<P, T>> onReady(ForwardingContext<P> context) {
        return advance(context);
    }

    // ------------------------------------------------------------------ how a sending went

    /// The batch is on its way.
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

    /// The stream or the leader takes nothing now, and will say when it does.
    public List<ForwardEffect<P, T>> onHeld(ForwardEffect.Send<P, T> send) {
        var queue = queueOf(send.batch());
        queue.isSending = false;
        scheduleIf(queue.isWaiting(), Timer.POLL);
        return drainEffects();
    }

    /// There is no way to the leader.
    public List<ForwardEffect<P, T>> onUnreachable(
            ForwardEffect.Send<P, T> send, ForwardingContext<P> context) {
        queueOf(send.batch()).onConnectionFailed(context.nowMs());
        return onHeld(send);
    }

    // ------------------------------------------------------------------ what leaders say

    /// A leader has stored a batch.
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

    /// A leader has refused a batch.
    ///
    /// @param epoch the newest leader epoch of which it tells; -1: none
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

    /// The request whose answer is awaited for a batch; `null` if it is known no more.
    public @Nullable T inFlightRequest(long requestId) {
        var batch = inFlight.get(requestId);
        return batch == null ? null : batch.request();
    }

    /// Whether a node owes an answer.
    public boolean hasInFlight(int nodeId) {
        return inFlight.values().stream().anyMatch(batch -> batch.nodeId == nodeId);
    }

    /// The stream to a node broke: what it has not answered, it never will.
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
            throw new IllegalStateException("a batch without an answer has no order");
        }
        return queue;
    }

    /// Sent, and nobody says what became of it.
    private void handleUnknownOutcome(
            ForwardQueue<P, T> queue, ForwardedBatch<P, T> batch, int epoch, long nowMs) {
        batch.isMaybeStored = true;
        if (batch.isSequenced()) {
            queue.requeue(batch, epoch, nowMs);
        } else {
            fail(queue, batch, Failure.UNKNOWN);
        }
    }

    /// What may be stored is not said to be refused, unless a leader missed what comes before it.
    private void fail(ForwardQueue<P, T> queue, ForwardedBatch<P, T> batch, Failure failure) {
        queue.complete(batch);
        boolean isLeaderVerdict = failure == Failure.LEADER_ERROR || failure == Failure.NO_LEADER;
        boolean isKnown = !batch.isMaybeStored || (isLeaderVerdict && batch.isRejectedForGap);
        effects.add(new ForwardEffect.Rejected<>(batch, isKnown ? failure : Failure.UNKNOWN));
    }

    // ------------------------------------------------------------------ time and ends

    public List<ForwardEffect<P, T>> onTimer(Timer timer, ForwardingContext<P> context) {
        timers.remove(timer);
        if (timer == Timer.WATCH) {
            checkTimeouts(context);
        }
        return advance(context);
    }

    /// The node stops: what waits for a leader is refused.
    public List<ForwardEffect<P, T>> onStop(ForwardingContext<P> context) {
        isStopping = true;
        return advance(context);
    }

    /// The sender is gone, or has all its answers.
    public List<ForwardEffect<P, T>> onClose() {
        isClosed = true;
        for (var queue : queues.active()) {
            queue.batches().forEach(batch -> effects.add(new ForwardEffect.Dropped<>(batch)));
        }
        queues.clear();
        inFlight.clear();
        return drainEffects();
    }

    /// Deadlines, waits that are too long, leaders that went silent.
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

    // ------------------------------------------------------------------ what goes next

    /// Every event ends by sending what can be sent.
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
