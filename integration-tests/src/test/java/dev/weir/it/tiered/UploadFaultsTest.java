// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.tiered;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.weir.api.v1.AcknowledgeLossRequest;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.cli.CliRunResult;
import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.remote.format.HeartbeatObject;
import dev.weir.remote.store.ObjectStore;
import dev.weir.remote.store.S3FaultProxy;
import dev.weir.remote.store.S3FaultProxy.Action;
import dev.weir.remote.store.S3Server;
import dev.weir.remote.store.StoreLocation;
import dev.weir.remote.store.StoreOperation;
import dev.weir.remote.store.StoredObject;

import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource.Type;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Tests uploads, retention and the deletion of objects on real nodes, while the store fails.
@Tag("tiered-storage")
@Execution(ExecutionMode.CONCURRENT)
class UploadFaultsTest {

    private static final String TOPIC = "orders";
    private static final String BACKLOG = "weir_remote_upload_backlog_bytes";

    @TempDir private Path directory;

    /// An outage lasts longer than `retention.ms`: <https://github.com/apache/kafka/pull/21049>
    /// <https://github.com/amazon-mq/rabbitmq-stream-s3/issues/225>
    /// <https://github.com/apache/kafka/pull/21158>
    @Test
    void reportsAnOutageAndExpiresRecordsDuringIt() throws Exception {
        try (var proxy = new S3FaultProxy(S3Server.shared());
                var tiered = TieredCluster.onS3(directory, 1, proxy.endpoint())) {
            tiered.createTopic(TOPIC, 1);
            upload(tiered, "a");
            proxy.setRule(_ -> Action.DENY);
            tiered.produce(TOPIC, List.of("b"));
            // After a restart, nothing but the uploader opens the log.
            tiered.cluster.member(1).restart();
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_UPLOAD_STUCK))
                    .contains("orders-0", "AccessDenied", "wait for upload", "the disk")
                    .doesNotContain(S3Server.SECRET_KEY);
            assertThat(metric(tiered, 1, BACKLOG)).isPositive();
            assertThat(tiered.offset(TOPIC, 0, OffsetSpec.earliestLocal())).isEqualTo(1);

            configureTopic(tiered, "retention.ms", "1");
            tiered.awaitOnlyRemote(TOPIC, 0, 2);
            configureTopic(tiered, "retention.ms", "-1");
            proxy.heal();
            upload(tiered, "c");
            assertThat(tiered.readGrpc(TOPIC, 1)).containsExactly("c");
            await("no findings").until(() -> tiered.cluster.node(1).problems().current().isEmpty());
        }
    }

    /// Ten records are followed by silence: <https://github.com/apache/kafka/pull/14766>
    @Test
    void silentPartitionIsUploadedRemovedAndExpired() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            tiered.configure(Map.of("remote.log.upload.interval.ms", "3600000"));
            tiered.configure(Map.of("remote.log.delete.delay.ms", "1000"));
            tiered.createTopic(TOPIC, 1);
            tiered.produce(TOPIC, Collections.nCopies(10, "a"));
            tiered.awaitOnlyRemote(TOPIC, 0, 10);
            assertThat(tiered.readKafka(TOPIC, 10)).hasSize(10);
            configureTopic(tiered, "retention.ms", "8000");
            var store = new StoreLocation.Directory(directory.resolve("bucket")).open();
            await("an empty bucket").until(() -> keys(store, "").isEmpty());
            assertThat(tiered.offset(TOPIC, 0, OffsetSpec.earliest())).isEqualTo(10);
        }
    }

    /// A topic is deleted and created again during an upload:
    /// <https://github.com/apache/pulsar/issues/9962>
    /// <https://github.com/amazon-mq/rabbitmq-stream-s3/issues/196>
    @Test
    void topicIsDeletedAndCreatedAgainDuringAnUpload() throws Exception {
        var location = S3Server.shared().newLocation();
        try (var proxy = new S3FaultProxy(S3Server.shared());
                var tiered = TieredCluster.onS3(directory, 1, proxy.endpoint());
                var store = location.open()) {
            tiered.configure(Map.of("remote.storage.url", location.url()));
            tiered.createTopic(TOPIC, 1);
            upload(tiered, "old");
            var oldTopicId = keys(store, "/data/").getFirst().split("/", -1)[1];
            holdUpload(tiered, proxy, "late");
            tiered.cluster.deleteTopic(TOPIC);
            tiered.createTopic(TOPIC, 1);
            upload(tiered, "new");
            proxy.heal();
            await("the late objects")
                    .until(
                            () ->
                                    keys(store, oldTopicId + "/0/manifest/0000000000000000002")
                                                    .size()
                                            == 1);

            proxy.setRule(StoreOperation.DELETE, Action.DENY);
            tiered.configure(Map.of("remote.log.delete.delay.ms", "0"));
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_CLEANUP_STUCK))
                    .contains(TOPIC, "cannot delete");
            proxy.heal();
            await("an empty prefix").until(() -> keys(store, oldTopicId).isEmpty());
            assertThat(tiered.readKafka(TOPIC, 1)).containsExactly("new");

            tiered.cluster.deleteTopic(TOPIC);
            await("an empty bucket").until(() -> keys(store, "").isEmpty());
        }
    }

    /// A former leader keeps reporting remote sizes: <https://github.com/apache/kafka/pull/23508>
    @Test
    void leaderIsReplacedDuringAnUpload() throws Exception {
        var location = S3Server.shared().newLocation();
        try (var proxy = new S3FaultProxy(S3Server.shared());
                var tiered = TieredCluster.onS3(directory, 3, proxy.endpoint());
                var store = location.open()) {
            tiered.configure(Map.of("remote.storage.url", location.url()));
            tiered.configure(Map.of("remote.log.delete.delay.ms", "0"));
            tiered.createTopic(TOPIC, 1);
            upload(tiered, "a");
            holdUpload(tiered, proxy, "b");
            int deposed = leader(tiered);
            await("a backlog").until(() -> metric(tiered, deposed, BACKLOG) > 0);
            var others = tiered.cluster.runningIds().stream().filter(id -> id != deposed).toList();
            tiered.kafka
                    .alterPartitionReassignments(
                            Map.of(
                                    new TopicPartition(TOPIC, 0),
                                    Optional.of(new NewPartitionReassignment(others))))
                    .all()
                    .get();
            tiered.awaitOnlyRemote(TOPIC, 0, 2);
            double writtenBytes = metric(tiered, deposed, "weir_remote_uploaded_bytes_total");
            proxy.heal();
            await("the late object")
                    .until(
                            () ->
                                    metric(tiered, deposed, "weir_remote_uploaded_bytes_total")
                                            > writtenBytes);

            await("two data objects and one manifest").until(() -> keys(store, "").size() == 3);
            assertThat(tiered.readKafka(TOPIC, 2)).containsExactly("a", "b");
            assertThat(metric(tiered, deposed, BACKLOG)).isZero();
            assertThat(metric(tiered, deposed, "weir_remote_log_bytes")).isZero();
        }
    }

    @Test
    void rateLimitHoldsUploadsButNotTheSearchForMissingObjects() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            tiered.configure(Map.of("remote.log.manager.copy.max.bytes.per.second", "1"));
            tiered.createTopic(TOPIC, 1);
            upload(tiered, "a".repeat(10_000));
            var store = new StoreLocation.Directory(directory.resolve("bucket")).open();
            keys(store, "/data/").forEach(store::delete);
            tiered.produce(TOPIC, List.of("b"));
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_RECORDS_LOST))
                    .contains("orders-0", "offsets 0 to 0");
            assertThat(keys(store, "/data/")).isEmpty();
            tiered.configure(Map.of("remote.log.manager.copy.max.bytes.per.second", "1000000"));
            tiered.awaitOnlyRemote(TOPIC, 0, 2);
        }
    }

    @Test
    void newLeaderKeepsTheRecordsOfObjectsThatItsPredecessorFoundMissing() throws Exception {
        var location = S3Server.shared().newLocation();
        try (var proxy = new S3FaultProxy(S3Server.shared());
                var tiered = TieredCluster.onS3(directory, 3, proxy.endpoint());
                var store = location.open()) {
            tiered.configure(Map.of("remote.storage.url", location.url()));
            tiered.createTopic(TOPIC, 1);
            configureTopic(tiered, "local.retention.ms", "3600000");
            tiered.produce(TOPIC, List.of("a"));
            await("an upload").until(() -> tiered.offset(TOPIC, 0, OffsetSpec.latestTiered()) == 0);
            int oldLeader = leader(tiered);
            proxy.setRule(StoreOperation.PUT, Action.DENY);
            keys(store, "/data/").forEach(store::delete);
            // The failed upload makes the leader search for missing objects.
            tiered.produce(TOPIC, List.of("b"));
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_RECORDS_LOST))
                    .contains("offsets 0 to 0", "local retention is suspended for orders-0");

            proxy.setRule(_ -> Action.DENY);
            tiered.cluster.stop(oldLeader);
            configureTopic(tiered, "local.retention.ms", "1");
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_UPLOAD_STUCK))
                    .contains("local retention is suspended for orders-0");
            assertThat(tiered.offset(TOPIC, 0, OffsetSpec.earliestLocal())).isZero();

            proxy.heal();
            tiered.awaitOnlyRemote(TOPIC, 0, 2);
            assertThat(tiered.readKafka(TOPIC, 2)).containsExactly("a", "b");
        }
    }

    @Test
    void failedReadMakesTheLeaderRepairTheObjectsOfItsLocalRecords() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            tiered.configure(Map.of("remote.log.delete.delay.ms", "0"));
            tiered.createTopic(TOPIC, 1);
            upload(tiered, "a");
            configureTopic(tiered, "local.retention.ms", "3600000");
            tiered.produce(TOPIC, List.of("b"));
            var store = new StoreLocation.Directory(directory.resolve("bucket")).open();
            await("two data objects and one manifest")
                    .until(
                            () ->
                                    keys(store, "").size() == 3
                                            && tiered.offset(TOPIC, 0, OffsetSpec.latestTiered())
                                                    == 1);
            var objects = keys(store, "/data/");
            objects.forEach(store::delete);

            assertThatThrownBy(() -> tiered.readGrpc(TOPIC, 1)).hasMessageContaining("missing");

            // The next scheduled search is about 40 s after the first.
            await("the repair")
                    .atMost(Duration.ofSeconds(20))
                    .until(() -> keys(store, "/data/").contains(objects.getLast()));
        }
    }

    @Test
    void uncleanLocalRetentionIgnoresAnOutageButNotAConflict() throws Exception {
        var location = S3Server.shared().newLocation();
        try (var proxy = new S3FaultProxy(S3Server.shared());
                var tiered = TieredCluster.onS3(directory, 1, proxy.endpoint());
                var store = location.open()) {
            tiered.configure(Map.of("remote.storage.url", location.url()));
            tiered.createTopic(TOPIC, 1);
            configureTopic(tiered, "local.retention.ms", "3600000");
            configureTopic(tiered, "unclean.local.retention.enable", "true");
            tiered.produce(TOPIC, List.of("a"));
            await("an upload").until(() -> tiered.offset(TOPIC, 0, OffsetSpec.latestTiered()) == 0);

            tiered.cluster
                    .member(1)
                    .restart(() -> keys(store, "/manifest/").forEach(store::delete));
            configureTopic(tiered, "local.retention.ms", "1");
            awaitProblem(tiered, HealthCode.REMOTE_LOG_CONFLICT);
            await("the records stay beyond the delay of the setting")
                    .during(Duration.ofSeconds(30))
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> tiered.offset(TOPIC, 0, OffsetSpec.earliestLocal()) == 0);

            tiered.cluster.member(1).restart(() -> proxy.setRule(_ -> Action.DENY));
            await("the records have left the disk")
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> tiered.offset(TOPIC, 0, OffsetSpec.earliestLocal()) == 1);
        }
    }

    /// Objects are deleted from the bucket, and are not uploaded again although the source has
    /// their content: <https://github.com/kopia/kopia/issues/3492>
    @Test
    void missingObjectsAreUploadedAgainWithTheirAbortedTransactions() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            tiered.createTopic(TOPIC, 1);
            configureTopic(tiered, "local.retention.ms", "3600000");
            try (var producer = tiered.producer(Map.of("transactional.id", "writer"))) {
                producer.initTransactions();
                producer.beginTransaction();
                for (int i = 0; i < 6; i++) {
                    producer.send(new ProducerRecord<>(TOPIC, "x".repeat(400_000))).get();
                }
                producer.abortTransaction();
            }
            tiered.produce(TOPIC, List.of("a"));
            await("an upload").until(() -> tiered.offset(TOPIC, 0, OffsetSpec.latestTiered()) == 7);
            var store = new StoreLocation.Directory(directory.resolve("bucket")).open();
            var uploaded = keys(store, "/data/");

            tiered.cluster.member(1).restart(() -> uploaded.forEach(store::delete));

            await("the repair").until(() -> keys(store, "/data/").equals(uploaded));
            configureTopic(tiered, "local.retention.ms", "1");
            tiered.awaitOnlyRemote(TOPIC, 0, 8);
            assertThat(tiered.readKafka(TOPIC, 1)).containsExactly("a");
        }
    }

    @Test
    void nodeFromAnOldSnapshotChangesNothingUntilTheOperatorDecides() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            var node = tiered.cluster.member(1);
            var data = node.config().dataDir();
            tiered.createTopic(TOPIC, 1);
            upload(tiered, "a");
            node.restart(() -> copy(data, directory.resolve("snapshot")));
            upload(tiered, "b");
            upload(tiered, "c");
            node.restart(
                    () -> {
                        assertThat(data.toFile().renameTo(directory.resolve("lost").toFile()))
                                .isTrue();
                        copy(directory.resolve("snapshot"), data);
                    });
            var store = new StoreLocation.Directory(directory.resolve("bucket")).open();
            var before = keys(store, "");
            tiered.produce(TOPIC, List.of("other"));
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_LOG_CONFLICT))
                    .contains("orders-0", "newer manifest");
            assertThat(keys(store, "")).isEqualTo(before);

            var topicId = before.getFirst().split("/", -1)[1];
            CliRunResult.of(
                            "backup restore file://%s --topic orders@%.8s --as orders-bucket --bootstrap %s"
                                    .formatted(
                                            directory.resolve("bucket"),
                                            topicId,
                                            tiered.cluster.bootstrap()))
                    .succeeded();
            var manifests = topicId + "/0/manifest/";
            keys(store, manifests).forEach(store::delete);
            tiered.client
                    .admin()
                    .deleteRecords(
                            Map.of(
                                    new dev.weir.client.TopicPartition(TOPIC, 0),
                                    StartPosition.at(1)));
            await("an upload").until(() -> !keys(store, manifests).isEmpty());
            await("no findings").until(() -> node.node().problems().current().isEmpty());
            assertThat(tiered.readGrpc(TOPIC, 1)).containsExactly("other");
            assertThat(tiered.readKafka("orders-bucket", 3)).containsExactly("a", "b", "c");
        }
    }

    @Test
    void originalReadsAllRecordsAfterACopyOfItsDisksHasDeletedThem() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            var node = tiered.cluster.member(1);
            var data = node.config().dataDir();
            var store = new StoreLocation.Directory(directory.resolve("bucket")).open();
            tiered.createTopic(TOPIC, 1);
            upload(tiered, "a");
            upload(tiered, "b");
            var objects = keys(store, "/data/");
            node.restart(() -> copy(data, directory.resolve("original")));

            tiered.client
                    .admin()
                    .deleteRecords(
                            Map.of(
                                    new dev.weir.client.TopicPartition(TOPIC, 0),
                                    StartPosition.at(2)));
            await("the copy's collection")
                    .until(
                            () ->
                                    !keys(store, "/checkpoint/0000000000000000003").isEmpty()
                                            || !keys(store, "/data/").equals(objects));
            node.restart(
                    () -> {
                        assertThat(data.toFile().renameTo(directory.resolve("copy").toFile()))
                                .isTrue();
                        copy(directory.resolve("original"), data);
                    });

            assertThat(keys(store, "/data/")).isEqualTo(objects);
            assertThat(tiered.readKafka(TOPIC, 2)).containsExactly("a", "b");
        }
    }

    @Test
    void recordsStayOnTheDiskIfAQuorumRecoveryHasLostTheDeletionOfTheirObjects() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            var node = tiered.cluster.member(1);
            var metadata = node.config().metadataDir();
            var store = new StoreLocation.Directory(directory.resolve("bucket")).open();
            tiered.configure(Map.of("remote.log.delete.delay.ms", "0"));
            tiered.createTopic(TOPIC, 1);
            configureTopic(tiered, "local.retention.ms", "3600000");
            tiered.produce(TOPIC, List.of("a"));
            await("an upload").until(() -> tiered.offset(TOPIC, 0, OffsetSpec.latestTiered()) == 0);
            node.restart(() -> copy(metadata, directory.resolve("snapshot")));
            configureTopic(tiered, "remote.log.delete.on.disable", "true");
            configureTopic(tiered, "remote.storage.enable", "false");
            await("the purge").until(() -> keys(store, "/0/").isEmpty());
            node.restart(() -> recoverFromSnapshot(metadata, node.config().dataDir()));

            configureTopic(tiered, "local.retention.ms", "1");
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_LOG_CONFLICT)).contains("missing");
            // An untiered topic shows when the retention check has run.
            tiered.client
                    .admin()
                    .createTopic(new NewTopic("other", 1, 1, Map.of("retention.ms", "1")));
            tiered.produce("other", List.of("x"));
            tiered.awaitOnlyRemote("other", 0, 1);

            assertThat(tiered.offset(TOPIC, 0, OffsetSpec.earliestLocal())).isZero();
            try (var consumer = tiered.consumer(List.of(new TopicPartition(TOPIC, 0)), Map.of())) {
                assertThat(TieredCluster.poll(consumer, 1)).containsExactly("a");
            }
        }
    }

    @Test
    void quorumRecoveryLosesNoUploadAndResetsNoConsumer() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            var node = tiered.cluster.member(1);
            var metadata = node.config().metadataDir();
            var bucket = directory.resolve("bucket").toFile();
            var hidden = directory.resolve("hidden").toFile();
            tiered.createTopic(TOPIC, 1);
            node.restart(() -> copy(metadata, directory.resolve("snapshot")));
            upload(tiered, "a");
            upload(tiered, "b");
            node.restart(
                    () -> {
                        recoverFromSnapshot(metadata, node.config().dataDir());
                        assertThat(bucket.renameTo(hidden)).isTrue();
                    });
            acknowledgeRecovery(tiered);

            tiered.produce(TOPIC, List.of("c"));
            try (var consumer = tiered.consumer(List.of(new TopicPartition(TOPIC, 0)), Map.of())) {
                assertThat(consumer.poll(Duration.ofSeconds(3))).isEmpty();
                assertThat(hidden.renameTo(bucket)).isTrue();
                assertThat(TieredCluster.poll(consumer, 3)).containsExactly("a", "b", "c");
            }
            tiered.awaitOnlyRemote(TOPIC, 0, 3);
        }
    }

    /// The short retention stands for one that the lost metadata had raised.
    @Test
    void consumersWaitIfAnUnverifiedRemoteLogExpiresDuringAnOutage() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            var node = tiered.cluster.member(1);
            var metadata = node.config().metadataDir();
            var bucket = directory.resolve("bucket").toFile();
            var hidden = directory.resolve("hidden").toFile();
            tiered.createTopic(TOPIC, 1);
            upload(tiered, "a");
            configureTopic(tiered, "local.retention.ms", "3600000");
            node.restart(() -> copy(metadata, directory.resolve("snapshot")));
            for (var value : List.of("b", "c")) {
                tiered.produce(TOPIC, List.of(value));
                long last = tiered.offset(TOPIC, 0, OffsetSpec.latest()) - 1;
                await("an upload")
                        .until(() -> tiered.offset(TOPIC, 0, OffsetSpec.latestTiered()) == last);
            }
            node.restart(
                    () -> {
                        recoverFromSnapshot(metadata, node.config().dataDir());
                        assertThat(bucket.renameTo(hidden)).isTrue();
                    });
            acknowledgeRecovery(tiered);

            configureTopic(tiered, "local.retention.ms", "1");
            configureTopic(tiered, "retention.ms", "1");
            tiered.awaitOnlyRemote(TOPIC, 0, 3);
            configureTopic(tiered, "retention.ms", "-1");

            try (var consumer = tiered.consumer(List.of(new TopicPartition(TOPIC, 0)), Map.of())) {
                assertThat(consumer.poll(Duration.ofSeconds(3))).isEmpty();
                assertThat(hidden.renameTo(bucket)).isTrue();
                assertThat(TieredCluster.poll(consumer, 3)).containsExactly("a", "b", "c");
            }
        }
    }

    @Test
    void consumersWaitWhileAQuorumRecoveryHasLostTheStoreAndTheTopicsTiering() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            var node = tiered.cluster.member(1);
            var metadata = node.config().metadataDir();
            var topic = new ConfigResource.Topic(TOPIC);
            var location = Map.of("remote.storage.url", "file://" + directory.resolve("bucket"));
            tiered.cluster.createTopic(TOPIC, 1, Map.of());
            tiered.configure(Map.of("remote.storage.url", ""));
            node.restart(() -> copy(metadata, directory.resolve("snapshot")));
            tiered.configure(location);
            tiered.client.admin().alterConfigs(topic, TieredCluster.TIERED, List.of());
            upload(tiered, "a");
            upload(tiered, "b");
            node.restart(() -> recoverFromSnapshot(metadata, node.config().dataDir()));

            tiered.produce(TOPIC, List.of("c"));
            var partitions = List.of(new TopicPartition(TOPIC, 0));
            try (var atZero = tiered.consumer(partitions, Map.of());
                    var atEarliest = tiered.consumer(partitions, Map.of());
                    var atLocalStart = tiered.consumer(partitions, Map.of());
                    var reader = tiered.client.reader(ReaderConfig.DEFAULT)) {
                atEarliest.seekToBeginning(partitions);
                atLocalStart.seek(partitions.getFirst(), 2);
                reader.assign(TOPIC, StartPosition.EARLIEST);
                assertThat(TieredCluster.poll(atLocalStart, 1)).containsExactly("c");
                assertThat(atZero.poll(Duration.ofSeconds(2))).isEmpty();
                assertThat(atEarliest.poll(Duration.ofSeconds(2))).isEmpty();
                assertThat(reader.poll(Duration.ofSeconds(2))).isEmpty();

                tiered.configure(location);
                tiered.client.admin().alterConfigs(topic, TieredCluster.TIERED, List.of());
                acknowledgeRecovery(tiered);
                assertThat(TieredCluster.poll(atZero, 3)).containsExactly("a", "b", "c");
                assertThat(TieredCluster.poll(atEarliest, 3)).containsExactly("a", "b", "c");
                assertThat(TieredCluster.poll(reader, 3)).containsExactly("a", "b", "c");
            }
        }
    }

    @Test
    void noObjectIsDeletedUntilAQuorumRecoveryIsAcknowledged() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            var node = tiered.cluster.member(1);
            var metadata = node.config().metadataDir();
            var store = new StoreLocation.Directory(directory.resolve("bucket")).open();
            tiered.createTopic("deleted", 1);
            tiered.createTopic(TOPIC, 1);
            tiered.produce("deleted", List.of("x"));
            upload(tiered, "a");
            tiered.awaitOnlyRemote("deleted", 0, 1);
            node.restart(
                    () -> {
                        copy(metadata, directory.resolve("snapshot"));
                        recoverFromSnapshot(metadata, node.config().dataDir());
                    });
            var before = keys(store, "");

            tiered.configure(Map.of("remote.log.delete.delay.ms", "0"));
            tiered.cluster.deleteTopic("deleted");
            // The upload replaces a manifest, and its local retention follows a collection.
            upload(tiered, "b");
            await("all objects stay")
                    .during(Duration.ofSeconds(7))
                    .until(() -> keys(store, "").containsAll(before));

            acknowledgeRecovery(tiered);
            await("two data objects and one manifest").until(() -> keys(store, "/0/").size() == 3);
            assertThat(tiered.readKafka(TOPIC, 2)).containsExactly("a", "b");
        }
    }

    @Test
    void heartbeatOfAnotherClusterStopsExpiryAndPurges() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            tiered.createTopic(TOPIC, 1);
            upload(tiered, "a");
            var store = new StoreLocation.Directory(directory.resolve("bucket")).open();
            var formationId = UUID.fromString(store.listDirectories("").getFirst());
            store.put(
                    HeartbeatObject.key(formationId),
                    new HeartbeatObject(
                                    new TimelinePosition(formationId, UUID.randomUUID(), 1),
                                    System.currentTimeMillis())
                            .encode());
            var before = keys(store, "");
            tiered.cluster.member(1).restart();

            configureTopic(tiered, "retention.ms", "1");
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_LOG_CONFLICT)).contains("heartbeat/");
            tiered.configure(Map.of("remote.log.delete.delay.ms", "0"));
            tiered.cluster.deleteTopic(TOPIC);
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_CLEANUP_STUCK))
                    .contains("heartbeat/");
            assertThat(keys(store, ""))
                    .filteredOn(key -> !key.equals(HeartbeatObject.conflictKey(formationId)))
                    .isEqualTo(before);
        }
    }

    @Test
    void conflictMarkerStopsDeletionsButNotUploads() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            tiered.createTopic(TOPIC, 1);
            upload(tiered, "a");
            var store = new StoreLocation.Directory(directory.resolve("bucket")).open();
            var formationId = UUID.fromString(store.listDirectories("").getFirst());
            var marker = HeartbeatObject.conflictKey(formationId);
            store.put(
                    marker,
                    new HeartbeatObject(new TimelinePosition(formationId, UUID.randomUUID(), 1), 0)
                            .encode());
            var before = keys(store, "");
            tiered.cluster.member(1).restart();

            upload(tiered, "b");
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_CLEANUP_STUCK))
                    .contains("orders-0", marker);
            tiered.configure(Map.of("remote.log.delete.delay.ms", "0"));
            tiered.cluster.deleteTopic(TOPIC);
            await("a refused purge")
                    .until(
                            () ->
                                    awaitProblem(tiered, HealthCode.REMOTE_CLEANUP_STUCK)
                                            .contains("formerly tiered"));
            assertThat(keys(store, "")).containsAll(before);
        }
    }

    @Test
    void corruptBatchIsReportedBeforeItIsSkipped() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            tierCorruptLog(tiered, 1);
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_UPLOAD_STUCK))
                    .contains("offset 1 is corrupt");
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_RECORDS_LOST))
                    .contains("offsets 1 to 1");
            tiered.awaitOnlyRemote(TOPIC, 0, 3);
            var partition = new TopicPartition(TOPIC, 0);
            try (var consumer = tiered.consumer(List.of(partition), Map.of())) {
                consumer.seek(partition, 2);
                assertThat(TieredCluster.poll(consumer, 1)).containsExactly("c");
            }
        }
    }

    @Test
    void corruptBatchIsNotSkippedWhileAReplicaIsDown() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 3)) {
            tierCorruptLog(tiered, 1, 2);
            assertThat(awaitProblem(tiered, HealthCode.REMOTE_UPLOAD_STUCK))
                    .contains("offset 1 is corrupt", "not in sync");
        }
    }

    @Test
    void uploadsFullObjectsOfBatchesThatExceedAChunk() throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1);
                var producer = tiered.producer(Map.of("max.request.size", 4_000_000))) {
            tiered.cluster.createTopic(TOPIC, 1, Map.of("max.message.bytes", "4000000"));
            var value = "x".repeat(3_000_000);
            for (int i = 0; i < 15; i++) {
                producer.send(new ProducerRecord<>(TOPIC, value)).get();
            }
            tiered.client
                    .admin()
                    .alterConfigs(new ConfigResource.Topic(TOPIC), TieredCluster.TIERED, List.of());
            tiered.awaitOnlyRemote(TOPIC, 0, 15);
            assertThat(tiered.readKafka(TOPIC, 15).stream().filter(value::equals).count())
                    .isEqualTo(15);
        }
    }

    /// Writes three records, corrupts the second on all nodes, starts some of them, and enables
    /// tiering.
    private void tierCorruptLog(TieredCluster tiered, int... runningNodes) throws Exception {
        tiered.client
                .admin()
                .createTopic(new NewTopic(TOPIC, 1, tiered.cluster.runningIds().size(), Map.of()));
        for (var value : List.of("a", "to be corrupted", "c")) {
            tiered.produce(TOPIC, List.of(value));
        }
        tiered.cluster.stopAll();
        try (var files = Files.walk(directory)) {
            for (var file : files.filter(each -> each.toString().endsWith(".log")).toList()) {
                Files.writeString(
                        file,
                        Files.readString(file, ISO_8859_1)
                                .replace("to be corrupted", "to be CORRUPTED"),
                        ISO_8859_1);
            }
        }
        tiered.cluster.start(runningNodes);
        tiered.client
                .admin()
                .alterConfigs(new ConfigResource.Topic(TOPIC), TieredCluster.TIERED, List.of());
    }

    /// Rolls back the metadata of a stopped node, and recovers the quorum.
    private void recoverFromSnapshot(Path metadata, Path data) {
        var file = directory.resolve("weir.properties");
        try {
            Files.write(file, List.of("node.id=1", "data.dir=" + data));
            Files.move(metadata, directory.resolve("lost"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        copy(directory.resolve("snapshot"), metadata);
        CliRunResult.of("recover-quorum --after-rollback --execute --config " + file).succeeded();
    }

    private static void acknowledgeRecovery(TieredCluster tiered) {
        tiered.client
                .admin()
                .acknowledgeLoss(AcknowledgeLossRequest.newBuilder().setRecoveryEpoch(1).build());
    }

    private static int leader(TieredCluster tiered) throws Exception {
        var topic = tiered.kafka.describeTopics(List.of(TOPIC)).allTopicNames().get().get(TOPIC);
        return topic.partitions().getFirst().leader().id();
    }

    private static void upload(TieredCluster tiered, String value) throws Exception {
        tiered.produce(TOPIC, List.of(value));
        tiered.awaitOnlyRemote(TOPIC, 0, tiered.offset(TOPIC, 0, OffsetSpec.latest()));
    }

    /// Writes a record, and holds the first request that uploads it. All other requests succeed.
    private static void holdUpload(TieredCluster tiered, S3FaultProxy proxy, String value)
            throws Exception {
        var held = new CompletableFuture<String>();
        proxy.setRule(
                request ->
                        request.operation() == StoreOperation.PUT
                                        && (held.complete(request.target())
                                                || held.join().equals(request.target()))
                                ? Action.HOLD
                                : Action.FORWARD);
        tiered.produce(TOPIC, List.of(value));
        await("an upload").until(held::isDone);
    }

    private static void configureTopic(TieredCluster tiered, String key, String value)
            throws Exception {
        var topic = new org.apache.kafka.common.config.ConfigResource(Type.TOPIC, TOPIC);
        tiered.kafka
                .incrementalAlterConfigs(
                        Map.of(
                                topic,
                                List.of(
                                        new AlterConfigOp(
                                                new ConfigEntry(key, value),
                                                AlterConfigOp.OpType.SET))))
                .all()
                .get();
    }

    private static String awaitProblem(TieredCluster tiered, HealthCode code) {
        return await(code.name())
                .atMost(Duration.ofMinutes(3))
                .until(
                        () ->
                                tiered.cluster.runningIds().stream()
                                        .flatMap(
                                                id ->
                                                        tiered
                                                                .cluster
                                                                .node(id)
                                                                .problems()
                                                                .current()
                                                                .stream())
                                        .filter(each -> each.code() == code)
                                        .findFirst(),
                        Optional::isPresent)
                .orElseThrow()
                .message();
    }

    private static double metric(TieredCluster tiered, int node, String name) {
        return tiered.cluster
                .node(node)
                .scrapeMetrics()
                .lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(name.length())))
                .findFirst()
                .orElseThrow();
    }

    private static List<String> keys(ObjectStore store, String part) {
        return store.list("", Optional.empty()).objects().stream()
                .map(StoredObject::key)
                .filter(key -> key.contains(part))
                .sorted()
                .toList();
    }

    private static void copy(Path source, Path target) {
        try (var files = Files.walk(source)) {
            for (var file : files.toList()) {
                Files.copy(file, target.resolve(source.relativize(file)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
