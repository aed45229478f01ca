// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.AsyncResultCollector;
import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/// Helpers that run an asynchronous coordinator operation for each group in a request, with bounded
/// concurrency, and collect the results. Stateless.
public final class MultiGroupRequests {

    private MultiGroupRequests() {}

    /// Runs `operation` once for each distinct name, because it may read a whole group, and
    /// responds with the results in request order. See [AsyncResultCollector#collect] for results
    /// that exceed the memory limit.
    ///
    /// @param onError builds the result for an element that failed
    /// @param response builds the response from all results
    public static <A> void respond(
            KafkaCall call,
            Collection<String> names,
            Function<String, CompletableFuture<A>> operation,
            BiFunction<String, Errors, A> onError,
            Function<List<A>, ApiMessage> response) {
        Function<String, CompletableFuture<A>> resultOf =
                each ->
                        operation
                                .apply(each)
                                .exceptionally(
                                        failure ->
                                                onError.apply(each, GroupErrorMapper.of(failure)));
        var started = new HashMap<String, CompletableFuture<A>>();
        var _ =
                AsyncResultCollector.<String, A>collectInBatches(
                                call, names, name -> started.computeIfAbsent(name, resultOf))
                        .thenAccept(results -> call.respond(response.apply(results)));
    }
}
