// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce;

import dev.weir.broker.cluster.routing.LeaderErrors;
import dev.weir.broker.cluster.routing.Route;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.service.produce.core.ForwardQueue;
import dev.weir.broker.service.produce.core.ForwardQueue.Rejection;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.produce.ProduceReceipt;

import org.jspecify.annotations.Nullable;

/// Forwards the batches that one client produces to one partition, when the leader is on another
/// node. A [Route] finds the leader, and a [ForwardQueue] decides which batch may be sent next.
///
/// The leader is not looked up for each batch. Batches keep going to the known leader, and the
/// lookup is repeated when a batch must be retried.
///
/// Not thread-safe: confined to the executor of its [ProduceForwarder].
final class PartitionForwarder implements Route.Listener {

    /// How long the route is kept without batches. It remembers the confirmed leader, but a session
    /// must not keep one for every partition that it ever used.
    private static final long IDLE_TIMEOUT_MS = 1_000;

    private final ProduceForwarder session;
    private final TopicIdPartition partition;
    private final ForwardQueue<ForwardedRequest> queue = new ForwardQueue<>();
    private final Route route;
    private Route.@Nullable Attempt attempt;

    /// The error of the route, which fails only when the topic is deleted.
    private @Nullable ApiError deleted;

    private long lastUsedMs;

    PartitionForwarder(ProduceForwarder session, RouteTarget target) {
        this.session = session;
        this.partition = target.partition();
        this.route = session.route(target, this);
    }

    void start() {
        route.start();
    }

    void add(ForwardedRequest request, boolean isReturned) {
        queue.add(request, isReturned);
        send();
    }

    /// Sends as many batches as the order and the stream to the leader allow.
    void send() {
        if (deleted != null) {
            queue.removeWaiting(_ -> true).forEach(request -> fail(request, deleted));
            return;
        }
        var current = attempt;
        var request = queue.next();
        if (request == null
                || current == null
                || !current.isCurrent()
                || session.isLocal(partition)) {
            return;
        }
        if (current.isOutdated()) {
            // A deposed leader could accept a batch and leave its outcome unknown. While batches
            // are in flight, the route keeps the attempt, so that it notices a hung node.
            if (!queue.hasInFlight()) {
                current.onDisconnected();
            }
            return;
        }
        while (request != null && session.trySend(this, current, request)) {
            queue.onSent(request, session.nowMs());
            request = queue.next();
        }
    }

    @Override
    public void onAttempt(Route.Attempt next) {
        queue.onNewTarget(attempt != null && next.leaderEpoch() > attempt.leaderEpoch());
        attempt = next;
        next.watch();
        session.execute(this::send);
    }

    @Override
    public void onAbandoned(Route.Attempt abandoned) {
        // The old leader may still respond, which is the only way to learn the outcome of a batch
        // that is not idempotent. The queue limits the wait.
    }

    @Override
    public void onFailed(ApiError error) {
        deleted = error;
        session.execute(this::send);
    }

    @Override
    public boolean keepsWaiting() {
        return true;
    }

    void onStored(Route.Attempt sentIn, ForwardedRequest request, ProduceReceipt receipt) {
        queue.onStored(request);
        sentIn.onServed();
        onEnded();
        request.batch.onForwarded(receipt);
    }

    /// Handles a failed attempt to store a batch.
    ///
    /// @param error null if there was no response
    void onRejected(Route.Attempt sentIn, ForwardedRequest request, @Nullable ApiError error) {
        var rejection = error == null ? Rejection.UNKNOWN : classify(error.reason());
        request.lastRejection = error;
        if (!queue.onRejected(request, rejection)) {
            fail(request, null);
        } else if (error != null && rejection == Rejection.NOT_LEADER) {
            sentIn.onRejected(error);
        } else {
            sentIn.onDisconnected();
        }
    }

    private static Rejection classify(ErrorReason reason) {
        return switch (reason) {
            case OUT_OF_ORDER_SEQUENCE, UNKNOWN_PRODUCER_ID -> Rejection.GAP;
            case OFFSET_MISMATCH -> Rejection.CONFLICT;
            case OUTCOME_UNKNOWN -> Rejection.UNKNOWN;
            default ->
                    LeaderErrors.isLeadershipError(reason) ? Rejection.NOT_LEADER : Rejection.FINAL;
        };
    }

    /// Ends the current attempt if it used the stream to `nodeId`, which has ended.
    void onStreamEnded(int nodeId) {
        if (attempt != null && attempt.nodeId() == nodeId) {
            attempt.onDisconnected();
        }
        send();
    }

    /// Fails the waiting batches that have expired, or all of them if the node is stopping.
    ///
    /// @return whether this forwarder was idle for too long and has closed itself
    boolean expire(long nowMs, boolean isStopping) {
        if (queue.isEmpty() && nowMs - lastUsedMs >= IDLE_TIMEOUT_MS) {
            route.close();
            return true;
        }
        queue.removeWaiting(each -> each.isExpired(nowMs)).forEach(each -> fail(each, null));
        if (isStopping) {
            queue.removeWaiting(_ -> true).forEach(each -> fail(each, StreamErrors.stopping()));
        }
        send();
        return false;
    }

    /// Discards all batches without a response, because the producer is gone.
    void close() {
        route.close();
        for (var request : queue.clear()) {
            onEnded();
            request.batch.discard();
        }
    }

    private void fail(ForwardedRequest request, @Nullable ApiError error) {
        onEnded();
        request.fail(error);
    }

    private void onEnded() {
        lastUsedMs = session.nowMs();
        session.onForwardEnded(partition);
    }
}
