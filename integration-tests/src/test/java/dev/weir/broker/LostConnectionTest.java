// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;

import dev.weir.client.ConsumerConfig;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tests what the client logs while it cannot reach any node. The log is the application's only
/// indication, because polls return no records, just as they do when there is nothing to read.
class LostConnectionTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir private Path directory;

    @Test
    void consumerLogsLostConnectionOnceAndReconnection() {
        int port = FreePorts.next();
        var address = "127.0.0.1:" + port;
        var lines = new CopyOnWriteArrayList<String>();
        var appender =
                new AppenderBase<ILoggingEvent>() {
                    @Override
                    protected void append(ILoggingEvent event) {
                        if (event.getFormattedMessage().contains(address)) {
                            lines.add(event.getLevel() + " " + event.getFormattedMessage());
                        }
                    }
                };
        var logger = (Logger) LoggerFactory.getLogger("dev.weir.client");
        appender.start();
        logger.addAppender(appender);
        logger.setLevel(ch.qos.logback.classic.Level.INFO);
        // A pattern, because the new node has no topics and would reject a name.
        var config = ConsumerConfig.builder("g").topicPattern("t").build();
        try (var client = WeirClient.connect(address);
                var consumer = client.consumer(config)) {
            pollUntil(consumer, lines, 1);
            assertThat(lines.getFirst())
                    .startsWith("WARN Cannot reach any node at " + address)
                    .contains("Connection refused");
            try (var _ = TestCluster.singleNode(directory, Map.of("listen.address", address))) {
                pollUntil(consumer, lines, 2);
            }
            assertThat(lines.get(1)).isEqualTo("INFO Reconnected to " + address);
        } finally {
            logger.detachAppender(appender);
            logger.setLevel(null);
        }
    }

    private static void pollUntil(
            dev.weir.client.Consumer consumer, List<String> lines, int count) {
        await(count + " lines")
                .atMost(TIMEOUT)
                .until(
                        () -> {
                            if (lines.size() < count) {
                                consumer.poll(Duration.ofMillis(20));
                            }
                            return lines;
                        },
                        all -> all.size() >= count);
    }
}
