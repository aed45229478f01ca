// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.server;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.cli.CliRunResult;
import dev.weir.cli.ClusterOperator;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FileTrees;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;

/// Tests that nodes and backups keep their records when the cluster's metadata no longer contains
/// the history that they have seen (their *timeline*). This happens when the cluster is recreated
/// from empty disks, or its metadata is restored from an older copy.
///
/// Also tests the recovery steps in recovery.md's section "The metadata does not continue a node's
/// timeline".
class TimelineMismatchTest {

    private ClusterOperator operator;
    private TestCluster cluster;

    @BeforeEach
    void createCluster(@TempDir Path directory) {
        operator = ClusterOperator.ofEmptyCluster(directory);
        cluster = operator.cluster();
    }

    @AfterEach
    void closeAndAssertNoHalt() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void observersKeepTheirRecordsAfterARollbackAndJoinOnceTheQuorumIsRecovered(
            boolean movesReplicasAside) throws IOException {
        operator.configureStatically(1, 3);
        cluster.start(1, 2, 3);
        createTopic("shared", 3);
        produce("shared", "before");
        if (movesReplicasAside) {
            // Stores the recovery point, by which the node later notices that the log is missing.
            cluster.member(1).restart();
        }
        operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");
        var snapshot = copy(operator.dataDir(1));
        createTopic("orders", 3);
        produce("orders", "orphaned");
        produce("shared", "after");
        operator.awaitHealthyExceptFor("TOO_FEW_VOTERS");

        operator.loseDisk(1);
        Files.move(snapshot, operator.dataDir(1));
        cluster.startWithoutWaiting(1);

        for (int id : new int[] {2, 3, 1}) {
            assertThat(cluster.member(id).awaitHalt()).contains("metadata was rolled back");
        }
        assertStartIsRefused();

        if (movesReplicasAside) {
            moveReplicasAside(1);
        }
        recoverAfterRollback();
        cluster.start(1, 2, 3);

        awaitHealth("ORPHANED_PARTITIONS");
        if (movesReplicasAside) {
            CliRunResult.await(
                    () -> operator.runOn(1, "topic salvage --all"),
                    out -> out.contains("shared-0 can be salvaged"));
            assertThat(operator.runOn(1, "topic salvage --all --execute").succeeded())
                    .contains("shared-0 was salvaged")
                    .doesNotContain("lost: ");
            // A salvage replaces the log, and the followers keep their old copies.
            awaitHealth("RECORDS_QUARANTINED: Node 2");
            awaitHealth("RECORDS_QUARANTINED: Node 3");
        }
        awaitRecords("shared", "before", "after");
        assertThat(storedRecords(2)).contains("orphaned");
        assertThat(storedRecords(3)).contains("orphaned");
        var health = operator.runOn(1, "cluster health").out();
        assertThat(health).doesNotContain("TIMELINE_MISMATCH");
        assertThat(health.contains("RECORDS_QUARANTINED")).as(health).isEqualTo(movesReplicasAside);
    }

    /// Both histories write one record at offset 1, after the same leader changes.
    @Test
    @Tag("long")
    void recordsThatARestoredVoterAcceptsAloneDoNotMatchThoseOfTheLostMetadata()
            throws IOException {
        operator.configureStatically(1, 2);
        cluster.start(1, 2);
        createTopic("shared", 2);
        operator.runOn(1, "topic alter shared --config min.insync.replicas=1").succeeded();
        produce("shared", "before");
        cluster.stop(2);
        cluster.stop(1);
        var snapshot = copy(operator.dataDir(1));
        cluster.start(1);
        produce("shared", "first-history");
        cluster.start(2);
        operator.awaitHealthy();
        cluster.stop(2);
        operator.loseDisk(1);
        Files.move(snapshot, operator.dataDir(1));
        cluster.start(1);
        produce("shared", "second-history");

        cluster.startWithoutWaiting(2);

        assertThat(cluster.member(1).awaitHalt()).contains("metadata was rolled back");
        recoverAfterRollback();
        cluster.start(1);
        cluster.node(2).awaitReady();
        awaitHealth("RECORDS_QUARANTINED");
        await("one replica has quarantined its record and copied the other one")
                .until(
                        () ->
                                (storedRecords(1).contains("first-history")
                                        || storedRecords(2).contains("second-history")));
        cluster.stop(2);
        cluster.stop(1);
        assertThat(segmentBytes(1)).contains("second-history");
        assertThat(segmentBytes(2)).contains("first-history");
    }

    @Test
    @Tag("long")
    void restartOfTheOnlyVoterSkipsNoLeaderEpochsWhileItsObserversRun() {
        operator.configureStatically(1, 2);
        // The voter must continue because the observer calls, and not because its wait ends.
        operator.set(1, "broker.session.timeout.ms", "600000");
        cluster.start(1, 2);
        createTopic("shared", 2);

        cluster.member(1).restart();

        produce("shared", "after");
        assertThat(operator.runOn(1, "topic describe shared --output json").succeeded())
                .containsPattern("\"leaderEpoch\": ?\\d\\b");
    }

    @Test
    @Tag("long")
    void voterDoesNotOpenReplicasThatAreNewerThanItsMetadata() throws IOException {
        operator.configureStatically(1, 1);
        cluster.start(1);
        createTopic("shared", 1);
        cluster.stop(1);
        var metadata = operator.dataDir(1).resolve("metadata");
        var snapshot = copy(metadata);
        cluster.start(1);
        produce("shared", "after");
        cluster.stop(1);
        Files.move(metadata, operator.directory().resolve("lost"));
        Files.move(snapshot, metadata);

        // Every attempt adds to the metadata, which thus passes the directory's offset.
        for (int attempt = 0; attempt < 3; attempt++) {
            assertStartIsRefused();
        }
        recoverAfterRollback();
        cluster.start(1);

        awaitRecords("shared", "after");
    }

    @Test
    @Tag("long")
    void observerOfAnotherFormationKeepsItsRecordsAndIsReported() throws IOException {
        operator.configureStatically(1, 2);
        cluster.start(1, 2);
        createTopic("orders", 2);
        produce("orders", "orphaned");
        operator.awaitHealthy();

        operator.loseDisk(1);
        cluster.start(1);
        for (int i = 0; i < 30; i++) {
            cluster.createTopic("new-" + i, 1);
        }

        awaitProblem(2, "formed again");
        assertThat(awaitHealth("TIMELINE_MISMATCH")).contains("another formation");
        cluster.stop(2);
        cluster.startWithoutWaiting(2);
        awaitProblem(2, "formed again");

        cluster.stop(2);
        Files.delete(operator.dataDir(2).resolve("metadata-origin"));
        cluster.start(2);

        assertThat(awaitHealth("ORPHANED_PARTITIONS")).doesNotContain("TIMELINE_MISMATCH");
        assertThat(storedRecords(2)).contains("orphaned");
    }

    @Test
    void backupRefusesAClusterThatWasFormedAgain() throws IOException {
        operator.configureStatically(1, 1);
        cluster.start(1);
        createTopic("orders", 1);
        produce("orders", "saved");
        backUp().succeeded();

        operator.loseDisk(1);
        cluster.start(1);

        assertBackupIsRefused("formed again");
        operator.run("backup restore " + backup()).succeeded();
        awaitRecords("orders", "saved");
    }

    @Test
    @Tag("long")
    void backupContinuesAfterARestartButRefusesARollback() throws IOException {
        operator.configureStatically(1, 1);
        cluster.start(1);
        backUp().succeeded();
        cluster.stop(1);
        var snapshot = copy(operator.dataDir(1));
        cluster.start(1);
        createTopic("orders", 1);
        backUp().succeeded();

        operator.loseDisk(1);
        Files.move(snapshot, operator.dataDir(1));
        cluster.start(1);
        for (int i = 0; i < 5; i++) {
            createTopic("new-" + i, 1);
        }

        assertBackupIsRefused("was rolled back or recovered");
    }

    private void assertStartIsRefused() {
        assertThatThrownBy(() -> cluster.start(1))
                .hasMessageContaining("metadata was rolled back")
                .extracting(ServerExitCode::of)
                .isEqualTo(78);
    }

    /// Returns the bytes of a node's segments, including the quarantined ones.
    private String segmentBytes(int id) throws IOException {
        var bytes = new StringBuilder();
        for (var file :
                FileTrees.paths(operator.dataDir(id)).stream()
                        .filter(each -> each.toString().endsWith(".log"))
                        .toList()) {
            bytes.append(Files.readString(file, StandardCharsets.ISO_8859_1));
        }
        return bytes.toString();
    }

    private void assertBackupIsRefused(String cause) throws IOException {
        var manifest = Files.readAllBytes(backup().resolve("backup.manifest"));

        var result = backUp();

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains(cause, "another directory");
        assertThat(backup().resolve("backup.manifest")).hasBinaryContent(manifest);
    }

    private CliRunResult backUp() {
        return operator.run("backup create " + backup() + " --prune");
    }

    private Path backup() {
        return operator.directory().resolve("backup");
    }

    private void moveReplicasAside(int id) throws IOException {
        var aside = Files.createDirectory(operator.directory().resolve("aside"));
        try (var replicas = Files.newDirectoryStream(operator.dataDir(id), "*-*-*-*-*-[0-9]*")) {
            for (var replica : replicas) {
                Files.move(replica, aside.resolve(replica.getFileName()));
            }
        }
        assertThat(aside).isNotEmptyDirectory();
    }

    private void recoverAfterRollback() {
        CliRunResult.of("recover-quorum --after-rollback --execute --config " + operator.file(1))
                .succeeded();
    }

    private void createTopic(String name, int replicas) {
        operator.runOn(
                        1,
                        "topic create " + name + " --partitions 1 --replication-factor " + replicas)
                .succeeded();
    }

    private void produce(String topic, String value) {
        try (var client = WeirClient.connect(cluster.bootstrap());
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(ProducerRecord.of(topic, null, value.getBytes(StandardCharsets.UTF_8)))
                    .join();
        }
    }

    private void awaitRecords(String topic, String... expected) {
        var values = new ArrayList<String>();
        try (var client = WeirClient.connect(cluster.bootstrap());
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(new TopicPartition(topic, 0), StartPosition.EARLIEST);
            while (values.size() < expected.length) {
                var fetched = reader.poll(Duration.ofSeconds(30));
                assertThat(fetched).as("records after %s", values).isNotEmpty();
                fetched.forEach(
                        each ->
                                values.add(
                                        StandardCharsets.UTF_8
                                                .decode(each.record().value())
                                                .toString()));
            }
        }
        assertThat(values).containsExactly(expected);
    }

    private String storedRecords(int id) {
        return CliRunResult.of("log dump --records " + operator.dataDir(id)).succeeded();
    }

    private void awaitProblem(int id, String text) {
        await("node " + id + " reports that " + text)
                .untilAsserted(
                        () ->
                                assertThat(cluster.node(id).problems().current())
                                        .extracting(NodeProblem::message)
                                        .anyMatch(message -> message.contains(text)));
    }

    private String awaitHealth(String text) {
        return CliRunResult.await(
                () -> operator.runOn(1, "cluster health"), out -> out.contains(text));
    }

    /// Copies a directory like a volume snapshot of an idle node.
    private Path copy(Path from) throws IOException {
        var to = operator.directory().resolve("snapshot");
        for (var file : FileTrees.paths(from)) {
            try {
                Files.copy(file, to.resolve(from.relativize(file)));
            } catch (NoSuchFileException _) {
                // A running node renames its temporary files.
            }
        }
        return to;
    }
}
