// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.net.ForwardHeaders;
import dev.weir.broker.routing.core.LeaderSearch;
import dev.weir.broker.routing.core.LeaderSearch.Step;
import dev.weir.broker.security.Principal;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.turns.SerialTurns;
import dev.weir.turns.StreamTimers;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// One question to the leader of a partition, here or on another node, asked again through changes
/// of leader by the rules of [LeaderSearch]. Reading changes nothing, so it may be asked any number
/// of times.
///
/// **Threading:** turns, on the thread that brings an event.
///
/// @param <A> the answer
public final class LeaderCall<A> {

    /// The question, in the two ways it can be asked.
    public interface Question<A> {

        /// Asks a replica here, and answers the caller.
        ///
        /// @param call told instead when it is refused
        /// @throws ApiException what is wrong with the question
        void here(Partition replica, LeaderCall<A> call);

        /// Asks another node.
        ///
        /// @param leader marks what goes over it as forwarded, and sets its deadline
        void there(Channel leader, StreamObserver<A> answer);

        /// Answers the caller with what another node said.
        void answered(A answer);

        /// There is no answer.
        void refused(ApiError error);
    }

    private final Forwarding forwarding;
    private final PartitionRegistry partitions;
    private final Subject subject;
    private final Question<A> question;
    private final SerialTurns turns = new SerialTurns(Runnable::run);
    private final LeaderSearch search = new LeaderSearch(StreamTimers.nowMs());
    private @Nullable Answer asked;
    private @Nullable Future<?> nextLook;
    private @Nullable ApiError last;
    private boolean isEnded;

    /// What is asked about, and for how long.
    ///
    /// @param errors words refusals
    /// @param deadlineMs monotonic
    public record Subject(
            Principal principal,
            TopicIdPartition partition,
            PartitionErrors errors,
            long deadlineMs) {}

    public LeaderCall(
            Forwarding forwarding,
            PartitionRegistry partitions,
            Subject subject,
            Question<A> question) {
        this.forwarding = forwarding;
        this.partitions = partitions;
        this.subject = subject;
        this.question = question;
    }

    /// Asks.
    public void start() {
        turns.run(this::look);
    }

    /// The replica here that was asked refused.
    public void refused(ApiError error) {
        turns.run(() -> refusedBy(error));
    }

    /// The caller went away.
    public void cancel() {
        turns.run(this::end);
    }

    private void refusedBy(ApiError error) {
        if (LeaderRefusals.isOfTheLeader(error.reason())) {
            last = error;
            search.refused(LeaderRefusals.epoch(error), StreamTimers.nowMs());
            look();
        } else {
            refuse(error);
        }
    }

    private void look() {
        if (isEnded) {
            return;
        }
        long nowMs = StreamTimers.nowMs();
        switch (search.next(forwarding.leader(subject.partition), nowMs)) {
            case Step.Ask(var leader) -> ask(leader.nodeId());
            case Step.Wait _ when search.asked() == null && nowMs >= subject.deadlineMs ->
                    refuse(nobody());
            case Step.Wait(long ms) -> lookAfter(ms);
            case Step.GiveUp(boolean isDeleted) ->
                    refuse(isDeleted ? TopicErrors.deleted(subject.errors.topic()) : nobody());
        }
    }

    private ApiError nobody() {
        return last == null ? subject.errors.noLeader() : last;
    }

    private void lookAfter(long ms) {
        if (nextLook != null) {
            nextLook.cancel(false);
        }
        nextLook = forwarding.timers().after(ms, () -> turns.run(this::look));
    }

    private void ask(int nodeId) {
        leave();
        if (nodeId == forwarding.nodeId()) {
            partitions.find(subject.partition).ifPresentOrElse(this::askHere, this::failed);
        } else {
            forwarding.peers().to(nodeId).ifPresentOrElse(this::askThere, this::failed);
        }
    }

    /// No look at the image meanwhile: a replica here hears of it as soon as this call would.
    private void askHere(Partition replica) {
        try {
            question.here(replica, this);
        } catch (ApiException e) {
            refuse(e.error());
        }
    }

    private void askThere(Channel channel) {
        var leader =
                ClientInterceptors.intercept(
                        channel,
                        ForwardHeaders.marking(subject.principal),
                        new Until(subject.deadlineMs));
        var answer = new Answer();
        asked = answer;
        lookAfter(LeaderSearch.WATCH_MS);
        // In a context of its own: the end of the call that this thread serves must not end it.
        answer.context.run(() -> question.there(leader, answer));
    }

    private void failed() {
        search.failed(StreamTimers.nowMs());
        look();
    }

    private void refuse(ApiError error) {
        if (!isEnded) {
            end();
            question.refused(error);
        }
    }

    private void end() {
        isEnded = true;
        leave();
        if (nextLook != null) {
            nextLook.cancel(false);
        }
    }

    private void leave() {
        var left = asked;
        asked = null;
        if (left != null) {
            left.context.cancel(null);
        }
    }

    /// Sets what is left of a call's time.
    ///
    /// @param deadlineMs monotonic
    private record Until(long deadlineMs) implements ClientInterceptor {

        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            long leftMs = Math.max(1, deadlineMs - StreamTimers.nowMs());
            return next.newCall(method, options.withDeadlineAfter(leftMs, TimeUnit.MILLISECONDS));
        }
    }

    /// Another node's answer; ignored once the question has left it.
    private final class Answer implements StreamObserver<A> {

        private final Context.CancellableContext context = Context.ROOT.withCancellation();

        private void turn(Runnable event) {
            turns.run(
                    () -> {
                        if (asked == this) {
                            event.run();
                        }
                    });
        }

        @Override
        public void onNext(A answer) {
            turn(
                    () -> {
                        // Not left: to cancel the call would be to cancel its answer.
                        asked = null;
                        end();
                        question.answered(answer);
                    });
        }

        @Override
        public void onError(Throwable failure) {
            turn(
                    () -> {
                        asked = null;
                        var status = StatusProto.fromThrowable(failure);
                        if (status != null && status.getDetailsCount() > 0) {
                            refusedBy(ErrorMapping.toError(status));
                        } else {
                            failed();
                        }
                    });
        }

        @Override
        public void onCompleted() {
            // The answer came before.
        }
    }
}
