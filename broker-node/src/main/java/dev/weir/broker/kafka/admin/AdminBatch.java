// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.ResponseCollector;
import dev.weir.broker.security.RequestContext;
import dev.weir.mailbox.StreamTimer;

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

/// A request of several parts, each of which is carried out or refused by itself.
///
/// @param <P> a part of the request
/// @param <R> a part of the answer
/// @param work what a room does for a part; may throw
/// @param onError the answer for a part whose work failed
record AdminBatch<P, R>(
        Function<P, CompletionStage<R>> work, BiFunction<P, KafkaAdminError, R> onError) {

    private static final Logger LOG = LoggerFactory.getLogger(AdminBatch.class);

    /// Some clients name no time, and mean that they do not want to wait for all brokers.
    private static final int MIN_TIMEOUT_MS = 1_000;

    /// Who asks, with the time that the request names.
    static RequestContext caller(KafkaCall call, int timeoutMs) {
        return call.caller()
                .withDeadline(StreamTimer.nowMs() + Math.max(MIN_TIMEOUT_MS, timeoutMs));
    }

    /// Does all at once, and answers when the last is done.
    ///
    /// @param toResponse made of the parts' answers, in the order of the parts
    void executeAndRespond(
            KafkaCall call, Iterable<? extends P> parts, Function<List<R>, ApiMessage> toResponse) {
        execute(call, parts, results -> call.respond(toResponse.apply(results)));
    }

    /// Does all at once, and goes on when the last is done.
    void execute(KafkaCall call, Iterable<? extends P> parts, Consumer<List<R>> next) {
        call.runBlocking(
                () -> {
                    var _ =
                            ResponseCollector.<P, R>collect(call, parts, this::start)
                                    .thenAccept(next)
                                    .exceptionally(failure -> onInternalError(call, failure));
                });
    }

    private static @Nullable Void onInternalError(KafkaCall call, Throwable failure) {
        LOG.error("an answer to an administrator cannot be made", failure);
        call.disconnect("a request that failed");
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
