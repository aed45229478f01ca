// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.output;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// A progress line on standard error that is updated in place. It appears after two seconds, and
/// only if standard error is a terminal, so that it stays out of logs. Not thread-safe.
public final class ProgressLine {

    private static final long INITIAL_DELAY_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final String CLEAR = "\r\u001b[K";

    private final PrintWriter err;
    private final boolean isTerminal;
    private long nextNs;
    private boolean isShown;

    public ProgressLine(PrintWriter err) {
        this.err = err;
        this.isTerminal = isTerminal(2);
        this.nextNs = System.nanoTime() + INITIAL_DELAY_NS;
    }

    /// Redraws the line if an update is due. Cheap enough to call for each record.
    public void update(Supplier<String> line) {
        if (!isTerminal) {
            return;
        }
        var now = System.nanoTime();
        if (now - nextNs < 0) {
            return;
        }
        nextNs = now + INTERVAL_NS;
        isShown = true;
        err.print(CLEAR + line.get());
        err.flush();
    }

    /// Erases the line, so that later output takes its place.
    public void done() {
        if (isShown) {
            err.print(CLEAR);
            err.flush();
            isShown = false;
        }
    }

    /// Returns the escape sequence that erases a progress line, to print before other output. Empty
    /// if standard error is not a terminal.
    public static String clear() {
        return isTerminal(2) ? CLEAR : "";
    }

    /// Returns whether a file descriptor of this process refers to a terminal.
    public static boolean isTerminal(int descriptor) {
        try {
            var target =
                    Files.readSymbolicLink(Path.of("/proc/self/fd", String.valueOf(descriptor)))
                            .toString();
            return target.startsWith("/dev/pts/") || target.startsWith("/dev/tty");
        } catch (IOException e) {
            return false;
        }
    }
}
