// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.apache.kafka.common.protocol.Message;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Builds the list in a response that has one element for each element of the request, within the
/// memory limit for responses. Stateless.
public final class ResponseCollector {

    private ResponseCollector() {}

    /// Starts the work for each element, and counts each result as soon as it is there.
    ///
    /// @param work returns the result for one element; only a [Message] is counted
    /// @return the results in the order of the request. Never completes if they do not fit: the
    ///   connection is closed then, and the remaining elements are not started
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
