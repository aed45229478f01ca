// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/// Tests a node with clients whose requests or responses need more memory than is available. The
/// node is configured to use at most 1/300 of the heap for one response.
@Timeout(60)
@Tag("services")
class ResponseMemoryLimitsTest {

    private static final String TOPIC = "orders";
    private static final String GROUP = "billing";

    private static final int PARTITIONS = 50;

    private static TestNode node;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        node = TestCluster.singleNode(directory, Map.of("in.flight.memory.percent", "1"));
        try (var admin =
                Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + node.node().port()))) {
            admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1))).all().get();
            var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
            for (int i = 0; i < PARTITIONS; i++) {
                offsets.put(
                        new TopicPartition(TOPIC, i), new OffsetAndMetadata(0, "m".repeat(4_096)));
            }
            admin.alterConsumerGroupOffsets(GROUP, offsets).all().get();
        }
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void closesTheConnectionThatDescribesOneResourceTooManyTimes() {
        assertRejected(KafkaApi.DESCRIBE_CONFIGS, 4, describeConfigs(15_000));
    }

    @Test
    void closesTheConnectionThatFetchesOneOffsetTooManyTimes() {
        var topic =
                new OffsetFetchRequestTopics()
                        .setName(TOPIC)
                        .setPartitionIndexes(Collections.nCopies(30_000, 0));
        var group = new OffsetFetchRequestGroup().setGroupId(GROUP).setTopics(List.of(topic));

        assertRejected(
                KafkaApi.OFFSET_FETCH, 8, new OffsetFetchRequestData().setGroups(List.of(group)));
    }

    @Test
    void closesTheConnectionThatFetchesOneGroupTooManyTimes() {
        var group = new OffsetFetchRequestGroup().setGroupId(GROUP).setTopics(null);

        assertRejected(
                KafkaApi.OFFSET_FETCH,
                8,
                new OffsetFetchRequestData().setGroups(Collections.nCopies(15_000, group)));
    }

    @Test
    void respondsToEachDuplicateInSmallRequest() {
        try (var client = new RawKafkaClient(node.node().port())) {
            var request = new DescribeGroupsRequestData().setGroups(List.of(GROUP, "other", GROUP));

            var response =
                    client.call(
                            KafkaApi.DESCRIBE_GROUPS, 5, request, new DescribeGroupsResponseData());

            assertThat(response.groups())
                    .extracting(group -> group.groupId())
                    .isEqualTo(request.groups());
        }
    }

    @Test
    void describesAThousandGroupsInTheOrderOfTheRequest() {
        try (var client = new RawKafkaClient(node.node().port())) {
            var names = IntStream.range(0, 1_000).mapToObj(i -> "group-" + i).toList();

            var response =
                    client.call(
                            KafkaApi.DESCRIBE_GROUPS,
                            5,
                            new DescribeGroupsRequestData().setGroups(names),
                            new DescribeGroupsResponseData());

            assertThat(response.groups()).extracting(group -> group.groupId()).isEqualTo(names);
        }
    }

    @Test
    @Timeout(180) // The number of requests grows with the heap.
    void releasesTheMemoryOfResponsesThatWereSent() {
        // Together, the responses are twice as large as the limit.
        long responses = Runtime.getRuntime().maxMemory() / 75 / 400_000 + 1;
        try (var client = new RawKafkaClient(node.node().port())) {
            for (int i = 0; i < responses; i++) {
                var _ = client.send(KafkaApi.DESCRIBE_CONFIGS, 4, describeConfigs(50));
                assertThat(client.receive().bytes().remaining()).isGreaterThan(200_000);
            }
        }
    }

    @Test
    void reclaimsMemoryFromGrpcClientThatDoesNotRead() {
        var request = DescribeGroupRequest.newBuilder().setGroup(GROUP).build();
        var reader = GroupServiceGrpc.newBlockingStub(node.channel());
        assertThat(reader.describeGroup(request).getSerializedSize()).isGreaterThan(200_000);
        try (var idle = new NonReadingClient(request)) {
            // A rejection does not prove that unread responses fill the memory, because responses
            // in progress hold memory too. Each success therefore adds another unread response.
            while (!idle.wasDisconnected()) {
                idle.call();
                await("memory for a response")
                        .until(
                                () -> {
                                    var rejection =
                                            catchThrowable(() -> reader.describeGroup(request));
                                    if (rejection != null) {
                                        assertThat(rejection)
                                                .hasMessageContaining("no memory for a response");
                                    }
                                    return rejection == null;
                                });
            }
        }
    }

    /// A gRPC client that repeats a request, and reads no response.
    private static final class NonReadingClient implements AutoCloseable {

        private static final int CALLS_PER_CONNECTION = 200;

        private final DescribeGroupRequest request;
        private final List<ManagedChannel> channels = new ArrayList<>();
        private volatile boolean wasDisconnected;
        private int calls;

        NonReadingClient(DescribeGroupRequest request) {
            this.request = request;
        }

        void call() {
            assertThat(calls).as("unread responses").isLessThan(5_000);
            if (calls++ % CALLS_PER_CONNECTION == 0) {
                connect();
            }
            var call =
                    channels.getLast()
                            .newCall(
                                    GroupServiceGrpc.getDescribeGroupMethod(), CallOptions.DEFAULT);
            call.start(new ClientCall.Listener<>() {}, new Metadata());
            call.sendMessage(request);
            call.halfClose();
        }

        private void connect() {
            var channel =
                    NettyChannelBuilder.forAddress("127.0.0.1", node.node().port())
                            .usePlaintext()
                            .flowControlWindow(1_024)
                            .build();
            channels.add(channel);
            await("a connection").until(() -> channel.getState(true) == ConnectivityState.READY);
            channel.notifyWhenStateChanged(ConnectivityState.READY, () -> wasDisconnected = true);
        }

        boolean wasDisconnected() {
            return wasDisconnected;
        }

        @Override
        public void close() {
            channels.forEach(ManagedChannel::shutdownNow);
        }
    }

    /// The deadline detects a wait for the stalled requests, which the node ends after 15 s at the
    /// earliest.
    @Test
    @Timeout(15)
    void servesSmallRequestsWhileLargeOnesWaitForMemory() {
        var stalled = new ArrayList<RawKafkaClient>();
        try (var client = new RawKafkaClient(node.node().port())) {
            for (int i = 0; i < 20; i++) {
                stalled.add(new RawKafkaClient(node.node().port()));
                // Only the length and the API key of a request of 8 MiB.
                stalled.getLast()
                        .sendBytes(
                                ByteBuffer.allocate(6)
                                        .putInt(8 << 20)
                                        .putShort(KafkaApi.METADATA.key())
                                        .array());

                var response =
                        client.call(
                                KafkaApi.DESCRIBE_CONFIGS,
                                4,
                                describeConfigs(1),
                                new DescribeConfigsResponseData());

                assertThat(response.results()).hasSize(1);
            }
        } finally {
            stalled.forEach(RawKafkaClient::close);
        }
    }

    private static void assertRejected(KafkaApi api, int version, ApiMessage request) {
        try (var client = new RawKafkaClient(node.node().port())) {
            var _ = client.send(api, version, request);
            assertThat(client.isClosed()).as("the connection is closed").isTrue();
        }
        try (var client = new RawKafkaClient(node.node().port())) {
            var response =
                    client.call(
                            KafkaApi.DESCRIBE_CONFIGS,
                            4,
                            describeConfigs(20),
                            new DescribeConfigsResponseData());
            assertThat(response.results()).hasSize(20);
        }
    }

    private static DescribeConfigsRequestData describeConfigs(int times) {
        var topic =
                new DescribeConfigsResource()
                        .setResourceType((byte) 2)
                        .setResourceName(TOPIC)
                        .setConfigurationKeys(null);
        return new DescribeConfigsRequestData()
                .setIncludeDocumentation(true)
                .setIncludeSynonyms(true)
                .setResources(Collections.nCopies(times, topic));
    }
}
