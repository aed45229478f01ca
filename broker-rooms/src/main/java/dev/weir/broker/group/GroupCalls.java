// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.routing.LeaderCall;
import dev.weir.broker.routing.LeaderQuestion;
import dev.weir.broker.routing.Remote;
import dev.weir.broker.security.Caller;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.storage.PartitionRegistry;
import dev.weir.turns.StreamTimers;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongFunction;

/// Single questions to a group's coordinator, wherever it is.
///
/// @param routes finds it
/// @param partitions the node's replicas
public record GroupCalls(GroupRoutes routes, PartitionRegistry partitions) {

    /// One question.
    ///
    /// @param event what it is to a coordinator here, made for the call's number
    /// @param answer from what a coordinator here says; called by its thread
    /// @param there the same question to another node
    public record Question<A>(
            String group,
            LongFunction<GroupEvent> event,
            Function<GroupEffect, CompletionStage<A>> answer,
            Remote<A> there) {}

    /// The group that a coordinator was asked for.
    public static GroupSnapshot shown(GroupEffect effect) {
        if (effect instanceof GroupEffect.Shown(_, var group)) {
            return group;
        }
        throw new IllegalStateException("a group was asked for, not " + effect);
    }

    /// Asks, again while the coordinator changes. The group may be new.
    ///
    /// @return fails with an [ApiException]
    public <A> CompletionStage<A> ask(Caller caller, Question<A> question) {
        return ask(caller, question, routes::partition, ApiLimits.ACK_TIMEOUT_MS);
    }

    /// The same of a group that must have been there before, for so long at most.
    public <A> CompletionStage<A> askKnown(Caller caller, Question<A> question, long mostMs) {
        return ask(caller, question, routes::partitionOfKnown, mostMs);
    }

    private <A> CompletionStage<A> ask(
            Caller caller,
            Question<A> question,
            Function<String, CompletableFuture<TopicIdPartition>> route,
            long mostMs) {
        var answered = new CompletableFuture<A>();
        if (caller.isForwarded()) {
            askHere(question, answered, error -> refuse(answered, error));
            return answered;
        }
        long nowMs = StreamTimers.nowMs();
        long deadlineMs = nowMs + caller.timeLeftMs(nowMs, mostMs);
        return route.apply(question.group)
                .thenCompose(
                        partition -> {
                            var subject =
                                    new LeaderCall.Subject(
                                            caller.principal(),
                                            partition,
                                            errors(partition),
                                            deadlineMs);
                            new LeaderCall<>(
                                            routes.forwarding(),
                                            partitions,
                                            subject,
                                            new LeaderQuestion<>(
                                                    (_, refusal) ->
                                                            askHere(question, answered, refusal),
                                                    question.there,
                                                    answered))
                                    .start();
                            return answered;
                        });
    }

    private static PartitionErrors errors(TopicIdPartition partition) {
        return new PartitionErrors(GroupTopic.NAME, partition.partition(), OptionalInt.empty());
    }

    private static void refuse(CompletableFuture<?> answered, ApiError error) {
        answered.completeExceptionally(new ApiException(error));
    }

    private <A> void askHere(
            Question<A> question, CompletableFuture<A> answered, Consumer<ApiError> onMoved) {
        long number = routes.coordinators().newNumber();
        routes.coordinators()
                .submit(
                        question.group,
                        number,
                        question.event.apply(number),
                        new GroupListener() {

                            @Override
                            public void onEffect(GroupEffect effect) {
                                if (effect instanceof GroupEffect.CallAnswered(_, var refusal)
                                        && refusal.isPresent()) {
                                    refuse(answered, GroupErrors.of(refusal.get(), question.group));
                                } else {
                                    question.answer
                                            .apply(effect)
                                            .whenComplete(
                                                    (answer, failure) ->
                                                            settle(answered, answer, failure));
                                }
                            }

                            @Override
                            public void onMoved() {
                                onMoved.accept(
                                        GroupErrors.notCoordinator(
                                                question.group, routes.metadata().image()));
                            }
                        });
    }

    private static <A> void settle(
            CompletableFuture<A> answered, A answer, @Nullable Throwable failure) {
        if (failure == null) {
            answered.complete(answer);
        } else {
            answered.completeExceptionally(failure);
        }
    }
}
