// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.Reassignment;
import dev.weir.client.AdminResults;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// Tests that reassignments of a partition under load transfer its leadership, and complete even if
/// a node is killed. Runs on four nodes. `-Dreassignment.kills=N` sets how many times a node is
/// killed.
@Tag("operations")
class ReassignmentIT {

    private static final String TOPIC = "orders";
    private static final int HANDOVERS = 20;
    private static final Duration SEND_INTERVAL = Duration.ofMillis(20);
    private static final int KILLS = Integer.getInteger("reassignment.kills", 3);

    /// The part that a node has in a reassignment.
    private enum Role {
        CONTROLLER,
        SOURCE,
        TARGET
    }

    @TempDir private Path directory;

    @Test
    @Timeout(900)
    void reassignmentsHandOverLeadershipAndSurviveKilledNodes() {
        try (var cluster = ProcessCluster.start(directory, 3);
                var client = cluster.connect()) {
            cluster.addBroker(4);
            cluster.createTopic(client, TOPIC, 1);
            try (var load =
                    VerifiableWorkload.startWithBothProtocols(cluster, TOPIC, 1, SEND_INTERVAL)) {
                handOverRepeatedly(cluster, client, load);
                for (var kill = 0; kill < KILLS; kill++) {
                    killDuringReassignment(
                            Role.values()[kill % Role.values().length], cluster, client, load);
                }
                load.stopAndVerify();
                System.out.printf(
                        "%d kills, %d acknowledged records%n", KILLS, load.acknowledged());
            }
        }
    }

    private static void handOverRepeatedly(
            ProcessCluster cluster, WeirClient client, VerifiableWorkload load) {
        var pausesMs = new ArrayList<Long>();
        var latenciesMs = new ArrayList<Long>();
        for (var i = 0; i < HANDOVERS; i++) {
            load.takeLongestPartitionGapMs();
            load.takeLongestLatencyMs();
            awaitReplicas(replaceLeader(cluster, client), client);
            load.awaitMore(150);
            pausesMs.add(load.takeLongestPartitionGapMs());
            latenciesMs.add(load.takeLongestLatencyMs());
        }
        Collections.sort(pausesMs);
        Collections.sort(latenciesMs);
        System.out.printf(
                "leader handovers: pauses %s ms, longest latencies %s ms%n", pausesMs, latenciesMs);
    }

    private static void killDuringReassignment(
            Role role, ProcessCluster cluster, WeirClient client, VerifiableWorkload load) {
        // The throttle keeps the copy unfinished until the node is killed.
        setThrottle(cluster, "256KiB");
        int source = cluster.leader(client, TOPIC, 0);
        var target = replaceLeader(cluster, client);
        awaitCluster("a partial copy")
                .until(
                        () ->
                                client
                                        .admin()
                                        .reassignments()
                                        .list()
                                        .getReassignmentsList()
                                        .stream()
                                        .anyMatch(ReassignmentIT::isPartiallyCopied));
        int victim =
                switch (role) {
                    case CONTROLLER -> cluster.controller(client);
                    case SOURCE -> source;
                    case TARGET -> target.getFirst();
                };

        cluster.node(victim).kill();

        load.awaitMore(100);
        cluster.restart(victim);
        setThrottle(cluster, "100MB");
        awaitReplicas(target, client);
        var hex = AdminResults.hex(client.admin().describeTopic(TOPIC).getTopic().getId());
        var topicId =
                new UUID(
                        HexFormat.fromHexDigitsToLong(hex, 0, 16),
                        HexFormat.fromHexDigitsToLong(hex, 16, 32));
        var replica = new TopicIdPartition(topicId, 0).directoryName();
        assertThat(cluster.node(target.getFirst()).dataDir().resolve(replica)).isDirectory();
        awaitCluster("node " + source + " deletes its replica")
                .until(() -> Files.notExists(cluster.node(source).dataDir().resolve(replica)));
    }

    private static boolean isPartiallyCopied(Reassignment reassignment) {
        return reassignment.getCopiedBytes() > 0
                && reassignment.getCopiedBytes() < reassignment.getTotalBytes();
    }

    /// Starts to replace the leader's replica by one on the unused node.
    ///
    /// @return the target replicas, the new one first
    private static List<Integer> replaceLeader(ProcessCluster cluster, WeirClient client) {
        int leader = cluster.leader(client, TOPIC, 0);
        var replicas = ProcessCluster.partitions(client, TOPIC).getFirst().getReplicasList();
        var target = new ArrayList<>(List.of(1, 2, 3, 4));
        target.removeAll(replicas);
        replicas.stream().filter(node -> node != leader).forEach(target::add);
        client.admin()
                .reassignments()
                .reassign(Map.of(new TopicPartition(TOPIC, 0), target), false);
        return target;
    }

    private static void awaitReplicas(List<Integer> replicas, WeirClient client) {
        awaitCluster("the replicas " + replicas + " in sync")
                .until(
                        () -> {
                            var partition = ProcessCluster.partitions(client, TOPIC).getFirst();
                            return partition.getReplicasList().equals(replicas)
                                    && partition.getIsrList().containsAll(replicas);
                        });
    }

    private static void setThrottle(ProcessCluster cluster, String bytesPerSecond) {
        cluster.run(
                        "cluster",
                        "config",
                        "--config",
                        "replica.catchup.bytes.per.second=" + bytesPerSecond)
                .assertSucceeded();
    }
}
