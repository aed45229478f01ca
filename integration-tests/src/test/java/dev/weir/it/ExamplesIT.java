// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.api.v1.AclOperation.ACL_OPERATION_READ;
import static dev.weir.api.v1.AclOperation.ACL_OPERATION_WRITE;
import static dev.weir.api.v1.AclResourceType.ACL_RESOURCE_TYPE_GROUP;
import static dev.weir.api.v1.AclResourceType.ACL_RESOURCE_TYPE_TOPIC;
import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.api.v1.DescribeGroupRequest;
import dev.weir.api.v1.DescribeGroupResponse;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.client.AdminResults;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;
import dev.weir.it.ExampleProcess.Language;

import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Runs the applications in `examples/`, which use only generated gRPC stubs, against real nodes,
/// with node failures and large records.
@Order(1)
class ExamplesIT {

    private static final String TOPIC = "orders";
    private static final String GROUP = "billing";
    private static final int CUSTOMERS = 7;

    @TempDir Path directory;

    @Test
    @Tag("tools")
    void javaExampleSurvivesLeaderAndCoordinatorFailure() {
        assertSurvivesLeaderAndCoordinatorFailure(Language.JAVA);
    }

    @Tag("clients")
    @ParameterizedTest
    @EnumSource(names = "JAVA", mode = EnumSource.Mode.EXCLUDE)
    void otherExamplesSurviveLeaderAndCoordinatorFailure(Language language) {
        assertSurvivesLeaderAndCoordinatorFailure(language);
    }

    private void assertSurvivesLeaderAndCoordinatorFailure(Language language) {
        try (var cluster = ProcessCluster.start(directory, 3);
                var client = cluster.connect()) {
            cluster.createTopic(client, TOPIC, 3);
            var nodes = cluster.bootstrap();
            var orders = orders(0, 400);
            try (var _ = VerifiableWorkload.startInBackground(cluster, client);
                    var consumer = consumer(language, nodes);
                    var producer = producer(language, nodes)) {

                // When the leader and then the group coordinator are killed during processing
                producer.write(orders.subList(0, 200));
                consumer.awaitPrinted(40);
                var leader = cluster.leader(client, TOPIC, 0);
                cluster.node(leader).kill();
                consumer.awaitPrinted(200);
                cluster.restart(leader);
                cluster.awaitInSync(client, TOPIC);
                producer.write(orders.subList(200, 400));
                consumer.awaitPrinted(240);
                cluster.node(describeGroup(cluster).getCoordinator()).kill();

                // Then every order is acknowledged and consumed
                producer.finish();
                consumer.awaitPrinted(orders.size());
                assertThat(byCustomer(consumer.printed())).isEqualTo(byCustomer(orders));
                awaitCommitted(cluster);
                var stored = cluster.run("consume", TOPIC, "--from-beginning", "--until-end");
                assertThat(stored.assertSucceeded().outText()).hasLineCount(orders.size());
            }
            assertResumesFromCommittedOffsets(language, nodes);
        }
    }

    @Test
    @Tag("tools")
    void javaExampleHandlesRecordsOfAnySize() {
        assertHandlesRecordsOfAnySize(Language.JAVA);
    }

    @Tag("clients")
    @ParameterizedTest
    @EnumSource(names = "JAVA", mode = EnumSource.Mode.EXCLUDE)
    void otherExamplesHandleRecordsOfAnySize(Language language) {
        assertHandlesRecordsOfAnySize(language);
    }

    /// By default, gRPC libraries accept messages of at most 4 MiB, and no example raises that
    /// limit.
    private void assertHandlesRecordsOfAnySize(Language language) {
        try (var cluster = ProcessCluster.start(directory, 1);
                var client = cluster.connect()) {
            client.admin().createTopic(new NewTopic(TOPIC, 1, 1, Map.of()), false);
            var orders =
                    Stream.of(
                                    ordersOfSize(1, 20),
                                    ordersOfSize(10_000, 1_200),
                                    ordersOfSize(900_000, 8))
                            .flatMap(List::stream)
                            .toList();
            try (var producer = producer(language, cluster.bootstrap())) {
                producer.write(orders);
                producer.finish();
            }
            try (var consumer = consumer(language, cluster.bootstrap())) {
                consumer.awaitPrinted(orders.size());
                assertThat(consumer.printed().equals(orders))
                        .as("the consumed orders equal the produced ones")
                        .isTrue();
            }
        }
    }

    @Test
    @Tag("tools")
    void javaExampleConnectsWithProfile() {
        assertConnectsWithProfile(Language.JAVA);
    }

    @Tag("clients")
    @ParameterizedTest
    @EnumSource(names = "JAVA", mode = EnumSource.Mode.EXCLUDE)
    void otherExamplesConnectWithProfile(Language language) {
        assertConnectsWithProfile(language);
    }

    private void assertConnectsWithProfile(Language language) {
        withSecureNode((nodes, profile) -> assertProducesAndConsumes(language, nodes, profile));
    }

    private static void assertProducesAndConsumes(Language language, String nodes, String profile) {
        var orders = orders(0, 20);
        try (var consumer =
                        ExampleProcess.start(language, profile, "consume", nodes, TOPIC, GROUP);
                var producer = ExampleProcess.start(language, profile, "produce", nodes, TOPIC)) {
            producer.write(orders);
            producer.finish();
            consumer.awaitPrinted(orders.size());
            assertThat(consumer.printed()).isEqualTo(orders);
        }
    }

    @Tag("clients")
    @ParameterizedTest
    @EnumSource(names = {"NODE", "PYTHON"})
    void workerConnectsWithProfile(Language language) {
        withSecureNode((nodes, profile) -> assertProducesAndShips(language, nodes, profile));
    }

    private static void assertProducesAndShips(Language language, String nodes, String profile) {
        try (var worker = ExampleProcess.startWorker(language, profile, nodes, TOPIC, GROUP);
                var producer = ExampleProcess.start(language, profile, "produce", nodes, TOPIC)) {
            producer.write(List.of(WorkerExamplesIT.job("Oslo"), WorkerExamplesIT.job("Rome")));
            producer.finish();
            worker.awaitPrinted(2);
            assertThat(worker.printed()).containsExactly("shipping to Oslo", "shipping to Rome");
        }
    }

    /// Passes the address of a secure node and the profile of a user to `test`. The user has only
    /// the permissions that `examples/README.md` names.
    private void withSecureNode(BiConsumer<String, String> test) {
        var files = directory.resolve("certificates");
        CliRunner.run(
                        "cluster",
                        "init",
                        "--hosts",
                        "127.0.0.1",
                        "--certificates-only",
                        "--out",
                        files.toString())
                .assertSucceeded();
        CliRunner.run("cert", "user", "alice", "--dir", files.toString()).assertSucceeded();
        var secure =
                new ProcessCluster.LoopbackEnvironment() {
                    @Override
                    public String extraConfig(int node) {
                        return "tls.dir=" + files.resolve("node-1/tls") + "\n";
                    }
                };
        try (var cluster = ProcessCluster.start(directory, 1, secure);
                var client =
                        WeirClient.connect(
                                ConnectionConfig.ofProfile(files.resolve("admin"))
                                        .withBootstrapServers(cluster.bootstrap()))) {
            client.admin().createTopic(NewTopic.of(TOPIC, 1), false);
            client.admin()
                    .security()
                    .createAcls(
                            List.of(
                                    allowAlice(ACL_OPERATION_WRITE, ACL_RESOURCE_TYPE_TOPIC, TOPIC),
                                    allowAlice(ACL_OPERATION_READ, ACL_RESOURCE_TYPE_TOPIC, TOPIC),
                                    allowAlice(
                                            ACL_OPERATION_READ, ACL_RESOURCE_TYPE_GROUP, GROUP)));
            test.accept(cluster.bootstrap(), files.resolve("users/alice").toString());
        }
    }

    private static AclBinding allowAlice(
            AclOperation operation, AclResourceType type, String name) {
        return AclBinding.newBuilder()
                .setPrincipal("User:alice")
                .setHost("*")
                .setPermission(AclPermission.ACL_PERMISSION_ALLOW)
                .setOperation(operation)
                .setResourceType(type)
                .setPatternType(AclPatternType.ACL_PATTERN_TYPE_LITERAL)
                .setResourceName(name)
                .build();
    }

    /// Returns `count` orders of `sizeBytes` bytes, each with a distinct first letter or leading
    /// number.
    private static List<String> ordersOfSize(int sizeBytes, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> sizeBytes == 1 ? Character.toString('a' + i) : i + " ")
                .map(order -> order + "x".repeat(sizeBytes - order.length()))
                .toList();
    }

    @Tag("clients")
    @Test
    void pythonExampleUsesOnlyReachableNodeDuringLeaderFailure() {
        try (var network = NamespaceNetwork.create(3);
                var cluster = ProcessCluster.start(directory, 3, network)) {
            try (var client = cluster.connect()) {
                cluster.createTopic(client, TOPIC, 3);
                assertThat(
                                ProcessCluster.partitions(client, TOPIC).stream()
                                        .map(AdminResults::leader))
                        .doesNotHaveDuplicates();
            }
            var orders = orders(0, 1_000);
            var nodes = cluster.node(2).address() + "," + cluster.node(1).address();
            try (var consumer = consumer(Language.PYTHON, nodes);
                    var producer = producer(Language.PYTHON, nodes)) {
                producer.write(orders);
                consumer.awaitPrinted(100);

                // When the examples can reach only node 1, and a leader is killed
                network.dropBoth(NamespaceNetwork.CLIENT, 2);
                network.dropBoth(NamespaceNetwork.CLIENT, 3);
                cluster.node(3).kill();

                // Then they keep producing and consuming
                producer.finish();
                consumer.awaitPrinted(orders.size());
                assertThat(byCustomer(consumer.printed())).isEqualTo(byCustomer(orders));
                awaitCommitted(cluster);
            }
            assertResumesFromCommittedOffsets(Language.PYTHON, nodes);
        }
    }

    /// Asserts that a second run of the group receives only the new orders.
    private static void assertResumesFromCommittedOffsets(Language language, String nodes) {
        var orders = orders(1_000, 1_100);
        try (var consumer = consumer(language, nodes);
                var producer = producer(language, nodes)) {
            producer.write(orders);
            producer.finish();
            consumer.awaitPrinted(orders.size());
            assertThat(byCustomer(consumer.printed())).isEqualTo(byCustomer(orders));
        }
    }

    private static ExampleProcess producer(Language language, String nodes) {
        return ExampleProcess.start(language, "", "produce", nodes, TOPIC);
    }

    private static ExampleProcess consumer(Language language, String nodes) {
        return ExampleProcess.start(language, "", "consume", nodes, TOPIC, GROUP);
    }

    /// Returns the orders `from` (inclusive) to `to` (exclusive). Each starts with its customer.
    private static List<String> orders(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(number -> "customer%d order %d".formatted(number % CUSTOMERS, number))
                .toList();
    }

    /// Groups orders by customer, because ordering is guaranteed only per customer.
    private static Map<String, List<String>> byCustomer(List<String> orders) {
        return orders.stream().collect(Collectors.groupingBy(order -> order.split(" ", 2)[0]));
    }

    private static void awaitCommitted(ProcessCluster cluster) {
        awaitCluster("all offsets are committed")
                .until(
                        () -> {
                            try {
                                return describeGroup(cluster).getPartitionsList().stream()
                                        .allMatch(
                                                each ->
                                                        each.hasLag()
                                                                ? each.getLag() == 0
                                                                : each.hasHighWatermark()
                                                                        && each.getHighWatermark()
                                                                                == 0);
                            } catch (StatusRuntimeException e) {
                                // The group coordinator may be moving to another node.
                                return false;
                            }
                        });
    }

    private static DescribeGroupResponse describeGroup(ProcessCluster cluster) {
        var node =
                cluster.nodes().stream()
                        .filter(ClusterNodeProcess::isAlive)
                        .findFirst()
                        .orElseThrow();
        var channel = ManagedChannelBuilder.forTarget(node.address()).usePlaintext().build();
        try {
            var request = DescribeGroupRequest.newBuilder().setGroup(GROUP).build();
            return GroupServiceGrpc.newBlockingStub(channel).describeGroup(request);
        } finally {
            channel.shutdownNow();
        }
    }
}
