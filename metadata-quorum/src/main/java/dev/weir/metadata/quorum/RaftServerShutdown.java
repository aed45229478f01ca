// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;

/// Stops the Ratis server with a timeout.
///
/// Ratis waits indefinitely for its apply thread, which may hang on the disk. Without the timeout,
/// the process would hang as well.
///
/// Even a normal shutdown can take a second, because the log writer of Ratis notices it only when
/// its one-second wait for work ends.
final class RaftServerShutdown {

    private static final Logger LOG = LoggerFactory.getLogger(RaftServerShutdown.class);
    static final Duration TIMEOUT = Duration.ofSeconds(15);

    private RaftServerShutdown() {}

    /// Stops the server, blocking for at most 15 seconds.
    static void stop(Closeable server) {
        stop(server, TIMEOUT);
    }

    /// Stops the server, blocking for at most `timeout`.
    ///
    /// @return whether the shutdown finished in time
    static boolean stop(Closeable server, Duration timeout) {
        var closing =
                Thread.ofPlatform()
                        .daemon()
                        .name("weir-quorum-stop")
                        .start(() -> closeQuietly(server));
        try {
            if (closing.join(timeout)) {
                return true;
            }
            LOG.warn(
                    "The metadata quorum did not stop within {} ms; continuing the shutdown without"
                            + " it",
                    timeout.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return false;
    }

    /// Like [#stop(Closeable, Duration)], for a server that has started. Also ends its apply thread
    /// if that fails, even after the timeout.
    static void stop(Closeable server, RatisApplyThread applyThread, Duration timeout) {
        stop(() -> closeAndAwait(server, applyThread), timeout);
    }

    private static void closeAndAwait(Closeable server, RatisApplyThread applyThread) {
        var closing =
                Thread.ofPlatform()
                        .daemon()
                        .name("weir-quorum-close")
                        .start(() -> closeQuietly(server));
        try {
            applyThread.awaitEnd();
            closing.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void closeQuietly(Closeable server) {
        try {
            server.close();
        } catch (IOException | RuntimeException e) {
            LOG.warn("The metadata quorum did not stop cleanly: {}", e.toString());
        }
    }
}
