// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// Limits repeated warnings and errors, which would otherwise fill the disk and hide all other
/// lines. At most [#KIND_MAX] events of each kind pass per minute; a kind is a logger and a message
/// template. Thread-safe.
final class RepeatLimiter {

    /// Events of one kind per minute.
    static final int KIND_MAX = 20;

    private static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);

    /// Libraries may create any number of message templates.
    private static final int KINDS_MAX = 1_000;

    /// The action to take for an event.
    enum Decision {
        WRITE,
        /// Write it, and say that more of its kind are suppressed.
        WRITE_LAST,
        SUPPRESS
    }

    private static final class Window {
        private long beganNs;
        private int lines;
    }

    private final LongSupplier nowNs;

    // Guarded by itself.
    private final Map<String, Window> windows =
            new LinkedHashMap<>(16, 0.75f, true) {
                private static final long serialVersionUID = 1L;

                @Override
                protected boolean removeEldestEntry(Map.Entry<String, Window> eldest) {
                    return size() > KINDS_MAX;
                }
            };

    /// @param nowNs monotonic
    RepeatLimiter(LongSupplier nowNs) {
        this.nowNs = nowNs;
    }

    /// Counts the event and decides about it.
    Decision decide(ILoggingEvent event) {
        int line = event.getLevel().isGreaterOrEqual(Level.WARN) ? count(event) : 0;
        if (line == KIND_MAX) {
            return Decision.WRITE_LAST;
        }
        return line < KIND_MAX ? Decision.WRITE : Decision.SUPPRESS;
    }

    /// Which one of its kind it is in this minute, from 1 on.
    private int count(ILoggingEvent event) {
        synchronized (windows) {
            var window =
                    windows.computeIfAbsent(
                            event.getLoggerName() + ' ' + event.getMessage(), _ -> new Window());
            long now = nowNs.getAsLong();
            if (window.lines == 0 || now - window.beganNs >= WINDOW_NS) {
                window.beganNs = now;
                window.lines = 0;
            }
            return ++window.lines;
        }
    }
}
