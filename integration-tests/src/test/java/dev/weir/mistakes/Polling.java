// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.testkit.Await;

import org.awaitility.core.ConditionTimeoutException;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Waits for conditions that a damaged cluster may never reach.
final class Polling {
    private static final Duration INTERVAL = Duration.ofMillis(50);

    private Polling() {}

    /// Returns whether the condition became true within the timeout.
    static boolean reaches(Duration timeout, BooleanSupplier condition) {
        try {
            Await.await().atMost(timeout).pollInterval(INTERVAL).until(condition::getAsBoolean);
            return true;
        } catch (ConditionTimeoutException _) {
            // One slow evaluation can use up the timeout.
            return condition.getAsBoolean();
        }
    }
}
