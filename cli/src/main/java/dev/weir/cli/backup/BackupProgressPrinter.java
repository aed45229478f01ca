// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.output.ProgressLine;
import dev.weir.common.text.TextEscaper;

import org.jspecify.annotations.Nullable;

import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;

/// Prints the progress and warnings of `weir backup` on standard error. On a terminal, one progress
/// line is updated in place. Otherwise, a new line is printed every 10 seconds. Thread-safe.
final class BackupProgressPrinter implements BackupListener, AutoCloseable {
    private static final long REPORT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    private final PrintWriter err;
    private final ProgressLine line;
    private final boolean isTerminal = ProgressLine.isTerminal(2);
    private long nextReportNs = System.nanoTime() + REPORT_INTERVAL_NS;
    private @Nullable String retriedFailure;

    BackupProgressPrinter(PrintWriter err) {
        this.err = err;
        this.line = new ProgressLine(err);
    }

    @Override
    public synchronized void onProgress(String state) {
        var text =
                TextEscaper.controls(
                        retriedFailure == null ? state : state + "; retrying: " + retriedFailure);
        line.update(() -> text);
        if (!isTerminal && System.nanoTime() - nextReportNs >= 0) {
            nextReportNs = System.nanoTime() + REPORT_INTERVAL_NS;
            err.println(text);
            err.flush();
        }
    }

    @Override
    public synchronized void onWarning(String message) {
        line.done();
        err.println("warning: " + TextEscaper.controls(message));
        err.flush();
    }

    @Override
    public synchronized void onRetry(@Nullable String failure) {
        retriedFailure = failure;
    }

    /// Erases the progress line, so that other output can take its place.
    synchronized void clear() {
        line.done();
    }

    @Override
    public void close() {
        clear();
    }
}
