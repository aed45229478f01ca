// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import dev.weir.broker.cluster.routing.core.LeaderRetryPolicy;
import dev.weir.broker.cluster.routing.core.LeaderRetryPolicy.Step;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.security.RequestContext;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.Executor;

/// Finds the partition leader for one request or stream, and follows it across any number of leader
/// changes. It makes one [Attempt] at a time, until it is closed or fails.
///
/// Not thread-safe: confined to the executor that was passed to [LeaderRouter#route].
public final class Route {

    /// The request or stream that is being routed.
    public interface Listener {

        /// Sends the request to the attempt's node. The listener reports the result to `attempt`,
        /// and may do so before it returns.
        void onAttempt(Attempt attempt);

        /// Called when a newer leader on another node replaces an attempt that has reported no
        /// failure. The listener releases the attempt's resources, and may close the route.
        void onAbandoned(Attempt attempt);

        /// Called at most once, when the route has given up and closed itself.
        void onFailed(ApiError error);

        /// Returns whether the route keeps waiting for a leader after its timeout and the caller's
        /// deadline. For a stream of requests that each have a deadline of their own.
        default boolean keepsWaiting() {
            return false;
        }

        /// Returns how long an attempt is kept after the metadata has stopped showing its leader.
        default long replacedLeaderWaitMs() {
            return 0;
        }
    }

    private final LeaderRouter router;
    private final RequestContext caller;
    private final RouteTarget target;
    private final Executor executor;
    private final Listener listener;
    private final LeaderRetryPolicy policy;

    /// Read by the router's timer thread.
    private volatile @Nullable Attempt current;

    private LeaderRouter.@Nullable Poller poller;
    private @Nullable ApiError lastError;
    private boolean isClosed;

    /// Whether the route makes one attempt, on this node, and fails with its first error.
    private boolean isLocalOnly;

    Route(
            LeaderRouter router,
            RequestContext caller,
            RouteTarget target,
            Executor executor,
            Listener listener) {
        this.router = router;
        this.caller = caller;
        this.target = target;
        this.executor = executor;
        this.listener = listener;
        this.policy = new LeaderRetryPolicy(router.nowMs());
    }

    /// Makes the first attempt, before it returns if a leader is known.
    public void start() {
        if (caller.isForwarded()) {
            startLocally();
        } else {
            poll();
        }
    }

    /// Makes a single attempt on this node, whether or not it is the leader. Any error fails the
    /// route.
    public void startLocally() {
        isLocalOnly = true;
        attempt(new Leadership.Leader(router.nodeId(), -1));
    }

    /// Ends the route without calling the listener. Does nothing if it has ended.
    public void close() {
        isClosed = true;
        current = null;
        pollIn(null);
    }

    /// Schedules a poll unless it cannot change anything. Called on the router's timer thread.
    void requestPoll() {
        var attempt = current;
        if (attempt == null || attempt.isOutdated()) {
            executor.execute(this::poll);
        }
    }

    private void poll() {
        long nowMs = router.nowMs();
        if (isClosed || (current != null && current.isAwaited(nowMs))) {
            return;
        }
        switch (policy.next(router.leader(target.partition()), nowMs)) {
            case Step.Send(var leader) -> attempt(leader);
            case Step.Wait _ when current != null -> {}
            case Step.Wait _ when nowMs < caller.deadlineMs() -> pollIn(router.waiting);
            case Step.GiveUp(boolean isDeleted) when isDeleted ->
                    fail(TopicErrors.deleted(target.errors().topic()));
            case Step.Wait _, Step.GiveUp _ when listener.keepsWaiting() -> {
                policy.restart(nowMs);
                pollIn(router.waiting);
            }
            case Step.Wait _, Step.GiveUp _ ->
                    fail(LeaderErrors.forCaller(lastError, target.errors()));
        }
    }

    private void attempt(Leadership.Leader leader) {
        var abandoned = current;
        if (abandoned != null) {
            current = null;
            listener.onAbandoned(abandoned);
        }
        if (!isClosed) {
            var attempt = new Attempt(leader);
            current = attempt;
            // A local replica learns of a leader change as early as a poll would.
            pollIn(attempt.isLocal() ? null : router.remote);
            listener.onAttempt(attempt);
        }
    }

    private void pollIn(LeaderRouter.@Nullable Poller next) {
        if (poller != next) {
            if (poller != null) {
                poller.remove(this);
            }
            poller = next;
            if (next != null) {
                next.add(this);
            }
        }
    }

    private void fail(ApiError error) {
        close();
        listener.onFailed(error);
    }

    /// One attempt to be served by the presumed leader. Reports to an attempt that is no longer
    /// current are ignored, so late responses need no special handling.
    public final class Attempt {
        private final Leadership.Leader leader;
        private long outdatedSinceMs = Long.MAX_VALUE;

        private Attempt(Leadership.Leader leader) {
            this.leader = leader;
        }

        public int nodeId() {
            return leader.nodeId();
        }

        /// Returns the leader epoch in this node's metadata, or -1 for a forwarded request.
        public int leaderEpoch() {
            return leader.epoch();
        }

        public boolean isLocal() {
            return leader.nodeId() == router.nodeId();
        }

        /// Returns whether the attempt has neither failed nor been abandoned, and the route is
        /// open.
        public boolean isCurrent() {
            return current == this;
        }

        /// Returns whether the latest metadata no longer shows this node and epoch as the leader.
        public boolean isOutdated() {
            return !leader.equals(router.leader(target.partition()));
        }

        /// Lets a newer leader replace this attempt even if it is local. For writes, which hang
        /// when the local replica's disk does.
        public void watch() {
            if (isCurrent()) {
                pollIn(router.remote);
            }
        }

        /// Reports that the node is serving the stream.
        public void onServed() {
            if (isCurrent()) {
                lastError = null;
                policy.onServed();
            }
        }

        /// Reports the node's error. A leadership error is retried; any other fails the route.
        public void onRejected(ApiError error) {
            if (!isCurrent()) {
                return;
            }
            if (isLocalOnly || !LeaderErrors.isLeadershipError(error.reason())) {
                fail(error);
                return;
            }
            lastError = error;
            policy.onRejected(LeaderErrors.epoch(error), router.nowMs());
            retry();
        }

        /// Reports that the node cannot be reached, that the connection to it has ended, or that
        /// the listener has stopped using it.
        public void onDisconnected() {
            if (isCurrent() && isLocalOnly) {
                fail(target.errors().noLeader());
            } else if (isCurrent()) {
                policy.onFailed(router.nowMs());
                retry();
            }
        }

        /// Returns whether the attempt's node is still the leader, or still has time to respond.
        private boolean isAwaited(long nowMs) {
            if (!isOutdated()) {
                return true;
            }
            outdatedSinceMs = Math.min(outdatedSinceMs, nowMs);
            return nowMs - outdatedSinceMs < listener.replacedLeaderWaitMs();
        }

        private void retry() {
            current = null;
            poll();
        }
    }
}
