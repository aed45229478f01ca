// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Configures Awaitility with the defaults for Weir's tests.
public final class Await {

    /// The time after which a wait counts as a hang. It suffices on a heavily loaded machine.
    public static final Duration TIMEOUT = Duration.ofSeconds(60);

    /// More frequent polling would slow down the startup of nodes on a machine with two cores.
    private static final long MAX_POLL_INTERVAL_MS = 25;

    private Await() {}

    /// Returns a factory that evaluates a condition at once, and then at growing intervals until
    /// [#TIMEOUT]. It evaluates the condition on the calling thread, so the condition may use
    /// objects that are not thread-safe. It ignores uncaught exceptions of other threads, which may
    /// belong to a test that runs in parallel.
    ///
    /// @param description the awaited condition, for the failure message
    public static ConditionFactory await(String description) {
        return Awaitility.await(description)
                .atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(
                        (polls, _) -> Duration.ofMillis(Math.min(polls, MAX_POLL_INTERVAL_MS)))
                .pollInSameThread()
                .dontCatchUncaughtExceptions();
    }

    /// Like [#await(String)], for a condition that needs no description.
    public static ConditionFactory await() {
        return await("the condition");
    }

    /// Runs `step` without pauses until the condition holds, which may be before the first step.
    /// The step must itself block, as a consumer's `poll` or a request does.
    public static void repeatUntil(
            String description, Duration timeout, BooleanSupplier condition, Runnable step) {
        await(description)
                .atMost(timeout)
                .pollInterval(Duration.ZERO)
                .until(
                        () -> {
                            if (condition.getAsBoolean()) {
                                return true;
                            }
                            step.run();
                            return false;
                        });
    }
}
