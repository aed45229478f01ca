// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;

/// Tests the procedures of docs/guides/recovery.md with the documented commands.
@Tag("commands")
class DisasterRecoveryGuideTest {
    private ClusterOperator operator;
    private TestCluster cluster;

    @BeforeEach
    void createCluster(@TempDir Path directory) {
        operator = ClusterOperator.ofEmptyCluster(directory);
        cluster = operator.cluster();
    }

    @AfterEach
    void closeAndAssertNoHalt() {
        cluster.close();
    }

    @Test
    void survivorServesAllRecordsAndNodesWithTheOldIdsRestoreWrites() throws IOException {
        operator.startVoters(3);
        operator.run("topic create orders --partitions 1").succeeded();
        produce("orders", "a", "b");
        consumeInGroupUpTo(1);
        operator.awaitHealthy();
        assertThat(recoverQuorum("").err()).contains("stop node 1");
        cluster.stop(2);
        operator.loseDisk(3);
        cluster.stop(1);

        assertThat(recoverQuorum("").succeeded())
                .contains(
                        "node 2 at",
                        "node 3 at",
                        "0 in sync only on voters",
                        "Nothing was changed");
        assertThat(recoverQuorum(" --execute").succeeded())
                .contains("Node 1 is now the only voter");
        assertThat(recoverQuorum(" --execute").succeeded()).contains("already the only voter");
        cluster.start(1);

        assertRecords("a", "b");
        operator.run("cluster config --config min.insync.replicas=1").succeeded();
        produce("orders", "c");
        consumeInGroupUpTo(2);

        // Node 2 keeps its records, and node 3 is a new machine.
        Files.move(
                operator.dataDir(2).resolve("metadata"), operator.file(2).resolveSibling("before"));
        operator.unset(2, "quorum.voters");
        operator.set(2, "cluster.bootstrap", operator.get(1, "internal.listen.address"));
        operator.format(2).succeeded();
        cluster.start(2);
        operator.addBrokers(1, 3);
        operator.run("cluster voters 1,2,3").succeeded();
        operator.run("cluster config --config min.insync.replicas=2").succeeded();
        operator.awaitReady();
        assertThat(operator.run("cluster config --config acknowledged.recovery.epoch=1").exitCode())
                .isNotZero();
        assertThat(operator.run("cluster health").out()).contains("degraded", "QUORUM_RECOVERED");
        assertThat(operator.run("cluster acknowledge-loss --quorum-recovery --yes").succeeded())
                .contains("quorum recovery with epoch 1");
        operator.awaitHealthy();

        cluster.stop(1);
        produce("orders", "d");
        assertRecords("a", "b", "c", "d");
        consumeInGroupUpTo(3);
    }

    @Test
    void outdatedSurvivorKeepsUnknownPartitionsAndNodesWithNewIdsRestoreWrites()
            throws IOException {
        operator.startVoters(3);
        operator.run("topic create orders --partitions 1").succeeded();
        produce("orders", "kept");
        operator.addBrokers(1, 4);
        operator.awaitHealthy();
        cluster.stop(1);
        operator.run("topic create unknown --partitions 1 --replication-factor 4").succeeded();
        produce("unknown", "orphaned");
        operator.loseDisk(2);
        operator.loseDisk(3);

        assertThat(recoverQuorum(" --execute --output json").succeeded())
                .contains("\"partitionsAtRisk\":[\"orders-0\"]", "\"unreachableVoters\":[2,3]");
        cluster.start(1);

        assertThat(cluster.member(4).awaitHalt()).contains("the metadata quorum was recovered");
        cluster.start(4);
        CliRunResult.await(
                () -> operator.run("cluster health"), out -> out.contains("ORPHANED_PARTITIONS"));
        operator.run("quarantine discard --all --node 4 --yes").succeeded();
        operator.run("cluster elect-leaders --topic orders --partition 0 --unclean --yes")
                .succeeded();
        operator.addBrokers(1, 5);
        operator.run("cluster decommission 2").succeeded();
        operator.run("cluster decommission 3").succeeded();
        operator.run("cluster voters 1,4,5").succeeded();
        assertThat(operator.run("cluster health").out())
                .contains("POSSIBLE_DATA_LOSS", "QUORUM_RECOVERED");
        operator.run("cluster acknowledge-loss --yes").succeeded();
        operator.awaitHealthy();
        produce("orders", "new");
        assertRecords("kept", "new");
    }

    @Test
    void reassignmentThatOnlyLostVotersCompletedKeepsItsRecordsWhenCancelled() throws IOException {
        operator.startVoters(3);
        operator.addBrokers(1, 4, 5);
        operator.run("topic create orders --partitions 1 --replication-factor 1").succeeded();
        operator.run("cluster reassign orders --partition 0 --to 4 --wait").succeeded();
        var values = Collections.nCopies(8, "x".repeat(500_000)).toArray(String[]::new);
        produce("orders", values);
        operator.run("cluster config --config replica.catchup.bytes.per.second=1024").succeeded();
        operator.run("cluster reassign orders --partition 0 --to 5").succeeded();
        CliRunResult.await(
                () -> operator.runOn(1, "cluster reassignments"), out -> out.contains("catch up"));
        cluster.stop(1);
        operator.run("cluster config --config replica.catchup.bytes.per.second=1000000000")
                .succeeded();
        CliRunResult.await(
                () -> operator.runOn(4, "cluster reassignments"), out -> !out.contains("orders"));
        cluster.stop(4, 5);
        operator.loseDisk(2);
        operator.loseDisk(3);

        assertThat(recoverQuorum(" --execute").succeeded()).contains("being reassigned: orders-0");
        cluster.start(1, 4);

        assertThat(operator.run("cluster reassignments --cancel orders").err())
                .contains("cannot cancel");
        operator.run("cluster config --config replica.catchup.bytes.per.second=1000000000")
                .succeeded();
        operator.run("cluster reassign orders --partition 0 --to 4").succeeded();
        cluster.start(5);
        CliRunResult.await(
                () -> operator.run("cluster reassignments"), out -> !out.contains("orders"));
        cluster.stop(5);
        assertRecords(values);
    }

    private CliRunResult recoverQuorum(String options) {
        return CliRunResult.of("recover-quorum --config " + operator.file(1) + options);
    }

    private void produce(String topic, String... values) {
        try (var client = WeirClient.connect(cluster.bootstrap());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (var value : values) {
                producer.send(
                                ProducerRecord.of(
                                        topic, null, value.getBytes(StandardCharsets.UTF_8)))
                        .join();
            }
        }
    }

    private void assertRecords(String... expected) {
        var values = new ArrayList<String>();
        try (var client = WeirClient.connect(cluster.bootstrap());
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition("orders", 0), StartPosition.EARLIEST);
            while (values.size() < expected.length) {
                var fetched = reader.poll(Duration.ofSeconds(30));
                assertThat(fetched).as("records after %s", values).isNotEmpty();
                fetched.forEach(
                        each ->
                                values.add(
                                        StandardCharsets.UTF_8
                                                .decode(each.record().value())
                                                .toString()));
            }
        }
        assertThat(values).containsExactly(expected);
    }

    /// Consumes one more record in a group, which must then have committed `offset`.
    private void consumeInGroupUpTo(long offset) {
        operator.run("consume orders --group billing --max-records 1").succeeded();
        assertThat(operator.run("group describe billing --output json").succeeded())
                .containsPattern("\"committed\\w*\":" + offset + "\\b");
    }
}
