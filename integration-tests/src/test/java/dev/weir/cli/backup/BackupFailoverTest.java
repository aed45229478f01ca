// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static dev.weir.cli.KafkaTopicFixture.dump;
import static dev.weir.cli.KafkaTopicFixture.produce;
import static dev.weir.cli.KafkaTopicFixture.record;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.cli.CliRunResult;
import dev.weir.client.AdminResults;
import dev.weir.client.AlterMode;
import dev.weir.client.ClientException;
import dev.weir.client.NewTopic;
import dev.weir.client.TopicChange;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.TcpProxy;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/// Tests `weir backup` while the leaders of a cluster of three nodes change.
@Tag("commands")
@Timeout(180)
class BackupFailoverTest {
    @TempDir private static Path nodes;
    private static TestCluster cluster;

    @TempDir private Path backup;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(nodes);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static String address(int id) {
        return "127.0.0.1:" + cluster.node(id).port();
    }

    private static List<Integer> createTopic(String name, int replicationFactor) {
        try (var client = WeirClient.connect(address(1))) {
            var topic =
                    new NewTopic(
                            name,
                            1,
                            replicationFactor,
                            Map.of("min.insync.replicas", String.valueOf(replicationFactor - 1)));
            var replicas =
                    client.admin()
                            .createTopic(topic, false)
                            .getTopic()
                            .getPartitions(0)
                            .getReplicasList();
            cluster.awaitMetadataSync();
            return replicas;
        }
    }

    /// Runs a command through a node that is not the leader, and stops the leader in the middle.
    private static void runWhileLeaderStops(String command, int leader) throws Exception {
        try (var proxy = TcpProxy.to(cluster.node(leader % 3 + 1).port()).holdAfter(2_000_000)) {
            var result = CompletableFuture.supplyAsync(() -> CliRunResult.of(command + via(proxy)));
            proxy.held().get(1, TimeUnit.MINUTES);
            cluster.stop(leader);
            proxy.release();
            assertThat(result.get().err()).doesNotContain("warning");
            result.get().succeeded();
        } finally {
            cluster.startAll();
        }
    }

    @Test
    void createAndRestoreSurviveLeaderChange() throws Exception {
        int leader = createTopic("orders", 3).getFirst();
        produce(address(1), "none", 100, i -> record("orders", 0, i, 100_000));
        var expected = dump(address(1), "orders");

        runWhileLeaderStops("backup create " + backup + " --topic orders", leader);
        cluster.deleteTopic("orders");
        cluster.awaitMetadataSync();
        runWhileLeaderStops("backup restore " + backup, createTopic("orders", 3).getFirst());

        assertThat(dump(address(1), "orders")).isEqualTo(expected);
        cluster.deleteTopic("orders");
        cluster.awaitMetadataSync();
        var smaller =
                CliRunResult.of(
                        "backup restore "
                                + backup
                                + " --replication-factor 1 --bootstrap "
                                + address(1));
        assertThat(smaller.succeeded()).containsPattern("orders +1 +1 +100 ");
        assertThat(smaller.err()).contains("gets min.insync.replicas=1");
    }

    /// Runs a command, and reassigns the only replica of `moving` to another node in the middle.
    private static void runWhileReplicaIsReassigned(String command) throws Exception {
        try (var proxy = TcpProxy.to(cluster.node(1).port()).holdAfter(1_000_000);
                var client = WeirClient.connect(address(1))) {
            var result = CompletableFuture.supplyAsync(() -> CliRunResult.of(command + via(proxy)));
            proxy.held().get(1, TimeUnit.MINUTES);
            Supplier<List<Integer>> replicas =
                    () ->
                            client.admin()
                                    .describeTopic("moving")
                                    .getTopic()
                                    .getPartitions(0)
                                    .getReplicasList();
            var target = List.of(replicas.get().getFirst() % 3 + 1);
            client.admin()
                    .reassignments()
                    .reassign(Map.of(new TopicPartition("moving", 0), target), false);
            CliRunResult.await(
                    () -> CliRunResult.of("topic list --bootstrap " + address(1)),
                    _ -> replicas.get().equals(target));
            proxy.release();
            assertThat(result.get().err()).doesNotContain("warning");
            result.get().succeeded();
        }
    }

    @Test
    void createAndRestoreSurviveReassignment() throws Exception {
        CliRunResult.of(
                        "topic create moving --partitions 1 --replication-factor 1 --bootstrap "
                                + address(1))
                .succeeded();
        produce(address(1), "none", 60, i -> record("moving", 0, i, 100_000));
        var expected = dump(address(1), "moving");

        runWhileReplicaIsReassigned("backup create " + backup + " --topic moving");
        cluster.deleteTopic("moving");
        cluster.awaitMetadataSync();
        runWhileReplicaIsReassigned("backup restore " + backup);

        assertThat(dump(address(1), "moving")).isEqualTo(expected);
    }

    /// The cluster returns offsets that the backup already has:
    /// <https://github.com/itadventurer/kafka-backup/issues/115>
    @Test
    void copiesDivergedPartitionAgainAndKeepsLostRecordsAsFormerVersion() {
        var replicas = createTopic("unclean", 2);
        int leader = replicas.get(0);
        int follower = replicas.get(1);
        var via = address(6 - leader - follower);
        // The lost records are large, so that the log looks as if compaction had shrunk it.
        try (var client = WeirClient.connect(via)) {
            var compacted = Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "3600000");
            client.admin()
                    .alterTopic(
                            "unclean",
                            new TopicChange(0, compacted, List.of()),
                            AlterMode.ALLOW_DELETION);
        }
        cluster.awaitMetadataSync();
        var create = "backup create " + backup + " --topic unclean --bootstrap " + via;
        produce(via, "none", 10, i -> record("unclean", 0, i, 10));
        cluster.stop(follower);
        produce(via, "none", 10, i -> record("unclean", 0, i, 120_000));
        var lost = dump(via, "unclean");
        CliRunResult.of(create).succeeded();

        cluster.stop(leader);
        cluster.start(follower);
        CliRunResult.await(
                () -> CliRunResult.of("topic describe unclean --bootstrap " + via),
                out -> hasElected(via, follower));
        produce(via, "none", 15, i -> record("unclean", 0, i, 30));
        cluster.start(leader);
        var current = dump(via, "unclean");
        var second = CliRunResult.of(create);

        assertThat(second.err())
                .contains(
                        "unclean-0 has diverged from the backup before offset 20", "as unclean@1");
        CliRunResult.of(create + " --prune").succeeded();
        for (var version : Map.of("unclean", current, "unclean@1", lost).entrySet()) {
            cluster.deleteTopic("unclean");
            cluster.awaitMetadataSync();
            CliRunResult.of(
                            "backup restore "
                                    + backup
                                    + " --bootstrap "
                                    + via
                                    + " --topic "
                                    + version.getKey())
                    .succeeded();
            assertThat(dump(via, "unclean")).isEqualTo(version.getValue());
        }
    }

    private static boolean hasElected(String address, int node) {
        try (var client = WeirClient.connect(address)) {
            client.admin().electLeaders("unclean", List.of(), true);
            return AdminResults.leader(
                            client.admin().describeTopic("unclean").getTopic().getPartitions(0))
                    .equals(OptionalInt.of(node));
        } catch (ClientException _) {
            return false;
        }
    }

    /// Returns the options with which a command connects only through the proxy.
    private static String via(TcpProxy proxy) {
        return " --via-bootstrap --bootstrap " + proxy.address();
    }
}
