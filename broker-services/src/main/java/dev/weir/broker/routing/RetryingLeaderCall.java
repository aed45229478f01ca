// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.error.TopicErrors;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.net.ContextHeader;
import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.routing.core.LeaderRetryPolicy.Step;
import dev.weir.broker.security.RequestContext;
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

/// Sends one read-only request to the leader of a partition, on this node or another, and retries
/// it across leader changes according to [LeaderRetryPolicy]. The request may be executed any
/// number of times.
///
/// Thread-safe. Events are processed serially, on the threads that report them.
///
/// @param <A> the response type
public final class RetryingLeaderCall<A> {

    /// A request that can be executed on a local replica or sent to a remote leader.
    public interface Query<A> {

        /// Executes the request on a local replica and responds to the caller.
        ///
        /// @param call must be notified through [RetryingLeaderCall#onLocalRejection] if the
        ///   replica rejects the request
        /// @throws ApiException if the request is invalid
        void executeLocal(Partition replica, RetryingLeaderCall<A> call);

        /// Sends the request to another node.
        ///
        /// @param leader a channel that marks calls as forwarded and sets their deadline
        void executeRemote(Channel leader, StreamObserver<A> observer);

        /// Passes the remote leader's response to the caller.
        void onResponse(A response);

        /// Fails the request with `error`. It is not retried.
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

    /// The partition that a call addresses, with the caller's identity and deadline.
    ///
    /// @param errors builds the errors for this partition
    /// @param deadlineMs the deadline, in monotonic milliseconds
    public record Target(
            RequestContext caller,
            TopicIdPartition partition,
            PartitionErrors errors,
            long deadlineMs) {}

    public RetryingLeaderCall(
            ForwardingResources forwarding,
            PartitionRegistry partitions,
            Target target,
            Query<A> query) {
        this.forwarding = forwarding;
        this.partitions = partitions;
        this.target = target;
        this.query = query;
    }

    /// Starts the first attempt.
    public void start() {
        executor.run(this::poll);
    }

    /// Reports that the local replica rejected the request. Leadership errors are retried.
    public void onLocalRejection(ApiError error) {
        executor.run(() -> handleRejection(error));
    }

    /// Cancels the call without responding.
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

    /// Executes the query locally. No leader check is scheduled, because the local replica learns
    /// of a leader change as early as this call would.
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
                        ContextHeader.interceptor(target.caller),
                        new DeadlineInterceptor(target.deadlineMs));
        var observer = new ResponseObserver();
        activeCall = observer;
        schedulePoll(LeaderRetryPolicy.LEADER_CHECK_INTERVAL_MS);
        // Use a separate context, so that cancellation of the current thread's call does not cancel
        // this one.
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

    /// Applies a deadline, in monotonic milliseconds, to outgoing calls.
    private record DeadlineInterceptor(long deadlineMs) implements ClientInterceptor {

        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            long remainingMs = Math.max(1, deadlineMs - StreamTimer.nowMs());
            return next.newCall(
                    method, options.withDeadlineAfter(remainingMs, TimeUnit.MILLISECONDS));
        }
    }

    /// Receives the response to one remote attempt. Ignores it if the attempt has been abandoned.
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
                        // Cleared first, so that end() does not cancel the call that delivers this
                        // response.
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
            // onNext has already handled the response.
        }
    }
}
