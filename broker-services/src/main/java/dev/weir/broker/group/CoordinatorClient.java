// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import static dev.weir.broker.group.GroupCoordinator.OFFSETS_TOPIC;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.routing.LeaderQuery;
import dev.weir.broker.routing.RemoteQuery;
import dev.weir.broker.routing.RetryingLeaderCall;
import dev.weir.broker.security.RequestContext;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.storage.PartitionRegistry;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;

/// Sends a request to a group's coordinator, on this node or another, and retries if the
/// coordinator changes.
///
/// @param router finds the group's coordinator
/// @param partitions this node's replicas
public record CoordinatorClient(GroupRouter router, PartitionRegistry partitions) {

    /// A request in both its local and its remote form.
    ///
    /// @param event creates the event for a local coordinator from the call id
    /// @param resultMapper converts a local coordinator's response; called on the coordinator
    ///   thread
    /// @param remote the same request for a coordinator on another node
    public record Request<A>(
            String group,
            LongFunction<GroupEvent> event,
            Function<GroupEffect, CompletionStage<A>> resultMapper,
            RemoteQuery<A> remote) {}

    /// Returns the group in the response to a describe request.
    ///
    /// @throws IllegalStateException if `effect` is not such a response
    public static GroupSnapshot snapshotOf(GroupEffect effect) {
        if (effect instanceof GroupEffect.DescribeResponse(_, var group)) {
            return group;
        }
        throw new IllegalStateException("expected a DescribeResponse but got " + effect);
    }

    /// Sends a request for a group that need not exist yet, retrying while the coordinator changes.
    ///
    /// @return the response; fails with an [ApiException]
    public <A> CompletionStage<A> call(RequestContext caller, Request<A> request) {
        return call(caller, request, router::partition, ApiLimits.ACK_TIMEOUT_MS);
    }

    /// Like [#call], but for a group that must already exist, and waits at most `maxTimeoutMs`.
    public <A> CompletionStage<A> callExisting(
            RequestContext caller, Request<A> request, long maxTimeoutMs) {
        return call(caller, request, router::partitionOfExisting, maxTimeoutMs);
    }

    private <A> CompletionStage<A> call(
            RequestContext caller,
            Request<A> request,
            Function<String, CompletableFuture<TopicIdPartition>> route,
            long maxTimeoutMs) {
        var result = new CompletableFuture<A>();
        if (caller.isForwarded()) {
            callLocal(request, result, error -> reject(result, error));
            return result;
        }
        long nowMs = StreamTimer.nowMs();
        long deadlineMs = nowMs + caller.timeoutMs(nowMs, maxTimeoutMs);
        return route.apply(request.group)
                .thenCompose(
                        partition -> {
                            var subject =
                                    new RetryingLeaderCall.Target(
                                            caller, partition, errors(partition), deadlineMs);
                            new RetryingLeaderCall<>(
                                            router.forwarding(),
                                            partitions,
                                            subject,
                                            new LeaderQuery<>(
                                                    (_, rejection) ->
                                                            callLocal(request, result, rejection),
                                                    request.remote,
                                                    result))
                                    .start();
                            return result;
                        });
    }

    private static PartitionErrors errors(TopicIdPartition partition) {
        return new PartitionErrors(
                OFFSETS_TOPIC.name(), partition.partition(), OptionalInt.empty());
    }

    private static void reject(CompletableFuture<?> result, ApiError error) {
        result.completeExceptionally(new ApiException(error));
    }

    private <A> void callLocal(
            Request<A> request, CompletableFuture<A> result, Consumer<ApiError> onNotCoordinator) {
        long callId = router.coordinator().nextCallId();
        router.coordinator()
                .submit(
                        request.group,
                        callId,
                        request.event.apply(callId),
                        new CoordinatorResponseListener() {

                            @Override
                            public void onEffect(GroupEffect effect) {
                                if (effect instanceof GroupEffect.StatusResponse(_, var rejection)
                                        && rejection.isPresent()) {
                                    reject(
                                            result,
                                            GroupApiErrors.of(rejection.get(), request.group));
                                } else {
                                    request.resultMapper
                                            .apply(effect)
                                            .whenComplete(
                                                    (response, failure) ->
                                                            complete(result, response, failure));
                                }
                            }

                            @Override
                            public void onNotCoordinator() {
                                onNotCoordinator.accept(
                                        GroupApiErrors.notCoordinator(
                                                request.group, router.metadata().image()));
                            }
                        });
    }

    private static <A> void complete(
            CompletableFuture<A> result, A response, @Nullable Throwable failure) {
        if (failure == null) {
            result.complete(response);
        } else {
            result.completeExceptionally(failure);
        }
    }
}
