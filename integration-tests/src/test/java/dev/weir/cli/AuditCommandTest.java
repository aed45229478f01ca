// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.CommitOffsetsRequest;
import dev.weir.api.v1.GroupServiceGrpc;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.security.Authorizer.Resource;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;

/// Tests `weir cluster audit` against three nodes.
@Tag("commands")
class AuditCommandTest {
    @TempDir Path directory;

    @Test
    void anyNodeListsTheDenialsOfAllNodesAlsoOfAStoppedOne() {
        try (var cluster = TestCluster.ofThree(directory)) {
            assertThat(weir(cluster, 1, "cluster audit").err()).contains("no matching events");
            cluster.useAuthorizer(
                    (_, action) ->
                            !(action.resource() instanceof Resource.Topic(var name)
                                    && name.startsWith("secret")));

            for (int id = 1; id <= 3; id++) {
                assertThat(weir(cluster, id, "topic delete secret-" + id + "").err())
                        .contains("ACL_DENIED");
            }
            var all =
                    CliRunResult.await(
                            () -> weir(cluster, 2, "cluster audit denied"),
                            out -> out.lines().count() == 3);
            assertThat(all)
                    .containsPattern(
                            "node 3  denied +anonymous from 127.0.0.1 \\(grpc\\)  [A-Z]+ topic"
                                    + " \"secret-3\"");
            assertThat(weir(cluster, 1, "cluster audit secret-2 --output json").succeeded().lines())
                    .singleElement()
                    .asString()
                    .contains("\"nodeId\":2", "AUDIT_EVENT_TYPE_DENIED");
            assertThat(weir(cluster, 1, "cluster audit --max 2").succeeded().lines()).hasSize(2);
            assertThat(weir(cluster, 1, "topic delete __weir_audit").err()).contains("internal");
            assertThat(weir(cluster, 1, "topic list").succeeded()).doesNotContain("audit");

            weir(cluster, 3, "topic delete secret-last");
            cluster.stop(3);
            CliRunResult.await(
                    () -> weir(cluster, 1, "cluster audit"), out -> out.contains("secret-last"));

            cluster.useAuthorizer((_, action) -> !(action.resource() instanceof Resource.Topic));
            assertThat(weir(cluster, 1, "cluster audit").err())
                    .contains("ACL_DENIED", "READ topic \"__weir_audit\"");
        }
    }

    @Test
    void recordsEachResetAndDeletionOnceButNoOrdinaryCommit() throws Exception {
        try (var cluster = TestCluster.ofThree(directory)) {
            cluster.createTopic("orders", 1);
            cluster.awaitMetadataSync();
            // Two of the nodes forward the requests to the coordinator.
            for (int id = 1; id <= 3; id++) {
                commit(cluster, id, 10 * id, true);
                commit(cluster, id, id, false);
            }
            changeWithKafkaClients(cluster);
            assertThat(weir(cluster, 1, "group delete billing").err()).contains("UNKNOWN_GROUP");
            commit(cluster, 1, 99, true);
            weir(cluster, 2, "group delete billing").succeeded();

            var log =
                    CliRunResult.await(
                            () -> weir(cluster, 1, "cluster audit billing"),
                            out -> out.contains("99 -> none"));

            var line =
                    "%s  anonymous from 127.0.0.1 (%s)  group \"billing\", topic \"orders\","
                            + " partition 0: %s";
            assertThat(
                            log.lines()
                                    .map(each -> each.replaceFirst(".*node \\d  ", ""))
                                    .toList()
                                    .reversed())
                    .containsExactly(
                            line.formatted("offsets_reset", "grpc", "10 -> 1"),
                            line.formatted("offsets_reset", "grpc", "20 -> 2"),
                            line.formatted("offsets_reset", "grpc", "30 -> 3"),
                            line.formatted("offsets_reset", "kafka", "40 -> 4"),
                            line.formatted("offsets_reset", "kafka", "4 -> none"),
                            line.formatted("group_deleted", "kafka", "50 -> none"),
                            line.formatted("group_deleted", "grpc", "99 -> none"));
        }
    }

    @Test
    void tellsResetsFromCommitsAndLimitsPeriodicOnes() throws Exception {
        try (var cluster = TestCluster.builder(directory).nodes(1).start();
                var client = WeirClient.connect(cluster.bootstrap())) {
            weir(cluster, 1, "topic create orders --partitions 1").succeeded();
            var partition = client.admin().partitionsFor("orders").getFirst();

            for (long offset : List.of(5L, 6L, 6L, 2L)) {
                client.admin().commitGroupOffsets("billing", Map.of(partition, offset), Map.of());
            }
            alter(cluster, "rdkafka", false, LongStream.of(10, 7));
            alter(cluster, "adminclient-1", false, LongStream.of(20));
            alter(cluster, "a->b|mirror-0|checkpoint-target-admin", true, LongStream.of(30));
            alter(cluster, "ui", true, LongStream.rangeClosed(31, 60));
            alter(cluster, "ui", true, LongStream.of(70));
            client.admin().alterGroupOffsets("billing", Map.of(partition, 99L));

            var log =
                    CliRunResult.await(
                            () -> weir(cluster, 1, "cluster audit billing"),
                            out -> out.contains("-> 99"));
            var expected = new ArrayList<>(List.of("6 -> 2", "10 -> 7", "7 -> 20"));
            LongStream.range(30, 50).forEach(old -> expected.add(old + " -> " + (old + 1)));
            expected.addAll(List.of("60 -> 70", "70 -> 99"));
            assertThat(log.lines().map(line -> line.replaceFirst(".* (\\w+ -> \\w+).*", "$1")))
                    .containsExactlyElementsOf(expected.reversed());
            assertThat(log).containsOnlyOnce("further resets");
        }
    }

    /// Sets each offset in turn, on a new connection of Kafka's admin client.
    private static void alter(
            TestCluster cluster, String clientId, boolean describesFirst, LongStream offsets)
            throws Exception {
        var partition = new TopicPartition("orders", 0);
        try (var admin =
                Admin.create(
                        Map.of("bootstrap.servers", cluster.bootstrap(), "client.id", clientId))) {
            if (describesFirst) {
                admin.describeConsumerGroups(Set.of("billing")).all().get();
            }
            for (long offset : offsets.toArray()) {
                var change = Map.of(partition, new OffsetAndMetadata(offset));
                admin.alterConsumerGroupOffsets("billing", change).all().get();
            }
        }
    }

    @Test
    void largeResetIsDividedIntoEventsWithoutLosingOffsets() {
        try (var cluster = TestCluster.builder(directory).nodes(1).start()) {
            weir(cluster, 1, "topic create wide --partitions 51").succeeded();

            weir(cluster, 1, "group reset-offsets g --topic wide --to-earliest").succeeded();

            var log =
                    CliRunResult.await(
                            () -> weir(cluster, 1, "cluster audit offsets_reset"),
                            out -> out.lines().count() == 2);
            for (int partition = 0; partition < 51; partition++) {
                assertThat(log).containsOnlyOnce("partition " + partition + ": none -> 0");
            }
        }
    }

    private static void commit(TestCluster cluster, int id, long offset, boolean isConsumer) {
        var request = CommitOffsetsRequest.newBuilder().setGroup("billing").setIsReset(!isConsumer);
        request.addOffsetsBuilder().setOffset(offset).getTopicBuilder().setName("orders");
        var _ =
                GroupServiceGrpc.newBlockingStub(cluster.channel(id))
                        .commitOffsets(request.build());
    }

    private static void changeWithKafkaClients(TestCluster cluster) throws Exception {
        var settings =
                Map.<String, Object>of(
                        "bootstrap.servers",
                        cluster.bootstrap(),
                        "group.id",
                        "billing",
                        "enable.auto.commit",
                        false);
        var partition = new TopicPartition("orders", 0);
        try (var admin = Admin.create(settings);
                var consumer =
                        new KafkaConsumer<>(
                                settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(Set.of(partition));
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(40)));
            admin.alterConsumerGroupOffsets("billing", Map.of(partition, new OffsetAndMetadata(4)))
                    .all()
                    .get();
            admin.deleteConsumerGroupOffsets("billing", Set.of(partition)).all().get();
            consumer.commitSync(Map.of(partition, new OffsetAndMetadata(50)));
            admin.deleteConsumerGroups(Set.of("billing")).all().get();
        }
    }

    private static CliRunResult weir(TestCluster cluster, int id, String command) {
        return CliRunResult.of(
                command + " --via-bootstrap --bootstrap 127.0.0.1:" + cluster.node(id).port());
    }
}
