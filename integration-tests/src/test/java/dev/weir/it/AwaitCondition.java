// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.client.ClientException;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Polls until a condition on other processes holds.
public final class AwaitCondition {

    /// More frequent polling would slow down the nodes' startup on a machine with two cores.
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(25);

    /// Long enough for a heavily loaded machine.
    static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

    private AwaitCondition() {}

    /// Waits until the condition holds. A [ClientException] counts as false, because a cluster may
    /// not respond while it recovers.
    public static void until(String description, BooleanSupplier condition) {
        until(description, DEFAULT_TIMEOUT, condition);
    }

    public static void until(String description, Duration timeout, BooleanSupplier condition) {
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
                throw new AssertionError(
                        "timed out after " + timeout + " waiting for: " + description, lastFailure);
            }
            LockSupport.parkNanos(POLL_NS);
        }
    }
}
