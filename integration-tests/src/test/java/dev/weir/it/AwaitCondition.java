// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.client.ClientException;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Waits for what other processes do.
final class AwaitCondition {

    /// Asked more often, nodes that start beside it on two cores would start more slowly.
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(25);

    /// Long enough for a machine that does a lot besides.
    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

    private AwaitCondition() {}

    /// Waits until a condition holds. That a cluster does not answer while it heals counts as "not
    /// yet".
    static void until(String description, BooleanSupplier condition) {
        until(description, DEFAULT_TIMEOUT, condition);
    }

    static void until(String description, Duration timeout, BooleanSupplier condition) {
        var deadlineNs = System.nanoTime() + timeout.toNanos();
        while (true) {
            ClientException lastFailure = null;
            try {
                if (condition.getAsBoolean()) {
                    return;
                }
            } catch (ClientException e) {
                lastFailure = e;
            }
            if (System.nanoTime() - deadlineNs > 0) {
                throw new AssertionError("not within " + timeout + ": " + description, lastFailure);
            }
            LockSupport.parkNanos(POLL_NS);
        }
    }
}
