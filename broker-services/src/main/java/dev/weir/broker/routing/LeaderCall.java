// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.net.ForwardingHeaders;
import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.routing.core.LeaderRetryPolicy.Step;
import dev.weir.broker.security.Principal;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.Partition;
import dev.weir.replica.storage.PartitionRegistry;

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
/// of leader by the rules of [LeaderRetryPolicy]. Reading changes nothing, so it may be asked any
/// number of times.
///
/// **Threading:** turns, on the thread that brings an event.
///
/// @param <A> the answer
public final class LeaderCall<A> {

    /// The question, in the two ways it can be asked.
    public interface Query<A> {

        /// Asks a replica here, and answers the caller.
        ///
        /// @param call told instead when it is refused
        /// @throws ApiException what is wrong with the question
        void executeLocal(Partition replica, LeaderCall<A> call);

        /// Asks another node.
        ///
        /// @param leader marks what goes over it as forwarded, and sets its deadline
        void executeRemote(Channel leader, StreamObserver<A> observer);

        /// Answers the caller with what another node said.
        void onResponse(A response);

        /// There is no answer.
        void onRejected(ApiError error);
    }

    private final ForwardingResources forwarding;
    private final PartitionRegistry partitions;
    private final Target target;
    private final Query<A> query;
    private final SerialExecutor executor = new SerialExecutor(Runnable::run);
    private final LeaderRetryPolicy retryPolicy = new LeaderRetryPolicy(StreamTimer.nowMs());
    private @Nullable ResponseObserver activeCall;
    private @Nullable Future<?> nextPoll;
    private @Nullable ApiError lastError;
    private boolean isEnded;

    /// What is asked about, and for how long.
    ///
    /// @param errors words refusals
    /// @param deadlineMs monotonic
    public record Target(
            Principal principal,
            TopicIdPartition partition,
            PartitionErrors errors,
            long deadlineMs) {}

    public LeaderCall(
            ForwardingResources forwarding,
            PartitionRegistry partitions,
            Target target,
            Query<A> query) {
        this.forwarding = forwarding;
        this.partitions = partitions;
        this.target = target;
        this.query = query;
    }

    /// Asks.
    public void start() {
        executor.run(this::poll);
    }

    /// The replica here that was asked refused.
    public void onLocalRejection(ApiError error) {
        executor.run(() -> handleRejection(error));
    }

    /// The caller went away.
    public void cancel() {
        executor.run(this::end);
    }

    private void handleRejection(ApiError error) {
        if (LeaderErrors.isLeadershipError(error.reason())) {
            lastError = error;
            retryPolicy.onRejected(LeaderErrors.epoch(error), StreamTimer.nowMs());
            poll();
        } else {
            reject(error);
        }
    }

    private void poll() {
        if (isEnded) {
            return;
        }
        long nowMs = StreamTimer.nowMs();
        switch (retryPolicy.next(forwarding.leader(target.partition), nowMs)) {
            case Step.Send(var leader) -> sendTo(leader.nodeId());
            case Step.Wait _
                    when retryPolicy.inFlightLeader() == null && nowMs >= target.deadlineMs ->
                    reject(noLeaderError());
            case Step.Wait(long delayMs) -> schedulePoll(delayMs);
            case Step.GiveUp(boolean isDeleted) ->
                    reject(
                            isDeleted
                                    ? TopicErrors.deleted(target.errors.topic())
                                    : noLeaderError());
        }
    }

    private ApiError noLeaderError() {
        return lastError == null ? target.errors.noLeader() : lastError;
    }

    private void schedulePoll(long delayMs) {
        if (nextPoll != null) {
            nextPoll.cancel(false);
        }
        nextPoll = forwarding.timers().schedule(delayMs, () -> executor.run(this::poll));
    }

    private void sendTo(int nodeId) {
        cancelActiveCall();
        if (nodeId == forwarding.nodeId()) {
            partitions
                    .find(target.partition)
                    .ifPresentOrElse(this::sendLocal, this::onAttemptFailed);
        } else {
            forwarding
                    .peers()
                    .channelTo(nodeId)
                    .ifPresentOrElse(this::sendRemote, this::onAttemptFailed);
        }
    }

    /// No look at the image meanwhile: a replica here hears of it as soon as this call would.
    private void sendLocal(Partition replica) {
        try {
            query.executeLocal(replica, this);
        } catch (ApiException e) {
            reject(e.error());
        }
    }

    private void sendRemote(Channel channel) {
        var leader =
                ClientInterceptors.intercept(
                        channel,
                        ForwardingHeaders.interceptor(target.principal),
                        new DeadlineInterceptor(target.deadlineMs));
        var observer = new ResponseObserver();
        activeCall = observer;
        schedulePoll(LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS);
        // In a context of its own: the end of the call that this thread serves must not end it.
        observer.context.run(() -> query.executeRemote(leader, observer));
    }

    private void onAttemptFailed() {
        retryPolicy.onFailed(StreamTimer.nowMs());
        poll();
    }

    private void reject(ApiError error) {
        if (!isEnded) {
            end();
            query.onRejected(error);
        }
    }

    private void end() {
        isEnded = true;
        cancelActiveCall();
        if (nextPoll != null) {
            nextPoll.cancel(false);
        }
    }

    private void cancelActiveCall() {
        var abandoned = activeCall;
        activeCall = null;
        if (abandoned != null) {
            abandoned.context.cancel(null);
        }
    }

    /// Sets what is left of a call's time.
    ///
    /// @param deadlineMs monotonic
    private record DeadlineInterceptor(long deadlineMs) implements ClientInterceptor {

        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            long remainingMs = Math.max(1, deadlineMs - StreamTimer.nowMs());
            return next.newCall(
                    method, options.withDeadlineAfter(remainingMs, TimeUnit.MILLISECONDS));
        }
    }

    /// Another node's answer; ignored once the question has left it.
    private final class ResponseObserver implements StreamObserver<A> {

        private final Context.CancellableContext context = Context.ROOT.withCancellation();

        private void runIfActive(Runnable event) {
            executor.run(
                    () -> {
                        if (activeCall == this) {
                            event.run();
                        }
                    });
        }

        @Override
        public void onNext(A response) {
            runIfActive(
                    () -> {
                        // Not left: to cancel the call would be to cancel its answer.
                        activeCall = null;
                        end();
                        query.onResponse(response);
                    });
        }

        @Override
        public void onError(Throwable failure) {
            runIfActive(
                    () -> {
                        activeCall = null;
                        var status = StatusProto.fromThrowable(failure);
                        if (status != null && status.getDetailsCount() > 0) {
                            handleRejection(ApiErrorMapper.toError(status));
                        } else {
                            onAttemptFailed();
                        }
                    });
        }

        @Override
        public void onCompleted() {
            // The answer came before.
        }
    }
}
