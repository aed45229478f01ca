// SPDX-License-Identifier: Apache-2.0
package dev.weir.testkit;

import java.time.Duration;
import java.util.List;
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

    /// Prints one line with the median, the 99th percentile and the maximum of at least one time.
    public static void reportPercentiles(String name, List<Duration> durations) {
        var sorted = durations.stream().sorted().toList();
        System.out.println(
                String.format(
                        Locale.ROOT,
                        "latency: %s: p50 %d ms, p99 %d ms, max %d ms (%d samples)",
                        name,
                        sorted.get(Math.ceilDiv(sorted.size() * 50, 100) - 1).toMillis(),
                        sorted.get(Math.ceilDiv(sorted.size() * 99, 100) - 1).toMillis(),
                        sorted.getLast().toMillis(),
                        sorted.size()));
    }
}
