// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MemberJoin;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.StreamErrors;
import dev.weir.broker.group.GroupApiErrors;
import dev.weir.broker.group.GroupRouter;
import dev.weir.broker.grpc.GrpcReadDependencies;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.net.ContextHeader;
import dev.weir.broker.routing.LeaderErrors;
import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.routing.core.LeaderRetryPolicy.Step;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.security.RequestedTopic;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.mailbox.StreamTimer;
import dev.weir.metadata.codec.MetadataProtoConverter;

import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;

/// Proxies a consumer's group membership stream (the gRPC `Join` call) to the group's coordinator,
/// which may be on this node or another.
///
/// Until the first response, the proxy retries across coordinator changes. After that, a change
/// ends the stream with an error and the member rejoins with its id. For backpressure, the next
/// request is read only when the previous one has been forwarded and the client is reading
/// responses.
///
/// All state is accessed through a [SerialExecutor], on the threads that submit events.
final class JoinStreamProxy implements StreamObserver<JoinRequest>, OpenStreamRegistry.Stream {

    /// The backoff between attempts to create the offsets topic.
    private static final long ROUTE_BACKOFF_MS = 100;

    private final GroupRouter routes;
    private final GrpcReadDependencies context;
    private final RequestContext caller;
    private final ServerCallStreamObserver<JoinResponse> call;
    private final SerialExecutor serialExecutor = new SerialExecutor(Runnable::run);
    private final LeaderRetryPolicy retryPolicy = new LeaderRetryPolicy(StreamTimer.nowMs());
    private String group = "";
    private @Nullable ApiError lastError;
    private @Nullable Future<?> nextLookup;
    private @Nullable JoinRequest firstRequest;
    private @Nullable CoordinatorStream upstream;
    private boolean hasResponded;
    private boolean isPaused;
    private boolean isHalfClosed;
    private boolean isEnded;

    JoinStreamProxy(
            GroupRouter routes,
            GrpcReadDependencies context,
            RequestContext caller,
            ServerCallStreamObserver<JoinResponse> call) {
        this.routes = routes;
        this.context = context;
        this.caller = caller;
        this.call = call;
    }

    void start() {
        call.disableAutoRequest();
        call.setOnReadyHandler(() -> serialExecutor.run(this::resume));
        call.setOnCancelHandler(() -> serialExecutor.run(this::close));
        context.streams().add(this);
        context.meters(caller).streams("group", 1);
        call.request(1);
    }

    @Override
    public void onNext(JoinRequest request) {
        var stamped = withProcessId(request);
        serialExecutor.run(
                () -> {
                    if (isEnded) {
                        return;
                    }
                    isPaused = true;
                    if (firstRequest == null) {
                        firstRequest = stamped;
                        open(stamped);
                    } else if (upstream != null) {
                        upstream.requests().onNext(stamped);
                        resume();
                    }
                });
    }

    /// Tags an in-process member, which serves a `Consume` stream, with this node's incarnation id,
    /// so that its membership ends with this process.
    private JoinRequest withProcessId(JoinRequest request) {
        if (!request.hasJoin() || caller.source() != RequestContext.Source.THIS_NODE) {
            return request;
        }
        var membership = request.getJoin().toBuilder();
        routes.metadata()
                .image()
                .brokers()
                .broker(routes.forwarding().nodeId())
                .ifPresent(
                        self ->
                                membership.setProcess(
                                        MetadataProtoConverter.bytes(self.incarnation())));
        return request.toBuilder().setJoin(membership).build();
    }

    @Override
    public void onError(Throwable cancelled) {
        serialExecutor.run(this::close);
    }

    @Override
    public void onCompleted() {
        serialExecutor.run(
                () -> {
                    isHalfClosed = true;
                    if (upstream != null) {
                        upstream.requests().onCompleted();
                    } else if (!isEnded) {
                        close();
                        call.onCompleted();
                    }
                });
    }

    @Override
    public void stop() {
        serialExecutor.run(() -> fail(StreamErrors.stopping()));
    }

    private void resume() {
        if (isPaused && hasResponded && !isEnded && call.isReady()) {
            isPaused = false;
            call.request(1);
        }
    }

    private void open(JoinRequest request) {
        try {
            if (!request.hasJoin()) {
                throw new ApiException(ApiError.badField("join", "must be the first request"));
            }
            var join = request.getJoin();
            group = GroupMembershipMessages.requireGroupName(join.getGroup());
            routes.access().requireGroup(caller, Operation.READ, group);
            // Validate the rest of the request once here, instead of at every coordinator that is
            // tried.
            var _ = GroupMembershipMessages.joinEvent(0, join);
            requireTopics(join);
            route();
        } catch (ApiException e) {
            fail(e.error());
        }
    }

    /// Rejects a new member if none of its topics exists, so that a wrong name fails immediately. A
    /// topic that is not yet created, or was deleted, does not keep a member from consuming the
    /// others.
    private void requireTopics(MemberJoin join) {
        ApiException unknown = null;
        boolean hasReadableTopic =
                !join.getMemberId().isEmpty()
                        || !join.getSubscription().getTopicPattern().isEmpty();
        for (var name : join.getSubscription().getTopicsList()) {
            try {
                context.router().topic(new RequestedTopic.ByName(name), caller, Operation.READ);
                hasReadableTopic = true;
            } catch (ApiException e) {
                if (e.error().reason() != ErrorReason.UNKNOWN_TOPIC_OR_PARTITION) {
                    throw e;
                }
                unknown = e;
            }
        }
        if (unknown != null && !hasReadableTopic) {
            throw unknown;
        }
    }

    /// Finds the group's partition of the offsets topic, which is created for the first group.
    private void route() {
        var _ =
                routes.partition(group)
                        .whenComplete(
                                (found, failure) ->
                                        serialExecutor.run(
                                                () -> {
                                                    if (failure == null) {
                                                        findCoordinator(found);
                                                    } else {
                                                        onRouteFailed(error(failure));
                                                    }
                                                }));
    }

    private void onRouteFailed(ApiError error) {
        var noLeader = new Leadership.NoLeader(-1);
        if (!LeaderErrors.isLeadershipError(error.reason())
                || retryPolicy.next(noLeader, StreamTimer.nowMs()) instanceof Step.GiveUp) {
            fail(error);
        } else if (!isEnded) {
            var _ = context.timers().schedule(ROUTE_BACKOFF_MS, this::route);
        }
    }

    private static ApiError error(Throwable failure) {
        var cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof ApiException rejection
                ? rejection.error()
                : ApiError.of(
                        ErrorReason.INTERNAL_ERROR,
                        "an internal error occurred while locating the group's coordinator");
    }

    private void findCoordinator(TopicIdPartition partition) {
        if (isEnded || hasResponded) {
            return;
        }
        switch (retryPolicy.next(routes.forwarding().leader(partition), StreamTimer.nowMs())) {
            case Step.Send(var leader) -> connect(partition, leader.nodeId());
            case Step.Wait(long ms) -> scheduleLookup(ms, partition);
            case Step.GiveUp _ ->
                    fail(lastError == null ? GroupApiErrors.notCoordinator(group) : lastError);
        }
    }

    private void scheduleLookup(long ms, TopicIdPartition partition) {
        if (nextLookup != null) {
            nextLookup.cancel(false);
        }
        nextLookup =
                context.timers()
                        .schedule(ms, () -> serialExecutor.run(() -> findCoordinator(partition)));
    }

    private void connect(TopicIdPartition partition, int nodeId) {
        closeUpstream();
        var request = firstRequest;
        var responses = new CoordinatorObserver(partition);
        var requests = openUpstream(nodeId, responses);
        if (request == null || requests == null) {
            retryPolicy.onFailed(StreamTimer.nowMs());
            findCoordinator(partition);
            return;
        }
        upstream = new CoordinatorStream(requests, responses);
        scheduleLookup(LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS, partition);
        requests.onNext(request);
        if (isHalfClosed) {
            requests.onCompleted();
        }
    }

    private @Nullable StreamObserver<JoinRequest> openUpstream(
            int nodeId, CoordinatorObserver responses) {
        if (nodeId == routes.forwarding().nodeId()) {
            return new GroupMemberStream(routes.coordinator(), routes.metadata()::image, responses);
        }
        var channel = routes.forwarding().peers().channelTo(nodeId);
        if (channel.isEmpty()) {
            return null;
        }
        var withCaller =
                ClientInterceptors.intercept(channel.get(), ContextHeader.interceptor(caller));
        // Use the root context, so that cancellation of the current thread's call does not cancel
        // this one.
        var previousContext = Context.ROOT.attach();
        try {
            return GroupServiceGrpc.newStub(withCaller).join(responses);
        } finally {
            Context.ROOT.detach(previousContext);
        }
    }

    /// Closes the stream to the current coordinator, if there is one.
    private void closeUpstream() {
        var previous = upstream;
        upstream = null;
        if (previous != null) {
            previous.requests().onError(ApiErrorMapper.toException(StreamErrors.stopping()));
        }
    }

    private void fail(ApiError error) {
        if (!isEnded) {
            close();
            context.meters(caller).rejected("group", error.reason().name());
            call.onError(ApiErrorMapper.toException(error));
        }
    }

    private void close() {
        if (isEnded) {
            return;
        }
        isEnded = true;
        context.streams().remove(this);
        context.meters(caller).streams("group", -1);
        if (nextLookup != null) {
            nextLookup.cancel(false);
        }
        closeUpstream();
    }

    /// An open stream to a coordinator.
    private record CoordinatorStream(
            StreamObserver<JoinRequest> requests, CoordinatorObserver responses) {}

    /// Receives one coordinator's responses. Ignores them once the proxy has switched to another
    /// coordinator.
    private final class CoordinatorObserver implements StreamObserver<JoinResponse> {

        private final TopicIdPartition partition;

        CoordinatorObserver(TopicIdPartition partition) {
            this.partition = partition;
        }

        private void runIfCurrent(Runnable event) {
            serialExecutor.run(
                    () -> {
                        if (upstream != null && upstream.responses() == this && !isEnded) {
                            event.run();
                        }
                    });
        }

        @Override
        public void onNext(JoinResponse response) {
            runIfCurrent(
                    () -> {
                        hasResponded = true;
                        call.onNext(response);
                        resume();
                    });
        }

        @Override
        public void onError(Throwable failure) {
            runIfCurrent(
                    () -> {
                        upstream = null;
                        var status = StatusProto.fromThrowable(failure);
                        var error =
                                status != null && status.getDetailsCount() > 0
                                        ? ApiErrorMapper.toError(status)
                                        : GroupApiErrors.notCoordinator(group);
                        if (hasResponded || !LeaderErrors.isLeadershipError(error.reason())) {
                            fail(error);
                        } else {
                            lastError = error;
                            retryPolicy.onRejected(LeaderErrors.epoch(error), StreamTimer.nowMs());
                            findCoordinator(partition);
                        }
                    });
        }

        @Override
        public void onCompleted() {
            runIfCurrent(
                    () -> {
                        upstream = null;
                        close();
                        call.onCompleted();
                    });
        }
    }
}
