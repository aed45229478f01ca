// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.output;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/// Prints the reason for a delay on standard error when a CLI command has been waiting or retrying
/// for two seconds. Each reason is printed once, even if standard error is not a terminal.
///
/// It polls on its own thread, because the command's thread may be blocked.
public final class WaitReasonPrinter implements AutoCloseable {

    public static final long INITIAL_DELAY_NS = TimeUnit.SECONDS.toNanos(2);

    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(250);

    /// Limits the output, so that a cause that keeps changing does not flood a log.
    private static final int MAX_LINES = 20;

    /// A reason for waiting.
    ///
    /// @param kind the deduplication key; each kind is printed only once
    /// @param text the message to print
    public record Cause(String kind, String text) {}

    private final Supplier<Optional<Cause>> causes;
    private final PrintWriter err;
    private final Set<String> reported = new HashSet<>();
    private long sinceNs;
    private boolean isWaiting;
    private volatile boolean isClosed;

    private WaitReasonPrinter(Supplier<Optional<Cause>> causes, PrintWriter err) {
        this.causes = causes;
        this.err = err;
    }

    /// Starts a reporter.
    ///
    /// @param causes returns the current reason for waiting, if any; called on the reporter's
    ///   thread
    public static WaitReasonPrinter start(Supplier<Optional<Cause>> causes, PrintWriter err) {
        var reporter = new WaitReasonPrinter(causes, err);
        Thread.ofVirtual().name("wait-notice").start(reporter::run);
        return reporter;
    }

    /// Returns a reporter without a thread. The caller drives it through [#next].
    static WaitReasonPrinter unstarted(Supplier<Optional<Cause>> causes) {
        return new WaitReasonPrinter(causes, new PrintWriter(PrintWriter.nullWriter()));
    }

    private void run() {
        while (!isClosed) {
            var line = next(System.nanoTime());
            if (line != null && !isClosed) {
                err.println(ProgressLine.clear() + line);
                err.flush();
            }
            LockSupport.parkNanos(POLL_INTERVAL_NS);
        }
    }

    /// Returns the line to print now, or null if there is none.
    @Nullable String next(long nowNs) {
        var cause = causes.get();
        if (cause.isEmpty()) {
            isWaiting = false;
            return null;
        }
        if (!isWaiting) {
            isWaiting = true;
            sinceNs = nowNs;
        }
        var isNew =
                nowNs - sinceNs >= INITIAL_DELAY_NS
                        && reported.size() < MAX_LINES
                        && reported.add(cause.get().kind());
        return isNew ? "waiting: " + cause.get().text() : null;
    }

    @Override
    public void close() {
        isClosed = true;
    }
}
