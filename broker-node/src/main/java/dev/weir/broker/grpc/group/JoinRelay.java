// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.api.v1.MemberJoin;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.StreamEnds;
import dev.weir.broker.group.GroupErrors;
import dev.weir.broker.group.GroupRoutes;
import dev.weir.broker.grpc.FetchContext;
import dev.weir.broker.limits.OpenStreams;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.net.ForwardHeaders;
import dev.weir.broker.routing.LeaderRefusals;
import dev.weir.broker.routing.core.LeaderSearch;
import dev.weir.broker.routing.core.LeaderSearch.Step;
import dev.weir.broker.routing.core.Leadership;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.broker.security.TopicKey;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.codec.ProtoValues;
import dev.weir.turns.SerialTurns;
import dev.weir.turns.StreamTimers;

import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.inprocess.InProcessSocketAddress;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;

/// A member's stream at the node that it came to: carried to where its group is coordinated, here
/// or on another node. Until the first answer a coordinator may be looked for; afterwards the
/// member hears of a change, and comes again with its id.
///
/// **Threading:** turns; whoever brings an event runs them.
///
/// **Bound:** the next request is read when this one is passed on and answers are taken.
final class JoinRelay implements StreamObserver<JoinRequest>, OpenStreams.Stream {

    /// Between tries to create the topic of groups.
    private static final long ROUTE_PAUSE_MS = 100;

    private final GroupRoutes routes;
    private final FetchContext context;
    private final Caller caller;
    private final ServerCallStreamObserver<JoinResponse> call;
    private final SerialTurns turns = new SerialTurns(Runnable::run);
    private final LeaderSearch search = new LeaderSearch(StreamTimers.nowMs());
    private String group = "";
    private @Nullable ApiError last;
    private @Nullable Future<?> nextLook;
    private @Nullable JoinRequest first;
    private @Nullable Way way;
    private boolean isAnswered;
    private boolean isPaused;
    private boolean isHalfClosed;
    private boolean isEnded;

    /// @param context router, timers and open streams of the node
    JoinRelay(
            GroupRoutes routes,
            FetchContext context,
            Caller caller,
            ServerCallStreamObserver<JoinResponse> call) {
        this.routes = routes;
        this.context = context;
        this.caller = caller;
        this.call = call;
    }

    void start() {
        call.disableAutoRequest();
        call.setOnReadyHandler(() -> turns.run(this::resume));
        call.setOnCancelHandler(() -> turns.run(this::close));
        context.streams().add(this);
        context.meters().streams("group", 1);
        call.request(1);
    }

    @Override
    public void onNext(JoinRequest request) {
        var signed = signed(request);
        turns.run(
                () -> {
                    if (isEnded) {
                        return;
                    }
                    isPaused = true;
                    if (first == null) {
                        first = signed;
                        open(signed);
                    } else if (way != null) {
                        way.requests().onNext(signed);
                        resume();
                    }
                });
    }

    /// A member that is this node itself, for somebody's `Consume` stream, ends with it.
    private JoinRequest signed(JoinRequest request) {
        if (!request.hasJoin() || !(caller.address() instanceof InProcessSocketAddress)) {
            return request;
        }
        var membership = request.getJoin().toBuilder();
        routes.metadata()
                .image()
                .brokers()
                .broker(routes.forwarding().nodeId())
                .ifPresent(self -> membership.setProcess(ProtoValues.bytes(self.incarnation())));
        return request.toBuilder().setJoin(membership).build();
    }

    @Override
    public void onError(Throwable cancelled) {
        turns.run(this::close);
    }

    @Override
    public void onCompleted() {
        turns.run(
                () -> {
                    isHalfClosed = true;
                    if (way != null) {
                        way.requests().onCompleted();
                    } else if (!isEnded) {
                        close();
                        call.onCompleted();
                    }
                });
    }

    @Override
    public void stop() {
        turns.run(() -> fail(StreamEnds.stopping()));
    }

    private void resume() {
        if (isPaused && isAnswered && !isEnded && call.isReady()) {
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
            group = GroupMessages.group(join.getGroup());
            routes.access().requireGroup(caller, Operation.READ, group);
            // What is wrong with the rest is found here, once, and not at every coordinator asked.
            var _ = GroupMessages.joined(0, join);
            requireTopics(join);
            route();
        } catch (ApiException e) {
            fail(e.error());
        }
    }

    /// A wrong name is an error at once, but only if nothing would be read: a topic that is still
    /// to come, or that was deleted while the group reads it, keeps no member from the others.
    private void requireTopics(MemberJoin join) {
        ApiException unknown = null;
        boolean isToRead =
                !join.getMemberId().isEmpty()
                        || !join.getSubscription().getTopicPattern().isEmpty();
        for (var name : join.getSubscription().getTopicsList()) {
            try {
                context.router().topic(new TopicKey.ByName(name), caller, Operation.READ);
                isToRead = true;
            } catch (ApiException e) {
                if (e.error().reason() != ErrorReason.UNKNOWN_TOPIC_OR_PARTITION) {
                    throw e;
                }
                unknown = e;
            }
        }
        if (unknown != null && !isToRead) {
            throw unknown;
        }
    }

    /// Finds the group's partition, which is there from the first group on.
    private void route() {
        var _ =
                routes.partition(group)
                        .whenComplete(
                                (found, failure) ->
                                        turns.run(
                                                () -> {
                                                    if (failure == null) {
                                                        look(found);
                                                    } else {
                                                        unrouted(error(failure));
                                                    }
                                                }));
    }

    private void unrouted(ApiError error) {
        var nobody = new Leadership.Nobody(-1);
        if (!LeaderRefusals.isOfTheLeader(error.reason())
                || search.next(nobody, StreamTimers.nowMs()) instanceof Step.GiveUp) {
            fail(error);
        } else if (!isEnded) {
            var _ = context.timers().after(ROUTE_PAUSE_MS, this::route);
        }
    }

    private static ApiError error(Throwable failure) {
        var cause = failure instanceof CompletionException ? failure.getCause() : failure;
        return cause instanceof ApiException refusal
                ? refusal.error()
                : ApiError.of(ErrorReason.INTERNAL_ERROR, "the group cannot be found");
    }

    private void look(TopicIdPartition partition) {
        if (isEnded || isAnswered) {
            return;
        }
        switch (search.next(routes.forwarding().leader(partition), StreamTimers.nowMs())) {
            case Step.Ask(var leader) -> ask(partition, leader.nodeId());
            case Step.Wait(long ms) -> lookAfter(ms, partition);
            case Step.GiveUp _ -> fail(last == null ? GroupErrors.notCoordinator(group) : last);
        }
    }

    private void lookAfter(long ms, TopicIdPartition partition) {
        if (nextLook != null) {
            nextLook.cancel(false);
        }
        nextLook = context.timers().after(ms, () -> turns.run(() -> look(partition)));
    }

    private void ask(TopicIdPartition partition, int nodeId) {
        leave();
        var request = first;
        var answers = new Answers(partition);
        var requests = requests(nodeId, answers);
        if (request == null || requests == null) {
            search.failed(StreamTimers.nowMs());
            look(partition);
            return;
        }
        way = new Way(requests, answers);
        lookAfter(LeaderSearch.WATCH_MS, partition);
        requests.onNext(request);
        if (isHalfClosed) {
            requests.onCompleted();
        }
    }

    private @Nullable StreamObserver<JoinRequest> requests(int nodeId, Answers answers) {
        if (nodeId == routes.forwarding().nodeId()) {
            return new MemberStream(routes.coordinators(), routes.metadata()::image, answers);
        }
        var channel = routes.forwarding().peers().to(nodeId);
        if (channel.isEmpty()) {
            return null;
        }
        var marked =
                ClientInterceptors.intercept(
                        channel.get(), ForwardHeaders.marking(caller.principal()));
        // In a context of its own: the end of the call that this thread serves must not end it.
        var before = Context.ROOT.attach();
        try {
            return GroupServiceGrpc.newStub(marked).join(answers);
        } finally {
            Context.ROOT.detach(before);
        }
    }

    /// Ends the stream to the coordinator that was asked.
    private void leave() {
        var left = way;
        way = null;
        if (left != null) {
            left.requests().onError(ErrorMapping.toException(StreamEnds.stopping()));
        }
    }

    private void fail(ApiError error) {
        if (!isEnded) {
            close();
            context.meters().refused("group", error.reason().name());
            call.onError(ErrorMapping.toException(error));
        }
    }

    private void close() {
        if (isEnded) {
            return;
        }
        isEnded = true;
        context.streams().remove(this);
        context.meters().streams("group", -1);
        if (nextLook != null) {
            nextLook.cancel(false);
        }
        leave();
    }

    /// An open stream to a coordinator.
    private record Way(StreamObserver<JoinRequest> requests, Answers answers) {}

    /// What a coordinator says; ignored once another one is asked.
    private final class Answers implements StreamObserver<JoinResponse> {

        private final TopicIdPartition partition;

        Answers(TopicIdPartition partition) {
            this.partition = partition;
        }

        private void turn(Runnable event) {
            turns.run(
                    () -> {
                        if (way != null && way.answers() == this && !isEnded) {
                            event.run();
                        }
                    });
        }

        @Override
        public void onNext(JoinResponse response) {
            turn(
                    () -> {
                        isAnswered = true;
                        call.onNext(response);
                        resume();
                    });
        }

        @Override
        public void onError(Throwable failure) {
            turn(
                    () -> {
                        way = null;
                        var status = StatusProto.fromThrowable(failure);
                        var error =
                                status != null && status.getDetailsCount() > 0
                                        ? ErrorMapping.toError(status)
                                        : GroupErrors.notCoordinator(group);
                        if (isAnswered || !LeaderRefusals.isOfTheLeader(error.reason())) {
                            fail(error);
                        } else {
                            last = error;
                            search.refused(LeaderRefusals.epoch(error), StreamTimers.nowMs());
                            look(partition);
                        }
                    });
        }

        @Override
        public void onCompleted() {
            turn(
                    () -> {
                        way = null;
                        close();
                        call.onCompleted();
                    });
        }
    }
}
