// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.apache.kafka.common.protocol.Message;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Runs an asynchronous operation for each element of a Kafka request and collects the results for
/// the response, within the memory limit for responses.
public final class AsyncResultCollector {

    private AsyncResultCollector() {}

    /// Starts the work for each element, and reserves memory for each result as soon as it
    /// completes.
    ///
    /// @param work returns the result for one element; only a [Message] is counted
    /// @return the results in request order. Never completes if they do not fit: the connection is
    ///   then closed, and the remaining elements are not started
    public static <Q, R> CompletableFuture<List<R>> collect(
            KafkaCall call,
            Iterable<? extends Q> elements,
            Function<Q, CompletableFuture<R>> work) {
        var parts = new ArrayList<CompletableFuture<Optional<R>>>();
        for (var element : elements) {
            if (!call.tryReserve(0)) {
                return new CompletableFuture<>();
            }
            parts.add(work.apply(element).thenApply(part -> reserve(call, part)));
        }
        return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
                .thenCompose(_ -> results(parts));
    }

    private static <R> Optional<R> reserve(KafkaCall call, R part) {
        boolean fits = !(part instanceof Message message) || call.tryReserve(message);
        return fits ? Optional.of(part) : Optional.empty();
    }

    private static <R> CompletableFuture<List<R>> results(
            List<CompletableFuture<Optional<R>>> parts) {
        var results = parts.stream().flatMap(part -> part.join().stream()).toList();
        return results.size() == parts.size()
                ? CompletableFuture.completedFuture(results)
                : new CompletableFuture<>();
    }
}
