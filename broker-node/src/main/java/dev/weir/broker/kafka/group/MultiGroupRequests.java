// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.AsyncResultCollector;
import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Helpers that run an asynchronous coordinator operation for each group in a request, with bounded
/// concurrency, and collect the results. Stateless.
final class MultiGroupRequests {

    /// The maximum number of elements of one request that are in flight at the coordinator. It
    /// bounds their memory use and keeps them from delaying other clients' heartbeats.
    private static final int MAX_IN_FLIGHT = 256;

    private MultiGroupRequests() {}

    /// Runs `operation` for each element and responds with the results in request order. See
    /// [AsyncResultCollector#collect] for results that exceed the memory limit.
    ///
    /// @param onError builds the result for an element that failed
    /// @param response builds the response from all results
    static <Q, A> void respond(
            KafkaCall call,
            Collection<Q> requests,
            Function<Q, CompletableFuture<A>> operation,
            BiFunction<Q, Errors, A> onError,
            Function<List<A>, ApiMessage> response) {
        Function<Q, CompletableFuture<A>> resultOf =
                each ->
                        operation
                                .apply(each)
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
        var _ = done.thenRun(() -> call.respond(response.apply(results)));
    }

    private static <Q, A> CompletableFuture<List<A>> executeBatch(
            KafkaCall call, List<Q> batch, Function<Q, CompletableFuture<A>> resultOf) {
        // Duplicate elements share one result.
        var results = new HashMap<Q, CompletableFuture<A>>();
        return AsyncResultCollector.<Q, A>collect(
                call, batch, each -> results.computeIfAbsent(each, resultOf));
    }
}
