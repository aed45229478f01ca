// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ClientException;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;

/// Tests replication of large amounts of data on three nodes: a text that is produced during a
/// failover, and a follower that catches up after an outage.
@Order(1)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("long")
class ReplicaCatchUpIT {

    private static final int LINES = 60_000;
    private static final int RECORD_BYTES = 20_000;
    private static final int RECORDS = 200_000_000 / RECORD_BYTES;

    private ProcessCluster cluster;
    private WeirClient client;

    @BeforeAll
    void startCluster(@TempDir Path directory) {
        cluster = ProcessCluster.start(directory, 3);
        client = cluster.connect();
    }

    @AfterAll
    void stopCluster() {
        client.close();
        cluster.close();
    }

    @Test
    void textIsIntactAfterKillingLeaderAndThenAllNodes() {
        var text = SampleText.ofLines(LINES);
        cluster.createTopic(client, "text", 1);

        // Given a producer that has read half of the text, some of which is acknowledged
        var producer = CliRunner.start(cluster.withBootstrap("produce", "text"));
        var out = CliRunner.read(producer.getInputStream());
        var err = CliRunner.read(producer.getErrorStream());
        var half = text.length / 2;
        CliRunner.write(producer.getOutputStream(), text, 0, half);
        awaitCluster("part of the text is committed")
                .until(() -> highWatermark("text") > LINES / 10);

        try (var _ = VerifiableWorkload.startInBackground(cluster, client)) {
            // When the leader is killed while the producer keeps running
            var leader = cluster.leader(client, "text", 0);
            cluster.node(leader).kill();
            CliRunner.write(producer.getOutputStream(), text, half, text.length);
            CliRunner.close(producer.getOutputStream());
            CliRunner.await(producer, out, err).assertSucceeded();

            // Then every line is stored exactly once, in order
            assertTextIs(text);

            // When all three nodes are killed and restarted
            cluster.restart(leader);
            cluster.awaitInSync(client, "text");
            cluster.nodes().forEach(ClusterNodeProcess::signalKill);
            cluster.nodes().forEach(ClusterNodeProcess::kill);
            cluster.nodes().forEach(ClusterNodeProcess::start);
            cluster.nodes().forEach(ClusterNodeProcess::awaitReady);
            cluster.awaitServing(client);
        }

        // Then the text is still intact
        assertTextIs(text);
        cluster.awaitInSync(client, "text");
    }

    private void assertTextIs(byte[] text) {
        var consumed =
                cluster.run("consume", "text", "--from-beginning", "--until-end").assertSucceeded();
        assertThat(consumed.out()).isEqualTo(text);
    }

    private long highWatermark(String topic) {
        return ProcessCluster.partitions(client, topic).getFirst().getHighWatermark();
    }

    @Test
    void restartedFollowerCatchesUpWithoutShrinkingIsr() {
        cluster.createTopic(client, "bulk", 1);
        cluster.createTopic(client, "steady", 3);
        var leader = cluster.leader(client, "bulk", 0);
        var offlineNode = leader == 1 ? 2 : 1;
        var otherNodes = new TreeSet<>(Set.of(1, 2, 3));
        otherNodes.remove(offlineNode);

        try (var load = VerifiableWorkload.start("steady", 3, cluster.connection())) {
            // Given a node that is down while 200 MB are written
            cluster.node(offlineNode).kill();
            load.awaitMore(100);
            produceBulk();

            // When it restarts
            cluster.node(offlineNode).start();

            // Then the other nodes stay in the ISR while it catches up
            awaitCluster("the restarted node catches up")
                    .until(
                            () ->
                                    isCaughtUp("bulk", otherNodes)
                                            && isCaughtUp("steady", otherNodes));
            load.awaitMore(100);
            load.stopAndVerify();
        }
        awaitCluster("all bulk records are committed")
                .until(() -> highWatermark("bulk") == RECORDS);
    }

    /// Returns whether every ISR is complete. Also asserts that `otherNodes` are still in every
    /// ISR.
    private boolean isCaughtUp(String topic, Set<Integer> otherNodes) {
        var partitions = ProcessCluster.partitions(client, topic);
        for (var partition : partitions) {
            assertThat(partition.getIsrList())
                    .as("ISR of %s: %s", topic, partition)
                    .containsAll(otherNodes);
        }
        return partitions.stream().allMatch(partition -> partition.getIsrCount() == 3);
    }

    private void produceBulk() {
        var value = new byte[RECORD_BYTES];
        new Random(7).nextBytes(value);
        var failure = new AtomicReference<@Nullable ClientException>();
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (var i = 0; i < RECORDS; i++) {
                producer.send(
                        ProducerRecord.of("bulk", null, value),
                        (receipt, error) -> failure.compareAndSet(null, error));
            }
            assertThat(producer.flush(CliRunner.TIMEOUT)).isTrue();
        }
        assertThat(failure.get()).isNull();
    }
}
