// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.time.Clock;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Limits repeated warnings and errors, which would otherwise fill the disk and hide all other
/// lines. At most [#MAX_EVENTS_PER_KIND] events of each kind pass per minute; a kind is a logger
/// and a message template. Thread-safe.
final class LogRateLimiter {

    /// Events of one kind per minute.
    static final int MAX_EVENTS_PER_KIND = 20;

    private static final long WINDOW_NS = TimeUnit.MINUTES.toNanos(1);

    /// Libraries may create any number of message templates.
    private static final int MAX_KINDS = 1_000;

    /// The action to take for an event.
    enum Decision {
        WRITE,
        /// Write the event, and log that further events of its kind are suppressed.
        WRITE_LAST,
        SUPPRESS
    }

    private static final class Window {
        private long startNs;
        private int lines;
    }

    private final Clock clock;

    @GuardedBy("itself")
    private final Map<String, Window> windows =
            new LinkedHashMap<>(16, 0.75f, true) {
                private static final long serialVersionUID = 1L;

                @Override
                protected boolean removeEldestEntry(Map.Entry<String, Window> eldest) {
                    return size() > MAX_KINDS;
                }
            };

    LogRateLimiter(Clock clock) {
        this.clock = clock;
    }

    /// Counts the event and returns whether to write it.
    Decision decide(ILoggingEvent event) {
        int line = event.getLevel().isGreaterOrEqual(Level.WARN) ? count(event) : 0;
        if (line == MAX_EVENTS_PER_KIND) {
            return Decision.WRITE_LAST;
        }
        return line < MAX_EVENTS_PER_KIND ? Decision.WRITE : Decision.SUPPRESS;
    }

    /// Returns the event's position among those of its kind in the current window, starting at 1.
    private int count(ILoggingEvent event) {
        synchronized (windows) {
            var window =
                    windows.computeIfAbsent(
                            event.getLoggerName() + ' ' + event.getMessage(), _ -> new Window());
            long now = clock.monotonicNs();
            if (window.lines == 0 || now - window.startNs >= WINDOW_NS) {
                window.startNs = now;
                window.lines = 0;
            }
            return ++window.lines;
        }
    }
}
