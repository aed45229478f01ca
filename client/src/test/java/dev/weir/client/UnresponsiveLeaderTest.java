// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.Await;
import dev.weir.testkit.TcpProxy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/// Tests that readers and group members fail over when a node stops responding while its
/// connections stay open. A [TcpProxy] simulates the failure.
@Tag("long")
class UnresponsiveLeaderTest {

    private static final int TIMEOUT_SECONDS = 20;
    private static final TopicPartition PARTITION = new TopicPartition("t", 0);

    private final FakeGroupCoordinator group = new FakeGroupCoordinator(0);
    private FakeNode bootstrapNode;
    private FakeNode leader;
    private TcpProxy proxy;
    private WeirClient client;

    @BeforeEach
    void start() throws IOException {
        bootstrapNode = new FakeNode(group);
        leader = new FakeNode(group);
        proxy = TcpProxy.to(leader.port());
        bootstrapNode.createTopic("t", 1);
        leader.topics.put("t", bootstrapNode.topics.get("t"));
        bootstrapNode.leaderAddress = proxy.address();
        // Keepalive and the request timeout are too long to detect the failure.
        client =
                WeirClient.connect(
                        new ConnectionConfig(
                                List.of(bootstrapNode.address()),
                                Duration.ofSeconds(30),
                                Duration.ofHours(1),
                                Duration.ofMillis(500),
                                LeaderRouting.DIRECT));
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        proxy.close();
        bootstrapNode.close();
        leader.close();
    }

    @Test
    void idleReaderFailsOverToAnotherNode() {
        try (var reader = client.reader(ReaderConfig.DEFAULT);
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            // Given
            reader.assign(PARTITION, StartPosition.EARLIEST);
            var _ = producer.send(ProducerRecord.of("t", null, bytes("before")));
            await(() -> hasRead(reader, leader));
            assertThat(bootstrapNode.fetch.streams()).isZero();

            // When
            proxy.dropAllPackets();

            // Then
            await(
                    () -> {
                        assertThat(reader.poll(Duration.ofMillis(10))).isEmpty();
                        return bootstrapNode.fetch.streams() > 0;
                    });
            var _ = producer.send(ProducerRecord.of("t", null, bytes("after")));
            await(() -> hasRead(reader, bootstrapNode));
        }
    }

    @Test
    void keepsIdleButResponsiveLeader() {
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            // Given
            reader.assign(PARTITION, StartPosition.EARLIEST);
            await(
                    () -> {
                        reader.poll(Duration.ofMillis(10));
                        return leader.fetch.streams() > 0;
                    });

            // When the idle leader has been probed several times
            await(
                    () -> {
                        reader.poll(Duration.ofMillis(10));
                        return leader.serverInfoCalls.get() > 2;
                    });

            // Then
            assertThat(bootstrapNode.fetch.streams()).isZero();
            assertThat(leader.fetch.streams()).isEqualTo(1);
        }
    }

    /// A coordinator removes a member that has no stream for half a second, and a login at another
    /// node can take longer than that.
    @Test
    void memberKeepsItsStreamToASlowNodeUntilItHasRejoined() {
        try (var other = WeirClient.connect(leader.address() + "," + bootstrapNode.address());
                var consumer = other.consumer(ConsumerConfig.of("g", "t"))) {
            await(() -> group.received.contains("1"));

            leader.ignoresProbes = true;
            await(() -> group.joins.size() == 2);

            assertThat(group.streamCountAtLastJoin).isEqualTo(2);
            await(() -> group.streamCount() == 1);
            assertThat(consumer.poll(Duration.ZERO)).isEmpty();
        }
    }

    @Test
    void memberRejoinsThroughAnotherNodeWithSameId() {
        var config =
                new ConnectionConfig(
                        List.of(proxy.address(), bootstrapNode.address()),
                        Duration.ofSeconds(30),
                        Duration.ofHours(1),
                        Duration.ofMillis(500),
                        LeaderRouting.VIA_BOOTSTRAP);
        try (var other = WeirClient.connect(config);
                var consumer = other.consumer(ConsumerConfig.of("g", "t"))) {
            // Given
            await(() -> !group.received.isEmpty());

            // When
            proxy.dropAllPackets();

            // Then, without a poll
            await(() -> group.joins.size() == 2);
            assertThat(group.joins.getLast().getMemberId()).isEqualTo("member-1");
            assertThat(consumer.assignment()).isEmpty();
        }
    }

    private static boolean hasRead(Reader reader, FakeNode from) {
        from.fetch.pushMore();
        return !reader.poll(Duration.ofMillis(10)).isEmpty();
    }

    private static byte[] bytes(String value) {
        return value.getBytes(StandardCharsets.UTF_8);
    }

    private static void await(BooleanSupplier condition) {
        Await.await().atMost(Duration.ofSeconds(TIMEOUT_SECONDS)).until(condition::getAsBoolean);
    }
}
