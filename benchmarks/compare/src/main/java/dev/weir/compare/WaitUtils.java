// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Helpers that poll, with a timeout, for a condition that another process brings about.
final class WaitUtils {

    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(120);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    private WaitUtils() {}

    /// Waits until `condition` is true.
    ///
    /// @param description the condition, for the error message
    /// @throws ComparisonException if it is not true within two minutes
    static void until(String description, BooleanSupplier condition) {
        until(description, POLL_INTERVAL, condition);
    }

    /// Like [#until(String, BooleanSupplier)], with a given time between checks.
    static void until(String description, Duration pollInterval, BooleanSupplier condition) {
        var startNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - startNs > TIMEOUT_NS) {
                throw new ComparisonException(
                        "timed out after %d s waiting for the condition '%s': see the nodes' logs, which --keep preserves"
                                .formatted(
                                        TimeUnit.NANOSECONDS.toSeconds(TIMEOUT_NS), description));
            }
            LockSupport.parkNanos(pollInterval.toNanos());
        }
    }

    /// Waits until none of `directories` has an entry whose name starts with `prefix`.
    static void untilFilesDeleted(List<Path> directories, String prefix) {
        until(
                "the files of " + prefix + "* deleted",
                () -> directories.stream().noneMatch(directory -> hasFile(directory, prefix)));
    }

    /// Sleeps so that background activity from the previous run can finish.
    static void settle(long ms) {
        try {
            TimeUnit.MILLISECONDS.sleep(ms);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ComparisonException("interrupted", e);
        }
    }

    private static boolean hasFile(Path directory, String prefix) {
        try (var files = Files.list(directory)) {
            return files.anyMatch(file -> file.getFileName().toString().startsWith(prefix));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
