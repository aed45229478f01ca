// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.ResponseParts;

import org.apache.kafka.common.protocol.Errors;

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

    private Several() {}

    /// Asks for each, and goes on with all answers in the same order. Equal elements are asked once
    /// and share their answer. See [ResponseParts#collect] for answers that do not fit.
    ///
    /// @param question may throw what the room refuses
    /// @param refused what stands for an answer that there is none of
    static <Q, A> CompletionStage<List<A>> ask(
            Call call,
            Collection<Q> all,
            Function<Q, CompletionStage<A>> question,
            BiFunction<Q, Errors, A> refused) {
        var answers = new HashMap<Q, CompletableFuture<A>>();
        Function<Q, CompletableFuture<A>> answer =
                each ->
                        one(() -> question.apply(each))
                                .exceptionally(
                                        failure -> refused.apply(each, GroupCodes.of(failure)));
        return ResponseParts.<Q, A>collect(
                call, all, each -> answers.computeIfAbsent(each, answer));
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
