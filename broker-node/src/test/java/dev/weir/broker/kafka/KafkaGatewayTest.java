// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestNode;
import dev.weir.broker.ThreeNodeCluster;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.kafka.KafkaApi;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests Kafka clients that can reach only one of three nodes, through a forwarded port.
class KafkaGatewayTest {

    @TempDir private static Path directory;

    private static ThreeNodeCluster cluster;
    private static PortForwarder port;
    private static WeirClient client;
    private static String bootstrap;

    @BeforeAll
    static void start() throws IOException {
        bootstrap = "127.0.0.1:" + TestNode.freePort();
        cluster = ThreeNodeCluster.start(directory, Map.of("kafka.advertised.address", bootstrap));
        port = PortForwarder.open(bootstrap, cluster.node(2).port());
        client = WeirClient.connect("127.0.0.1:" + cluster.node(1).port());
    }

    @AfterAll
    static void stop() throws IOException {
        client.close();
        port.close();
        cluster.close();
    }

    @Test
    void singleAddressServesPartitionsOfAllLeaders() throws Exception {
        client.admin().createTopic(new NewTopic("spread", 6, 3, Map.of()), false);

        KafkaClientTestUtils.produce(bootstrap, "spread", 2_000, Map.of());

        assertThat(KafkaClientTestUtils.consume(bootstrap, "spread", 6, 2_000)).hasSize(2_000);
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            var partitions =
                    IntStream.range(0, 6).mapToObj(n -> new TopicPartition("spread", n)).toList();
            assertThat(admin.describeProducers(partitions).all().get().values())
                    .hasSize(6)
                    .allMatch(partition -> partition.activeProducers().size() == 1);
        }
    }

    @Test
    void consumerWithRackResetsOffsetThatIsOutOfRange() throws Exception {
        client.admin().createTopic(new NewTopic("rack-reset", 1, 3, Map.of()), false);
        KafkaClientTestUtils.produce(bootstrap, "rack-reset", 10, Map.of());

        for (var rack : List.of("rack-1", "rack-2", "rack-3")) {
            assertThat(KafkaClientTestUtils.firstOffsetRead(bootstrap, "rack-reset", rack, 1_000))
                    .isZero();
        }
    }

    @Test
    void assignmentsAcceptTheGatewayBrokerAndNodeIds() throws Exception {
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            var topic =
                    new org.apache.kafka.clients.admin.NewTopic(
                            "assigned", Map.of(0, List.of(0), 1, List.of(0)));
            assertThat(admin.createTopics(List.of(topic)).replicationFactor("assigned").get())
                    .isEqualTo(3);

            admin.alterPartitionReassignments(
                            Map.of(
                                    new TopicPartition("assigned", 0),
                                            Optional.of(new NewPartitionReassignment(List.of(0))),
                                    new TopicPartition("assigned", 1),
                                            Optional.of(
                                                    new NewPartitionReassignment(
                                                            List.of(3, 2, 1)))))
                    .all()
                    .get();
            cluster.awaitMetadataSync();

            var partitions = client.admin().describeTopic("assigned").partitions();
            assertThat(partitions.getFirst().replicas()).containsExactlyInAnyOrder(1, 2, 3);
            assertThat(partitions.getLast().replicas()).containsExactly(3, 2, 1);
            assertThat(admin.listPartitionReassignments().reassignments().get()).isEmpty();
        }
    }

    @Test
    void clientsSeeOneBroker() throws Exception {
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            assertThat(admin.describeCluster().nodes().get())
                    .singleElement()
                    .satisfies(
                            node ->
                                    assertThat(node.host() + ":" + node.port())
                                            .isEqualTo(bootstrap));
        }
    }

    @Test
    void offsetFetchReachesCoordinatorOfEveryGroup() throws Exception {
        var names = IntStream.range(0, 30).mapToObj(n -> "batched-" + n).toList();
        var request =
                new OffsetFetchRequestData()
                        .setGroups(
                                names.stream()
                                        .map(
                                                name ->
                                                        new OffsetFetchRequestGroup()
                                                                .setGroupId(name)
                                                                .setTopics(null))
                                        .toList());

        // The request fails for some groups until all coordinators have loaded their partitions.
        long endNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        var groups = fetchOffsets(request);
        while (groups.stream().anyMatch(group -> group.errorCode() != 0)
                && System.nanoTime() - endNs < 0) {
            Thread.sleep(50);
            groups = fetchOffsets(request);
        }

        assertThat(groups).extracting(OffsetFetchResponseGroup::errorCode).containsOnly((short) 0);
        assertThat(groups)
                .extracting(OffsetFetchResponseGroup::groupId)
                .containsExactlyInAnyOrderElementsOf(names);
    }

    private static List<OffsetFetchResponseGroup> fetchOffsets(OffsetFetchRequestData request)
            throws IOException {
        try (var raw = new RawKafkaClient(cluster.node(2).port())) {
            return raw.call(KafkaApi.OFFSET_FETCH, 8, request, new OffsetFetchResponseData())
                    .groups();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void groupsConsumeAndAreListedThroughSingleAddress(String protocol) throws Exception {
        var topic = "grouped-" + protocol;
        client.admin().createTopic(new NewTopic(topic, 4, 3, Map.of()), false);
        KafkaClientTestUtils.produce(bootstrap, topic, 500, Map.of());

        var groups = List.of("first-" + protocol, "second-" + protocol, "third-" + protocol);
        for (var group : groups) {
            assertThat(KafkaClientTestUtils.consumeInGroup(bootstrap, topic, group, protocol, 500))
                    .hasSize(500);
        }

        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            assertThat(admin.listGroups().all().get())
                    .extracting(GroupListing::groupId)
                    .containsAll(groups);
            for (var group : groups) {
                var offsets =
                        admin.listConsumerGroupOffsets(group)
                                .partitionsToOffsetAndMetadata()
                                .get()
                                .values();
                assertThat(offsets.stream().mapToLong(OffsetAndMetadata::offset).sum())
                        .isEqualTo(500);
            }
        }
    }
}
