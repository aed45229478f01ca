// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import dev.weir.common.limits.FairShare;
import dev.weir.common.limits.ResourceOwner;

import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;

/// Queues the requests that arrive while a coordinator is still loading the state that they need
/// from a partition of its internal topic. Requests are kept in order of arrival.
///
/// Not thread-safe: used only on the coordinator thread.
final class WaitingCalls {
    /// The longest wait of a call.
    static final long MAX_WAIT_MS = 2_000;

    /// The limit that the owners share. One client can have at least 1,000 calls.
    static final int MAX_CALLS = 1_400;

    private record Call(
            ResourceOwner owner, BooleanSupplier attempt, Runnable reject, long deadlineMs) {}

    private final ArrayDeque<Call> calls = new ArrayDeque<>();
    private final FairShare share = new FairShare(MAX_CALLS);

    /// Adds a call, or rejects it if its owner has its share of the waiting calls.
    ///
    /// @param attempt submits or rejects the call and returns `true`, or returns `false` if the
    ///   call must keep waiting
    void add(ResourceOwner owner, BooleanSupplier attempt, Runnable reject, long nowMs) {
        if (share.admits(owner, 1)) {
            share.add(owner, 1);
            calls.add(new Call(owner, attempt, reject, nowMs + MAX_WAIT_MS));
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
            share.add(call.owner(), -1);
            if (call.attempt().getAsBoolean()) {
                continue;
            }
            if (call.deadlineMs() <= nowMs) {
                call.reject().run();
            } else {
                share.add(call.owner(), 1);
                calls.add(call);
            }
        }
    }
}
