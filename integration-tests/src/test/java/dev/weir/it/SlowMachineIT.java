// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonParser;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.client.AdminResults;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Checks that a cluster with little CPU or slow disks is slow but keeps working (ADR 0028).
///
/// `-Dslow.seconds` sets how long the long scenarios run (60), and `-Dslow.loops` the number of
/// busy loops (12).
@Tag("failure-detection")
@Isolated("starves the machine, and counts elections that other tests could cause")
@Timeout(value = 60, unit = TimeUnit.MINUTES)
class SlowMachineIT {

    /// A cluster that acknowledges nothing for this long is stalled, not slow.
    private static final Duration STALL = Duration.ofSeconds(30);

    private static final Duration DURATION = Duration.ofSeconds(Long.getLong("slow.seconds", 60));
    private static final int BUSY_LOOPS = Integer.getInteger("slow.loops", 12);
    private static final List<String> ON_TWO_CORES = List.of("taskset", "-c", "0,1");
    private static final DiskFaultInjector.Fault SLOW_FLUSHES =
            new DiskFaultInjector.Fault("fdatasync,fsync,syncfs", "SLOW", 0, "*");
    private static final String TOPIC = "orders";
    private static final int PARTITIONS = 6;

    @TempDir private Path directory;

    @Test
    void devClusterAcknowledgesRecordsBesideBusyLoops() throws IOException {
        var processes = new ArrayList<Process>();
        try {
            // Each busy loop exits with this JVM, even if the test is killed.
            var loop = "while kill -0 " + ProcessHandle.current().pid() + "; do :; done";
            for (int i = 0; i < BUSY_LOOPS; i++) {
                processes.add(startOnTwoCores(new ProcessBuilder("sh", "-c", loop)));
            }
            var builder =
                    CliRunner.builder(
                            "dev",
                            "--dir",
                            directory.resolve("dev").toString(),
                            "--base-port",
                            "0");
            builder.environment().keySet().removeAll(List.of("WEIR_HEAP", "WEIR_JVM_OPTS"));
            var dev = startOnTwoCores(builder.redirectError(directory.resolve("dev.log").toFile()));
            processes.add(dev);
            var ready = new BufferedReader(dev.inputReader(UTF_8)).readLine();
            assertThat(ready).as(Files.readString(directory.resolve("dev.log"))).isNotNull();
            var connection =
                    ConnectionConfig.of(
                            JsonParser.parseString(ready)
                                    .getAsJsonObject()
                                    .get("bootstrap")
                                    .getAsString());
            try (var client = WeirClient.connect(connection)) {
                client.admin().createTopic(new NewTopic(TOPIC, PARTITIONS, 3, Map.of()), false);
                try (var load = VerifiableWorkload.start(TOPIC, PARTITIONS, connection)) {
                    var result =
                            measure(
                                    BUSY_LOOPS + " busy loops",
                                    client,
                                    load,
                                    () -> run(load, DURATION));

                    assertThat(result.elections).isLessThanOrEqualTo(3);
                    assertThat(result.longestGap).isLessThan(STALL);
                    load.stopAndVerify();
                }
            }
        } finally {
            for (var process : processes) {
                var all = new ArrayList<>(process.descendants().toList());
                all.addFirst(process.toHandle());
                all.forEach(ProcessHandle::destroyForcibly);
                all.forEach(each -> each.onExit().join());
            }
        }
    }

    /// One node leads all partitions of the heavy load, so it is much busier than the others.
    @Test
    void overloadedControllerKeepsItsRoleAndItsLeaderships() {
        try (var cluster = ProcessCluster.start(directory, 3);
                var client = cluster.connect()) {
            cluster.createTopic(client, TOPIC, PARTITIONS);
            cluster.createTopic(client, "heavy", 300);
            int controller = cluster.controller(client);
            var heavyPartitions =
                    ProcessCluster.partitions(client, "heavy").stream()
                            .filter(
                                    partition ->
                                            AdminResults.leader(partition).orElse(-1) == controller)
                            .map(PartitionDescription::getPartition)
                            .toList();
            var before = leaderEpochs(client);
            try (var load = VerifiableWorkload.start(TOPIC, PARTITIONS, cluster.connection())) {
                Result result;
                try (var _ = new ProduceFlood(cluster.bootstrap(), "heavy", heavyPartitions);
                        var _ = new CpuLimit(cluster.nodes())) {
                    var duration = DURATION.dividedBy(2);
                    result = measure("overload", client, load, () -> run(load, duration));
                }

                assertThat(result.elections).isZero();
                assertThat(result.longestGap).isLessThan(STALL);
                assertThat(leaderEpochs(client)).isEqualTo(before);
                load.stopAndVerify();
            }
        }
    }

    @Test
    void clusterKeepsItsControllerWhileAllDisksAreSlow() {
        withLoad(
                (disks, cluster, client, load) -> {
                    var result =
                            measure(
                                    "all disks slow",
                                    client,
                                    load,
                                    () -> {
                                        cluster.nodes()
                                                .forEach(
                                                        node ->
                                                                disks.inject(
                                                                        node.id(), SLOW_FLUSHES));
                                        run(load, DURATION);
                                    });

                    assertThat(result.elections).isZero();
                    assertThat(result.longestGap).isLessThan(STALL);
                    assertThat(ProcessCluster.partitions(client, TOPIC))
                            .allMatch(partition -> partition.getIsrCount() == 3);
                    // A node that has not served a producer yet needs a metadata commit for its
                    // first one.
                    for (var node : cluster.nodes()) {
                        try (var nodeClient = WeirClient.connect(node.address());
                                var producer = nodeClient.producer(ProducerConfig.DEFAULT)) {
                            producer.send(ProducerRecord.of("other", null, new byte[1])).join();
                        }
                    }
                });
    }

    /// Flushes take seconds on cloud disks, and elections never end (etcd#7970).
    @Test
    void clusterElectsControllerWhileAllDisksAreSlow() {
        withLoad(
                (disks, cluster, client, load) -> {
                    cluster.nodes().forEach(node -> disks.inject(node.id(), SLOW_FLUSHES));
                    run(load, Duration.ofSeconds(15));
                    int first = cluster.controller(client);

                    var result =
                            measure(
                                    "controller killed, all disks slow",
                                    client,
                                    load,
                                    () -> {
                                        cluster.node(first).kill();
                                        awaitCluster("node " + first + " leads nothing")
                                                .atMost(Duration.ofSeconds(90))
                                                .until(() -> leadsNothing(client, first));
                                    });

                    assertThat(result.elections).isBetween(1L, 4L);
                });
    }

    /// The leader's disk is slow, but its heartbeats continue (etcd#7617).
    @Test
    void controllerAndLeadersLeaveTheOnlySlowDisk() {
        withLoad(
                (disks, cluster, client, load) -> {
                    int slow = cluster.controller(client);

                    measure(
                            "one disk slow",
                            client,
                            load,
                            () -> {
                                disks.inject(slow, SLOW_FLUSHES);
                                awaitCluster("node " + slow + " leads nothing")
                                        .until(
                                                () ->
                                                        leadsNothing(client, slow)
                                                                && cluster.controller(client)
                                                                        != slow);
                            });
                });
    }

    @Test
    void pauseOfAllNodesCausesNoElectionAndNoIsrChange() {
        withLoad(
                (_, cluster, client, load) -> {
                    var before = partitionEpochs(client);

                    var result =
                            measure(
                                    "all nodes paused",
                                    client,
                                    load,
                                    () -> {
                                        cluster.nodes().forEach(ClusterNodeProcess::pause);
                                        LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(15));
                                        cluster.nodes().forEach(ClusterNodeProcess::resume);
                                        run(load, Duration.ofSeconds(10));
                                    });

                    assertThat(result.elections).isZero();
                    assertThat(partitionEpochs(client)).isEqualTo(before);
                });
    }

    private interface Scenario {
        void run(
                DiskFaultInjector disks,
                ProcessCluster cluster,
                WeirClient client,
                VerifiableWorkload load);
    }

    /// @param longestGap the longest time without any acknowledgement
    private record Result(Duration longestGap, long elections) {}

    /// Runs a scenario under load, and then checks that no record was lost and no client saw an
    /// error.
    private void withLoad(Scenario scenario) {
        var disks = DiskFaultInjector.compile(directory, 3);
        try (var cluster = ProcessCluster.start(directory, 3, disks);
                var client = cluster.connect()) {
            cluster.createTopic(client, TOPIC, PARTITIONS);
            cluster.createTopic(client, "other", 1);
            try (var load = VerifiableWorkload.start(TOPIC, PARTITIONS, cluster.connection())) {
                scenario.run(disks, cluster, client, load);
                cluster.nodes().forEach(node -> disks.clear(node.id()));
                load.stopAndVerify();
            }
        }
    }

    /// Runs `fault`, and reports the write gaps and the number of controller elections.
    private static Result measure(
            String name, WeirClient client, VerifiableWorkload load, Runnable fault) {
        long term = client.admin().describeQuorum().getTerm();
        long acknowledged = load.acknowledged();
        load.takeLongestGapMs();
        load.takeLongestPartitionGapMs();
        fault.run();
        // A gap is recorded when it ends.
        load.awaitMore(PARTITIONS);
        var longestGap = Duration.ofMillis(load.takeLongestGapMs());
        Latency.report("longest write gap, " + name, longestGap);
        Latency.report(
                "longest write gap of one partition, " + name,
                Duration.ofMillis(load.takeLongestPartitionGapMs()));
        long elections = client.admin().describeQuorum().getTerm() - term;
        System.out.printf(
                "%s: %d elections after term %d, %d records%n",
                name, elections, term, load.acknowledged() - acknowledged);
        return new Result(longestGap, elections);
    }

    private static List<Integer> partitionEpochs(WeirClient client) {
        return ProcessCluster.partitions(client, TOPIC).stream()
                .map(PartitionDescription::getPartitionEpoch)
                .toList();
    }

    private static List<Integer> leaderEpochs(WeirClient client) {
        return ProcessCluster.partitions(client, TOPIC).stream()
                .map(PartitionDescription::getLeaderEpoch)
                .toList();
    }

    private static boolean leadsNothing(WeirClient client, int nodeId) {
        return ProcessCluster.partitions(client, TOPIC).stream()
                .allMatch(partition -> AdminResults.leader(partition).orElse(nodeId) != nodeId);
    }

    private static void run(VerifiableWorkload load, Duration duration) {
        long endNs = System.nanoTime() + duration.toNanos();
        while (System.nanoTime() - endNs < 0) {
            load.awaitMore(PARTITIONS);
        }
    }

    private static Process startOnTwoCores(ProcessBuilder builder) {
        var command = new ArrayList<>(ON_TWO_CORES);
        command.addAll(builder.command());
        return CliRunner.start(builder.command(command));
    }
}
