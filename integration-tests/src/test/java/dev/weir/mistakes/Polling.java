// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.testkit.Await;

import org.awaitility.core.ConditionTimeoutException;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/// Polls a condition until it is true or a timeout expires. A timeout returns `false` instead of
/// failing the test, because these tests damage the cluster on purpose and it may never recover.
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
