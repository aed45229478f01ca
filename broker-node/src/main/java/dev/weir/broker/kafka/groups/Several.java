// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.ResponseParts;

import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/// Requests that ask the same of several groups. Stateless.
final class Several {

    /// The number of elements of one request that wait for the coordinator at a time. It bounds
    /// their memory, and lets the heartbeats of other clients through.
    private static final int IN_FLIGHT_MAX = 256;

    private Several() {}

    /// Asks for each, and goes on with all answers in the same order. See [ResponseParts#collect]
    /// for answers that do not fit.
    ///
    /// @param question may throw what the room refuses
    /// @param refused what stands for an answer that there is none of
    static <Q, A> CompletionStage<List<A>> ask(
            Call call,
            Collection<Q> all,
            Function<Q, CompletionStage<A>> question,
            BiFunction<Q, Errors, A> refused) {
        Function<Q, CompletableFuture<A>> answer =
                each ->
                        one(() -> question.apply(each))
                                .exceptionally(
                                        failure -> refused.apply(each, GroupCodes.of(failure)));
        var elements = List.copyOf(all);
        var answers = new ArrayList<A>();
        var done = CompletableFuture.<Void>completedFuture(null);
        for (int from = 0; from < elements.size(); from += IN_FLIGHT_MAX) {
            var batch = elements.subList(from, Math.min(elements.size(), from + IN_FLIGHT_MAX));
            done =
                    done.thenCompose(_ -> askAtOnce(call, batch, answer))
                            .thenAccept(answers::addAll);
        }
        return done.thenApply(_ -> answers);
    }

    private static <Q, A> CompletableFuture<List<A>> askAtOnce(
            Call call, List<Q> batch, Function<Q, CompletableFuture<A>> answer) {
        // Equal elements share their answer.
        var answers = new HashMap<Q, CompletableFuture<A>>();
        return ResponseParts.<Q, A>collect(
                call, batch, each -> answers.computeIfAbsent(each, answer));
    }

    /// A question whose refusal always comes with its answer, never as an exception.
    static <A> CompletableFuture<A> one(Supplier<CompletionStage<A>> question) {
        try {
            return question.get().toCompletableFuture();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
