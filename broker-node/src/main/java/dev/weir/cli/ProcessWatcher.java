// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Detects the end of another process, however it ends.
final class ProcessWatcher {

    private static final long POLL_INTERVAL_MS = 200;

    private ProcessWatcher() {}

    /// Runs `action` once process `pid` has ended, on the calling thread if it has already.
    static void onExit(long pid, Runnable action) {
        if (!exists(pid)) {
            action.run();
            return;
        }
        // ProcessHandle.onExit polls too, but at intervals that grow to five seconds.
        CompletableFuture.delayedExecutor(POLL_INTERVAL_MS, TimeUnit.MILLISECONDS)
                .execute(() -> onExit(pid, action));
    }

    /// A JVM that is out of file descriptors reports every process as ended, so this first checks
    /// for the `/proc` directory, which needs no descriptor.
    private static boolean exists(long pid) {
        return Files.exists(Path.of("/proc", String.valueOf(pid)))
                || ProcessHandle.of(pid).isPresent();
    }
}
