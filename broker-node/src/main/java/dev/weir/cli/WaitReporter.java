// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/// Says on standard error what a command waits for, once it has for two seconds: the command goes
/// on trying, and who waits for it should not have to guess. Each cause once, in a script's log
/// too.
///
/// Looks on a thread of its own, for the command's may be the one that waits.
final class WaitReporter implements AutoCloseable {

    static final long INITIAL_DELAY_NS = TimeUnit.SECONDS.toNanos(2);

    private static final long POLL_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(250);

    /// A cause that comes with other words each time must not fill a log.
    private static final int MAX_LINES = 20;

    /// Something that is waited for.
    ///
    /// @param kind what is said once only
    /// @param text for people
    record Cause(String kind, String text) {}

    private final Supplier<Optional<Cause>> causes;
    private final PrintWriter err;
    private final Set<String> reported = new HashSet<>();
    private long sinceNs;
    private boolean isWaiting;
    private volatile boolean isClosed;

    private WaitReporter(Supplier<Optional<Cause>> causes, PrintWriter err) {
        this.causes = causes;
        this.err = err;
    }

    /// Begins to look.
    ///
    /// @param causes what the command waits for at the moment; asked on another thread
    static WaitReporter start(Supplier<Optional<Cause>> causes, PrintWriter err) {
        var reporter = new WaitReporter(causes, err);
        Thread.ofVirtual().name("wait-notice").start(reporter::run);
        return reporter;
    }

    /// One that somebody else's thread asks.
    static WaitReporter unstarted(Supplier<Optional<Cause>> causes) {
        return new WaitReporter(causes, new PrintWriter(PrintWriter.nullWriter()));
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

    /// What to say now; null: nothing.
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
