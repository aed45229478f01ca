// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.TopicDescription;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/// Tests a three-node cluster with two data directories per node, in which one disk fails under
/// load.
@Tag("disk-faults")
class MultipleDisksIT {

    private static final int PARTITIONS = 6;
    private static final int DISK_MIB = 512;

    private static final ProcessCluster.NodeEnvironment TWO_DISKS =
            new ProcessCluster.NodeEnvironment() {
                @Override
                public String host(int node) {
                    return ProcessCluster.LOOPBACK.host(node);
                }

                @Override
                public List<String> commandPrefix(int node) {
                    return List.of();
                }

                @Override
                public String extraConfig(int node) {
                    return "data.extra.dirs=more\n";
                }
            };

    @Test
    void failedDiskAffectsOnlyItsPartitionsAndRecoversAfterRepair(@TempDir Path directory) {
        try (var disk = LoopDeviceDisk.mount(directory.resolve("node-2", "more"), DISK_MIB);
                var cluster = ProcessCluster.start(directory, 3, TWO_DISKS);
                var client = cluster.connect()) {
            cluster.createTopic(client, "orders", PARTITIONS);
            cluster.awaitInSync(client, "orders");
            var node = cluster.node(2);
            try (var load = VerifiableWorkload.start("orders", PARTITIONS, cluster.connection())) {
                load.awaitMore(500);
                load.takeLongestPartitionGapMs();

                // When a disk of node 2 fails
                disk.fail();
                awaitCluster("node 2 is in sync only for the partitions on its healthy disk")
                        .until(
                                () ->
                                        inSync(client.admin().describeTopic("orders").getTopic(), 2)
                                                == PARTITIONS / 2);
                load.awaitMore(500);

                // Then other nodes lead the partitions of that disk, and node 2 keeps serving the
                // rest
                load.awaitWritesToEveryPartition();
                Latency.report(
                        "longest write gap after one of two disks fails",
                        Duration.ofMillis(load.takeLongestPartitionGapMs()));
                assertThat(node.isAlive()).isTrue();

                // When the node restarts without the disk, and again after the disk is repaired
                node.terminate();
                node.start();
                node.awaitReady();
                awaitCluster("the replicas on the healthy disk are in sync")
                        .until(
                                () ->
                                        inSync(client.admin().describeTopic("orders").getTopic(), 2)
                                                == PARTITIONS / 2);
                node.terminate();
                disk.remount();
                node.start();
                node.awaitReady();

                // Then all of its replicas are in sync again
                cluster.awaitInSync(client, "orders");
                load.awaitMore(200);
                load.stopAndVerify();
            }
        }
    }

    private static long inSync(TopicDescription topic, int node) {
        return topic.getPartitionsList().stream()
                .filter(partition -> partition.getIsrList().contains(node))
                .count();
    }
}
