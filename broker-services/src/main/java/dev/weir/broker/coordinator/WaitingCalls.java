// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.coordinator;

import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;

/// The calls that wait for this node to load their shards, in the order of their arrival.
///
/// Not thread-safe: used only on the coordinator thread.
final class WaitingCalls {
    /// The longest wait of a call.
    static final long MAX_WAIT_MS = 2_000;

    /// Further calls are rejected at once.
    static final int MAX_CALLS = 1_000;

    private record Call(BooleanSupplier attempt, Runnable reject, long deadlineMs) {}

    private final ArrayDeque<Call> calls = new ArrayDeque<>();

    /// Adds a call, or rejects it if too many are waiting.
    ///
    /// @param attempt submits or rejects the call and returns `true`, or returns `false` if the
    ///   call must keep waiting
    void add(BooleanSupplier attempt, Runnable reject, long nowMs) {
        if (calls.size() < MAX_CALLS) {
            calls.add(new Call(attempt, reject, nowMs + MAX_WAIT_MS));
        } else {
            reject.run();
        }
    }

    boolean isEmpty() {
        return calls.isEmpty();
    }

    /// Attempts each call again, and rejects those that have waited too long.
    void retry(long nowMs) {
        for (int remaining = calls.size(); remaining > 0; remaining--) {
            var call = calls.remove();
            if (call.attempt().getAsBoolean()) {
                continue;
            }
            if (call.deadlineMs() <= nowMs) {
                call.reject().run();
            } else {
                calls.add(call);
            }
        }
    }
}
