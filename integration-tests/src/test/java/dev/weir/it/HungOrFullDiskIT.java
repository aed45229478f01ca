// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/// Tests that a three-node cluster keeps accepting writes while one node's disk hangs or is full.
/// Each node has its own [LoopDeviceDisk].
@Tag("full-disks")
@Order(1)
class HungOrFullDiskIT {

    private static final int DISK_MIB = 512;
    private static final int PARTITIONS = 6;
    private static final Duration HANG_DURATION = Duration.ofSeconds(15);
    private static final Duration SETTLE_DURATION = Duration.ofSeconds(12);
    private static final Duration FULL_DURATION = Duration.ofSeconds(10);

    /// Places the metadata directory outside the disk that hangs.
    private static final ProcessCluster.NodeEnvironment TWO_DISKS =
            new ProcessCluster.LoopbackEnvironment() {
                @Override
                public String extraConfig(int node) {
                    return "metadata.dir=metadata";
                }
            };

    private final List<LoopDeviceDisk> disks = new ArrayList<>();
    private ProcessCluster cluster;
    private WeirClient client;

    @TempDir private Path directory;

    private void startCluster(ProcessCluster.NodeEnvironment environment) {
        IntStream.rangeClosed(1, 3)
                .mapToObj(id -> directory.resolve("node-" + id, "data"))
                .forEach(data -> disks.add(LoopDeviceDisk.mount(data, DISK_MIB)));
        cluster = ProcessCluster.start(directory, 3, environment);
        client = cluster.connect();
        cluster.createTopic(client, "orders", PARTITIONS);
        cluster.createTopic(client, "more", PARTITIONS);
    }

    @AfterEach
    void stopCluster() {
        disks.forEach(LoopDeviceDisk::unfreeze);
        client.close();
        cluster.close();
        disks.forEach(LoopDeviceDisk::close);
    }

    @Test
    void writesContinueWhenControllerDiskHangs() {
        startCluster(ProcessCluster.LOOPBACK);
        assertClusterSurvivesDiskHang(cluster.controller(client));
    }

    @Test
    void writesContinueWhenOnlyControllerDataDiskHangs() {
        startCluster(TWO_DISKS);
        assertClusterSurvivesDiskHang(cluster.controller(client));
    }

    @Test
    void writesContinueWhenNonControllerDiskHangs() {
        startCluster(ProcessCluster.LOOPBACK);
        assertClusterSurvivesDiskHang(cluster.controller(client) % 3 + 1);
    }

    @Test
    void writesContinueWhenOneDiskIsFull() throws IOException {
        startCluster(ProcessCluster.LOOPBACK);
        var node = cluster.controller(client) % 3 + 1;
        var disk = disks.get(node - 1);
        try (var load = VerifiableWorkload.start("orders", PARTITIONS, cluster.connection())) {
            load.awaitMore(500);
            load.takeLongestPartitionGapMs();

            // When a disk has no space for records
            disk.fill();
            writeUntilRejected(cluster.node(node));
            runLoadFor(load, FULL_DURATION);

            // Then the other nodes continue, and the node recovers once space is freed
            load.awaitWritesToEveryPartition();
            Latency.report(
                    "longest write gap with a full disk",
                    Duration.ofMillis(load.takeLongestPartitionGapMs()));
            disk.freeSpace();
            cluster.awaitInSync(client, "orders");
            cluster.awaitInSync(client, "more");
            load.stopAndVerify();
        }
    }

    /// Writes large records until the node rejects them. Small ones would fit in preallocated
    /// space.
    private void writeUntilRejected(ClusterNodeProcess node) {
        var value = new byte[900_000];
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            awaitCluster("node " + node.id() + " rejects writes for lack of disk space")
                    .until(
                            () -> {
                                for (var i = 0; i < PARTITIONS; i++) {
                                    producer.send(
                                                    ProducerRecord.of("more", null, value)
                                                            .withPartition(i))
                                            .join();
                                }
                                return node.logText()
                                        .contains("Rejecting writes for lack of disk space");
                            });
        }
    }

    private static void runLoadFor(VerifiableWorkload load, Duration duration) {
        var deadlineNs = System.nanoTime() + duration.toNanos();
        while (System.nanoTime() < deadlineNs) {
            load.awaitMore(PARTITIONS);
        }
    }

    private void assertClusterSurvivesDiskHang(int node) {
        try (var load = VerifiableWorkload.start("orders", PARTITIONS, cluster.connection())) {
            // A newly elected controller does not yet step down when other work on its node stalls.
            runLoadFor(load, SETTLE_DURATION);
            load.takeLongestPartitionGapMs();

            // When a disk hangs
            disks.get(node - 1).freeze();
            runLoadFor(load, HANG_DURATION);
            load.awaitMore(200);

            // Then every partition accepts writes before the disk recovers, and no record is lost
            load.awaitWritesToEveryPartition();
            Latency.report(
                    "longest write gap with a hung disk",
                    Duration.ofMillis(load.takeLongestPartitionGapMs()));
            disks.get(node - 1).unfreeze();
            cluster.awaitInSync(client, "orders");
            load.awaitMore(200);
            load.stopAndVerify();
        }
    }
}
