// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.metadata.CommandCombiner;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.AsyncResultCollector;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.time.Clock;

import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/// Executes the parts of a Kafka admin request, such as the topics in CreateTopics, concurrently.
/// Each part succeeds or fails independently, and their changes share metadata batches.
///
/// @param <P> a part of the request
/// @param <R> a part of the response
/// @param work executes one part; may throw
/// @param onError builds the response for a part that failed
record AdminBatch<P, R>(
        Function<P, CompletionStage<R>> work, BiFunction<P, KafkaAdminError, R> onError) {

    private static final Logger LOG = LoggerFactory.getLogger(AdminBatch.class);

    /// The lower bound for request timeouts. Some clients send no timeout to mean that they do not
    /// want to wait for all brokers. The change itself must still succeed on a busy cluster.
    private static final int MIN_TIMEOUT_MS = 5_000;

    /// Returns the caller's context with a deadline derived from the request's timeout.
    static RequestContext caller(KafkaCall call, int timeoutMs) {
        return call.caller()
                .withDeadline(Clock.SYSTEM.monotonicMs() + Math.max(MIN_TIMEOUT_MS, timeoutMs));
    }

    /// Executes a request that succeeds or fails as a whole.
    static <R extends ApiMessage> void executeOnCluster(
            KafkaCall call,
            Supplier<CompletionStage<R>> work,
            Function<KafkaAdminError, R> onError) {
        new AdminBatch<KafkaCall, R>(_ -> work.get(), (_, error) -> onError.apply(error))
                .executeAndRespond(call, List.of(call), List::getFirst);
    }

    /// Executes all parts and responds when the last one has completed.
    ///
    /// @param toResponse builds the response from the results, which are in the order of the parts
    void executeAndRespond(
            KafkaCall call, Iterable<? extends P> parts, Function<List<R>, ApiMessage> toResponse) {
        execute(call, parts, results -> call.respond(toResponse.apply(results)));
    }

    /// Executes all parts and passes their results to `next` when the last one has completed.
    void execute(KafkaCall call, Iterable<? extends P> parts, Consumer<List<R>> next) {
        call.runBlocking(
                () -> {
                    var _ =
                            startAll(call, parts)
                                    .thenAccept(next)
                                    .exceptionally(failure -> onInternalError(call, failure));
                });
    }

    private CompletableFuture<List<R>> startAll(KafkaCall call, Iterable<? extends P> parts) {
        return CommandCombiner.together(
                () -> AsyncResultCollector.<P, R>collect(call, parts, this::start));
    }

    private static @Nullable Void onInternalError(KafkaCall call, Throwable failure) {
        LOG.error("Failed to build the response to a Kafka admin request", failure);
        call.disconnect("the request handler failed");
        return null;
    }

    private CompletableFuture<R> start(P part) {
        try {
            return work.apply(part)
                    .exceptionally(failure -> onError.apply(part, KafkaAdminError.of(failure)))
                    .toCompletableFuture();
        } catch (RuntimeException | Error e) {
            return CompletableFuture.completedFuture(onError.apply(part, KafkaAdminError.of(e)));
        }
    }
}
