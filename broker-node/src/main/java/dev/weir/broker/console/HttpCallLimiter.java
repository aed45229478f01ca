// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.console;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Principal;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Runs the console's JSON calls within limits on concurrency and memory, so that slow clients
/// cannot lock others out. Thread-safe.
///
/// A call occupies one of [#MAX_CALLS] slots only while it executes, not while its request arrives
/// or its response leaves. Bodies in transit count against [#MAX_TRANSIT_BYTES] instead, except for
/// their first [#UNCOUNTED_BYTES], so small calls are served even when that budget is exhausted.
final class HttpCallLimiter {

    /// Enough for a record of 1 MiB in Base64.
    private static final int MAX_BODY_BYTES = 2 << 20;

    private static final int MAX_CALLS = 16;
    private static final int MAX_TRANSIT_BYTES = 24 << 20;

    /// Bounded in total by the HTTP server's limit of 1,024 connections.
    private static final int UNCOUNTED_BYTES = 8 << 10;

    /// A client that has not read its response after this time is disconnected.
    private static final long SEND_TIMEOUT_S = 30;

    private final SharedSlots calls = new SharedSlots(MAX_CALLS);
    private final Semaphore transitBytes = new Semaphore(MAX_TRANSIT_BYTES);

    /// Reads the request body, passes it to `call`, and sends the result. Blocks until it is sent.
    void serve(HttpExchange exchange, Principal user, Function<String, ConsoleResponse> call)
            throws IOException {
        try (var permits = new Permits(user)) {
            send(exchange, execute(exchange, call, permits));
        }
    }

    private static ConsoleResponse execute(
            HttpExchange exchange, Function<String, ConsoleResponse> call, Permits permits)
            throws IOException {
        var body = ByteString.EMPTY;
        byte[] chunk;
        do {
            chunk = exchange.getRequestBody().readNBytes(UNCOUNTED_BYTES);
            body = body.concat(ByteString.copyFrom(chunk));
            if (body.size() > MAX_BODY_BYTES) {
                return ConsoleResponse.text(
                        413, "the request body exceeds the limit of " + MAX_BODY_BYTES + " bytes");
            }
            if (!permits.tryReserve(body.size())) {
                return overloaded("too many large requests at once; retry");
            }
        } while (chunk.length == UNCOUNTED_BYTES);
        if (!permits.tryStartCall()) {
            return overloaded("too many calls at once; retry");
        }
        var response = call.apply(body.toStringUtf8());
        // A response that does not fit the budget keeps its slot, which bounds the number of them.
        if (permits.tryReserve(response.body().size())) {
            permits.endCall();
        }
        return response;
    }

    /// Interrupting a thread that is blocked on a socket channel closes the channel.
    private static void send(HttpExchange exchange, ConsoleResponse response) throws IOException {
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
            response.send(exchange);
        } finally {
            sent.complete(true);
        }
    }

    private static ConsoleResponse overloaded(String message) {
        return ConsoleResponse.of(ApiError.of(ErrorReason.NODE_OVERLOADED, message));
    }

    /// The share of both limits that one exchange holds. Not thread-safe.
    private final class Permits implements AutoCloseable {

        private final Principal user;
        private int heldBytes;
        private boolean holdsCall;

        Permits(Principal user) {
            this.user = user;
        }

        /// Changes the reservation to that of a body of `bodyBytes`, if the budget allows it.
        boolean tryReserve(int bodyBytes) {
            int neededBytes = Math.max(0, bodyBytes - UNCOUNTED_BYTES);
            if (neededBytes <= heldBytes) {
                transitBytes.release(heldBytes - neededBytes);
            } else if (!transitBytes.tryAcquire(neededBytes - heldBytes)) {
                return false;
            }
            heldBytes = neededBytes;
            return true;
        }

        boolean tryStartCall() {
            holdsCall = calls.tryAcquire(user);
            return holdsCall;
        }

        void endCall() {
            if (holdsCall) {
                holdsCall = false;
                calls.release(user);
            }
        }

        @Override
        public void close() {
            endCall();
            transitBytes.release(heldBytes);
        }
    }
}
