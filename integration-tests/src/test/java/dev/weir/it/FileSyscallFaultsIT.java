// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.it.DiskFaultInjector.Fault;
import dev.weir.testkit.Latency;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;

/// Makes file system calls fail or hang on one of three nodes while clients write. Checks that the
/// other nodes keep serving, that no record is lost, and that the faulty node reports the error.
@Tag("disk-faults")
@Order(1)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FileSyscallFaultsIT {

    private static final int PARTITIONS = 3;

    /// A data directory uses `syncfs` once it has 100 logs.
    private static final int MANY_PARTITIONS = 120;

    /// The order of tests with many partitions, after which `syncfs` may replace other flushes.
    private static final int LAST = Integer.MAX_VALUE;

    private static final String LOGS = "*/data/*-*-*-*-*/*.log";
    private static final String METADATA = "*/data/metadata/*log*";

    private DiskFaultInjector disks;
    private ProcessCluster cluster;
    private WeirClient client;
    private int topics;
    private String testName;

    @BeforeAll
    void startCluster(@TempDir Path directory) {
        disks = DiskFaultInjector.compile(directory, 3);
        cluster = ProcessCluster.start(directory, 3, disks);
        client = cluster.connect();
    }

    @BeforeEach
    void rememberTestName(TestInfo test) {
        testName = test.getTestMethod().orElseThrow().getName() + " " + test.getDisplayName();
    }

    @AfterAll
    void stopCluster() {
        client.close();
        cluster.close();
    }

    /// A single I/O error on any file takes the data directory offline, because the disk can no
    /// longer be trusted.
    @ParameterizedTest
    @CsvSource({
        "fdatasync, EIO, " + LOGS,
        "write, EIO, " + LOGS,
        "fdatasync, EIO, */data/journal.wal",
        "write, EIO, */data/journal.wal",
        "fsync, EIO, */data/*-*-*-*-*-?",
        "fsync, EIO, */data",
        "write, EIO, */data/*checkpoint*",
        "'fsync,fdatasync', EIO, */data/*checkpoint*"
    })
    void dataDirectoryErrorTakesItOfflineAndWritesContinue(String calls, String error, String files)
            throws IOException {
        var node = nonController();
        var topic = createTopic();
        try (var load = VerifiableWorkload.start(topic, PARTITIONS, cluster.connection())) {
            var logPosition = node.logText().length();
            injectAndAwaitIsrShrink(node, new Fault(calls, error, 1, files), topic, load);

            assertThat(cluster.run("explain", "partition", topic, "0").outText())
                    .contains(
                            "node %d is not using the data directory of its replica, which had an I/O error"
                                    .formatted(node.id()));
            assertThat(errors(node, logPosition))
                    .filteredOn(line -> line.contains("is offline after an I/O error"))
                    .singleElement()
                    .asString()
                    .contains(errnoMessage(error));
            assertThat(node.terminate()).isZero();
            var failed = node.dataDir().resolve("failed");
            assertThat(failed).content().contains(errnoMessage(error));
            Files.delete(failed);
            restartAndFinish(node, topic, load);
        }
    }

    @ParameterizedTest
    @CsvSource({LOGS, "*/data/journal.wal"})
    void flushWithoutSpaceRestartsTheNodeWithinItsProcessAndWritesContinue(String files) {
        var node = nonController();
        var topic = createTopic();
        try (var load = VerifiableWorkload.start(topic, PARTITIONS, cluster.connection())) {
            load.awaitMore(100);
            var logPosition = node.logText().length();
            disks.inject(node.id(), new Fault("fdatasync", "ENOSPC", 1, files));
            writeThroughOtherNode(node, topic + "-more");

            awaitCluster("node " + node.id() + " has restarted")
                    .until(
                            () ->
                                    node.logText()
                                            .substring(logPosition)
                                            .matches("(?s).*Restarting the node.*is unfenced.*"));
            disks.clear(node.id());
            finish(topic, load);
            assertThat(errors(node, logPosition))
                    .anyMatch(line -> line.contains("is offline until its disk has space"))
                    .noneMatch(line -> line.contains("halting: "));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "write, EIO, true",
        "'fsync,fdatasync', EIO, true",
        "'fsync,fdatasync', EIO, false"
    })
    void metadataLogErrorHaltsNodeAndWritesContinue(
            String calls, String error, boolean onController) {
        var node = onController ? cluster.node(cluster.controller(client)) : nonController();
        var topic = createTopic();
        try (var load = VerifiableWorkload.start(topic, PARTITIONS, cluster.connection())) {
            var logPosition = node.logText().length();
            injectAndAwaitIsrShrink(node, new Fault(calls, error, 1, METADATA), topic, load);

            assertThat(node.awaitExit()).isPositive();
            assertThat(errors(node, logPosition))
                    .filteredOn(line -> line.contains("halting: "))
                    .singleElement()
                    .asString()
                    .contains("the metadata log failed", errnoMessage(error));
            restartAndFinish(node, topic, load);
        }
    }

    @ParameterizedTest
    @CsvSource({"write", "'fsync,fdatasync'"})
    void metadataLogWithoutSpaceSuspendsVoterAndWritesContinue(String calls) {
        var node = cluster.node(cluster.controller(client));
        var topic = createTopic();
        try (var load = VerifiableWorkload.start(topic, PARTITIONS, cluster.connection())) {
            var logPosition = node.logText().length();
            disks.inject(node.id(), new Fault(calls, "ENOSPC", 1, METADATA));
            writeThroughOtherNode(node, topic + "-more");

            awaitCluster("node " + node.id() + " resumes voting")
                    .until(() -> node.logText().substring(logPosition).contains("resumes voting"));
            disks.clear(node.id());
            finish(topic, load);
            assertThat(errors(node, logPosition)).noneMatch(line -> line.contains("halting: "));
        }
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void nodeWithHungFlushesLeavesIsrAndRejoinsAfterRecovery(boolean onController) {
        var node = onController ? cluster.node(cluster.controller(client)) : nonController();
        var topic = createTopic();
        // The clients start at the faulty node, whose metadata will be stale.
        var faultyFirst = ConnectionConfig.of(node.address() + "," + cluster.bootstrap());
        try (var load = VerifiableWorkload.start(topic, PARTITIONS, faultyFirst)) {
            injectAndAwaitIsrShrink(
                    node, new Fault("fsync,fdatasync,syncfs", "HANG", 0, "*/data/*"), topic, load);
            disks.clear(node.id());
            finish(topic, load);
        }
    }

    /// The kernel may write fewer bytes than requested without reporting an error.
    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shortWritesCauseNoErrors(boolean onController) {
        var node = onController ? cluster.node(cluster.controller(client)) : nonController();
        var topic = createTopic();
        try (var load = VerifiableWorkload.start(topic, PARTITIONS, cluster.connection())) {
            var logPosition = node.logText().length();
            disks.inject(node.id(), new Fault("write", "SHORT", 0, "*/data/*"));
            cluster.createTopic(client, topic + "-more", PARTITIONS);
            load.awaitMore(500);
            assertThat(disks.hits(node.id())).isGreaterThan(100);
            disks.clear(node.id());
            finish(topic, load);
            assertThat(errors(node, logPosition)).isEmpty();
        }
    }

    @Test
    @Order(LAST)
    void syncfsErrorTakesDataDirectoryOfflineAndWritesContinue() throws IOException {
        var node = nonController();
        var topic = createTopic(MANY_PARTITIONS);
        try (var load = startWithSyncfsFault(node, "EIO", topic)) {
            awaitIsrShrink(node, topic, load);

            assertThat(node.terminate()).isZero();
            var failed = node.dataDir().resolve("failed");
            assertThat(failed).content().contains("errno 5");
            Files.delete(failed);
            restartAndFinish(node, topic, load);
        }
    }

    /// The node leaves the ISR only if appends wait for the call, and not just a checkpoint.
    @Test
    @Order(LAST)
    void writesContinueWhileSyncfsHangs() {
        var node = nonController();
        var topic = createTopic(MANY_PARTITIONS);
        try (var load = startWithSyncfsFault(node, "HANG", topic)) {
            load.awaitMore(5 * MANY_PARTITIONS);
            load.awaitWritesToEveryPartition();
            disks.clear(node.id());
            finish(topic, load);
        }
    }

    /// Returns when the first writes to a topic have caused a `syncfs` with the fault.
    private VerifiableWorkload startWithSyncfsFault(
            ClusterNodeProcess node, String error, String topic) {
        // A node avoids syncfs while the machine has much unwritten data.
        ShellCommand.run("sync", "--file-system", node.dataDir().toString());
        disks.inject(node.id(), new Fault("syncfs", error, 1, "*/data/*"));
        var load = VerifiableWorkload.start(topic, MANY_PARTITIONS, cluster.connection());
        try {
            awaitCluster("node " + node.id() + " calls syncfs")
                    .until(() -> disks.hits(node.id()) > 0);
            return load;
        } catch (RuntimeException e) {
            load.close();
            throw e;
        }
    }

    private ClusterNodeProcess nonController() {
        return cluster.node(cluster.controller(client) % 3 + 1);
    }

    private String createTopic() {
        return createTopic(PARTITIONS);
    }

    private String createTopic(int partitions) {
        cluster.awaitServing(client);
        var topic = "topic-" + topics++;
        cluster.createTopic(client, topic, partitions);
        return topic;
    }

    /// Injects a fault, and returns when it has affected a call and the other nodes accept writes
    /// without the faulty one.
    private void injectAndAwaitIsrShrink(
            ClusterNodeProcess node, Fault fault, String topic, VerifiableWorkload load) {
        load.awaitMore(100);
        load.takeLongestPartitionGapMs();
        disks.inject(node.id(), fault);
        writeThroughOtherNode(node, topic + "-more");
        awaitCluster("a call is affected by " + fault).until(() -> disks.hits(node.id()) > 0);
        awaitIsrShrink(node, topic, load);
    }

    private void awaitIsrShrink(ClusterNodeProcess node, String topic, VerifiableWorkload load) {
        // A node whose metadata log hangs keeps reporting the old ISR.
        try (var other = WeirClient.connect(cluster.node(node.id() % 3 + 1).address())) {
            awaitCluster("node " + node.id() + " leaves every ISR")
                    .until(
                            () ->
                                    ProcessCluster.partitions(other, topic).stream()
                                            .noneMatch(
                                                    partition ->
                                                            partition
                                                                    .getIsrList()
                                                                    .contains(node.id())));
        }
        load.awaitMore(200);
        load.awaitWritesToEveryPartition();
    }

    /// Creates a topic and produces a record, which writes to the metadata log and to new
    /// directories. Uses a healthy node, because requests to a hung node would block until they
    /// time out.
    private void writeThroughOtherNode(ClusterNodeProcess faulty, String topic) {
        var node = cluster.node(faulty.id() % 3 + 1);
        try (var other = WeirClient.connect(node.address());
                var producer = other.producer(ProducerConfig.DEFAULT)) {
            other.admin().createTopic(new NewTopic(topic, 1, 3, Map.of()), false);
            producer.send(ProducerRecord.of(topic, null, new byte[1])).join();
        } catch (ClientException | CompletionException e) {
            // With a node down or the controller failing over, the request may be rejected or have
            // an unknown outcome.
        }
    }

    private void restartAndFinish(ClusterNodeProcess node, String topic, VerifiableWorkload load) {
        disks.clear(node.id());
        cluster.restart(node.id());
        finish(topic, load);
    }

    private void finish(String topic, VerifiableWorkload load) {
        cluster.awaitInSync(client, topic);
        load.awaitMore(100);
        load.stopAndVerify();
        Latency.report(
                "longest write gap of " + testName,
                Duration.ofMillis(load.takeLongestPartitionGapMs()));
    }

    private static List<String> errors(ClusterNodeProcess node, int from) {
        return node.logText().substring(from).lines().filter(l -> l.contains(" ERROR ")).toList();
    }

    private static String errnoMessage(String error) {
        return error.equals("EIO") ? "Input/output error" : "No space left on device";
    }
}
