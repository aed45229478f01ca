// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster.reassignment;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProgressLine;
import dev.weir.client.Admin;
import dev.weir.client.ClientException;
import dev.weir.client.RetryPolicy;
import dev.weir.common.text.TextEscaper;

import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Repeats a request until a long operation in the cluster is complete, and reports its progress on
/// standard error. Polling continues if the controller fails over or the polled node fails.
///
/// On a terminal, one progress line is updated in place. Otherwise, a new line is printed every ten
/// seconds. A condition that blocks the operation is printed when it appears. Not thread-safe.
final class ProgressPoller {
    private static final long FIRST_POLL_MS = 100;
    private static final long MAX_POLL_MS = 1_000;
    private static final long LOG_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    /// The result of one poll.
    sealed interface Poll {
        /// The operation has ended.
        record Complete() implements Poll {}

        /// The operation continues.
        ///
        /// @param isBlocked whether it needs a node to return or an operator to intervene
        record Pending(String text, boolean isBlocked) implements Poll {}
    }

    private final Admin admin;
    private final PrintWriter err;
    private final int timeoutS;
    private final ProgressLine line;
    private final boolean isTerminal = ProgressLine.isTerminal(2);
    private long metadataOffset;
    private long loggedAtNs = System.nanoTime();
    private boolean wasBlocked;

    /// @param timeoutS 0 waits indefinitely
    ProgressPoller(Admin admin, PrintWriter err, int timeoutS) {
        this.admin = admin;
        this.err = err;
        this.timeoutS = timeoutS;
        this.line = new ProgressLine(err);
    }

    /// Returns whether a response is at least as recent as all earlier ones. After a failover, a
    /// node that lags behind could otherwise report that the operation does not exist.
    boolean isCurrent(long responseOffset) {
        metadataOffset = Math.max(metadataOffset, responseOffset);
        return responseOffset == metadataOffset;
    }

    /// Returns the result of a poll whose response was not current.
    static Poll stale() {
        return new Poll.Pending("waiting for a node with current metadata", false);
    }

    /// Polls until the operation is complete.
    ///
    /// @param remedy the end of the error message after a timeout
    /// @throws CommandFailedException after the timeout
    void await(Supplier<Poll> poll, String remedy) throws InterruptedException {
        long startNs = System.nanoTime();
        long delayMs = FIRST_POLL_MS;
        try {
            while (attempt(poll) instanceof Poll.Pending pending) {
                if (timeoutS > 0
                        && System.nanoTime() - startNs >= TimeUnit.SECONDS.toNanos(timeoutS)) {
                    throw new CommandFailedException(
                            "not complete after %d s (%s): %s"
                                    .formatted(timeoutS, pending.text, remedy));
                }
                report(pending);
                TimeUnit.MILLISECONDS.sleep(delayMs);
                delayMs = Math.min(2 * delayMs, MAX_POLL_MS);
            }
        } finally {
            line.done();
        }
    }

    private Poll attempt(Supplier<Poll> poll) {
        try {
            // Nodes join and leave during these operations, so the addresses are refreshed too.
            return isCurrent(admin.discoverCluster().getMetadataOffset()) ? poll.get() : stale();
        } catch (ClientException e) {
            if (!RetryPolicy.isRetriable(e)) {
                throw e;
            }
            var prefix =
                    e instanceof ClientException.Unreachable ? "no node responds: " : "retrying: ";
            return new Poll.Pending(prefix + e.getMessage(), true);
        }
    }

    private void report(Poll.Pending pending) {
        long nowNs = System.nanoTime();
        var text = TextEscaper.controls(pending.text);
        if ((pending.isBlocked && !wasBlocked)
                || (!isTerminal && nowNs - loggedAtNs >= LOG_INTERVAL_NS)) {
            line.done();
            err.println(text);
            err.flush();
            loggedAtNs = nowNs;
        } else {
            line.update(() -> text);
        }
        wasBlocked = pending.isBlocked;
    }
}
