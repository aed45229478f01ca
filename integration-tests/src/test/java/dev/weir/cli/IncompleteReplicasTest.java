// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.broker.TestCluster;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.log.journal.JournalConfig;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.RecordBatch;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;

/// Tests that no record is lost when all three nodes lose power and some replicas come back with
/// damaged logs. The controller must compare the replicas' logs before it chooses a leader.
///
/// Node 1 is the only voter of the metadata quorum, so that the controller can run while the other
/// nodes are still down.
@Tag("long")
class IncompleteReplicasTest {

    private static final String TOPIC = "orders";
    private static final String LAST = "the last record";

    private final Map<Integer, SimulatedDisk> disks = new ConcurrentHashMap<>();
    private final List<String> acknowledged = new ArrayList<>();

    private TestCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster =
                TestCluster.builder(directory)
                        .disks(id -> disks.computeIfAbsent(id, _ -> new SimulatedDisk()))
                        .start();
        cluster.startObserver(2);
        cluster.startObserver(3);
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            client.admin().createTopic(new NewTopic(TOPIC, 1, 3, Map.of()), false);
        }
        await().until(() -> state().getIsrCount() == 3);
        IntStream.range(0, 5).forEach(i -> send("record " + i));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void wrongBitInTheLastJournalFrameLosesNoRecord() {
        send(LAST);
        cutPower();
        corruptLastRecord(1, dataDirectory(1).resolve(JournalFile.NAME));

        cluster.start(1);
        cluster.start(2);

        assertAllRecordsAreReadable();
    }

    @Test
    void wrongBitInTheLastBatchOfASegmentLosesNoRecord() {
        // A large batch is flushed in its segment instead of the journal.
        send(LAST + "x".repeat(JournalConfig.DEFAULT.maxEntryBytes()));
        cutPower();
        corruptLastRecord(1, lastSegment(1));

        cluster.start(1);
        cluster.start(2);

        assertAllRecordsAreReadable();
    }

    @Test
    void leaderThatLostItsLastBatchWithoutATraceIsReplaced() {
        int sizeBytes = sendAloneInSegment();
        cutPower();
        try (var file = disks.get(1).open(lastSegment(1))) {
            file.write(sizeBytes, ByteBuffer.allocate((int) file.sizeBytes() - sizeBytes));
        }

        cluster.start(1);
        await().until(() -> state().getIsrList().equals(List.of(1)));
        cluster.start(2);

        assertAllRecordsAreReadable();
    }

    @Test
    void recordThatTheFirstTwoReplicasLostIsKeptByTheThird() {
        send(LAST + "x".repeat(JournalConfig.DEFAULT.maxEntryBytes()));
        cutPower();
        corruptLastRecord(1, lastSegment(1));
        corruptLastRecord(2, lastSegment(2));
        cluster.start(1);
        cluster.start(2);
        await().until(() -> state().getIsrList().equals(List.of(1, 2)));
        send("a record at the same offset");

        cluster.start(3);

        await().until(() -> state().getIsrCount() == 3);
        var listing = run("quarantine list");
        assertThat(listing.succeeded()).hasLineCount(1);
        assertThat(listing.err()).contains("1 log(s)", "--all");
        var all = run("quarantine list --all").succeeded();
        assertThat(all).hasLineCount(2).containsPattern(" 3 +orders +0 +5 +6 .*presumed-uncomm");
        var id = all.lines().toList().getLast().replaceFirst(" .*", "");
        assertThat(run("quarantine export " + id).succeeded()).hasLineCount(1).contains(LAST);
        assertThat(run("cluster health").out()).isNotEmpty().doesNotContain("QUARANTINED", "LOSS");
        run("quarantine discard --yes " + id).succeeded();
        assertThat(run("quarantine list --all").succeeded()).hasLineCount(1);
    }

    private CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap 127.0.0.1:" + cluster.node(1).port());
    }

    @Test
    void wrongBitInTheOffsetOfTheLastBatchMovesNoRecord() {
        int position = sendAloneInSegment();
        cutPower();
        assertThat(disks.get(1).corrupt(lastSegment(1), position + 5, 0x10)).isTrue();

        cluster.start(1);
        cluster.start(2);

        assertAllRecordsAreReadable();
    }

    /// Sends a batch that is too large for the journal, and returns its position in the segment.
    private int sendAloneInSegment() {
        send(LAST + "x".repeat(JournalConfig.DEFAULT.maxEntryBytes()));
        try (var file = disks.get(1).open(lastSegment(1))) {
            var bytes = ByteBuffer.allocate(positionOfLast(1, lastSegment(1)));
            file.read(0, bytes);
            int position = 0;
            for (int i = 1; i < acknowledged.size(); i++) {
                position += RecordBatch.at(bytes, position).sizeBytes();
            }
            return position;
        }
    }

    @Test
    void twoReplicasWithTornTailsElectTheLongerLogWithoutTheThird() {
        send(LAST + "x".repeat(JournalConfig.DEFAULT.maxEntryBytes()));
        cutPower();
        corruptLastRecord(1, lastSegment(1));
        var journal = dataDirectory(2).resolve(JournalFile.NAME);
        try (var file = disks.get(2).open(journal)) {
            // The start of a frame whose write was interrupted.
            var journalId = ByteBuffer.allocate(Long.BYTES);
            file.read(0, journalId);
            file.write(file.sizeBytes() - JournalConfig.DEFAULT.blockBytes(), journalId.flip());
        }

        cluster.start(1);
        cluster.start(2);

        assertAllRecordsAreReadable();
    }

    @Test
    void replicaThatLostItsJournalDoesNotLeadBecauseItRegisteredLast() {
        send(LAST);
        cutPower();
        disks.get(1).delete(dataDirectory(1).resolve(JournalFile.CHECKPOINT_NAME));
        disks.get(2).delete(dataDirectory(2).resolve(JournalFile.CHECKPOINT_NAME));
        disks.get(3).delete(dataDirectory(3).resolve(JournalFile.NAME));

        cluster.start(1);
        cluster.start(2);
        cluster.start(3);

        assertAllRecordsAreReadable();
    }

    /// Keeps only flushed data. The offset checkpoints are deleted, because they can be a second
    /// older than the last acknowledgement.
    private void cutPower() {
        var crashed = new ConcurrentHashMap<Integer, SimulatedDisk>();
        for (int id : disks.keySet()) {
            var disk = disks.get(id);
            for (var path = dataDirectory(id).getParent(); path != null; path = path.getParent()) {
                disk.syncDirectory(path);
            }
            crashed.put(id, disk.crashed(CrashPolicy.none()));
        }
        cluster.stopWithoutTransfers(1);
        cluster.stopWithoutTransfers(2, 3);
        crashed.forEach(
                (id, disk) ->
                        disk.list(dataDirectory(id)).stream()
                                .filter(file -> file.toString().endsWith("-offset-checkpoint"))
                                .forEach(disk::delete));
        disks.putAll(crashed);
    }

    private Path dataDirectory(int node) {
        return cluster.config(node).dataDir();
    }

    private Path lastSegment(int node) {
        var disk = disks.get(node);
        return disk.list(dataDirectory(node)).stream()
                .filter(disk::isDirectory)
                .flatMap(partition -> disk.list(partition).stream())
                .filter(file -> file.toString().endsWith(".log") && positionOfLast(node, file) >= 0)
                .findFirst()
                .orElseThrow();
    }

    private void corruptLastRecord(int node, Path path) {
        assertThat(disks.get(node).corrupt(path, positionOfLast(node, path), 1)).isTrue();
    }

    private int positionOfLast(int node, Path path) {
        try (var file = disks.get(node).open(path)) {
            var bytes = ByteBuffer.allocate((int) file.sizeBytes());
            file.read(0, bytes);
            return new String(bytes.array(), ISO_8859_1).indexOf(LAST);
        }
    }

    private void send(String value) {
        try (var client = WeirClient.connect(cluster.bootstrap());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(ProducerRecord.of(TOPIC, null, value.getBytes(ISO_8859_1))).join();
        }
        acknowledged.add(value);
    }

    private void assertAllRecordsAreReadable() {
        await().until(() -> state().getIsrList().equals(runningReplicas()));
        send("a record after the recovery");
        var values = new ArrayList<String>();
        try (var client = WeirClient.connect(cluster.bootstrap());
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition(TOPIC, 0), StartPosition.at(0));
            await().until(
                            () -> {
                                reader.poll(Duration.ofMillis(100))
                                        .forEach(
                                                it ->
                                                        values.add(
                                                                new String(
                                                                        it.record().valueBytes(),
                                                                        ISO_8859_1)));
                                return values.contains(acknowledged.getLast());
                            });
        }
        assertThat(values).hasSameSizeAs(acknowledged).isEqualTo(acknowledged);
    }

    private List<Integer> runningReplicas() {
        return state().getReplicasList().stream().filter(cluster.runningIds()::contains).toList();
    }

    private PartitionDescription state() {
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            return client.admin().describeTopic(TOPIC).getTopic().getPartitions(0);
        }
    }
}
