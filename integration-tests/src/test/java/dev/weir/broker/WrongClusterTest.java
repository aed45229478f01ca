// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.broker.cluster.controller.ObserverMetadataReplica;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.net.StatusCodes;
import dev.weir.client.Acks;
import dev.weir.client.AdminResults;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.NewTopic;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.client.net.ClusterIdHeader;
import dev.weir.common.Endpoint;
import dev.weir.metadata.image.ClusterImage;

import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Tests clients of a cluster whose advertised address leads to a different cluster. This happens
/// when a cluster is reached through port forwarding from a machine that runs its own cluster. Both
/// clusters have the same topics.
@Tag("long")
class WrongClusterTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    @TempDir private static Path directory;

    private static TestNode other;
    private static TestNode intended;

    @BeforeAll
    static void start() {
        other = TestCluster.singleNode(directory.resolve("other"));
        intended =
                TestCluster.singleNode(
                        directory.resolve("asked"), Map.of("advertised.address", address(other)));
    }

    @AfterAll
    static void stop() {
        intended.close();
        other.close();
    }

    private static String address(TestNode node) {
        return "127.0.0.1:" + node.node().port();
    }

    private static WeirClient connect(TestNode node) {
        return WeirClient.connect(
                ConnectionConfig.of(address(node)).withRequestTimeout(Duration.ofSeconds(10)));
    }

    private static String topicInBoth() {
        var topic = "t-" + UUID.randomUUID();
        for (var node : List.of(intended, other)) {
            try (var client = connect(node)) {
                client.admin().createTopic(NewTopic.of(topic, 1), false);
            }
        }
        return topic;
    }

    private static void send(Producer producer, String topic, String value) {
        try {
            producer.send(ProducerRecord.of(topic, null, value.getBytes(StandardCharsets.UTF_8)))
                    .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    private static List<String> stored(TestNode node, String topic) {
        try (var client =
                        WeirClient.connect(
                                ConnectionConfig.of(address(node))
                                        .withRouting(dev.weir.client.LeaderRouting.VIA_BOOTSTRAP));
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            var partition = new TopicPartition(topic, 0);
            long end = reader.endOffsets(List.of(partition)).get(partition);
            reader.assign(partition, StartPosition.EARLIEST);
            var values = new ArrayList<String>();
            while (values.size() < end) {
                reader.poll(TIMEOUT).forEach(record -> values.add(text(record)));
            }
            return values;
        }
    }

    private static String text(ConsumerRecord record) {
        return StandardCharsets.UTF_8.decode(record.record().value()).toString();
    }

    @Test
    void observerTakesMetadataOnlyFromItsOwnCluster() throws Exception {
        var addresses =
                Stream.of(other, intended)
                        .map(node -> node.config().internalListenAddress().toEndpoint())
                        .toList();
        var leaderKnown = new CountDownLatch(1);
        var contacted = new ConcurrentLinkedQueue<Endpoint>();

        try (var observer =
                new ObserverMetadataReplica(
                        intended.config().clusterId(),
                        2,
                        () -> ClusterImage.EMPTY,
                        Optional.empty(),
                        () -> false,
                        () -> addresses,
                        address -> {
                            contacted.add(address);
                            return NettyChannelBuilder.forAddress(address.host(), address.port())
                                    .usePlaintext()
                                    .build();
                        },
                        leaderKnown::countDown)) {
            observer.start((_, _) -> {});

            assertThat(leaderKnown.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
            assertThat(contacted).startsWith(addresses.getFirst()).endsWith(addresses.getLast());
        }
    }

    @Test
    void recordsAreStoredInIntendedCluster() {
        var topic = topicInBoth();
        try (var client = connect(intended)) {
            for (var acks : Acks.values()) {
                try (var producer = client.producer(ProducerConfig.DEFAULT.withAcks(acks))) {
                    send(producer, topic, acks.name());
                }
            }
        }
        assertThat(stored(other, topic)).isEmpty();
        assertThat(stored(intended, topic)).containsExactly("ALL", "LEADER", "NONE");
    }

    @Test
    void readersAndGroupsReadIntendedCluster() {
        var topic = topicInBoth();
        for (var node : List.of(intended, other)) {
            try (var client =
                            WeirClient.connect(
                                    ConnectionConfig.of(address(node))
                                            .withRouting(
                                                    dev.weir.client.LeaderRouting.VIA_BOOTSTRAP));
                    var producer = client.producer(ProducerConfig.DEFAULT)) {
                send(producer, topic, node == intended ? "right" : "wrong");
            }
        }
        try (var client = connect(intended);
                var reader = client.reader(ReaderConfig.DEFAULT);
                var consumer = client.consumer(ConsumerConfig.of("g", topic))) {
            var partition = new TopicPartition(topic, 0);
            assertThat(reader.offsetFor(partition, StartPosition.LATEST)).isEqualTo(1);
            reader.assign(partition, StartPosition.EARLIEST);
            assertThat(reader.poll(TIMEOUT)).map(WrongClusterTest::text).containsExactly("right");
            assertThat(poll(consumer)).map(WrongClusterTest::text).containsExactly("right");
            consumer.commitSync();
            assertThat(
                            AdminResults.highWatermark(
                                    client.admin()
                                            .describeTopic(topic)
                                            .getTopic()
                                            .getPartitions(0)))
                    .hasValue(1);
        }
    }

    private static List<ConsumerRecord> poll(Consumer consumer) {
        return await("a record")
                .atMost(TIMEOUT)
                .until(() -> consumer.poll(Duration.ofMillis(200)), records -> !records.isEmpty());
    }

    @Test
    void usesBootstrapNodeWhenAdvertisedAddressIsUnresponsive() throws Exception {
        try (var silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                var node =
                        TestCluster.singleNode(
                                directory.resolve("silent"),
                                Map.of(
                                        "advertised.address",
                                        "127.0.0.1:" + silent.getLocalPort()));
                var client = connect(node);
                var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            client.admin().createTopic(NewTopic.of("t", 1), false);
            reader.assign(new TopicPartition("t", 0), StartPosition.EARLIEST);
            assertThat(reader.poll(Duration.ofMillis(10))).isEmpty();

            send(producer, "t", "v");

            assertThat(reader.poll(TIMEOUT)).map(WrongClusterTest::text).containsExactly("v");
        }
    }

    @Test
    void nodeRejectsRequestForAnotherCluster() {
        var headers = new Metadata();
        headers.put(ClusterIdHeader.KEY, other.config().clusterId().toString());
        var stub =
                MetadataServiceGrpc.newBlockingStub(intended.channel())
                        .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers));

        assertThatThrownBy(() -> stub.getServerInfo(GetServerInfoRequest.getDefaultInstance()))
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        e -> {
                            assertThat(e.getStatus().getCode())
                                    .isEqualTo(StatusCodes.of(ErrorReason.WRONG_CLUSTER));
                            assertThat(e.getTrailers().get(ClusterIdHeader.KEY))
                                    .isEqualTo(intended.config().clusterId().toString());
                        });
    }
}
