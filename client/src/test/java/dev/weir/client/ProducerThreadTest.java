// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// Tests callbacks that block or close the producer on its own thread.
@Timeout(60)
class ProducerThreadTest {

    private static final Duration LONG = Duration.ofSeconds(30);
    private static final ProducerConfig QUICK =
            ProducerConfig.DEFAULT.withBatchBytes(2_048).withLinger(Duration.ofMillis(1));

    private FakeNode node;
    private WeirClient client;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode();
        node.createTopic("t", 1);
        client = WeirClient.connect(node.address());
    }

    @AfterEach
    void stop() throws Exception {
        client.close();
        node.close();
    }

    @Test
    void blockingCallbackDoesNotBlockOtherProducers() throws Exception {
        // Given a producer whose callback blocks
        var entered = new CountDownLatch(1);
        var release = new CountDownLatch(1);
        try (var blocked = client.producer(QUICK);
                var other = client.producer(QUICK)) {
            blocked.send(
                    ProducerRecord.ofUtf8("t", "a"),
                    (_, _) -> {
                        entered.countDown();
                        awaitQuietly(release);
                    });
            assertThat(entered.await(30, TimeUnit.SECONDS)).isTrue();

            // Then another producer still makes progress
            var receipt = other.send(ProducerRecord.ofUtf8("t", "b")).get(30, TimeUnit.SECONDS);

            assertThat(receipt.offset()).isEqualTo(1);
            release.countDown();
        }
    }

    @Test
    void callbackCanCloseProducer() {
        var isClosed = new CompletableFuture<Boolean>();
        var producer = client.producer(QUICK);
        producer.send(
                ProducerRecord.ofUtf8("t", "a"),
                (_, _) -> {
                    producer.close(LONG);
                    isClosed.complete(true);
                });

        assertThat(isClosed).succeedsWithin(LONG);
        assertThatThrownBy(() -> producer.send(ProducerRecord.ofUtf8("t", "b")))
                .isInstanceOf(ClientException.Closed.class);
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            latch.await(30, TimeUnit.SECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
