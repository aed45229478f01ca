// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.routing;

import dev.weir.broker.cluster.routing.LeaderRequest.Retry;
import dev.weir.broker.cluster.routing.core.LeaderRetryPolicy;
import dev.weir.broker.cluster.routing.core.Leadership;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/// Routes requests and streams to the leader of a partition, on this node or another, and follows
/// the leader when it changes. Coordinators are reached in the same way, because a coordinator is
/// the leader of a partition of an internal topic.
///
/// | Kind of request | Method |
/// |---|---|
/// | Freely retriable | [#call] with [Retry#ALWAYS] |
/// | Retriable only if certainly not applied | [#call] with [Retry#IF_NOT_APPLIED] |
/// | Retried by the client | [#call] with [Retry#NEVER] |
/// | Stream, or ordered requests such as produced batches | [#route] |
///
/// [LeaderRetryPolicy] decides whether and when to retry. A request that another node sent is
/// executed on this node once, and never forwarded or retried.
///
/// Thread-safe; never blocks. No timer runs while all routes lead to this node.
public final class LeaderRouter {

    private final int nodeId;
    private final Function<TopicIdPartition, Leadership> leaders;
    private final Clock clock;
    private final Scheduler scheduler;

    /// The routes without an attempt.
    final Poller waiting = new Poller(LeaderRetryPolicy.POLL_INTERVAL_MS);

    /// The routes with an attempt on another node, which may hang while it is being replaced.
    final Poller remote = new Poller(LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS);

    /// @param nodeId the id of this node
    /// @param leaders looks up a partition's leader in the latest metadata image
    public LeaderRouter(
            int nodeId,
            Function<TopicIdPartition, Leadership> leaders,
            Clock clock,
            Scheduler scheduler) {
        this.nodeId = nodeId;
        this.leaders = leaders;
        this.clock = clock;
        this.scheduler = scheduler;
    }

    /// Executes a request at the target's leader.
    ///
    /// @param caller its deadline bounds the wait for a leader and every remote attempt
    /// @return fails with an [ApiException]: the leader's error, the last leadership error if no
    ///   leader was found in time, or `OUTCOME_UNKNOWN`. Cancelling it cancels the attempt in
    ///   flight
    public <A> CompletableFuture<A> call(
            RequestContext caller, RouteTarget target, Retry retry, LeaderRequest<A> request) {
        return call(caller, target, retry, request, new SerialExecutor(Runnable::run)::run);
    }

    /// Executes a request whose attempts must be made in `executor`, which runs tasks one at a
    /// time.
    public <A> CompletableFuture<A> call(
            RequestContext caller,
            RouteTarget target,
            Retry retry,
            LeaderRequest<A> request,
            Executor executor) {
        return new RoutedCall<>(this, caller, target, retry, request, executor).start();
    }

    /// Creates the route of a stream. Nothing happens until [Route#start].
    ///
    /// @param caller its deadline bounds the wait for a leader
    /// @param executor runs tasks one at a time, and is the only place where the route and its
    ///   attempts may be used. The listener is called in it
    public Route route(
            RequestContext caller, RouteTarget target, Executor executor, Route.Listener listener) {
        return new Route(this, caller, target, executor, listener);
    }

    /// Returns the clock against which this router's deadlines are measured.
    public Clock clock() {
        return clock;
    }

    /// Returns the scheduler whose delays follow [#clock].
    public Scheduler scheduler() {
        return scheduler;
    }

    /// Returns the id of this node.
    public int nodeId() {
        return nodeId;
    }

    long nowMs() {
        return clock.monotonicMs();
    }

    /// Returns the partition's leader in the latest metadata image.
    public Leadership leader(TopicIdPartition partition) {
        return leaders.apply(partition);
    }

    /// Polls a set of routes periodically while it is not empty. One timer serves all of them,
    /// because a node can have tens of thousands.
    final class Poller {
        private final long intervalMs;
        private final Set<Route> routes = new LinkedHashSet<>();
        private boolean isScheduled;

        private Poller(long intervalMs) {
            this.intervalMs = intervalMs;
        }

        synchronized void add(Route route) {
            routes.add(route);
            schedule();
        }

        synchronized void remove(Route route) {
            routes.remove(route);
        }

        private synchronized void schedule() {
            if (!isScheduled && !routes.isEmpty()) {
                isScheduled = true;
                var _ = scheduler.schedule(intervalMs, this::poll);
            }
        }

        private void poll() {
            List<Route> due;
            synchronized (this) {
                due = List.copyOf(routes);
            }
            try {
                due.forEach(Route::requestPoll);
            } finally {
                synchronized (this) {
                    isScheduled = false;
                    schedule();
                }
            }
        }
    }
}
