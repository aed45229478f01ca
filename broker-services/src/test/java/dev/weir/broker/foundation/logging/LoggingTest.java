// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.logging;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import static java.nio.charset.StandardCharsets.UTF_8;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;

import com.google.gson.JsonParser;

import dev.weir.broker.foundation.config.LoggingFormat;
import dev.weir.broker.foundation.config.LoggingLevel;
import dev.weir.time.Clock;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/// Tests log formats, escaping, filtering, rate limiting, and the handling of a blocked or failing
/// output.
@Isolated("logging is configured process-wide, so a concurrent test would write to this output")
class LoggingTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final String EVIL = "a\r\nERROR forged\u001b[31m\u0000\u202e\"\\";

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();

    @AfterEach
    void resetLogging() {
        Logging.start(LoggingLevel.WARN);
    }

    @Test
    void textEventIsOneEscapedLine() {
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.TEXT, out);

        LoggerFactory.getLogger("dev.weir.x")
                .atInfo()
                .addKeyValue("topic", EVIL)
                .log("took {}", EVIL);

        assertThat(text().lines()).hasSize(1);
        assertThat(text())
                .contains(" INFO  dev.weir.x - took a\\r\\nERROR forged\\u001b[31m\\u0000\\u202e")
                .contains("topic=a\\r\\nERROR")
                .doesNotContain("\u001b", "\r");
    }

    @Test
    void dropsOnlyTheLostRenameAmongRatisConfigurationErrors() {
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.TEXT, out);
        var log = LoggerFactory.getLogger("org.apache.ratis.server.storage.RaftStorage");

        log.error("lost rename", new NoSuchFileException("current/raft-meta.conf.tmp"));
        log.error("real failure", new IOException("raft-meta.conf.tmp: Input/output error"));

        assertThat(text()).contains("real failure").doesNotContain("lost rename");
    }

    @Test
    void dropsTheErrorOfTwoRatisThreadsThatStoreTheVotersAtOnce(@TempDir Path directory)
            throws IOException {
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.TEXT, out);
        var unfiltered = new ListAppender<ILoggingEvent>();
        unfiltered.start();
        ((Logger) RaftStorage.LOG).addAppender(unfiltered);
        try (var storage =
                (RaftStorageImpl)
                        RaftStorage.newBuilder()
                                .setDirectory(directory.toFile())
                                .setOption(RaftStorage.StartupOption.FORMAT)
                                .setStorageFreeSpaceMin(SizeInBytes.valueOf(0))
                                .build()) {
            storage.initialize();
            Runnable write =
                    () -> storage.writeRaftConfiguration(LogEntryProto.getDefaultInstance());

            await("one thread has lost the race")
                    .until(
                            () -> {
                                var other = Thread.ofPlatform().start(write);
                                write.run();
                                other.join();
                                return !unfiltered.list.isEmpty();
                            });
        }

        assertThat(text()).doesNotContain("ERROR");
    }

    @Test
    void http2FramesAreNotLoggedAtAnyLevel() {
        Logging.start(
                LoggingLevel.DEBUG, Map.of("io.grpc", LoggingLevel.DEBUG), LoggingFormat.TEXT, out);

        LoggerFactory.getLogger("io.grpc.netty.NettyServerHandler").debug("authorization: secret");
        LoggerFactory.getLogger("io.grpc.Other").debug("harmless");

        assertThat(text()).contains("harmless").doesNotContain("secret");
    }

    @Test
    void signedS3RequestsAreNotLoggedAtAnyLevel() {
        Logging.start(
                LoggingLevel.DEBUG,
                Map.of("software.amazon.awssdk.http", LoggingLevel.TRACE),
                LoggingFormat.TEXT,
                out);

        LoggerFactory.getLogger("software.amazon.awssdk.http.Signer").debug("token: secret");
        LoggerFactory.getLogger("software.amazon.awssdk.request").debug("key: secret");
        LoggerFactory.getLogger("software.amazon.awssdk.request").warn("harmless");

        assertThat(text()).contains("harmless").doesNotContain("secret");
    }

    @Test
    void rateLimitsRepeatedWarnings() {
        var nowNs = new AtomicLong();
        var repeats = new LogRateLimiter(Clock.of(nowNs::get, () -> 0));
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.TEXT, repeats, out);
        var log = LoggerFactory.getLogger("dev.weir.x");

        for (int i = 0; i < 1_000; i++) {
            log.warn("failed: {}", i);
            log.info("went on: {}", i);
        }
        log.warn("another");

        assertThat(text().lines().filter(line -> line.contains("failed"))).hasSize(20);
        assertThat(text()).containsOnlyOnce("are suppressed").contains("another");
        assertThat(text().lines().filter(line -> line.contains("went on"))).hasSize(1_000);
        nowNs.addAndGet(60_000_000_000L);
        log.warn("failed: {}", "a minute later");
        assertThat(text()).contains("a minute later");
    }

    @Test
    void stackTraceCannotForgeLogLine() {
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.TEXT, out);

        LoggerFactory.getLogger("dev.weir.x").warn("failed", new IllegalStateException(EVIL));

        assertThat(text().lines().skip(1)).isNotEmpty().allMatch(line -> line.startsWith("\t"));
    }

    @Test
    void jsonLineRoundTrips() {
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.JSON, out);

        LoggerFactory.getLogger("dev.weir.x")
                .atWarn()
                .addKeyValue("key\n", EVIL)
                .setCause(new IllegalStateException(EVIL))
                .log(EVIL);

        assertThat(text().lines()).hasSize(1);
        assertThat(text().strip().chars()).noneMatch(Character::isISOControl);
        var json = JsonParser.parseString(text()).getAsJsonObject();
        assertThat(json.get("message").getAsString()).isEqualTo(EVIL);
        assertThat(json.get("level").getAsString()).isEqualTo("WARN");
        assertThat(json.getAsJsonObject("fields").get("key\n").getAsString()).isEqualTo(EVIL);
        assertThat(json.getAsJsonArray("stack").get(0).getAsString()).endsWith(EVIL);
    }

    /// Messages are logged twice when `java.util.logging` is bridged to SLF4J
    /// (hazelcast/hazelcast-jet 1977).
    @Test
    void appliesConfiguredLevelsAndQuietsLibraries() {
        Logging.start(
                LoggingLevel.INFO,
                Map.of("dev.weir.loud", LoggingLevel.DEBUG),
                LoggingFormat.TEXT,
                out);

        LoggerFactory.getLogger("dev.weir.loud.X").debug("yes");
        LoggerFactory.getLogger("dev.weir.other").debug("no");
        LoggerFactory.getLogger("org.apache.ratis.server.X").info("no");
        LoggerFactory.getLogger("org.apache.ratis.grpc.server.GrpcLogAppender").warn("no");
        java.util.logging.Logger.getLogger("io.grpc.X").info("no");
        java.util.logging.Logger.getLogger("io.grpc.X").warning("yes");

        assertThat(text().lines()).hasSize(2).allMatch(line -> line.endsWith("- yes"));
    }

    @Test
    void stalledOutputBlocksNoThreadAndDroppedLinesAreCountedAndReported() {
        var output = new FaultyOutput();
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.TEXT, output);
        var log = LoggerFactory.getLogger("dev.weir.x");
        int lines = 2 * AsyncLogAppender.MAX_EVENTS;

        try {
            assertTimeoutPreemptively(
                    TIMEOUT,
                    () -> {
                        for (int i = 0; i < lines; i++) {
                            log.info("line {}", i);
                        }
                        log.error("the last error");
                        Logging.flush();
                    });
        } finally {
            output.resumed.complete(null);
        }

        long dropped = Logging.droppedLines();
        assertThat(dropped).isGreaterThan(AsyncLogAppender.MAX_EVENTS);
        assertThat(text()).contains("the last error", "Dropped " + dropped + " log lines");
        assertThat(text().lines().filter(line -> line.contains(" - line ")).count())
                .isEqualTo(lines - dropped);
    }

    @Test
    void longMessagesAreDroppedBeforeTheyFillTheHeap() {
        var output = new FaultyOutput();
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.TEXT, output);

        for (int i = 0; i < 100; i++) {
            LoggerFactory.getLogger("dev.weir.x").info("x".repeat(100_000));
        }
        output.resumed.complete(null);

        assertThat(Logging.droppedLines()).isBetween(75L, 99L);
    }

    /// The process that reads the node's log output restarts, such as journald, or the disk for
    /// that output is temporarily full (influxdata/influxdb 9210).
    @Test
    void loggingResumesAfterFailedWrites() {
        var output = new FaultyOutput();
        output.failures = 2;
        output.resumed.complete(null);
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.TEXT, output);

        for (int i = 1; i <= 3; i++) {
            LoggerFactory.getLogger("dev.weir.x").info("line {}", i);
        }

        assertThat(text()).contains("line 3", "Dropped 2 log lines").doesNotContain("line 2");
    }

    @Test
    void outputCountsAsFailingUntilAWriteSucceeds() {
        var output = new FaultyOutput();
        output.failures = 1;
        output.resumed.complete(null);
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.TEXT, output);

        LoggerFactory.getLogger("dev.weir.x").info("lost");
        assertThat(text()).isEmpty();
        assertThat(Logging.isOutputFailing()).isTrue();

        LoggerFactory.getLogger("dev.weir.x").info("written");
        assertThat(text()).contains("written");
        assertThat(Logging.isOutputFailing()).isFalse();
    }

    @Test
    void onlyErrorsOfRatisBecomeSingleInfoLinesDuringAShutdown() {
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.TEXT, out);
        var ratis = LoggerFactory.getLogger("org.apache.ratis.X");

        ratis.error("before");
        Logging.beginShutdown();
        ratis.error("during", new IOException("CLOSING"));
        LoggerFactory.getLogger("dev.weir.x").error("own");

        assertThat(text().lines().map(line -> line.substring(line.indexOf(' ') + 1)))
                .containsExactly(
                        "ERROR org.apache.ratis.X - before",
                        "INFO  org.apache.ratis.X - during: CLOSING",
                        "ERROR dev.weir.x - own");
    }

    @Test
    void standardStreamsAndUncaughtExceptionsGoThroughTheQueue() throws InterruptedException {
        var stdout = System.out;
        var stderr = System.err;
        var handler = Thread.getDefaultUncaughtExceptionHandler();
        Logging.start(LoggingLevel.INFO, Map.of(), LoggingFormat.TEXT, out);
        try {
            Logging.captureStandardStreams();
            System.out.println("printed {}");
            System.err.println("complained");
            Runnable failing =
                    () -> {
                        throw new IllegalStateException("uncaught");
                    };
            Thread.ofPlatform().name("doomed").start(failing).join();
        } finally {
            System.setOut(stdout);
            System.setErr(stderr);
            Thread.setDefaultUncaughtExceptionHandler(handler);
        }

        assertThat(text())
                .contains("stdout - printed {}\n", "stderr - complained\n")
                .contains("Thread doomed failed\n\tjava.lang.IllegalStateException: uncaught");
    }

    /// Blocks until it is resumed, then fails the given number of writes.
    private final class FaultyOutput extends OutputStream {
        private final CompletableFuture<Void> resumed = new CompletableFuture<>();
        private int failures;

        @Override
        public void write(int b) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void write(byte[] line) throws IOException {
            resumed.join();
            if (failures-- > 0) {
                throw new IOException("No space left on device");
            }
            out.write(line);
        }
    }

    /// Returns the output once everything that was logged has been written.
    private String text() {
        await("the log is flushed").until(Logging::flush);
        return out.toString(UTF_8);
    }
}
