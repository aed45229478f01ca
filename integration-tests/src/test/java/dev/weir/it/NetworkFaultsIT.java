// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.client.AdminResults;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.Endpoint;
import dev.weir.testkit.Await;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Tests clients and replication during network partitions, with three nodes in a
/// [NamespaceNetwork] that drops packets silently.
@Tag("failure-detection")
@Order(1)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class NetworkFaultsIT {

    private NamespaceNetwork network;
    private ProcessCluster cluster;
    private WeirClient client;

    @BeforeAll
    void startCluster(@TempDir Path directory) {
        network = NamespaceNetwork.create(3);
        cluster = ProcessCluster.start(directory, 3, network);
        client = cluster.connect();
    }

    @AfterEach
    void healCluster() {
        network.heal();
        cluster.nodes().stream().filter(node -> !node.isAlive()).forEach(ClusterNodeProcess::start);
        cluster.awaitServing(client);
    }

    @AfterAll
    void stopCluster() {
        client.close();
        cluster.close();
        network.close();
    }

    @Test
    void clientReachingOneNodeUsesAllPartitionsAcrossLeaderFailure() {
        // Given a topic with a leader on each node, and a client that reaches node 1 only
        var topic = "one-node";
        createTopicLedByAll(topic);
        network.drop(NamespaceNetwork.CLIENT, 2);
        network.drop(NamespaceNetwork.CLIENT, 3);
        var singleNode = ConnectionConfig.of(cluster.node(1).address());

        try (var load =
                VerifiableWorkload.start(
                        topic,
                        3,
                        singleNode,
                        singleNode.withRouting(LeaderRouting.VIA_BOOTSTRAP))) {
            load.awaitMore(300);

            // When a leader that the client cannot reach is killed
            cluster.node(2).kill();
            load.awaitMore(300);
            cluster.restart(2);
            try (var nodeClient = WeirClient.connect(singleNode)) {
                cluster.awaitInSync(nodeClient, topic);
            }
            load.awaitMore(100);

            // Then no record is lost or duplicated
            load.stopAndVerify();
        }
    }

    @Test
    void callBetweenNodesFailsWhenItsPacketsAreLost() {
        try (var loops = EventLoops.start(1);
                var channels =
                        new NodeChannels(
                                loops,
                                id ->
                                        Optional.of(
                                                new Endpoint(
                                                        network.host(id), cluster.node(id).port())),
                                null)) {
            var channel = channels.internal(1, NodeChannels.Purpose.FORWARD).orElseThrow();
            var stub = MetadataServiceGrpc.newFutureStub(channel);
            var request = GetServerInfoRequest.getDefaultInstance();
            assertThat(stub.getServerInfo(request)).succeedsWithin(Await.TIMEOUT);

            network.drop(NamespaceNetwork.CLIENT, 1);

            long startNs = System.nanoTime();
            assertThat(stub.getServerInfo(request))
                    .failsWithin(Await.TIMEOUT)
                    .withThrowableThat()
                    .withMessageContaining("UNAVAILABLE")
                    .withStackTraceContaining("timed out");
            Latency.reportSince("detection of an unreachable host", startNs);
        }
    }

    @Test
    void producerAbandonsUnreachableLeader() {
        var topic = cluster.createTopicLedBy(client, "unreached", false);
        var leader = cluster.leader(client, topic, 0);
        try (var load = VerifiableWorkload.start(topic, 1, connectionWithLongTimeouts())) {
            load.awaitMore(300);
            for (var i = 0; i < 3; i++) {
                load.takeLongestGapMs();

                // When the packets of an established connection are dropped
                network.drop(NamespaceNetwork.CLIENT, leader);
                load.awaitMore(300);

                // Then the client continues through another node, and the leader does not change
                Latency.report(
                        "producer's switch from an unreachable leader",
                        Duration.ofMillis(load.takeLongestGapMs()));
                assertThat(leaderSeenFrom(leader == 1 ? 2 : 1, topic)).isEqualTo(leader);
                network.heal();
                load.awaitMore(1_000);
            }
            load.stopAndVerify();
        }
    }

    @Test
    void readerAbandonsUnreachableLeader() {
        // Given a producer that is not affected by the fault, because it uses another node
        var topic = cluster.createTopicLedBy(client, "unread", false);
        var leader = cluster.leader(client, topic, 0);
        var viaOtherNode =
                ConnectionConfig.of(cluster.node(leader == 1 ? 2 : 1).address())
                        .withRouting(LeaderRouting.VIA_BOOTSTRAP);
        try (var load = VerifiableWorkload.start(topic, 1, viaOtherNode);
                var nodeClient = WeirClient.connect(connectionWithLongTimeouts());
                var reader = nodeClient.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition(topic, 0), StartPosition.LATEST);
            longestPauseMs(reader, 300);
            for (var i = 0; i < 3; i++) {

                // When the packets of an established connection are dropped
                network.drop(NamespaceNetwork.CLIENT, leader);

                // Then the reader continues through another node
                Latency.report(
                        "reader's switch from an unreachable leader",
                        Duration.ofMillis(longestPauseMs(reader, 300)));
                network.heal();
                longestPauseMs(reader, 1_000);
            }
            load.stopAndVerify();
        }
    }

    /// These timeouts exceed the tests' deadlines, so a client passes only if it detects the
    /// unreachable node without them.
    private ConnectionConfig connectionWithLongTimeouts() {
        return cluster.connection()
                .withKeepAlive(Duration.ofMinutes(10))
                .withRequestTimeout(Duration.ofSeconds(90));
    }

    /// Reads at least `records` records and returns the longest time that a poll took, in
    /// milliseconds.
    private static long longestPauseMs(Reader reader, int records) {
        var lastNs = System.nanoTime();
        var longestNs = 0L;
        for (var remaining = records; remaining > 0; ) {
            var received = reader.poll(Duration.ofSeconds(20));
            assertThat(received).as("records within 20 s").isNotEmpty();
            remaining -= received.size();
            var nowNs = System.nanoTime();
            longestNs = Math.max(longestNs, nowNs - lastNs);
            lastNs = nowNs;
        }
        return TimeUnit.NANOSECONDS.toMillis(longestNs);
    }

    @Test
    void isolatedLeaderAcknowledgesNothing() {
        var topic = cluster.createTopicLedBy(client, "cut-off", false);
        var leader = cluster.leader(client, topic, 0);
        // The clients also request metadata from the isolated node, which still reports itself as
        // leader.
        var leaderFirst =
                ConnectionConfig.of(
                        cluster.node(leader).address()
                                + ","
                                + cluster.node(leader % 3 + 1).address());
        try (var load = VerifiableWorkload.start(topic, 1, leaderFirst)) {
            load.awaitMore(100);
            load.takeLongestGapMs();
            for (var node : cluster.nodes()) {
                if (node.id() != leader) {
                    network.dropBoth(leader, node.id());
                }
            }
            awaitCluster("another leader")
                    .until(() -> leaderSeenFrom(leader == 1 ? 2 : 1, topic) != leader);
            load.awaitMore(300);
            // The producer must not hang until its request times out.
            assertThat(load.takeLongestGapMs())
                    .isLessThan(leaderFirst.requestTimeout().toMillis() * 2 / 3);
            try (var nodeClient = WeirClient.connect(leaderFirst);
                    var reader = nodeClient.reader(ReaderConfig.DEFAULT)) {
                reader.assign(topic, StartPosition.EARLIEST);
                long expected = load.acknowledged();
                var read = new AtomicLong();
                awaitCluster("a reader finds the new leader")
                        .until(
                                () ->
                                        read.addAndGet(reader.poll(Duration.ofMillis(100)).size())
                                                >= expected);
            }
            network.heal();
            // Until then the old leader reports its old ISR and its old end offset.
            awaitCluster("the old leader learns of the new one")
                    .until(() -> leaderSeenFrom(leader, topic) != leader);
            cluster.awaitInSync(client, topic);
            load.awaitMore(100);
            // Any record that the old leader acknowledged while it was isolated would be missing
            // now.
            load.stopAndVerify();
        }
    }

    @Test
    void followerThatCannotSendLeavesIsrAndRejoins() {
        var topic = cluster.createTopicLedBy(client, "one-way", false);
        var leader = cluster.leader(client, topic, 0);
        var follower = 6 - leader - cluster.controller(client);
        try (var load = VerifiableWorkload.start(topic, 1, cluster.connection())) {
            network.drop(follower, leader);
            load.awaitMore(300);
            assertThat(partition(topic).getIsrList()).doesNotContain(follower);

            network.heal();
            cluster.awaitInSync(client, topic);
            load.awaitMore(100);
            load.stopAndVerify();
        }
    }

    @Test
    void followerThatCannotReceiveLeavesIsrAndRejoins() {
        var topic = cluster.createTopicLedBy(client, "deaf", false);
        var leader = cluster.leader(client, topic, 0);
        var follower = 6 - leader - cluster.controller(client);
        try (var load = VerifiableWorkload.start(topic, 1, cluster.connection())) {
            network.drop(leader, follower);
            load.awaitMore(300);
            assertThat(partition(topic).getIsrList()).doesNotContain(follower);

            network.heal();
            cluster.awaitInSync(client, topic);
            load.awaitMore(100);
            load.stopAndVerify();
        }
    }

    private void createTopicLedByAll(String topic) {
        cluster.createTopic(client, topic, 3);
        assertThat(ProcessCluster.partitions(client, topic).stream().map(AdminResults::leader))
                .doesNotHaveDuplicates();
    }

    private PartitionDescription partition(String topic) {
        return ProcessCluster.partitions(client, topic).getFirst();
    }

    private int leaderSeenFrom(int node, String topic) {
        var config =
                ConnectionConfig.of(cluster.node(node).address())
                        .withRouting(LeaderRouting.VIA_BOOTSTRAP);
        try (var nodeClient = WeirClient.connect(config)) {
            return ProcessCluster.partitions(nodeClient, topic).getFirst().getLeader();
        }
    }
}
