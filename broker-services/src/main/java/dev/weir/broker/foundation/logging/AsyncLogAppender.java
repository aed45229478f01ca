// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.logging;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.encoder.Encoder;

import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// An asynchronous Logback appender that never blocks and keeps an exact count of the events that
/// it drops.
///
/// At most [#MAX_EVENTS] events or [#MAX_CHARS] characters of messages are queued. The last fifth
/// of both is reserved for warnings and errors. An event is also dropped if the output rejects it.
/// Once the output works again, a warning reports how many were dropped.
///
/// The output is never reopened. If its reader has closed the pipe for good, only a restart of the
/// node restores the log.
///
/// Thread-safe. Only Logback's worker thread touches the output.
final class AsyncLogAppender extends AsyncAppender {

    static final int MAX_EVENTS = 8_192;

    private static final long MAX_CHARS = 2L << 20;

    /// A single write that takes longer means that the reader has stalled.
    private static final long STALL_NS = TimeUnit.SECONDS.toNanos(1);

    private static final long FAILING_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long FLUSH_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long POLL_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final LogRateLimiter repeats;
    private final Object admission = new Object();
    private final AtomicLong pendingChars = new AtomicLong();
    private final AtomicLong accepted = new AtomicLong();
    private final AtomicLong finished = new AtomicLong();
    private final AtomicLong dropped = new AtomicLong();

    private volatile boolean isStopping;
    private volatile boolean hasLastWriteFailed;
    private volatile boolean isWriting;
    private volatile long writeStartNs;

    /// Starts the worker thread.
    ///
    /// @param out unbuffered; never closed
    AsyncLogAppender(
            LoggerContext context,
            LogRateLimiter repeats,
            Encoder<ILoggingEvent> encoder,
            OutputStream out) {
        this.repeats = repeats;
        var writer = new Writer(encoder, out);
        writer.setContext(context);
        writer.start();
        setContext(context);
        setName("stderr");
        setQueueSize(MAX_EVENTS);
        setNeverBlock(true);
        // Logback does not count what it discards, so put() decides instead.
        setDiscardingThreshold(0);
        addAppender(writer);
        start();
    }

    /// Returns the number of events that were dropped since the start.
    long dropped() {
        return dropped.get();
    }

    /// Waits until the events logged so far are written: at most 5 s, and no longer once a single
    /// write has taken 1 s.
    ///
    /// @return whether they were all written or dropped
    boolean flush() {
        long target = accepted.get();
        long startNs = System.nanoTime();
        while (finished.get() < target
                && !isWritingFor(STALL_NS)
                && System.nanoTime() - startNs < FLUSH_TIMEOUT_NS) {
            LockSupport.parkNanos(POLL_NS);
        }
        return finished.get() >= target;
    }

    /// See [Logging#beginShutdown].
    void beginShutdown() {
        isStopping = true;
    }

    /// Returns whether the last write failed, or the current one has taken 10 s.
    boolean isOutputFailing() {
        return hasLastWriteFailed || isWritingFor(FAILING_NS);
    }

    private boolean isWritingFor(long durationNs) {
        return isWriting && System.nanoTime() - writeStartNs > durationNs;
    }

    @Override
    protected void append(ILoggingEvent logged) {
        var event = isStopping && isRatisWarning(logged) ? asInfo(logged) : logged;
        var decision = repeats.decide(event);
        if (decision != LogRateLimiter.Decision.SUPPRESS) {
            super.append(event);
        }
        if (decision == LogRateLimiter.Decision.WRITE_LAST) {
            super.append(
                    notice(
                            event.getLoggerName(),
                            event.getLevel(),
                            "Further messages like the previous one are suppressed for up to a"
                                    + " minute"));
        }
    }

    private static boolean isRatisWarning(ILoggingEvent event) {
        return event.getLevel().isGreaterOrEqual(Level.WARN)
                && event.getLoggerName().startsWith("org.apache.ratis.");
    }

    private ILoggingEvent asInfo(ILoggingEvent event) {
        var cause = event.getThrowableProxy();
        var message =
                event.getFormattedMessage() + (cause == null ? "" : ": " + cause.getMessage());
        return notice(event.getLoggerName(), Level.INFO, message);
    }

    @Override
    protected void put(ILoggingEvent event) {
        int percent = isDiscardable(event) ? 80 : 100;
        synchronized (admission) {
            if (accepted.get() - finished.get() >= MAX_EVENTS * percent / 100
                    || pendingChars.get() >= MAX_CHARS * percent / 100) {
                dropped.incrementAndGet();
                return;
            }
            accepted.incrementAndGet();
            pendingChars.addAndGet(chars(event));
            super.put(event);
        }
    }

    private static int chars(ILoggingEvent event) {
        return String.valueOf(event.getFormattedMessage()).length();
    }

    private ILoggingEvent notice(String logger, Level level, String message) {
        var source = ((LoggerContext) getContext()).getLogger(logger);
        return new LoggingEvent(
                AsyncLogAppender.class.getName(), source, level, message, null, null);
    }

    /// Writes on the worker thread. Logback's own stream appender would stop permanently after one
    /// failed write, for example on a disk that is full for a moment.
    private final class Writer extends UnsynchronizedAppenderBase<ILoggingEvent> {

        private final Encoder<ILoggingEvent> encoder;
        private final OutputStream out;
        private long reported;

        Writer(Encoder<ILoggingEvent> encoder, OutputStream out) {
            this.encoder = encoder;
            this.out = out;
        }

        @Override
        protected void append(ILoggingEvent event) {
            long number = finished.get() + 1;
            try {
                hasLastWriteFailed = !tryWrite(event);
                if (hasLastWriteFailed) {
                    dropped.incrementAndGet();
                } else if (number == accepted.get() || number % MAX_EVENTS == 0) {
                    // Report when the backlog ends, which is where the gap is, or periodically if
                    // it never ends.
                    reportDropped();
                }
            } finally {
                pendingChars.addAndGet(-chars(event));
                finished.incrementAndGet();
            }
        }

        private void reportDropped() {
            long total = dropped.get();
            if (total == reported) {
                return;
            }
            var message =
                    "Dropped "
                            + (total - reported)
                            + " log lines because standard error was blocked, too slow or failing."
                            + " Check the process or disk that receives the log";
            if (tryWrite(notice(Logging.class.getName(), Level.WARN, message))) {
                reported = total;
            }
        }

        private boolean tryWrite(ILoggingEvent event) {
            try {
                var line = encoder.encode(event);
                writeStartNs = System.nanoTime();
                isWriting = true;
                out.write(line);
                return true;
            } catch (IOException | RuntimeException | Error _) {
                // There is nowhere to report it, and this thread must survive it.
                return false;
            } finally {
                isWriting = false;
            }
        }
    }
}
