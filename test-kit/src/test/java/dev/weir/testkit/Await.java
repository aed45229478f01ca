// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

import java.time.Duration;

/// Configures Awaitility with the defaults for Weir's tests.
public final class Await {

    /// The time after which a wait counts as a hang. It is long enough for a heavily loaded machine.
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
}
