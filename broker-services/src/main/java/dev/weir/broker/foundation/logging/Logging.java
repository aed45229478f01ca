// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.logging;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.encoder.EncoderBase;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.LoggingFormat;
import dev.weir.broker.foundation.config.LoggingLevel;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.logging.LogManager;
import java.util.stream.Stream;

/// Configures the process's log output. It must be called once at startup, before anything logs.
///
/// Log events go to standard error, one per line. A stack trace follows on indented lines in the
/// text format, and is a field in the JSON format.
///
/// Logging never blocks: see [AsyncLogAppender]. End the process with [#flushAndHalt] or
/// `System.exit`, so that queued lines are written.
///
/// The JVM itself bypasses the queue for the thread dump after SIGQUIT, a crash report, and its
/// last message when it runs out of memory. If the reader of the output is stalled at that moment,
/// the whole process blocks until the reader resumes or the process is killed.
public final class Logging {

    /// Default levels for libraries that are too verbose at INFO. Configured levels take
    /// precedence.
    private static final Map<String, Level> LIBRARY_LEVELS =
            Map.of(
                    "org.apache.ratis",
                    Level.WARN,
                    "org.apache.ratis.grpc.server.GrpcLogAppender",
                    Level.ERROR,
                    // Warns about the contents of clients' schemas.
                    "org.apache.avro",
                    Level.OFF,
                    // Logs failed renewals of credentials with STS's text, which quotes the token.
                    "software.amazon.awssdk.utils.cache",
                    Level.OFF,
                    "io.netty",
                    Level.WARN,
                    "io.grpc",
                    Level.WARN,
                    "org.apache.ratis.thirdparty",
                    Level.ERROR);

    /// At DEBUG these print HTTP/2 frames or signed requests, which contain passwords and tokens,
    /// so they and the loggers below them never go below INFO.
    private static final List<String> SENSITIVE_LOGGERS =
            List.of(
                    "software.amazon.awssdk",
                    "io.grpc.netty.NettyServerHandler",
                    "io.grpc.netty.NettyClientHandler",
                    "org.apache.ratis.thirdparty.io.grpc.netty.NettyServerHandler",
                    "org.apache.ratis.thirdparty.io.grpc.netty.NettyClientHandler");

    private static volatile @Nullable AsyncLogAppender queue;

    private Logging() {}

    /// Starts logging with a node's configuration. Also sends `System.out`, `System.err` and
    /// uncaught exceptions to the log.
    public static void start(BrokerConfig config) {
        start(
                config.get(BrokerConfigKey.LOGGING_LEVEL),
                config.get(BrokerConfigKey.LOGGING_LEVELS),
                config.get(BrokerConfigKey.LOGGING_FORMAT),
                new FileOutputStream(FileDescriptor.err));
        captureStandardStreams();
    }

    static void captureStandardStreams() {
        System.setOut(toLogger("stdout"));
        System.setErr(toLogger("stderr"));
        var logger = LoggerFactory.getLogger(Logging.class);
        Thread.setDefaultUncaughtExceptionHandler(
                (thread, e) -> logger.error("Thread {} failed", thread.getName(), e));
    }

    private static PrintStream toLogger(String name) {
        return new PrintStream(new LoggerOutputStream(LoggerFactory.getLogger(name)), true, UTF_8);
    }

    /// Returns the number of events that were dropped because standard error did not accept them.
    public static long droppedLines() {
        var current = queue;
        return current == null ? 0 : current.dropped();
    }

    /// Returns whether standard error is blocked or rejects writes.
    public static boolean isOutputFailing() {
        var current = queue;
        return current != null && current.isOutputFailing();
    }

    /// From now on, logs the warnings and errors of Ratis as single INFO lines. Ratis reports each
    /// call between voters that a shutdown interrupts, with a stack trace. The node logs real
    /// failures of the quorum itself.
    public static void beginShutdown() {
        var current = queue;
        if (current != null) {
            current.beginShutdown();
        }
    }

    /// Writes the queued lines and ends the process without running shutdown hooks. A stalled
    /// reader delays this by at most 1 s, and a slow one by at most 5 s.
    public static void flushAndHalt(int exitCode) {
        try {
            if (!flush()) {
                exitNatively(exitCode);
            }
        } finally {
            Runtime.getRuntime().halt(exitCode);
        }
    }

    /// Calls `_exit`. A halt would hang if one of the JVM's own log lines is stuck in the output.
    @SuppressWarnings("restricted") // Every Weir JVM is started with native access enabled.
    private static void exitNatively(int exitCode) {
        var linker = Linker.nativeLinker();
        var signature = FunctionDescriptor.ofVoid(ValueLayout.JAVA_INT);
        var exit = linker.downcallHandle(linker.defaultLookup().findOrThrow("_exit"), signature);
        try {
            exit.invokeExact(exitCode);
        } catch (Throwable e) {
            throw new IllegalStateException("cannot call _exit", e);
        }
    }

    /// See [AsyncLogAppender#flush].
    static boolean flush() {
        var current = queue;
        return current == null || current.flush();
    }

    /// Starts logging to standard error in the text format, for debugging a CLI command.
    public static void start(LoggingLevel level) {
        start(level, Map.of(), LoggingFormat.TEXT, new FileOutputStream(FileDescriptor.err));
    }

    /// Disables logging, for CLI commands that print their own output. Logback is not loaded.
    public static void silence() {
        System.setProperty("slf4j.internal.verbosity", "ERROR");
        System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
        prepareJul();
        java.util.logging.Logger.getLogger("").setLevel(java.util.logging.Level.OFF);
    }

    static void start(
            LoggingLevel level,
            Map<String, LoggingLevel> levels,
            LoggingFormat format,
            OutputStream out) {
        start(level, levels, format, new LogRateLimiter(Clock.SYSTEM), out);
    }

    static void start(
            LoggingLevel level,
            Map<String, LoggingLevel> levels,
            LoggingFormat format,
            LogRateLimiter repeats,
            OutputStream out) {
        var context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.reset();
        var encoder = encoder(format);
        encoder.setContext(context);
        encoder.start();
        if (queue == null) {
            Runtime.getRuntime().addShutdownHook(new Thread(Logging::flush, "weir-log-flush"));
        }
        var appender = new AsyncLogAppender(context, repeats, encoder, out);
        appender.addFilter(new RatisRaceFilter());
        queue = appender;
        var root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        root.addAppender(appender);
        root.setLevel(toLogback(level));
        if (level != LoggingLevel.OFF) {
            LIBRARY_LEVELS.forEach((name, quiet) -> context.getLogger(name).setLevel(quiet));
        }
        levels.forEach(
                (name, configured) -> context.getLogger(name).setLevel(toLogback(configured)));
        for (var name :
                Stream.concat(SENSITIVE_LOGGERS.stream(), levels.keySet().stream()).toList()) {
            if (SENSITIVE_LOGGERS.stream().anyMatch(name::startsWith)
                    && context.getLogger(name).isDebugEnabled()) {
                context.getLogger(name).setLevel(Level.INFO);
            }
        }
        redirectJul();
    }

    /// Sends the records of `java.util.logging`, which gRPC uses, to SLF4J.
    private static void redirectJul() {
        prepareJul();
        // Removes all handlers, and sets the level of the root logger to INFO.
        LogManager.getLogManager().reset();
        SLF4JBridgeHandler.install();
    }

    /// Must run before the first use of `java.util.logging`. A no-op configuration class keeps it
    /// from reading its configuration file, which takes 20 ms, and from printing on its own.
    private static void prepareJul() {
        System.setProperty("java.util.logging.config.class", Object.class.getName());
    }

    private static EncoderBase<ILoggingEvent> encoder(LoggingFormat format) {
        return switch (format) {
            case TEXT -> new TextLineEncoder();
            case JSON -> new JsonLineEncoder();
        };
    }

    private static Level toLogback(LoggingLevel level) {
        return switch (level) {
            case OFF -> Level.OFF;
            case ERROR -> Level.ERROR;
            case WARN -> Level.WARN;
            case INFO -> Level.INFO;
            case DEBUG -> Level.DEBUG;
            case TRACE -> Level.TRACE;
        };
    }

    /// Logs each line written to it as a warning. Replaces `System.out` and `System.err` in a node,
    /// so that a library that prints cannot block. Lines are split at 8 KiB. Thread-safe.
    private static final class LoggerOutputStream extends OutputStream {

        private static final int MAX_LINE_BYTES = 8 * 1024;

        private final org.slf4j.Logger logger;
        private final ByteArrayOutputStream line = new ByteArrayOutputStream();

        LoggerOutputStream(org.slf4j.Logger logger) {
            this.logger = logger;
        }

        @Override
        public synchronized void write(int b) {
            if (b != '\n') {
                line.write(b);
            }
            if (b == '\n' || line.size() == MAX_LINE_BYTES) {
                var text = line.toString(UTF_8);
                line.reset();
                // Each line is its own template, so the rate limiter does not truncate a long stack
                // trace.
                logger.warn(text);
            }
        }

        @Override
        public synchronized void write(byte[] bytes, int from, int length) {
            for (int i = from; i < from + length; i++) {
                write(bytes[i]);
            }
        }
    }

    /// Drops the error that Ratis logs when two of its threads write `raft-meta.conf` at once.
    ///
    /// The snapshot handler and the apply thread of a new voter share one temporary file without a
    /// lock, so the slower one finds that it has already been renamed. The file has then been
    /// written. It only caches a configuration entry of the log, and is checked at every start. All
    /// other failures to write it are still logged. Both writers and the storage object are
    /// internal to Ratis, which has no hook to serialize them.
    private static final class RatisRaceFilter extends Filter<ILoggingEvent> {

        @Override
        public FilterReply decide(ILoggingEvent event) {
            boolean isLostRename =
                    event.getThrowableProxy() instanceof ThrowableProxy proxy
                            && event.getLoggerName().startsWith("org.apache.ratis.server.storage.")
                            && proxy.getThrowable() instanceof NoSuchFileException missing
                            && String.valueOf(missing.getFile()).endsWith("raft-meta.conf.tmp");
            return isLostRename ? FilterReply.DENY : FilterReply.NEUTRAL;
        }
    }
}
