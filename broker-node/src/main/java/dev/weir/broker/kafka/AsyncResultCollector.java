// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import org.apache.kafka.common.protocol.Message;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Runs an asynchronous operation for each element of a Kafka request and collects the results for
/// the response, within the memory limit for responses.
public final class AsyncResultCollector {

    /// The maximum number of elements of one request that are in flight at a coordinator. It bounds
    /// their memory use and keeps them from delaying other clients' requests.
    private static final int MAX_IN_FLIGHT = 256;

    private AsyncResultCollector() {}

    /// Like [#collect], but starts only a limited number of elements at a time.
    public static <Q, R> CompletableFuture<List<R>> collectInBatches(
            KafkaCall call, Collection<Q> requests, Function<Q, CompletableFuture<R>> work) {
        var elements = List.copyOf(requests);
        var results = new ArrayList<R>();
        var done = CompletableFuture.<Void>completedFuture(null);
        for (int from = 0; from < elements.size(); from += MAX_IN_FLIGHT) {
            var batch = elements.subList(from, Math.min(elements.size(), from + MAX_IN_FLIGHT));
            done =
                    done.thenCompose(_ -> collectDistinct(call, batch, work))
                            .thenAccept(results::addAll);
        }
        return done.thenApply(_ -> results);
    }

    private static <Q, R> CompletableFuture<List<R>> collectDistinct(
            KafkaCall call, List<Q> batch, Function<Q, CompletableFuture<R>> work) {
        // Duplicate elements share one result.
        var results = new HashMap<Q, CompletableFuture<R>>();
        return AsyncResultCollector.<Q, R>collect(
                call, batch, each -> results.computeIfAbsent(each, work));
    }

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
