// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Kills, pauses and restarts the nodes of a three-node cluster under load, and checks that no
/// record is lost. The tests share the cluster: each uses its own topics and leaves the cluster
/// healthy.
@Order(1)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FailoverIT {

    private ProcessCluster cluster;
    private WeirClient client;

    @BeforeAll
    void startCluster(@TempDir Path directory) {
        cluster = ProcessCluster.start(directory, 3);
        client = cluster.connect();
    }

    @AfterEach
    void restartStoppedNodes() {
        cluster.nodes().stream().filter(node -> !node.isAlive()).forEach(ClusterNodeProcess::start);
        cluster.awaitServing(client);
    }

    @AfterAll
    void stopCluster() {
        client.close();
        cluster.close();
    }

    @Test
    @Tag("long")
    void killingLeaderLosesNoRecords() {
        var topic = cluster.createTopicLedBy(client, "leader", false);
        var leader = cluster.leader(client, topic, 0);
        try (var load = load(topic, 1, leader)) {
            cluster.node(leader).kill();
            load.awaitMore(300);
            awaitCluster("another leader").until(() -> cluster.leader(client, topic, 0) != leader);

            cluster.restart(leader);
            cluster.awaitInSync(client, topic);
            load.awaitMore(100);
            load.stopAndVerify();
        }
    }

    @Test
    @Tag("long")
    void killingControllerLosesNoRecords() {
        var topic = cluster.createTopicLedBy(client, "controller", false);
        var controller = cluster.controller(client);
        try (var load = load(topic, 1, controller)) {
            cluster.node(controller).kill();
            load.awaitMore(300);
            awaitCluster("another controller")
                    .until(() -> cluster.controller(client) != controller);

            cluster.restart(controller);
            cluster.awaitInSync(client, topic);
            load.awaitMore(100);
            load.stopAndVerify();
        }
    }

    @Test
    void killingLeaderThatIsControllerLosesNoRecords() {
        var topic = cluster.createTopicLedBy(client, "both", true);
        var leader = cluster.leader(client, topic, 0);
        try (var load = load(topic, 1, leader)) {
            cluster.node(leader).kill();
            load.awaitMore(300);
            awaitCluster("another leader").until(() -> cluster.leader(client, topic, 0) != leader);

            cluster.restart(leader);
            cluster.awaitInSync(client, topic);
            load.awaitMore(100);
            load.stopAndVerify();
        }
    }

    @Test
    @Tag("long")
    void killingAllNodesLosesNoRecords() {
        cluster.createTopic(client, "all", 3);
        try (var load = load("all", 3, 0)) {
            cluster.nodes().forEach(ClusterNodeProcess::signalKill);
            cluster.nodes().forEach(ClusterNodeProcess::kill);

            cluster.nodes().forEach(ClusterNodeProcess::start);
            cluster.nodes().forEach(ClusterNodeProcess::awaitReady);
            load.awaitMore(300);
            cluster.awaitInSync(client, "all");
            load.stopAndVerify();
        }
    }

    @Test
    @Tag("long")
    void pausedLeaderIsReplacedAndRejoinsSafely() {
        var topic = cluster.createTopicLedBy(client, "zombie", false);
        var leader = cluster.leader(client, topic, 0);
        try (var load = load(topic, 1, leader)) {
            cluster.node(leader).pause();
            try {
                load.awaitMore(300);
                awaitCluster("another leader")
                        .until(() -> cluster.leader(client, topic, 0) != leader);
            } finally {
                cluster.node(leader).resume();
            }
            cluster.awaitInSync(client, topic);
            load.awaitMore(100);
            load.stopAndVerify();
        }
    }

    @Test
    @Tag("long")
    void pausedFollowerDoesNotBlockItsReaders() {
        var topic = cluster.createTopicLedBy(client, "hung", true);
        var follower = cluster.leader(client, topic, 0) % 3 + 1;
        try (var load = load(topic, 1, follower)) {
            cluster.node(follower).pause();
            try {
                load.awaitMore(300);
                load.stopAndVerify();
            } finally {
                cluster.node(follower).resume();
            }
        }
    }

    @Test
    @Tag("long")
    void rollingRestartCausesNoClientErrors() {
        cluster.createTopic(client, "rolling", 3);
        try (var load = load("rolling", 3, 0)) {
            for (var node : cluster.nodes()) {
                assertThat(node.terminate()).as("exit code; %s", node.logTail()).isZero();
                load.awaitMore(100);
                cluster.restart(node.id());
                cluster.awaitServing(client);
                cluster.awaitInSync(client, "rolling");
                load.awaitMore(100);
            }
            load.stopAndVerify();
        }
    }

    /// Starts a workload with two clients. One connects directly to leaders; the other sends all
    /// requests through a node that does not fail.
    ///
    /// @param failingNode the node that will fail, or 0 if all will; the second client then uses
    ///   any node
    private VerifiableWorkload load(String topic, int partitions, int failingNode) {
        var survivor =
                cluster.nodes().stream()
                        .filter(node -> node.id() != failingNode)
                        .findFirst()
                        .orElseThrow()
                        .address();
        var bootstrap = failingNode == 0 ? cluster.bootstrap() : survivor;
        return VerifiableWorkload.start(
                topic,
                partitions,
                cluster.connection(),
                ConnectionConfig.of(bootstrap).withRouting(LeaderRouting.VIA_BOOTSTRAP));
    }
}
