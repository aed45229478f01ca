// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.cluster.routing.LeaderErrors;
import dev.weir.broker.cluster.routing.Route;
import dev.weir.broker.cluster.routing.core.LeaderRetryPolicy;
import dev.weir.broker.cluster.routing.model.RouteTarget;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.error.TopicErrors;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.MemberClientInfo;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.broker.service.group.model.MemberStream;
import dev.weir.broker.service.group.wire.RemoteGroupClient;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.metadata.image.BrokerState;

import org.jspecify.annotations.Nullable;

import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;

/// Connects a consumer group member to its group coordinator, on this node or another, after
/// checking the member's authorization. The member talks to the coordinator over one long-lived
/// stream.
///
/// If the coordinator changes before the member has received a response, the stream is redirected
/// to the new coordinator. If it changes later, the stream ends with an error, and the member
/// rejoins with its member id. A hung coordinator cannot end the stream itself, so the [Route]
/// keeps checking the metadata for as long as the stream is open.
///
/// Heartbeats are not passed on. If they stop, this class leaves the group on the member's behalf;
/// see [MemberLiveness]. It does the same if the group's filter changes; see [GroupFilters].
///
/// Thread-safe. Events are processed serially, on the threads that report them.
final class RoutedMemberStream implements MemberStream, Route.Listener {
    /// The backoff between attempts to create the offsets topic.
    private static final long CREATION_BACKOFF_MS = 100;

    /// A member never needs more, because it can combine several commits into one.
    private static final int MAX_PENDING_COMMITS = 64;

    private final GroupRouter router;
    private final RemoteGroupClient remote;
    private final CommittedOffsetValidator validator;
    private final GroupFilters filters;
    private final RequestContext caller;
    private final SilenceTimer silence;
    private final boolean expectsHeartbeats;
    private final Listener listener;
    private final SerialExecutor executor = new SerialExecutor(Runnable::run);
    private final Runnable filterListener;

    private Runnable removeListener = () -> {};

    private @Nullable Join firstJoin;
    private @Nullable Join lastJoin;
    private @Nullable Route route;
    private @Nullable MemberStream upstream;
    private Route.@Nullable Attempt attempt;

    /// Null until the session timeout applies.
    private @Nullable MemberLiveness liveness;

    /// Set once the member is being removed because the group's filter has changed.
    private @Nullable ApiError filterError;

    private int pendingCommits;
    private boolean hasResponded;
    private boolean isLeaving;
    private boolean isHalfClosed;
    private boolean isEnded;

    RoutedMemberStream(
            GroupRouter router,
            RemoteGroupClient remote,
            CommittedOffsetValidator validator,
            GroupFilters filters,
            RequestContext caller,
            SilenceTimer silence,
            boolean promisesHeartbeats,
            Listener listener) {
        this.router = router;
        this.remote = remote;
        this.validator = validator;
        this.filters = filters;
        this.caller = caller;
        this.silence = silence;
        this.expectsHeartbeats =
                promisesHeartbeats && MemberLiveness.heartbeatIntervalMs(caller) > 0;
        this.listener = listener;
        this.filterListener = () -> run(this::leaveIfFilterChanged);
    }

    @Override
    public void send(Request request) {
        run(
                () -> {
                    leaveIfFilterChanged();
                    if (firstJoin == null) {
                        open(request);
                    } else if (request instanceof Heartbeat) {
                        restartSessionTimeout(firstJoin);
                        listener.onRequestHandled();
                    } else if (upstream != null && removalError().isEmpty()) {
                        if (request instanceof Join join) {
                            authorize(join, firstJoin.group());
                            requireFilter(join);
                        } else if (request instanceof Commit) {
                            router.access().requireGroup(caller, Operation.READ, firstJoin.group());
                            addPendingCommit();
                            if (!caller.isForwarded()
                                    && !Objects.requireNonNull(lastJoin)
                                            .appliedFilter()
                                            .isEmpty()) {
                                holdFilteredCommit(firstJoin.group(), request);
                                return;
                            }
                        } else if (request instanceof Leave) {
                            isLeaving = true;
                        }
                        upstream.send(request);
                        listener.onRequestHandled();
                    }
                });
    }

    /// Holds a commit until this node knows the group's latest filter. The member's next request is
    /// not read in the meantime, which keeps the requests in order.
    private void holdFilteredCommit(String group, Request commit) {
        var _ =
                filters.awaitLatest(group)
                        .whenComplete(
                                (_, failure) -> run(() -> resumeFilteredCommit(commit, failure)));
    }

    private void resumeFilteredCommit(Request commit, @Nullable Throwable failure) {
        if (failure != null) {
            throw new ApiException(Failures.toError("the offset commit", failure));
        }
        leaveIfFilterChanged();
        if (upstream != null && removalError().isEmpty()) {
            upstream.send(commit);
            listener.onRequestHandled();
        } else if (!isLeaving) {
            // No leave is sent after a half-close, so the coordinator will not end the stream.
            end(removalError());
        }
    }

    private void addPendingCommit() {
        if (++pendingCommits > MAX_PENDING_COMMITS) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "more than "
                                    + MAX_PENDING_COMMITS
                                    + " offset commits are pending on this stream"));
        }
    }

    private void restartSessionTimeout(Join join) {
        if (liveness == null) {
            liveness =
                    new MemberLiveness(
                            silence,
                            router.coordinator().sessionTimeoutMs(),
                            join.group(),
                            caller.withClientId(join.client().id()),
                            () -> run(this::leave));
        }
        liveness.onHeartbeat();
    }

    /// Removes the member without the grace period of a disconnect. The coordinator then ends the
    /// stream. It ignores the request if the member has moved to another stream.
    private void leave() {
        if (upstream != null && !isHalfClosed) {
            isLeaving = true;
            upstream.send(new Leave());
        }
    }

    /// The client's node and the coordinator both check the filter. If only the coordinator
    /// objects, one of the two has not yet applied a change, and the member must retry.
    private void requireFilter(Join join) {
        if (!caller.isForwarded()) {
            filters.requireApplied(join.group(), join.appliedFilter());
        } else if (!filters.of(join.group()).equals(join.appliedFilter())) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NOT_COORDINATOR,
                            "a change of the filter of group '"
                                    + join.group()
                                    + "' has not reached all nodes yet; retry"));
        }
    }

    /// Removes the member at once, so that its successor need not wait for the partitions.
    private void leaveIfFilterChanged() {
        if (lastJoin == null || isLeaving) {
            return;
        }
        try {
            requireFilter(lastJoin);
        } catch (ApiException e) {
            if (!hasResponded) {
                throw e;
            }
            filterError = e.error();
            leave();
        }
    }

    /// Returns the reason for which this stream has removed its member, if it has.
    private Optional<ApiError> removalError() {
        if (filterError != null) {
            return Optional.of(filterError);
        }
        return liveness == null ? Optional.empty() : liveness.timeout();
    }

    @Override
    public void halfClose() {
        run(
                () -> {
                    isHalfClosed = true;
                    silence.close();
                    if (firstJoin == null) {
                        end(Optional.empty());
                    } else {
                        forwardHalfClose();
                    }
                });
    }

    /// Passes a half-close on only after the join and all commits have a response, because the
    /// coordinator may answer it with OK at once. After a leave, the coordinator ends the stream
    /// itself, when it has removed the member.
    private void forwardHalfClose() {
        if (isHalfClosed && hasResponded && pendingCommits == 0 && !isLeaving && upstream != null) {
            upstream.halfClose();
        }
    }

    @Override
    public void abort(ApiError error) {
        run(() -> onFailed(error));
    }

    /// Runs an event unless the stream has ended. A rejection ends the stream.
    private void run(Runnable event) {
        executor.run(
                () -> {
                    try {
                        if (!isEnded) {
                            event.run();
                        }
                    } catch (ApiException e) {
                        onFailed(e.error());
                    }
                });
    }

    private void open(Request request) {
        if (!(request instanceof Join join)) {
            throw new ApiException(ApiError.badField("join", "must be the first request"));
        }
        // The first node alone ends the stream, so that the denial is recorded once.
        if (!caller.isForwarded()) {
            removeListener = router.access().addListener(() -> run(this::authorizeAgain));
        }
        authorize(join, join.group());
        filters.addListener(filterListener);
        requireFilter(join);
        // A new member is rejected if none of its topics exists, so that a wrong name fails
        // immediately. A missing topic does not keep a member from consuming the others.
        var names = join.subscription().topics();
        var topics = router.metadata().image().topics();
        if (!caller.isForwarded()
                && join.memberId().isEmpty()
                && join.subscription().pattern().isEmpty()
                && names.stream().allMatch(name -> topics.topic(name).isEmpty())) {
            throw new ApiException(TopicErrors.unknown(names.last()));
        }
        firstJoin =
                caller.source() == RequestContext.Source.THIS_NODE ? withIncarnation(join) : join;
        findTarget(
                join.group(),
                router.leaders().clock().monotonicMs() + LeaderRetryPolicy.LEADER_WAIT_MS);
    }

    private void authorize(Join join, String group) {
        if (!join.group().equals(group)) {
            throw new ApiException(
                    ApiError.badField("join.group", "must not change during a stream"));
        }
        router.access().requireGroup(caller, Operation.READ, group);
        for (var topic : join.subscription().topics()) {
            router.access().requireTopic(caller, Operation.READ, topic);
        }
        lastJoin = join;
    }

    /// Ends the stream of a member that has lost a permission. It would otherwise keep its
    /// partitions from the other members.
    private void authorizeAgain() {
        if (lastJoin != null) {
            authorize(lastJoin, lastJoin.group());
        }
    }

    /// Tags an in-process member, which serves a `Consume` stream, with this node's incarnation id,
    /// so that its membership ends with this process.
    private Join withIncarnation(Join join) {
        var self = router.metadata().image().brokers().broker(router.nodeId());
        var client =
                MemberClientInfo.withStream(join.client().id(), self.map(BrokerState::incarnation));
        return new Join(
                join.group(),
                join.memberId(),
                join.instanceId(),
                client,
                join.subscription(),
                join.rebalanceTimeoutMs(),
                join.appliedFilter());
    }

    /// Finds the group's partition of the offsets topic, which is created for the first group.
    private void findTarget(String group, long deadlineMs) {
        BiConsumer<RouteTarget, Throwable> onResult =
                (target, failure) -> {
                    if (failure == null) {
                        run(() -> startRoute(target));
                    } else {
                        run(() -> retryFindTarget(group, deadlineMs, failure));
                    }
                };
        var _ = router.target(group).whenComplete(onResult);
    }

    private void startRoute(RouteTarget target) {
        route = router.leaders().route(caller, target, executor::run, this);
        route.start();
    }

    private void retryFindTarget(String group, long deadlineMs, Throwable failure) {
        var error = Failures.toError("the search for a group coordinator", failure);
        var leaders = router.leaders();
        if (!LeaderErrors.isLeadershipError(error.reason())
                || leaders.clock().monotonicMs() >= deadlineMs) {
            throw new ApiException(error);
        }
        var _ =
                leaders.scheduler()
                        .schedule(
                                CREATION_BACKOFF_MS,
                                () -> run(() -> findTarget(group, deadlineMs)));
    }

    @Override
    public void onAttempt(Route.Attempt next) {
        var join = Objects.requireNonNull(firstJoin);
        var responses = new Responses(next);
        attempt = next;
        upstream =
                next.isLocal()
                        ? new LocalMemberStream(router, validator, join.group(), caller, responses)
                        : remote.join(next.nodeId(), caller, join.group(), responses).orElse(null);
        if (upstream == null) {
            next.onDisconnected();
            return;
        }
        upstream.send(join);
    }

    @Override
    public void onAbandoned(Route.Attempt abandoned) {
        if (hasResponded) {
            onFailed(GroupApiErrors.notCoordinator(Objects.requireNonNull(firstJoin).group()));
        } else {
            closeUpstream();
        }
    }

    @Override
    public void onFailed(ApiError error) {
        boolean hasNoLeader = error.reason() == ErrorReason.NO_LEADER;
        end(
                Optional.of(
                        hasNoLeader && firstJoin != null
                                ? GroupApiErrors.notCoordinator(firstJoin.group())
                                : error));
    }

    private void end(Optional<ApiError> error) {
        isEnded = true;
        silence.close();
        removeListener.run();
        filters.removeListener(filterListener);
        if (route != null) {
            route.close();
        }
        closeUpstream();
        listener.onEnded(error.or(this::removalError));
    }

    private void closeUpstream() {
        if (upstream != null) {
            upstream.abort(StreamErrors.stopping());
        }
        upstream = null;
        attempt = null;
    }

    /// Receives one coordinator's responses, and ignores them once the stream has left it.
    private final class Responses implements Listener {
        private final Route.Attempt source;

        Responses(Route.Attempt source) {
            this.source = source;
        }

        @Override
        public void onAssigned(GroupEffect.Assigned assignment) {
            runIfCurrent(
                    () -> {
                        listener.onAssigned(assignment);
                        if (!hasResponded) {
                            hasResponded = true;
                            if (expectsHeartbeats) {
                                restartSessionTimeout(Objects.requireNonNull(firstJoin));
                            }
                            source.onServed();
                            listener.onRequestHandled();
                            forwardHalfClose();
                        }
                    });
        }

        @Override
        public void onCommitted(long requestId, Optional<ApiError> error) {
            runIfCurrent(
                    () -> {
                        pendingCommits--;
                        listener.onCommitted(requestId, error);
                        forwardHalfClose();
                    });
        }

        @Override
        public void onEnded(Optional<ApiError> error) {
            runIfCurrent(
                    () -> {
                        upstream = null;
                        attempt = null;
                        if (hasResponded || error.isEmpty()) {
                            end(error);
                        } else {
                            source.onRejected(error.get());
                        }
                    });
        }

        private void runIfCurrent(Runnable event) {
            run(
                    () -> {
                        if (attempt == source) {
                            event.run();
                        }
                    });
        }
    }
}
