// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Runs JSON calls within limits on concurrency and memory, so that slow clients cannot lock others
/// out. Thread-safe.
///
/// A call occupies one of [#CALLS_MAX] slots only while it executes, not while its request arrives
/// or its response leaves. Bodies in transit count against [#TRANSIT_BYTES_MAX] instead, except for
/// their first [#FREE_BYTES], so small calls are served even when that budget is exhausted.
final class CallAdmission {

    /// Enough for a record of 1 MiB in Base64.
    private static final int BODY_BYTES_MAX = 2 << 20;

    private static final int CALLS_MAX = 16;
    private static final int TRANSIT_BYTES_MAX = 24 << 20;

    /// Bounded in total by the HTTP server's limit of 1,024 connections.
    private static final int FREE_BYTES = 8 << 10;

    /// A client that has not read its response after this time is disconnected.
    private static final long SEND_TIMEOUT_S = 30;

    private final Semaphore calls = new Semaphore(CALLS_MAX);
    private final Semaphore transitBytes = new Semaphore(TRANSIT_BYTES_MAX);

    /// Reads the request body, passes it to `call`, and sends the result. Blocks until it is sent.
    void serve(HttpExchange exchange, Function<String, Answer> call) throws IOException {
        // An HTML form on a foreign page can send text that looks like JSON, but not this type.
        var type = String.valueOf(exchange.getRequestHeaders().getFirst("Content-Type"));
        if (!type.replaceFirst(";.*", "").strip().equalsIgnoreCase("application/json")) {
            Answer.text(415, "send application/json").send(exchange);
            return;
        }
        try (var permits = new Permits()) {
            send(exchange, execute(exchange, call, permits));
        }
    }

    private static Answer execute(
            HttpExchange exchange, Function<String, Answer> call, Permits permits)
            throws IOException {
        var body = ByteString.EMPTY;
        byte[] chunk;
        do {
            chunk = exchange.getRequestBody().readNBytes(FREE_BYTES);
            body = body.concat(ByteString.copyFrom(chunk));
            if (body.size() > BODY_BYTES_MAX) {
                return Answer.text(413, "at most " + BODY_BYTES_MAX + " bytes");
            }
            if (!permits.tryHold(body.size())) {
                return overloaded("too many large requests at once; retry");
            }
        } while (chunk.length == FREE_BYTES);
        if (!permits.tryStartCall()) {
            return overloaded("too many calls at once; retry");
        }
        var answer = call.apply(body.toStringUtf8());
        // A response that does not fit the budget keeps its slot, which bounds the number of them.
        if (permits.tryHold(answer.body().size())) {
            permits.endCall();
        }
        return answer;
    }

    /// Interrupting a thread that is blocked on a socket channel closes the channel.
    private static void send(HttpExchange exchange, Answer answer) throws IOException {
        var sender = Thread.currentThread();
        var sent = new CompletableFuture<Boolean>();
        var _ =
                sent.completeOnTimeout(false, SEND_TIMEOUT_S, TimeUnit.SECONDS)
                        .thenAccept(
                                isInTime -> {
                                    if (!isInTime) {
                                        sender.interrupt();
                                    }
                                });
        try {
            answer.send(exchange);
        } finally {
            sent.complete(true);
        }
    }

    private static Answer overloaded(String message) {
        return Answer.of(ApiError.of(ErrorReason.NODE_OVERLOADED, message));
    }

    /// The share of both limits that one exchange holds. Not thread-safe.
    private final class Permits implements AutoCloseable {

        private int heldBytes;
        private boolean holdsCall;

        /// Changes the reservation to that of a body of `bodyBytes`, if the budget allows it.
        boolean tryHold(int bodyBytes) {
            int wanted = Math.max(0, bodyBytes - FREE_BYTES);
            if (wanted <= heldBytes) {
                transitBytes.release(heldBytes - wanted);
            } else if (!transitBytes.tryAcquire(wanted - heldBytes)) {
                return false;
            }
            heldBytes = wanted;
            return true;
        }

        boolean tryStartCall() {
            holdsCall = calls.tryAcquire();
            return holdsCall;
        }

        void endCall() {
            if (holdsCall) {
                holdsCall = false;
                calls.release();
            }
        }

        @Override
        public void close() {
            endCall();
            transitBytes.release(heldBytes);
        }
    }
}
