// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.logging;

import ch.qos.logback.classic.spi.IThrowableProxy;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// Formats an exception and its causes as a bounded list of stack trace lines for the log encoders.
final class StackTraceLines {

    private static final int MAX_CAUSES = 10;
    private static final int MAX_FRAMES = 40;

    private StackTraceLines() {}

    /// Returns the unescaped lines, or an empty list if `failure` is null.
    static List<String> of(@Nullable IThrowableProxy failure) {
        var lines = new ArrayList<String>();
        var current = failure;
        for (var depth = 0; current != null && depth < MAX_CAUSES; depth++) {
            var message = current.getMessage();
            lines.add(
                    (depth == 0 ? "" : "caused by ")
                            + current.getClassName()
                            + (message == null ? "" : ": " + message));
            var frames = current.getStackTraceElementProxyArray();
            for (var i = 0; frames != null && i < Math.min(frames.length, MAX_FRAMES); i++) {
                lines.add("  at " + frames[i].getStackTraceElement());
            }
            current = current.getCause();
        }
        return lines;
    }
}
