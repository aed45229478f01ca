// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.AsyncResultCollector;
import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Helpers that run an asynchronous coordinator operation for each group in a request, with bounded
/// concurrency, and collect the results. Stateless.
final class MultiGroupRequests {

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
        var _ =
                AsyncResultCollector.collectInBatches(call, requests, resultOf)
                        .thenAccept(results -> call.respond(response.apply(results)));
    }
}
