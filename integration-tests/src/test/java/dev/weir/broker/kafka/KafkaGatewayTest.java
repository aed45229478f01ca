// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.address.HostPort;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.net.ContextHeader;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.TcpProxy;

import io.netty.buffer.ByteBufUtil;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests Kafka clients that can reach only one of three nodes, through a forwarded port.
@Tag("services")
class KafkaGatewayTest {

    private static final String CLIENT_HOST = "127.0.0.2";
    private static final int GATEWAY = 2;

    /// An authorization of the client at [#CLIENT_HOST].
    private record Check(boolean isForwarded, String topic, String protocol) {}

    private static final Set<Check> CHECKS = ConcurrentHashMap.newKeySet();

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static TcpProxy port;
    private static WeirClient client;
    private static String bootstrap;

    @BeforeAll
    static void start() throws IOException {
        bootstrap = "127.0.0.1:" + FreePorts.next();
        cluster = TestCluster.ofThree(directory, Map.of("kafka.advertised.address", bootstrap));
        cluster.useAuthorizer(
                (caller, action) -> {
                    if (action.resource() instanceof Authorizer.Resource.Topic(var topic)
                            && caller.host().equals(CLIENT_HOST)) {
                        CHECKS.add(new Check(caller.isForwarded(), topic, caller.protocol()));
                        return !topic.startsWith("secret");
                    }
                    return true;
                });

        port = TcpProxy.between(HostPort.parse(bootstrap).port(), cluster.node(GATEWAY).port());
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

            var partitions =
                    client.admin().describeTopic("assigned").getTopic().getPartitionsList();
            assertThat(partitions.getFirst().getReplicasList()).containsExactlyInAnyOrder(1, 2, 3);
            assertThat(partitions.getLast().getReplicasList()).containsExactly(3, 2, 1);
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

        awaitCoordinators(names);

        var groups = fetchOffsets(request);

        assertThat(groups).extracting(OffsetFetchResponseGroup::errorCode).containsOnly((short) 0);
        assertThat(groups)
                .extracting(OffsetFetchResponseGroup::groupId)
                .containsExactlyInAnyOrderElementsOf(names);
    }

    /// Waits until the groups' coordinators have loaded their partitions; the admin client retries.
    private static void awaitCoordinators(List<String> groups) throws Exception {
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            admin.listConsumerGroupOffsets(
                            groups.stream()
                                    .collect(
                                            Collectors.toMap(
                                                    group -> group,
                                                    _ -> new ListConsumerGroupOffsetsSpec())))
                    .all()
                    .get();
        }
    }

    private static RawKafkaClient connect(int port) throws IOException {
        return new RawKafkaClient(port, InetAddress.getByName(CLIENT_HOST));
    }

    private static RawKafkaClient connect() throws IOException {
        return connect(cluster.node(GATEWAY).port());
    }

    /// Creates a topic of which each node leads one partition, and returns a request with one batch
    /// for each.
    private static ProduceRequestData createTopic(String topic, int acks) {
        client.admin().createTopic(new NewTopic(topic, 3, 1, Map.of()), false);
        cluster.awaitMetadataSync();
        assertThat(client.admin().describeTopic(topic).getTopic().getPartitionsList())
                .flatExtracting(partition -> partition.getReplicasList())
                .containsExactlyInAnyOrder(1, 2, 3);
        assertThat(endOffsets(topic)).as("the leaders are ready").containsOnly(0L);
        return produce(topic, acks);
    }

    private static ProduceRequestData produce(String topic, int acks) {
        var batches =
                IntStream.range(0, 3)
                        .mapToObj(
                                index ->
                                        RecordRequestFactory.produce(
                                                acks,
                                                topic,
                                                index,
                                                RecordRequestFactory.batch(
                                                        Compression.NONE, "value")))
                        .toList();
        var partitions =
                batches.stream()
                        .map(each -> each.topicData().iterator().next().partitionData().getFirst())
                        .toList();
        batches.getFirst().topicData().iterator().next().setPartitionData(partitions);
        return batches.getFirst();
    }

    private static List<Long> endOffsets(String topic) {
        try (var consumer =
                new KafkaConsumer<>(
                        Map.<String, Object>of("bootstrap.servers", bootstrap),
                        new StringDeserializer(),
                        new StringDeserializer())) {
            return List.copyOf(
                    consumer.endOffsets(
                                    IntStream.range(0, 3)
                                            .mapToObj(n -> new TopicPartition(topic, n))
                                            .toList())
                            .values());
        }
    }

    private static List<Errors> errors(RawKafkaClient raw, ProduceRequestData request) {
        var topics = raw.call(KafkaApi.PRODUCE, 11, request, new ProduceResponseData()).responses();
        assertThat(topics).hasSize(1);
        return topics.iterator().next().partitionResponses().stream()
                .map(result -> Errors.forCode(result.errorCode()))
                .toList();
    }

    private static double metric(int node, String name) {
        var line =
                Pattern.compile("(?m)^" + Pattern.quote(name) + " (\\S+)$")
                        .matcher(cluster.node(node).scrapeMetrics());
        assertThat(line.find()).as(name).isTrue();
        return Double.parseDouble(line.group(1));
    }

    @Test
    void leadersAuthorizeTheClientAndOnlyTheGatewayCountsItsRequest() throws IOException {
        var request = createTopic("counted", -1);
        var names =
                List.of(
                        "weir_produce_requests_total",
                        "weir_kafka_requests_total{request=\"produce\"}");
        Supplier<List<Double>> counts =
                () ->
                        names.stream()
                                .flatMap(name -> Stream.of(1, 2, 3).map(node -> metric(node, name)))
                                .toList();
        var before = counts.get();

        try (var raw = connect()) {
            assertThat(errors(raw, request)).containsExactly(Errors.NONE, Errors.NONE, Errors.NONE);
            assertThat(metric(1, "weir_kafka_open_connections")).isZero();
        }

        var after = counts.get();
        assertThat(IntStream.range(0, 6).mapToObj(n -> after.get(n) - before.get(n)))
                .containsExactly(0.0, 1.0, 0.0, 0.0, 1.0, 0.0);
        assertThat(CHECKS)
                .contains(
                        new Check(false, "counted", "kafka"), new Check(true, "counted", "kafka"));
    }

    @Test
    void requestForUnauthorizedTopicNeverLeavesTheGateway() throws IOException {
        var request = createTopic("secret", -1);

        try (var raw = connect()) {
            assertThat(errors(raw, request))
                    .containsOnly(Errors.TOPIC_AUTHORIZATION_FAILED)
                    .isEqualTo(errors(raw, produce("secret-missing", -1)));
        }

        assertThat(CHECKS)
                .filteredOn(check -> check.topic().equals("secret"))
                .extracting(Check::isForwarded)
                .containsOnly(false);
    }

    @Test
    void contextFieldIsOptionalOnTheInternalListenerAndIgnoredOnTheClientListener()
            throws IOException {
        var request = produce("secret-forged", -1);
        var admin =
                ContextHeader.encode(
                        RequestContext.ofConnection(
                                new Principal.SuperUser("admin"),
                                "kafka",
                                null,
                                RequestContext.Source.CLIENT),
                        0);

        try (var internal = connect(cluster.internalAddress(GATEWAY).port());
                var external = connect()) {
            assertThat(errors(internal, request))
                    .as("an older gateway")
                    .containsOnly(Errors.TOPIC_AUTHORIZATION_FAILED);
            for (var raw : List.of(internal, external)) {
                greet(raw, admin);
                var _ = raw.receive();
            }

            assertThat(errors(internal, request)).containsOnly(Errors.UNKNOWN_TOPIC_OR_PARTITION);
            assertThat(errors(external, request)).containsOnly(Errors.TOPIC_AUTHORIZATION_FAILED);
            greet(internal, new byte[] {-1});
            assertThat(internal.isClosed()).as("closed after a malformed context").isTrue();
        }
        try (var internal = connect(cluster.internalAddress(GATEWAY).port())) {
            greet(internal, ContextHeader.encode(RequestContext.ofNode(1), 0));
            assertThat(internal.isClosed()).as("closed after the context of a node").isTrue();
        }
    }

    private static void greet(RawKafkaClient raw, byte[] context) {
        for (var part : ContextField.greeting(context)) {
            raw.sendBytes(ByteBufUtil.getBytes(part));
            part.release();
        }
    }

    /// Behind a gateway, all consumers of a group are listed with the gateway's address (gafka #9,
    /// streamnative/aop #861).
    @Test
    void describedMembersHaveTheClientsOwnIdAndHost() throws Exception {
        var names = IntStream.range(0, 8).mapToObj(n -> "described-" + n).toList();
        awaitCoordinators(names);
        var members = new ArrayList<RawKafkaClient>();
        try (var raw = connect()) {
            for (var name : names) {
                var join =
                        new JoinGroupRequestData()
                                .setGroupId(name)
                                .setProtocolType("test")
                                .setSessionTimeoutMs(30_000)
                                .setRebalanceTimeoutMs(30_000);
                join.protocols().add(new JoinGroupRequestProtocol().setName("test"));
                members.add(connect());
                var _ = members.getLast().send(KafkaApi.JOIN_GROUP, 3, join);
            }
            members.forEach(RawKafkaClient::receive);

            var groups =
                    raw.call(
                                    KafkaApi.DESCRIBE_GROUPS,
                                    5,
                                    new DescribeGroupsRequestData().setGroups(names),
                                    new DescribeGroupsResponseData())
                            .groups();

            assertThat(groups)
                    .flatExtracting(group -> group.members())
                    .hasSize(names.size())
                    .allSatisfy(
                            member -> {
                                assertThat(member.clientId()).isEqualTo("raw");
                                assertThat(member.clientHost()).endsWith(CLIENT_HOST);
                            });
            var deleted =
                    raw.call(
                            KafkaApi.DELETE_GROUPS,
                            2,
                            new DeleteGroupsRequestData().setGroupsNames(names),
                            new DeleteGroupsResponseData());
            assertThat(deleted.results())
                    .extracting(result -> result.groupId())
                    .containsExactlyInAnyOrderElementsOf(names);
        } finally {
            members.forEach(RawKafkaClient::close);
        }
    }

    @Test
    void batchesWithAcksZeroAreStoredAfterTheClientDisconnects() throws IOException {
        var request = createTopic("unacknowledged", 0);

        try (var raw = connect()) {
            var _ = raw.send(KafkaApi.PRODUCE, 11, request);
        }

        assertThat(KafkaClientTestUtils.consume(bootstrap, "unacknowledged", 3, 3)).hasSize(3);
    }

    /// After a leader change, Produce and Fetch errors name a broker behind the proxy, and clients
    /// connect to it (kafka-proxy #223, shotover-proxy #1665).
    @Test
    void errorsOfLeadersNameNoOtherBroker() throws Exception {
        var partition = new TopicPartition("hinted", 0);
        var request = RecordRequestFactory.fetch("", 0, 0);
        try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
            var topic =
                    new org.apache.kafka.clients.admin.NewTopic("hinted", Map.of(0, List.of(1, 3)));
            request.topics()
                    .getFirst()
                    .setTopicId(admin.createTopics(List.of(topic)).topicId("hinted").get());
            var swapped = Optional.of(new NewPartitionReassignment(List.of(3, 1)));
            admin.alterPartitionReassignments(Map.of(partition, swapped)).all().get();
            admin.electLeaders(ElectionType.PREFERRED, Set.of(partition)).partitions().get();
        }
        cluster.awaitMetadataSync();
        // A leader that sees an old epoch names itself and its address (KIP-951).
        request.topics().getFirst().partitions().getFirst().setCurrentLeaderEpoch(0);

        try (var raw = connect()) {
            var response = raw.call(KafkaApi.FETCH, 16, request, new FetchResponseData());

            var result = response.responses().getFirst().partitions().getFirst();
            assertThat(Errors.forCode(result.errorCode()))
                    .isIn(Errors.FENCED_LEADER_EPOCH, Errors.NOT_LEADER_OR_FOLLOWER);
            assertThat(result.currentLeader().leaderId()).isEqualTo(-1);
            assertThat(response.nodeEndpoints()).isEmpty();
        }
    }

    private static List<OffsetFetchResponseGroup> fetchOffsets(OffsetFetchRequestData request)
            throws IOException {
        try (var raw = new RawKafkaClient(cluster.node(GATEWAY).port())) {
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
