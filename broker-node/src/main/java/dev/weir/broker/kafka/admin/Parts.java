// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.ResponseParts;
import dev.weir.broker.security.Caller;
import dev.weir.turns.StreamTimers;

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
/// @param refused the answer for a part whose work failed
record Parts<P, R>(Function<P, CompletionStage<R>> work, BiFunction<P, Refused, R> refused) {

    private static final Logger LOG = LoggerFactory.getLogger(Parts.class);

    /// Some clients name no time, and mean that they do not want to wait for all brokers.
    private static final int WAIT_MS_MIN = 1_000;

    /// Who asks, with the time that the request names.
    static Caller caller(Call call, int timeoutMs) {
        return call.caller().until(StreamTimers.nowMs() + Math.max(WAIT_MS_MIN, timeoutMs));
    }

    /// Does all at once, and answers when the last is done.
    ///
    /// @param answer made of the parts' answers, in the order of the parts
    void answer(Call call, Iterable<? extends P> parts, Function<List<R>, ApiMessage> answer) {
        then(call, parts, done -> call.answer(answer.apply(done)));
    }

    /// Does all at once, and goes on when the last is done.
    void then(Call call, Iterable<? extends P> parts, Consumer<List<R>> next) {
        call.blocking(
                () -> {
                    var _ =
                            ResponseParts.<P, R>collect(call, parts, this::begin)
                                    .thenAccept(next)
                                    .exceptionally(defect -> failed(call, defect));
                });
    }

    private static @Nullable Void failed(Call call, Throwable defect) {
        LOG.error("an answer to an administrator cannot be made", defect);
        call.disconnect("a request that failed");
        return null;
    }

    private CompletableFuture<R> begin(P part) {
        try {
            return work.apply(part)
                    .exceptionally(failure -> refused.apply(part, Refused.of(failure)))
                    .toCompletableFuture();
        } catch (RuntimeException | Error e) {
            return CompletableFuture.completedFuture(refused.apply(part, Refused.of(e)));
        }
    }
}
