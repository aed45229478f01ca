// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/// Tests nodes whose disk is wiped or restored from an old backup. Wiped nodes are replaced under
/// load, following docs/guides/operations.md.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("operations")
class ReplacedDiskIT {

    private static final int BROKER = 4;
    private static final int VOTER = 3;

    private ProcessCluster cluster;
    private WeirClient client;

    @BeforeAll
    void startCluster(@TempDir Path directory) {
        cluster = ProcessCluster.start(directory, 3);
        cluster.addBroker(BROKER);
        client = cluster.connect();
        cluster.awaitServing(client);
    }

    @AfterAll
    void stopCluster() {
        client.close();
        cluster.close();
    }

    @Test
    void wipedBrokerFailsToStartAndRejoinsAfterFormat() throws IOException {
        cluster.createTopic(client, "broker", 4);
        assertThat(ProcessCluster.partitions(client, "broker"))
                .anyMatch(partition -> partition.getReplicasList().contains(BROKER));
        var node = cluster.node(BROKER);
        try (var load = VerifiableWorkload.start("broker", 4, cluster.connection())) {
            node.kill();
            node.wipe();
            assertStartFails(node);
            load.awaitMore(100);

            node.format("--cluster-id", cluster.clusterId());
            cluster.restart(BROKER);

            cluster.awaitServing(client);
            cluster.awaitInSync(client, "broker");
            load.awaitMore(100);
            load.stopAndVerify();
        }
    }

    @Test
    void wipedVoterFailsToStartAndIsReplacedAfterFormat() throws IOException {
        cluster.createTopic(client, "voter", 4);
        var node = cluster.node(VOTER);
        try (var load = VerifiableWorkload.start("voter", 4, cluster.connection())) {
            // Given a voter that has lost its log and its vote
            node.kill();
            node.wipe();

            // Then it fails to start
            assertStartFails(node);
            load.awaitMore(100);

            // When it is formatted with a new directory id
            var voter = node.format("--cluster-id", cluster.clusterId()).get("voter").getAsString();
            node.start();

            // Then it serves as an observer, and logs the command that makes it a voter
            node.awaitReady();
            awaitCluster("the node logs the replace-voter command")
                    .until(() -> node.logText().contains("weir cluster replace-voter " + VOTER));
            assertThat(voters()).hasSize(3).doesNotContain(voter);

            // And it becomes a voter once an operator has run that command
            cluster.run("cluster", "replace-voter", String.valueOf(VOTER)).assertSucceeded();
            cluster.awaitServing(client);
            cluster.awaitInSync(client, "voter");
            assertThat(voters()).hasSize(3).contains(voter);
            load.awaitMore(100);
            load.stopAndVerify();
        }
    }

    @Test
    void nodeRestoredFromOldBackupCausesNoDataLoss() throws IOException {
        // Given a partition with two replicas, one of them on a node that is not a voter
        var settings = Map.of("min.insync.replicas", "2");
        client.admin().createTopic(new NewTopic("copied", 4, 2, settings), false);
        cluster.awaitInSync(client, "copied");
        var partition =
                ProcessCluster.partitions(client, "copied").stream()
                        .filter(p -> p.getReplicasList().contains(BROKER))
                        .findFirst()
                        .orElseThrow();
        var other =
                partition.getReplicasList().stream()
                        .filter(n -> n != BROKER)
                        .findFirst()
                        .orElseThrow();
        var node = cluster.node(BROKER);
        var copy = node.home().resolve("copy");

        // And a backup of that node's data directory that lacks half of the records
        produce(partition.getPartition(), 0, 100);
        assertThat(node.terminate()).isZero();
        copy(node.dataDir(), copy);
        cluster.restart(BROKER);
        cluster.awaitInSync(client, "copied");
        produce(partition.getPartition(), 100, 200);

        // When all nodes stop, and that node restarts from the backup before the other replica does
        cluster.terminateAll();
        node.wipe();
        copy(copy, node.dataDir());
        var first = cluster.nodes().stream().filter(n -> n.id() != other).toList();
        first.forEach(ClusterNodeProcess::start);
        first.forEach(ClusterNodeProcess::awaitReady);
        cluster.restart(other);
        cluster.awaitInSync(client, "copied");

        // Then no acknowledged record is lost
        var expected = IntStream.range(0, 200).mapToObj(i -> "record " + i).toList();
        assertThat(read(partition.getPartition(), 200)).isEqualTo(expected);
        assertThat(node.logText()).containsOnlyOnce("is an older copy");
    }

    private void produce(int partition, int from, int to) {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            var receipts =
                    IntStream.range(from, to)
                            .mapToObj(i -> ("record " + i).getBytes(UTF_8))
                            .map(value -> ProducerRecord.of("copied", null, value))
                            .map(record -> producer.send(record.withPartition(partition)))
                            .toList();
            receipts.forEach(CompletableFuture::join);
        }
    }

    private List<String> read(int partition, int count) {
        var values = new ArrayList<String>();
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition("copied", partition), StartPosition.EARLIEST);
            awaitCluster(count + " records")
                    .until(
                            () -> {
                                for (var fetched : reader.poll(Duration.ofMillis(200))) {
                                    values.add(UTF_8.decode(fetched.record().value()).toString());
                                }
                                return values.size() >= count;
                            });
        }
        return values;
    }

    private static void copy(Path from, Path to) throws IOException {
        try (var paths = Files.walk(from)) {
            for (var path : paths.toList()) {
                var target = to.resolve(from.relativize(path));
                if (!Files.isDirectory(path) || !Files.exists(target)) {
                    Files.copy(path, target);
                }
            }
        }
    }

    private List<String> voters() {
        return client.admin().describeQuorum().getVotersList().stream()
                .map(v -> v.getNodeId() + "@" + v.getAddress() + ":" + AdminResults.directoryId(v))
                .toList();
    }

    private static void assertStartFails(ClusterNodeProcess node) {
        node.start();
        assertThat(node.awaitExit()).isNotZero();
        assertThat(node.logTail()).contains("is not formatted", "weir format");
    }
}
