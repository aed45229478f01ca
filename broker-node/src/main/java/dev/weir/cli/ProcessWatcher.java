// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import java.io.IOException;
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
        var directory = Path.of("/proc", String.valueOf(pid));
        return Files.exists(directory) ? !isZombie(directory) : ProcessHandle.of(pid).isPresent();
    }

    /// A process that has ended stays listed until its parent waits for it, which the first process
    /// of many containers never does.
    private static boolean isZombie(Path directory) {
        try {
            return Files.readString(directory.resolve("status")).contains("\nState:\tZ");
        } catch (IOException e) {
            return false;
        }
    }
}
