// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.broker.TestCluster;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.Credentials;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.log.disk.RealDisk;
import dev.weir.log.journal.JournalFile;
import dev.weir.log.salvage.SalvagePlan;
import dev.weir.testkit.FileTrees;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/// Tests what an operator sees and can do when a replica of the topic `t` is outdated, is corrupt
/// or has lost its write-ahead journal.
@Tag("long")
class DamagedReplicaTest {
    @TempDir private Path directory;
    private ClusterOperator operator;
    private TestCluster cluster;

    /// Starts one voter, and observers for the other nodes.
    private void start(int nodes) {
        operator = ClusterOperator.ofEmptyCluster(directory);
        cluster = operator.cluster();
        operator.configureStatically(1, nodes);
        var ids = IntStream.rangeClosed(1, nodes).toArray();
        for (int id : ids) {
            operator.set(id, "log.retention.check.interval.ms", "200");
        }
        cluster.start(ids);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void oldVolumeDoesNotBringADeletedKeyBack() throws IOException {
        start(2);
        run(
                "topic create t --replica-assignment 1:2 --config cleanup.policy=compact"
                        + " --config delete.retention.ms=1 --config max.compaction.lag.ms=1000"
                        + " --config min.insync.replicas=1");
        send("keep", "kept".getBytes(UTF_8));
        send("gone", "secret".getBytes(UTF_8));
        cluster.stop(2);
        var oldVolume = Files.move(operator.dataDir(2), directory.resolve("old"));
        cluster.start(2);
        send("gone", null);
        await().until(
                        () -> {
                            send("other", "value".getBytes(UTF_8));
                            return !keys().contains("gone");
                        });

        operator.loseDisk(2);
        Files.move(oldVolume, operator.dataDir(2));
        cluster.start(2);
        await().until(() -> state().getIsrCount() == 2);
        run("cluster reassign t --partition 0 --to 2 --wait");

        assertThat(keys()).containsOnly("keep", "other");
        awaitOutput("quarantine list --output json", "\"entries\":[]");
        assertThat(operator.run("cluster health").toString()).doesNotContain("RECORDS_QUARANTINED");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = ';',
            value = {"2; 1", "2:3; 1,2", "2:3; 2"})
    void salvageOfCorruptRecordsLetsABlockedReassignmentComplete(String replicas, String target)
            throws IOException {
        start(replicas.length() == 1 ? 2 : 3);
        run("topic create t --config segment.bytes=1048576 --replica-assignment " + replicas);
        var value = new byte[100_000];
        new Random(1).nextBytes(value);
        IntStream.range(0, 35).forEach(_ -> send("key", value));
        var nodes = state().getReplicasList().stream().mapToInt(id -> id).toArray();
        cluster.stop(nodes);
        for (int node : nodes) {
            flipBit(segments(node).get(1), 550_000);
        }
        cluster.start(nodes);
        await().until(() -> state().getIsrCount() == nodes.length);

        run("cluster reassign t --partition 0 --to " + target);
        awaitOutput("cluster reassignments", "a repair of corrupt records");
        awaitOutput("cluster health", "The reassignment of t-0 is blocked");
        assertThat(
                        awaitOutput(
                                "explain partition t 0",
                                "has corrupt records that cannot be copied"))
                .doesNotContain("cannot reach");
        awaitOutput("topic salvage t", "lost: offsets 15 to 15");
        assertThat(AdminResults.leader(state())).as("after a preview").isPresent();

        assertThat(run("topic salvage t --execute"))
                .contains("was salvaged", "lost: offsets 15 to 15");

        run("cluster reassignments --wait --timeout 30s");
        assertThat(send("key", value)).isEqualTo(35);
        assertThat(keys()).hasSize(35);
        awaitOutput("cluster health", "POSSIBLE_DATA_LOSS");
        operator.awaitHealthyExceptFor(
                "POSSIBLE_DATA_LOSS", "RECORDS_QUARANTINED", "TOO_FEW_VOTERS");
    }

    @Test
    void loweringTheReplicationFactorRepairsTheReplicaThatStays() throws IOException {
        start(2);
        run("topic create t --config segment.bytes=1048576 --replica-assignment 1:2");
        var value = new byte[100_000];
        new Random(1).nextBytes(value);
        IntStream.range(0, 35).forEach(_ -> send("key", value));
        cluster.stop(2);
        operator.set(2, "log.scrub.bytes.per.second", "0");
        cluster.start(2);
        await().until(() -> state().getIsrCount() == 2);
        for (var segment : segments(2)) {
            flipBit(segment, 250_000);
        }

        run("cluster reassign t --partition 0 --to 2 --wait");

        assertThat(state().getReplicasList()).containsExactly(2);
        assertThat(keys()).hasSize(35);
        awaitOutput("quarantine list --all --output json", "\"entries\":[]");
    }

    private static void flipBit(Path segment, int position) throws IOException {
        var bytes = Files.readAllBytes(segment);
        bytes[position] ^= 1;
        Files.write(segment, bytes, StandardOpenOption.WRITE);
    }

    @Test
    void runningNodeReplacesADeletedJournal() throws IOException {
        start(1);
        run("topic create t --partitions 1");
        var journal = operator.dataDir(1).resolve(JournalFile.NAME);
        var checkpoint = journal.resolveSibling(JournalFile.CHECKPOINT_NAME);
        await().until(() -> send("key", new byte[1]) > 0 && Files.exists(checkpoint));

        Files.delete(journal);

        await().until(() -> send("key", new byte[1]) > 0 && Files.exists(journal));
    }

    @Test
    void soleReplicaThatLostRecordsWithItsJournalWaitsForASalvage() throws IOException {
        start(1);
        run("topic create t --partitions 1");
        send("key", new byte[1]);
        cluster.stop(1);
        var log = segments(1).getFirst().getParent();
        var recoveryPoints = operator.dataDir(1).resolve("recovery-point-offset-checkpoint");
        var flushed = Files.createDirectory(directory.resolve("flushed"));
        for (var file : list(log)) {
            Files.copy(file, flushed.resolve(file.getFileName()));
        }
        var flushedPoints = Files.copy(recoveryPoints, directory.resolve("points"));
        cluster.start(1);
        assertThat(send("key", new byte[1])).isEqualTo(1);
        cluster.stop(1);
        // This is what a power loss leaves if the second record was only in a deleted journal.
        Files.move(log, directory.resolve("unflushed"));
        Files.move(flushed, log);
        Files.move(flushedPoints, recoveryPoints, REPLACE_EXISTING);
        LogDirectoryIdentity.recordJournal(new RealDisk(), operator.dataDir(1), 7);

        cluster.start(1);
        awaitOutput("topic salvage t", "lost: offsets 1 to 1");
        assertThat(AdminResults.leader(state())).isEmpty();

        run("topic salvage t --execute");
        assertThat(send("key", new byte[1])).isEqualTo(2 + SalvagePlan.END_MARGIN);
    }

    @Test
    void soleReplicaWaitsForASalvageAlthoughNoCheckpointShowsWhatItsJournalHad() {
        start(1);
        run("topic create t --partitions 1");
        send("key", new byte[1]);
        cluster.stop(1);
        LogDirectoryIdentity.recordJournal(new RealDisk(), operator.dataDir(1), 7);

        cluster.start(1);
        awaitOutput("topic salvage t", "lost: offsets 1 to 1");
        assertThat(AdminResults.leader(state())).isEmpty();

        run("topic salvage t --execute");
        awaitOutput("cluster health", "POSSIBLE_DATA_LOSS");
        cluster.stop(1);
        cluster.start(1);
        assertThat(send("key", new byte[1])).isEqualTo(2 + SalvagePlan.END_MARGIN);
        assertThat(keys()).hasSize(2);
    }

    @Test
    void soleReplicaWaitsInInternalTopicsUntilOneCommandSalvagesAll() throws IOException {
        operator = ClusterOperator.initSecureCluster(directory.resolve("cluster"), 1);
        cluster = operator.cluster();
        cluster.start(1);
        var password = Files.writeString(directory.resolve("password"), "right-password");
        run("topic create t --partitions 1");
        run("user create alice --password-file " + password);
        run("user create bob --password-file " + password);
        sendInTransaction("before");
        assertThat(consumeInGroup()).isEqualTo("before");
        failLogin("alice");
        cluster.stop(1);
        LogDirectoryIdentity.recordJournal(new RealDisk(), operator.dataDir(1), 7);
        cluster.start(1);
        awaitOutput("explain cluster", "'weir topic salvage --all'");
        assertThat(operator.run("topic salvage t --all").exitCode()).isEqualTo(2);
        for (var topic :
                List.of("t", "__consumer_offsets", "__transaction_state", "__weir_audit")) {
            awaitOutput("topic salvage --all --output json", "\"topic\":\"" + topic + "\"");
        }

        assertThat(run("topic salvage --all --execute")).contains("t-0 was salvaged");

        awaitOutput("topic salvage --all", "nothing to salvage");
        sendInTransaction("after");
        assertThat(consumeInGroup()).isEqualTo("after");
        failLogin("bob");
        assertThat(run("cluster audit login_failed")).contains("alice");
        cluster.stop(1);
        cluster.start(1);
        sendInTransaction("later");
        assertThat(consumeInGroup()).isEqualTo("later");
        assertThat(awaitOutput("cluster health", "POSSIBLE_DATA_LOSS")).doesNotContain("_OFFLINE");
    }

    /// Returns the first value that the group has not committed, and commits its position.
    private String consumeInGroup() {
        var config =
                ConsumerConfig.builder("g")
                        .topics("t")
                        .autoOffsetReset(StartPosition.EARLIEST)
                        .build();
        try (var client = WeirClient.connect(operator.asAdmin());
                var consumer = client.consumer(config)) {
            var records = new ArrayList<ConsumerRecord>();
            await().until(() -> records.addAll(consumer.poll(Duration.ofMillis(100))));
            consumer.commitSync();
            return new String(records.getFirst().record().valueBytes(), UTF_8);
        }
    }

    /// Returns once the audit log shows the attempt.
    private void failLogin(String user) throws IOException {
        var trust = Files.createDirectory(directory.resolve(user));
        Files.copy(cluster.adminProfile().resolve("ca.crt"), trust.resolve("ca.crt"));
        var connection =
                ConnectionConfig.of(cluster.bootstrap())
                        .withTls(trust)
                        .withCredentials(Credentials.password(user, "wrong-password"));
        try (var client = WeirClient.connect(connection)) {
            assertThatThrownBy(() -> client.admin().listTopics())
                    .isInstanceOf(ClientException.class);
        }
        awaitOutput("cluster audit login_failed", user);
    }

    private void sendInTransaction(String value) {
        try (var client = WeirClient.connect(operator.asAdmin());
                var transactions = client.transactions("id")) {
            transactions.run(transaction -> transaction.send(ProducerRecord.ofUtf8("t", value)));
        }
    }

    private String run(String line) {
        return operator.run(line).succeeded();
    }

    private String awaitOutput(String line, String text) {
        return CliRunResult.await(() -> operator.run(line), out -> out.contains(text));
    }

    /// Returns the offset of the record.
    private long send(String key, byte[] value) {
        try (var client = WeirClient.connect(cluster.bootstrap());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            return producer.send(ProducerRecord.of("t", key.getBytes(UTF_8), value))
                    .join()
                    .offset();
        }
    }

    /// Returns the key of every record that the leader serves.
    private List<String> keys() {
        var partition = new TopicPartition("t", 0);
        var keys = new ArrayList<String>();
        try (var client = WeirClient.connect(cluster.bootstrap());
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            long end = reader.offsetFor(partition, StartPosition.LATEST);
            reader.assign(partition, StartPosition.at(0));
            await().until(
                            () -> {
                                for (var each : reader.poll(Duration.ofMillis(100))) {
                                    keys.add(new String(each.record().keyBytes(), UTF_8));
                                }
                                return reader.position(partition).orElse(0) >= end;
                            });
        }
        return keys;
    }

    private PartitionDescription state() {
        try (var client = WeirClient.connect(cluster.bootstrap())) {
            return client.admin().describeTopic("t").getTopic().getPartitions(0);
        }
    }

    /// Returns the segments of the node's only partition that has records.
    private List<Path> segments(int node) {
        return FileTrees.paths(operator.dataDir(node), 2).stream()
                .filter(file -> file.toString().endsWith(".log"))
                .toList();
    }

    private static List<Path> list(Path path) throws IOException {
        try (var files = Files.list(path)) {
            return files.toList();
        }
    }
}
