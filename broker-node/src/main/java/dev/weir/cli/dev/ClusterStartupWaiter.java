// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.dev;

import dev.weir.cli.command.CommandFailedException;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Waits for a local cluster to start, printing progress periodically. There is no timeout, because
/// a machine that is short of CPU can take minutes.
///
/// @param err receives a progress line every 15 seconds
/// @param clockNs a monotonic clock
record ClusterStartupWaiter(PrintWriter err, LongSupplier clockNs) {

    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(15);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    /// Blocks until `pending` is empty.
    ///
    /// @param pending describes what is still awaited, and throws if the start has failed
    void await(Supplier<Optional<String>> pending) {
        long startNs = clockNs.getAsLong();
        long reportedNs = startNs;
        for (var state = pending.get(); state.isPresent(); state = pending.get()) {
            long nowNs = clockNs.getAsLong();
            if (nowNs - reportedNs >= PROGRESS_INTERVAL.toNanos()) {
                reportedNs = nowNs;
                err.printf(
                        "waiting: after %d s, %s; stop with Ctrl-C%n",
                        Duration.ofNanos(nowNs - startNs).toSeconds(), state.get());
                err.flush();
            }
            if (Thread.currentThread().isInterrupted()) {
                throw new CommandFailedException("interrupted");
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos());
        }
    }
}
