// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.ResponseCollector;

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
final class MultiGroupRequests {

    /// The number of elements of one request that wait for the coordinator at a time. It bounds
    /// their memory, and lets the heartbeats of other clients through.
    private static final int MAX_IN_FLIGHT = 256;

    private MultiGroupRequests() {}

    /// Asks for each, and goes on with all answers in the same order. See
    /// [ResponseCollector#collect] for answers that do not fit.
    ///
    /// @param operation may throw what the room refuses
    /// @param onError what stands for an answer that there is none of
    static <Q, A> CompletionStage<List<A>> executeAll(
            KafkaCall call,
            Collection<Q> requests,
            Function<Q, CompletionStage<A>> operation,
            BiFunction<Q, Errors, A> onError) {
        Function<Q, CompletableFuture<A>> resultOf =
                each ->
                        execute(() -> operation.apply(each))
                                .exceptionally(
                                        failure ->
                                                onError.apply(each, GroupErrorMapper.of(failure)));
        var elements = List.copyOf(requests);
        var results = new ArrayList<A>();
        var done = CompletableFuture.<Void>completedFuture(null);
        for (int from = 0; from < elements.size(); from += MAX_IN_FLIGHT) {
            var batch = elements.subList(from, Math.min(elements.size(), from + MAX_IN_FLIGHT));
            done =
                    done.thenCompose(_ -> executeBatch(call, batch, resultOf))
                            .thenAccept(results::addAll);
        }
        return done.thenApply(_ -> results);
    }

    private static <Q, A> CompletableFuture<List<A>> executeBatch(
            KafkaCall call, List<Q> batch, Function<Q, CompletableFuture<A>> resultOf) {
        // Equal elements share their answer.
        var results = new HashMap<Q, CompletableFuture<A>>();
        return ResponseCollector.<Q, A>collect(
                call, batch, each -> results.computeIfAbsent(each, resultOf));
    }

    /// A question whose refusal always comes with its answer, never as an exception.
    static <A> CompletableFuture<A> execute(Supplier<CompletionStage<A>> operation) {
        try {
            return operation.get().toCompletableFuture();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }
}
