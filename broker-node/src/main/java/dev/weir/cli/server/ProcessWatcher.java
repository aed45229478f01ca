// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.server;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Detects that another process has ended, for whatever reason.
public final class ProcessWatcher {

    private static final long POLL_INTERVAL_MS = 200;

    /// The system property by which a parent process promises to keep this process's standard input
    /// open for as long as it runs.
    public static final String PARENT_PIPE_PROPERTY = "weir.parent.pipe";

    private ProcessWatcher() {}

    /// Like [#onExit(long, Runnable)], but uses no CPU while the process keeps a pipe open.
    ///
    /// @param pipe is read to its end; no other process may have its writing end
    static void onExit(long pid, InputStream pipe, Runnable action) {
        Thread.ofPlatform()
                .daemon()
                .name("weir-parent-pipe")
                .start(
                        () -> {
                            awaitEnd(pipe);
                            onExit(pid, action);
                        });
    }

    private static void awaitEnd(InputStream pipe) {
        try {
            pipe.transferTo(OutputStream.nullOutputStream());
        } catch (IOException _) {
            // Polling works without the pipe.
        }
    }

    /// Runs `action` once process `pid` has ended, on the calling thread if it has already.
    public static void onExit(long pid, Runnable action) {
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
