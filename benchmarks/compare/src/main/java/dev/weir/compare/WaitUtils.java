// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/// Waits for what another process does. Bounded.
final class WaitUtils {

    private static final long TIMEOUT_NS = TimeUnit.SECONDS.toNanos(120);
    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private WaitUtils() {}

    /// @param description a fact, for the message
    /// @throws ComparisonException it did not become true in two minutes
    static void until(String description, BooleanSupplier condition) {
        var startNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - startNs > TIMEOUT_NS) {
                throw new ComparisonException(
                        "not after %d s: %s: see the nodes' logs, --keep keeps them"
                                .formatted(
                                        TimeUnit.NANOSECONDS.toSeconds(TIMEOUT_NS), description));
            }
            LockSupport.parkNanos(POLL_INTERVAL_NS);
        }
    }

    /// Waits until a deleted topic has no directory any more.
    static void untilFilesDeleted(List<Path> directories, String prefix) {
        until(
                "the files of " + prefix + "* deleted",
                () -> directories.stream().noneMatch(directory -> hasFile(directory, prefix)));
    }

    /// Lets what a run left behind come to rest.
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
