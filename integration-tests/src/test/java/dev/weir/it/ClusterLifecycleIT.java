// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/// Takes a cluster under load through the procedures of the operations guides: a rolling upgrade, a
/// new node, a decommission and a replaced voter disk. No record may be lost or duplicated, and no
/// client may see an error.
///
/// For each procedure, the test prints the longest time for which a partition made no progress. The
/// limit for that time is generous, so that the test also passes on a busy machine.
class ClusterLifecycleIT {

    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 8;

    /// Gives 160 records a second. A higher rate saturates two cores, which the nodes share with
    /// the clients, and the pauses then show only the wait for a CPU.
    private static final Duration SEND_INTERVAL = Duration.ofMillis(50);

    private static final long PAUSE_LIMIT_MS = 15_000;

    @TempDir private Path directory;

    @Test
    @Tag("operations")
    @Timeout(600)
    void clientsAreNotInterruptedByUpgradeScaleOutDecommissionAndVoterReplacement() {
        runProcedures(ProcessCluster.LOOPBACK);
    }

    /// Starts with the earlier binary that `-Dupgrade.from=FILE` names.
    @Test
    @Tag("upgrade")
    @Timeout(600)
    void clientsAreNotInterruptedByUpgradeFromEarlierCommit() {
        assertThat(System.getProperty("upgrade.from"))
                .as("the earlier binary; set -Dupgrade.from=FILE, or run '.ci/run shard upgrade'")
                .isNotBlank();
        assertThat(commitOf(ProcessCluster.BEFORE_UPGRADE.binary()))
                .as("the commit of upgrade.from, which must differ from that of the current binary")
                .isNotEqualTo(commitOf(WeirBinary.FILE));

        runProcedures(ProcessCluster.BEFORE_UPGRADE);
    }

    private void runProcedures(ProcessCluster.NodeEnvironment environment) {
        try (var cluster = ProcessCluster.start(directory, 3, environment);
                var client = cluster.connect()) {
            assertEveryNodeRuns(environment.binary(), client);
            cluster.createTopic(client, TOPIC, PARTITIONS);
            try (var load =
                    VerifiableWorkload.startWithBothProtocols(
                            cluster, TOPIC, PARTITIONS, SEND_INTERVAL)) {
                load.awaitMore(1_000);
                load.takeLongestPartitionGapMs();
                load.takeLongestLatencyMs();
                step("rolling upgrade", load, () -> upgrade(cluster));
                assertEveryNodeRuns(WeirBinary.FILE, client);
                assertEveryNodeServesTransactions(cluster, client);
                step("new node", load, () -> addNode(cluster, client));
                step("decommission", load, () -> decommission(cluster, client));
                step("voter replacement", load, () -> replaceVoter(cluster, client));
                load.stopAndVerify();
                System.out.println(load.acknowledged() + " acknowledged records");
            }
        }
    }

    private static void step(String name, VerifiableWorkload load, Runnable action) {
        action.run();
        load.awaitMore(200);
        long pauseMs = load.takeLongestPartitionGapMs();
        System.out.printf(
                "%s: longest pause of a partition %d ms, longest latency %d ms%n",
                name, pauseMs, load.takeLongestLatencyMs());
        assertThat(pauseMs).as("longest pause during the " + name).isLessThan(PAUSE_LIMIT_MS);
    }

    private static void upgrade(ProcessCluster cluster) {
        for (var node : cluster.nodes()) {
            assertThat(node.terminate()).isZero();
            node.upgradeBinary();
            cluster.restart(node.id());
            cluster.run("cluster", "health", "--wait").assertSucceeded();
        }
        cluster.run("cluster", "upgrade", "--finalize", "--yes").assertSucceeded();
    }

    private static void assertEveryNodeRuns(Path binary, WeirClient client) {
        var version = versionOf(binary);
        await("the versions that the nodes report")
                .ignoreExceptionsInstanceOf(ClientException.class)
                .untilAsserted(
                        () ->
                                assertThat(reportedVersions(client))
                                        .containsExactly(version, version, version));
    }

    private static List<String> reportedVersions(WeirClient client) {
        return client.admin().describeCluster(true).getBrokersList().stream()
                .filter(BrokerDescription::hasInfo)
                .map(BrokerDescription::getInfo)
                .map(info -> info.getVersion() + "+" + info.getCommit())
                .toList();
    }

    /// Returns a binary's version as `VERSION+COMMIT`.
    private static String versionOf(Path binary) {
        var output = CliRunner.runBinary(binary, "--version").assertSucceeded().outText();
        return output.lines().findFirst().orElseThrow().substring("weir ".length());
    }

    /// Returns a binary's commit, without the suffix for uncommitted changes.
    private static String commitOf(Path binary) {
        var version = versionOf(binary);
        return version.substring(version.indexOf('+') + 1).replace("-dirty", "");
    }

    /// Commits a transaction of each protocol through each node.
    private static void assertEveryNodeServesTransactions(
            ProcessCluster cluster, WeirClient client) {
        var topic = "transactions";
        cluster.createTopic(client, topic, 1);
        var expected = new ArrayList<String>();
        for (var node : cluster.nodes()) {
            var grpcId = "grpc-" + node.id();
            try (var nodeClient = WeirClient.connect(ConnectionConfig.of(node.address()));
                    var transactions = nodeClient.transactions(grpcId)) {
                transactions.run(each -> each.send(ProducerRecord.ofUtf8(topic, grpcId)));
            }
            var kafkaId = "kafka-" + node.id();
            Map<String, Object> config =
                    Map.of("bootstrap.servers", node.address(), "transactional.id", kafkaId);
            try (var producer =
                    new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
                producer.initTransactions();
                producer.beginTransaction();
                var _ =
                        producer.send(
                                new org.apache.kafka.clients.producer.ProducerRecord<>(
                                        topic, kafkaId));
                producer.commitTransaction();
            }
            expected.addAll(List.of(grpcId, kafkaId));
        }
        var read = cluster.run("consume", topic, "--from-beginning", "--until-end");
        assertThat(read.assertSucceeded().outText().lines()).containsExactlyElementsOf(expected);
    }

    private static void addNode(ProcessCluster cluster, WeirClient client) {
        cluster.addBroker(4);
        awaitCluster("node 4 holds a quarter of the replicas")
                .atMost(Duration.ofMinutes(2))
                .until(
                        () ->
                                replicasOn(4, client) == PARTITIONS * 3 / 4
                                        && client.admin()
                                                        .reassignments()
                                                        .list()
                                                        .getReassignmentsCount()
                                                == 0);
        awaitCluster("node 4 leads a partition")
                .until(
                        () ->
                                ProcessCluster.partitions(client, TOPIC).stream()
                                        .anyMatch(
                                                partition ->
                                                        AdminResults.leader(partition)
                                                                .equals(OptionalInt.of(4))));
    }

    private static void decommission(ProcessCluster cluster, WeirClient client) {
        cluster.run("cluster", "decommission", "1").assertSucceeded();
        assertThat(replicasOn(1, client)).isZero();

        cluster.node(1).terminate();

        awaitCluster("node 1 is unregistered")
                .until(
                        () ->
                                client.admin().describeCluster().getBrokersList().stream()
                                        .noneMatch(broker -> broker.getNodeId() == 1));
        cluster.run("cluster", "health", "--wait").assertSucceeded();
    }

    private static void replaceVoter(ProcessCluster cluster, WeirClient client) {
        var node = cluster.node(2);
        node.terminate();
        try {
            node.wipe();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        node.format("--cluster-id", cluster.clusterId());
        cluster.restart(2);
        cluster.run("cluster", "replace-voter", "2").assertSucceeded();
        cluster.run("cluster", "health", "--wait").assertSucceeded();

        // The new voters 2 and 4 must form the majority.
        cluster.node(3).terminate();
        cluster.awaitServing(client);
        cluster.restart(3);
        cluster.awaitInSync(client, TOPIC);
    }

    private static long replicasOn(int nodeId, WeirClient client) {
        return ProcessCluster.partitions(client, TOPIC).stream()
                .filter(partition -> partition.getReplicasList().contains(nodeId))
                .count();
    }
}
