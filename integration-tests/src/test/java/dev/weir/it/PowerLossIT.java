// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.Await;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/// Repeatedly cuts the power of one, two or all three nodes while clients write, and checks that no
/// acknowledged record is lost. `-Dweir.it.cuts=200` increases the number of power losses,
/// `-Dweir.it.partitions=100` that of the partitions, and `-Dweir.it.rate=2000` that of the records
/// per second. `-Dweir.it.seed=N` chooses other times and nodes.
@Tag("chaos")
@Isolated("keeps two cores busy")
@Timeout(value = 3, unit = TimeUnit.HOURS)
class PowerLossIT {

    private static final int POWER_LOSSES = Integer.getInteger("weir.it.cuts", 20);

    /// The number of power losses after which the topic is verified and a new one is created.
    private static final int POWER_LOSSES_PER_TOPIC = 10;

    private static final int PARTITIONS = Integer.getInteger("weir.it.partitions", 3);

    private static final Duration RECORD_INTERVAL =
            Duration.ofSeconds(1).dividedBy(Integer.getInteger("weir.it.rate", 250));

    private static final int RECORDS_BEFORE = 100;
    private static final long MAX_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(300);

    /// The position of a batch's length field. The length counts the bytes from [#LENGTH_END] on.
    private static final int LENGTH_OFFSET = 8;

    private static final int LENGTH_END = 12;
    private static final ValueLayout.OfInt LENGTH =
            ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

    private final Random random = new Random(Long.getLong("weir.it.seed", 11));

    /// The number of power losses that discarded data that was written but not flushed.
    private int lossesOfUnflushedData;

    private int fullClusterLosses;

    @Test
    void acknowledgedRecordsSurvivePowerLossAndNodesRestartUnaided(@TempDir Path directory) {
        var acknowledged = 0L;
        try (var machines = PowerLossEnvironment.create(directory, 3);
                var cluster = ProcessCluster.start(directory, 3, machines);
                var client = cluster.connect()) {
            for (var round = 0; needsMorePowerLosses(round); round += POWER_LOSSES_PER_TOPIC) {
                var topic = "cut-" + round;
                cluster.createTopic(client, topic, PARTITIONS);
                var pace = new VerifiableWorkload.Pace(1, RECORD_INTERVAL, Await.TIMEOUT);
                try (var load =
                        VerifiableWorkload.start(topic, PARTITIONS, pace, cluster.connection())) {
                    for (var i = 0; i < POWER_LOSSES_PER_TOPIC; i++) {
                        cutPowerOnce(
                                machines,
                                i % 2 == 0 ? allNodes(cluster) : someNodes(cluster),
                                load);
                        cluster.awaitInSync(client, topic);
                        // The next power loss must hit every partition while it is being written.
                        // This also keeps one outage from spanning several power losses, between
                        // which the cluster is rightly healthy.
                        load.awaitWritesToEveryPartition();
                        load.awaitBacklog();
                    }
                    load.awaitMore(RECORDS_BEFORE);
                    load.stopAndVerify();
                    acknowledged += load.acknowledged();
                }
                client.admin().deleteTopic(topic);
                System.out.printf(
                        "%d power losses, %d of all nodes at once, %d discarded unflushed data; all"
                                + " %d acknowledged records survived%n",
                        round + POWER_LOSSES_PER_TOPIC,
                        fullClusterLosses,
                        lossesOfUnflushedData,
                        acknowledged);
            }
        }
        assertThat(lossesOfUnflushedData)
                .as("power losses that discarded unflushed data")
                .isGreaterThan(POWER_LOSSES / 4);
        assertThat(fullClusterLosses).isPositive();
    }

    /// From 100 logs on, first flushes, checkpoints and the replay of the journal use `syncfs`.
    @Test
    void recordsOfManyPartitionsSurvivePowerLossAfterSyncfs(@TempDir Path directory) {
        int partitions = 120;
        var calls = DiskFaultInjector.compile(directory, 3);
        try (var machines = PowerLossEnvironment.create(directory, 3);
                var cluster = ProcessCluster.start(directory, 3, combine(machines, calls));
                var client = cluster.connect()) {
            var count = new DiskFaultInjector.Fault("syncfs", "NONE", 0, "*");
            cluster.nodes().forEach(node -> calls.inject(node.id(), count));
            cluster.createTopic(client, "wide", partitions);
            // A node avoids syncfs while the machine has much unwritten data.
            ShellCommand.run("sync", "--file-system", directory.toString());
            try (var load = VerifiableWorkload.start("wide", partitions, cluster.connection())) {
                Await.await("every node calls syncfs")
                        .until(
                                () ->
                                        cluster.nodes().stream()
                                                .allMatch(node -> calls.hits(node.id()) > 0));
                // The second power loss hits the logs that the first recovery has written.
                for (var i = 0; i < 2; i++) {
                    cutPowerOnce(machines, allNodes(cluster), load);
                    cluster.awaitInSync(client, "wide");
                    load.awaitWritesToEveryPartition();
                    load.awaitBacklog();
                }
                load.stopAndVerify();
            }
        }
    }

    private static ProcessCluster.NodeEnvironment combine(
            PowerLossEnvironment machines, DiskFaultInjector calls) {
        return new ProcessCluster.LoopbackEnvironment() {
            @Override
            public List<String> commandPrefix(int node) {
                return Stream.concat(
                                machines.commandPrefix(node).stream(),
                                calls.commandPrefix(node).stream())
                        .toList();
            }
        };
    }

    /// Only some power losses interrupt a write, so the test continues until enough of them have.
    private boolean needsMorePowerLosses(int done) {
        return done < POWER_LOSSES
                || (lossesOfUnflushedData <= POWER_LOSSES / 4 && done < 4 * POWER_LOSSES);
    }

    private void cutPowerOnce(
            PowerLossEnvironment machines,
            List<ClusterNodeProcess> nodes,
            VerifiableWorkload load) {
        load.awaitMore(RECORDS_BEFORE);
        LockSupport.parkNanos(random.nextLong(MAX_DELAY_NS));
        Map<Path, Long> written;
        try (var arena = Arena.ofShared()) {
            // After the disk fails, the written data in the page cache is readable only through a
            // mapping.
            var segments = segments(nodes, arena);
            machines.cutPower(nodes, random.nextBoolean());
            written = ends(segments);
        }
        machines.restorePower(nodes);
        try (var arena = Arena.ofShared()) {
            var survived = ends(segments(nodes, arena));
            if (written.entrySet().stream()
                    .anyMatch(end -> survived.getOrDefault(end.getKey(), 0L) < end.getValue())) {
                lossesOfUnflushedData++;
            }
        }
        nodes.forEach(ClusterNodeProcess::start);
        nodes.forEach(ClusterNodeProcess::awaitReady);
    }

    private List<ClusterNodeProcess> allNodes(ProcessCluster cluster) {
        fullClusterLosses++;
        return List.copyOf(cluster.nodes());
    }

    /// Chooses one or two nodes.
    private List<ClusterNodeProcess> someNodes(ProcessCluster cluster) {
        var nodes = new ArrayList<>(cluster.nodes());
        Collections.shuffle(nodes, random);
        return nodes.subList(0, 1 + random.nextInt(2));
    }

    private static Map<Path, MemorySegment> segments(
            Collection<ClusterNodeProcess> nodes, Arena arena) {
        var segments = new HashMap<Path, MemorySegment>();
        for (var node : nodes) {
            // Files.walk would fail if a file were deleted during the walk.
            for (var log : list(node.dataDir().toFile())) {
                for (var file : list(log)) {
                    if (file.getName().matches("\\d{20}\\.log")) {
                        segments.put(file.toPath(), map(file.toPath(), arena));
                    }
                }
            }
        }
        return segments;
    }

    private static File[] list(File directory) {
        var files = directory.listFiles();
        return files == null ? new File[0] : files;
    }

    private static MemorySegment map(Path file, Arena arena) {
        try (var channel = FileChannel.open(file)) {
            return channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size(), arena);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the position after the last batch of each segment.
    private static Map<Path, Long> ends(Map<Path, MemorySegment> segments) {
        var ends = new HashMap<Path, Long>();
        segments.forEach((file, segment) -> ends.put(file, end(segment)));
        return ends;
    }

    private static long end(MemorySegment segment) {
        var end = 0L;
        while (end + LENGTH_END <= segment.byteSize()) {
            var length = segment.get(LENGTH, end + LENGTH_OFFSET);
            if (length <= 0) {
                return end;
            }
            end += LENGTH_END + length;
        }
        return end;
    }
}
