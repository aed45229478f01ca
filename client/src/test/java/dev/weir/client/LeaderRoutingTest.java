// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Tests which nodes a client sends its requests to. Two [FakeNode]s share their partitions, so
/// that the bootstrap node appears to forward requests to the leader.
class LeaderRoutingTest {

    private static final long TIMEOUT_SECONDS = 20;

    private FakeNode bootstrapNode;
    private FakeNode leader;
    private WeirClient client;

    @BeforeEach
    void start() throws IOException {
        bootstrapNode = new FakeNode();
        leader = new FakeNode();
        bootstrapNode.createTopic("t", 1);
        leader.topics.put("t", bootstrapNode.topics.get("t"));
        bootstrapNode.leaderAddress = leader.address();
    }

    @AfterEach
    void stop() {
        if (client != null) {
            client.close();
        }
        bootstrapNode.close();
        leader.close();
    }

    private void connect(LeaderRouting routing, String bootstrap) {
        client = WeirClient.connect(ConnectionConfig.of(bootstrap).withRouting(routing));
    }

    private static ProducerRecord record(String value) {
        return ProducerRecord.of("t", null, value.getBytes(StandardCharsets.UTF_8));
    }

    private static Receipt send(Producer producer, String value) {
        try {
            return producer.send(record(value)).get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void viaBootstrapProducesAndReadsThroughBootstrapNode() {
        connect(LeaderRouting.VIA_BOOTSTRAP, bootstrapNode.address());
        try (var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            send(producer, "v");
            reader.assign(new TopicPartition("t", 0), StartPosition.EARLIEST);

            var read = reader.poll(Duration.ofSeconds(TIMEOUT_SECONDS));

            assertThat(read).hasSize(1);
        }
        assertThat(bootstrapNode.received).isNotEmpty();
        assertThat(leader.received).isEmpty();
        assertThat(leader.fetch.streams()).isZero();
    }

    @Test
    void directRoutingConnectsToLeader() {
        connect(LeaderRouting.DIRECT, bootstrapNode.address());
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            send(producer, "v");
        }
        assertThat(bootstrapNode.received).isEmpty();
        assertThat(leader.received).isNotEmpty();
    }

    @Test
    void forwardsThroughAnotherNodeWhenLeaderIsUnreachable() throws IOException {
        try (var blackhole = new BlackholeListener()) {
            bootstrapNode.leaderAddress = blackhole.address();
            connect(LeaderRouting.DIRECT, bootstrapNode.address());
            try (var producer = client.producer(ProducerConfig.DEFAULT);
                    var reader = client.reader(ReaderConfig.DEFAULT)) {
                send(producer, "v");
                reader.assign(new TopicPartition("t", 0), StartPosition.EARLIEST);

                assertThat(reader.poll(Duration.ofSeconds(TIMEOUT_SECONDS))).hasSize(1);
            }
        }
        assertThat(bootstrapNode.received).isNotEmpty();
    }

    @Test
    void returnsToLeaderOnceItIsReachable() throws IOException {
        connect(LeaderRouting.DIRECT, bootstrapNode.address());
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            send(producer, "direct");
            leader.kill();
            send(producer, "around");
            int around = bootstrapNode.received.size();
            assertThat(around).isPositive();

            leader.start();
            int direct = leader.received.size();
            for (int i = 0; leader.received.size() == direct; i++) {
                assertThat(i).as("records sent").isLessThan(20_000);
                send(producer, "v" + i);
            }
        }
        assertThat(bootstrapNode.partition("t", 0).values()).startsWith("direct", "around", "v0");
    }

    @Test
    void skipsBootstrapNodeThatIsDown() {
        bootstrapNode.leaderAddress = "";
        leader.kill();
        connect(LeaderRouting.DIRECT, leader.address() + "," + bootstrapNode.address());

        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            send(producer, "v");
        }

        assertThat(bootstrapNode.received).hasSize(1);
    }

    @Test
    void usesDiscoveredNodesAfterBootstrapNodeFails() throws IOException {
        connect(LeaderRouting.DIRECT, bootstrapNode.address());
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            send(producer, "v");
            bootstrapNode.kill();
            leader.reaction =
                    _ -> {
                        leader.reaction = _ -> FakeNode.Reaction.ACCEPT;
                        return FakeNode.Reaction.NOT_LEADER;
                    };

            send(producer, "w");
        }
        assertThat(leader.describeCalls).hasPositiveValue();
    }

    @Test
    void ignoresMetadataWithStaleLeaderEpoch() {
        leader.leaderEpoch = 3;
        leader.reaction = _ -> FakeNode.Reaction.NOT_LEADER;
        bootstrapNode.leaderEpoch = 2;
        connect(LeaderRouting.DIRECT, bootstrapNode.address());
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            var sent = producer.send(record("v"));
            awaitPositive(() -> leader.received.size());
            int describeCalls = bootstrapNode.describeCalls.get();
            awaitPositive(() -> bootstrapNode.describeCalls.get() - describeCalls - 2);
            assertThat(leader.received).as("sent to the old leader").hasSize(1);

            bootstrapNode.leaderAddress = "";
            bootstrapNode.leaderEpoch = 3;

            assertThat(sent).succeedsWithin(Duration.ofSeconds(TIMEOUT_SECONDS));
        }
        assertThat(bootstrapNode.received).hasSize(1);
    }

    @Test
    void producerLeavesHungLeaderAfterLeaderChange() {
        leader.reaction = _ -> FakeNode.Reaction.IGNORE;
        connect(LeaderRouting.DIRECT, bootstrapNode.address());
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            var sent = producer.send(record("v"));
            awaitPositive(() -> leader.received.size());

            bootstrapNode.leaderAddress = "";
            bootstrapNode.leaderEpoch = 1;

            assertThat(sent).succeedsWithin(Duration.ofSeconds(TIMEOUT_SECONDS));
        }
    }

    @Test
    void readerLeavesHungLeaderAfterLeaderChange() {
        connect(LeaderRouting.DIRECT, bootstrapNode.address());
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition("t", 0), StartPosition.EARLIEST);
            awaitPositive(
                    () -> {
                        reader.poll(Duration.ofMillis(10));
                        return leader.fetch.streams();
                    });

            bootstrapNode.leaderAddress = "";
            bootstrapNode.leaderEpoch = 1;

            awaitPositive(
                    () -> {
                        reader.poll(Duration.ofMillis(10));
                        return bootstrapNode.fetch.streams();
                    });
        }
    }

    @Test
    void sendsToAnyNodeWhilePartitionHasNoLeader() {
        bootstrapNode.hasLeader = false;
        connect(LeaderRouting.DIRECT, bootstrapNode.address());
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            send(producer, "v");
            assertThat(bootstrapNode.received).hasSize(1);

            bootstrapNode.hasLeader = true;
            for (int i = 0; leader.received.isEmpty(); i++) {
                assertThat(i).as("records sent").isLessThan(20_000);
                send(producer, "v" + i);
            }
        }
    }

    @Test
    void describeTopicFetchesOffsetsFromLeaders() {
        connect(LeaderRouting.DIRECT, bootstrapNode.address());
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            send(producer, "v");
        }

        var described = client.admin().describeTopic("t").getTopic();

        assertThat(AdminResults.highWatermark(described.getPartitions(0))).hasValue(1);
    }

    private static void awaitPositive(java.util.function.IntSupplier value) {
        await().atMost(Duration.ofSeconds(TIMEOUT_SECONDS)).until(() -> value.getAsInt() > 0);
    }

    /// A listener whose accept backlog is full, so that connection attempts hang.
    private static final class BlackholeListener implements AutoCloseable {

        private final ServerSocket socket;
        private final List<SocketChannel> fillers = new ArrayList<>();

        BlackholeListener() throws IOException {
            socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
            for (int i = 0; i < 8; i++) {
                var filler = SocketChannel.open();
                filler.configureBlocking(false);
                filler.connect(
                        new InetSocketAddress(socket.getInetAddress(), socket.getLocalPort()));
                fillers.add(filler);
            }
        }

        String address() {
            return "127.0.0.1:" + socket.getLocalPort();
        }

        @Override
        public void close() throws IOException {
            for (var filler : fillers) {
                filler.close();
            }
            socket.close();
        }
    }
}
