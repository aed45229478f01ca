// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import java.time.Duration;
import java.util.Locale;

/// Prints measured times. Tests report a latency instead of asserting it, because it depends on the
/// machine and its load.
public final class Latency {

    private Latency() {}

    /// Prints one line of the form `latency: NAME: 12.3 ms`.
    public static void report(String name, Duration duration) {
        System.out.println(
                String.format(Locale.ROOT, "latency: %s: %.1f ms", name, duration.toNanos() / 1e6));
    }

    /// Reports the time since `startNs`, which is a value of [System#nanoTime].
    public static void reportSince(String name, long startNs) {
        report(name, Duration.ofNanos(System.nanoTime() - startNs));
    }
}
