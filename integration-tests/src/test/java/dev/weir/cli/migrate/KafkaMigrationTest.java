// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.address.HostPort;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.copy.CopiedBatches;
import dev.weir.cli.copy.ShareGroupOffsets;
import dev.weir.client.AdminResults;
import dev.weir.client.AlterMode;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicChange;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

import javax.management.ObjectName;

/// Tests [KafkaMigration] between two Weir nodes. The source node stands in for a Kafka cluster and
/// is read over the Kafka protocol.
@Timeout(60)
@Tag("commands")
class KafkaMigrationTest {

    @TempDir private static Path sourceDirectory;
    @TempDir private static Path targetDirectory;

    private static TestNode sourceNode;
    private static TestNode targetNode;
    private static WeirClient sourceClient;
    private static WeirClient targetClient;

    @BeforeAll
    static void start() {
        sourceNode = TestCluster.singleNode(sourceDirectory);
        targetNode = TestCluster.singleNode(targetDirectory);
        sourceClient = WeirClient.connect(address(sourceNode));
        targetClient = WeirClient.connect(address(targetNode));
    }

    @AfterAll
    static void stop() {
        sourceClient.close();
        targetClient.close();
        sourceNode.close();
        targetNode.close();
    }

    private static String address(TestNode node) {
        return "127.0.0.1:" + node.node().port();
    }

    private static KafkaMigration migration() {
        return new KafkaMigration(sourceConfig(), targetClient);
    }

    private static SourceClientConfig sourceConfig() {
        return SourceClientConfig.read(List.of(HostPort.parse(address(sourceNode))), null);
    }

    private static void produce(String topic, String codec, int from, int to) {
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers", address(sourceNode), "compression.type", codec);
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            for (int i = from; i < to; i++) {
                var record =
                        new org.apache.kafka.clients.producer.ProducerRecord<>(
                                topic, i % 2, (long) i, "k" + i, "value " + i);
                record.headers().add("number", new byte[] {(byte) i});
                producer.send(record);
            }
        }
    }

    @Test
    void preservesOffsetsGroupPositionsAndTopicConfigs() {
        sourceClient
                .admin()
                .createTopic(new NewTopic("moved", 2, 1, Map.of("retention.ms", "-1")), false);
        var first = new TopicPartition("moved", 0);
        produce("moved", "none", 0, 200);
        sourceClient.admin().deleteRecords(Map.of(first, StartPosition.at(30)));
        sourceClient.admin().alterGroupOffsets("readers", Map.of(first, 60L));
        var second = new TopicPartition("moved", 1);
        var workers = new ConfigResource.Group("workers");
        sourceClient.admin().shareGroups().resetShareOffsets("workers", Map.of(second, 40L));
        sourceClient
                .admin()
                .alterConfigs(workers, Map.of("share.delivery.count.limit", "9"), List.of());
        var shareOffsets = new ShareGroupOffsets(targetClient.admin());

        try (var migration = migration()) {
            var plan = migration.plan("moved"::equals);
            assertThat(plan)
                    .singleElement()
                    .satisfies(
                            topic -> {
                                assertThat(topic.records()).isEqualTo(170);
                                assertThat(topic.settings()).containsEntry("retention.ms", "-1");
                                assertThat(topic.isNew()).isTrue();
                            });
            migration.start(plan);
            produce("moved", "lz4", 200, 300);
            awaitQuiet(migration);
        }
        // A restarted migration resumes where the previous one stopped.
        produce("moved", "gzip", 300, 400);
        try (var migration = migration()) {
            migration.start(migration.plan("moved"::equals));
            awaitQuiet(migration);
            migration.stop();

            assertThat(migration.copyGroups().groups()).isEqualTo(2);
            // The share group had not started in the first partition.
            assertThat(shareOffsets.started("workers")).isEqualTo(Map.of(first, 30L, second, 40L));
            assertThat(targetClient.admin().describeConfigs(workers).getConfigsList())
                    .extracting(each -> each.getName() + "=" + each.getValue())
                    .contains("share.delivery.count.limit=9");
            assertThat(migration.verify()).isEqualTo(new PartitionVerifier.Result(370, 0, 0));
            // A group that has consumed further in the target keeps its offset.
            targetClient.admin().alterGroupOffsets("readers", Map.of(first, 70L));
            targetClient.admin().shareGroups().resetShareOffsets("workers", Map.of(second, 50L));
            assertThat(migration.copyGroups().warnings())
                    .satisfiesExactly(
                            each -> assertThat(each).contains("readers is ahead of the source"),
                            each -> assertThat(each).contains("workers is ahead of the source"));
            assertThat(shareOffsets.started("workers")).containsEntry(second, 50L);
        }
        try (var reader = targetClient.reader(ReaderConfig.DEFAULT)) {
            assertThat(reader.offsetFor(first, StartPosition.EARLIEST)).isEqualTo(30);
            assertThat(reader.offsetFor(first, StartPosition.LATEST)).isEqualTo(200);
        }
        assertThat(targetClient.admin().describeGroup("readers").getPartitionsList())
                .singleElement()
                .satisfies(each -> assertThat(AdminResults.committedOffset(each)).hasValue(70));
    }

    @Test
    void picksUpTopicsAndPartitionsAddedDuringMigration() {
        sourceClient.admin().createTopic(new NewTopic("grown", 1, 1, Map.of()), false);
        try (var migration = migration()) {
            migration.start(migration.plan(name -> name.startsWith("grown")));

            sourceClient
                    .admin()
                    .alterTopic("grown", new TopicChange(2, Map.of(), List.of()), false);
            sourceClient.admin().createTopic(new NewTopic("grown-later", 2, 1, Map.of()), false);
            produce("grown", "none", 0, 10);
            var added = migration.copyNewTopics(name -> name.startsWith("grown"));

            assertThat(added.orElseThrow())
                    .extracting(TopicMigrationPlan::name)
                    .containsExactly("grown", "grown-later");
            assertThat(migration.copyNewTopics(name -> name.startsWith("grown")).orElseThrow())
                    .isEmpty();
            awaitQuiet(migration);
            migration.stop();
            assertThat(migration.verify().equal()).isEqualTo(10);
        }
    }

    @Test
    void appliesSourceBrokerRetentionToTargetTopic() {
        sourceClient
                .admin()
                .alterConfigs(
                        new ConfigResource.Cluster(),
                        Map.of("retention.ms", "-1", "retention.bytes", "-1"),
                        List.of());
        try (var migration = migration()) {
            sourceClient.admin().createTopic(new NewTopic("inherits", 1, 1, Map.of()), false);

            var plan = migration.plan("inherits"::equals);

            assertThat(plan)
                    .singleElement()
                    .satisfies(
                            topic ->
                                    assertThat(topic.settings())
                                            .containsExactly(Map.entry("retention.ms", "-1")));
        } finally {
            sourceClient
                    .admin()
                    .alterConfigs(
                            new ConfigResource.Cluster(),
                            Map.of(),
                            List.of("retention.ms", "retention.bytes"),
                            AlterMode.ALLOW_DELETION);
        }
    }

    /// The target must accept every record that the source accepted, regardless of its age and of
    /// the log start offset.
    @Test
    void copiesOldRecordsOfTopicCompactedLater() {
        sourceClient.admin().createTopic(new NewTopic("aged", 2, 1, Map.of()), false);
        produce("aged", "none", 0, 20);
        sourceClient
                .admin()
                .deleteRecords(Map.of(new TopicPartition("aged", 0), StartPosition.at(5)));
        sourceClient
                .admin()
                .alterTopic(
                        "aged",
                        new TopicChange(
                                0,
                                Map.of(
                                        "cleanup.policy",
                                        "compact",
                                        "message.timestamp.before.max.ms",
                                        "3600000"),
                                List.of()),
                        AlterMode.ALLOW_DELETION);

        try (var migration = migration()) {
            migration.start(migration.plan("aged"::equals));
            awaitQuiet(migration);
            migration.stop();

            assertThat(migration.verify().equal()).isEqualTo(15);
        }
    }

    @Test
    void copiesRecordsWithoutKeyThatPredateCompaction() {
        sourceClient.admin().createTopic(new NewTopic("keyless", 1, 1, Map.of()), false);
        var config = Map.<String, Object>of("bootstrap.servers", address(sourceNode));
        try (var producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>("keyless", "v"));
        }
        var compact = new TopicChange(0, Map.of("cleanup.policy", "compact"), List.of());
        sourceClient.admin().alterTopic("keyless", compact, AlterMode.ALLOW_DELETION);

        try (var migration = migration()) {
            migration.start(migration.plan("keyless"::equals));
            awaitQuiet(migration);
            migration.stop();

            assertThat(migration.verify().equal()).isEqualTo(1);
        }
    }

    @Test
    void copyOfLogAppendTimeTopicKeepsTheSourceTimestamps() {
        var configs = Map.of("message.timestamp.type", "LogAppendTime");
        sourceClient.admin().createTopic(new NewTopic("append-time", 2, 1, configs), false);
        produce("append-time", "lz4", 0, 20);

        try (var migration = migration()) {
            migration.start(migration.plan("append-time"::equals));
            awaitQuiet(migration);
            migration.stop();

            assertThat(migration.verify().equal()).isEqualTo(20);
        }
        assertThat(targetClient.admin().describeTopic("append-time").getTopic().getConfigsList())
                .anyMatch(config -> config.getValue().equals("LogAppendTime"));
    }

    @Test
    void compactedTopicsAreEqualIfLatestRecordsMatch() {
        var compacted = Map.of("cleanup.policy", "compact");
        sourceClient.admin().createTopic(new NewTopic("latest", 1, 1, compacted), false);
        targetClient.admin().createTopic(new NewTopic("latest", 1, 1, compacted), false);
        var partition = new TopicPartition("latest", 0);
        write(sourceClient, partition, 0, "a=1", "b=1", "a=2");
        // The target lacks the first record with key "a", as it would after compaction.
        write(targetClient, partition, 1, "b=1", "a=2");

        try (var migration = migration()) {
            migration.start(migration.plan("latest"::equals));
            awaitQuiet(migration);
            migration.stop();

            assertThat(migration.verify()).isEqualTo(new PartitionVerifier.Result(2, 1, 0));
            write(targetClient, partition, 3, "c=1", "d=1");
            write(sourceClient, partition, 4, "d=1");
            assertThatThrownBy(() -> compare(partition, 5))
                    .hasMessageContaining("offset 3")
                    .hasMessageContaining("missing in the source");
        }
    }

    private static PartitionVerifier.Result compare(TopicPartition partition, long end) {
        try (var source =
                new SourceClusterClient(
                        sourceConfig(), SourceClusterClient.DEFAULT_RETRY_TIMEOUT)) {
            return new PartitionVerifier(targetClient, source, partition).verify(end, true);
        }
    }

    /// Writes one batch of `key=value` pairs at offset `from`, leaving a gap if the log ends before
    /// it.
    private static void write(WeirClient to, TopicPartition partition, long from, String... pairs) {
        var records = new ArrayList<SimpleRecord>();
        for (var pair : pairs) {
            var parts = pair.split("=", -1);
            records.add(
                    new SimpleRecord(1_000, parts[0].getBytes(UTF_8), parts[1].getBytes(UTF_8)));
        }
        var batch =
                MemoryRecords.withRecords(
                                from, Compression.NONE, records.toArray(SimpleRecord[]::new))
                        .buffer();
        long end;
        try (var reader = to.reader(ReaderConfig.DEFAULT)) {
            end = reader.offsetFor(partition, StartPosition.LATEST);
        }
        try (var writer = to.offsetPreservingWriter()) {
            if (end < from) {
                writer.send(partition, empty(end, (int) (from - end)));
            }
            writer.send(partition, batch);
            writer.flush();
        }
    }

    private static void awaitQuiet(KafkaMigration migration) {
        await("the migration is quiet")
                .untilAsserted(
                        () ->
                                assertThat(migration.isQuiet())
                                        .as("%s, lag %d", migration.blocker(), migration.lag())
                                        .isTrue());
    }

    @Test
    void rejectsTargetTopicWrittenByOthers() {
        sourceClient.admin().createTopic(new NewTopic("taken", 1, 1, Map.of()), false);
        targetClient.admin().createTopic(new NewTopic("taken", 1, 1, Map.of()), false);
        try (var writer = targetClient.offsetPreservingWriter()) {
            writer.send(new TopicPartition("taken", 0), empty(0, 5));
            writer.flush();
        }

        try (var migration = migration()) {
            assertThatThrownBy(() -> migration.plan("taken"::equals))
                    .isInstanceOf(MigrationException.class)
                    .hasMessageContaining("another client has written to it");
        }
    }

    @Test
    void rejectsTargetTopicWithDifferentRecordsBeforeCopying() {
        sourceClient.admin().createTopic(new NewTopic("other", 2, 1, Map.of()), false);
        targetClient.admin().createTopic(new NewTopic("other", 2, 1, Map.of()), false);
        produce("other", "none", 0, 10);
        try (var producer = targetClient.producer(ProducerConfig.DEFAULT)) {
            producer.send(ProducerRecord.ofUtf8("other", "mine").withPartition(1));
        }

        try (var migration = migration()) {
            assertThatThrownBy(() -> migration.plan("other"::equals))
                    .isInstanceOf(MigrationException.class)
                    .hasMessageContaining("another client has written to it");
        }
    }

    /// https://github.com/apache/kafka/pull/23091: MirrorMaker appends the new topic to the old
    /// one.
    @Test
    void stopsAtSourceTopicThatWasCreatedAgain() {
        var partition = copiedPartition("again", "a=old", "b=old");

        try (var migration = migration()) {
            var plan = migration.plan("again"::equals);
            recreate(partition, "a=new", "b=new");
            write(sourceClient, partition, 2, "c=new");
            sourceClient.admin().deleteRecords(Map.of(partition, StartPosition.at(1)));
            migration.start(plan);

            assertThatThrownBy(() -> awaitQuiet(migration))
                    .hasMessageContaining("again was deleted and created again in the source");
        }
        try (var reader = targetClient.reader(ReaderConfig.DEFAULT)) {
            assertThat(reader.offsetFor(partition, StartPosition.EARLIEST)).isZero();
            assertThat(reader.offsetFor(partition, StartPosition.LATEST)).isEqualTo(2);
        }
    }

    @Test
    void ignoresUnselectedTopicThatWasCreatedAgain() {
        copiedPartition("selected", "a=1");
        sourceClient.admin().createTopic(NewTopic.of("unselected", 1));
        try (var migration = migration()) {
            migration.start(migration.plan("selected"::equals));

            recreate(new TopicPartition("unselected", 0), "a=1");

            assertThat(migration.copyNewTopics("selected"::equals)).hasValue(List.of());
        }
    }

    @Test
    void doesNotResumeAnotherTopicIfTheLastOffsetHasNoRecord() {
        var partition = copiedPartition("marked", "a=old");
        // This is the copy of a transaction marker.
        try (var writer = targetClient.offsetPreservingWriter()) {
            writer.send(partition, empty(1, 1));
            writer.flush();
        }
        recreate(partition, "a=new", "b=new");

        try (var migration = migration()) {
            assertThatThrownBy(() -> migration.plan("marked"::equals))
                    .hasMessageContaining("the source topic was created again");
        }
    }

    /// https://github.com/apache/kafka/pull/22248: MirrorMaker skips such records silently.
    @Test
    void reportsRecordsThatTheSourceDeletedBeforeTheyWereCopied() {
        var partition = copiedPartition("missed", "a=1");
        write(sourceClient, partition, 1, "b=1", "c=1", "d=1");
        write(sourceClient, partition, 4, "e=1");
        sourceClient.admin().deleteRecords(Map.of(partition, StartPosition.at(4)));

        try (var migration = migration()) {
            migration.start(migration.plan("missed"::equals));
            await("the copy").until(() -> migration.copiedBytes() > 0);

            assertThat(migration.gaps())
                    .containsExactly(
                            "missed-0: the source deleted up to 3 record(s) before they were"
                                    + " copied");
        }
    }

    @Test
    void findsRecordsAndTopicsThatWereAddedAfterTheCopyStopped() {
        var partition = copiedPartition("late", "a=1");
        write(sourceClient, partition, 1, "b=1");
        try (var migration = migration()) {
            migration.start(migration.plan("late"::equals));
            await("the copy").until(() -> migration.copiedBytes() > 0);
            migration.stop();
            assertThat(migration.outdatedTopics(name -> name.startsWith("late"))).isEmpty();

            write(sourceClient, partition, 2, "c=1");
            sourceClient.admin().createTopic(NewTopic.of("later", 1));

            assertThat(migration.outdatedTopics(name -> name.startsWith("late")))
                    .containsExactly("late", "later");
        }
    }

    @Test
    void addsPartitionsToCompactedCopyThatHasRecords() {
        var compacted = Map.of("cleanup.policy", "compact");
        sourceClient.admin().createTopic(new NewTopic("remapped", 2, 1, compacted));
        targetClient.admin().createTopic(new NewTopic("remapped", 1, 1, compacted));
        write(sourceClient, new TopicPartition("remapped", 0), 0, "a=1");
        write(targetClient, new TopicPartition("remapped", 0), 0, "a=1");

        try (var migration = migration()) {
            migration.start(migration.plan("remapped"::equals));
        }

        assertThat(targetClient.admin().describeTopic("remapped").getTopic().getPartitionsList())
                .hasSize(2);
    }

    /// Streams groups (KIP-1071) are an example of such a group.
    @Test
    void copiesOffsetsOfGroupWithAnotherProtocol() {
        var partition = copiedPartition("custom", "a=1", "b=1");
        sourceClient.admin().alterGroupOffsets("custom", Map.of(partition, 1L));
        var join =
                new JoinGroupRequestData()
                        .setGroupId("custom")
                        .setGroupInstanceId("only")
                        .setProtocolType("custom")
                        .setSessionTimeoutMs(30_000)
                        .setRebalanceTimeoutMs(1);
        join.protocols().add(new JoinGroupRequestProtocol().setName("any"));
        try (var source =
                new SourceClusterClient(
                        sourceConfig(), SourceClusterClient.DEFAULT_RETRY_TIMEOUT)) {
            var joined = source.sendToAnyBroker(new JoinGroupRequest.Builder(join));
            assertThat(((JoinGroupResponseData) joined).errorCode()).isZero();

            var result =
                    new GroupOffsetCopier(targetClient, source)
                            .run(Map.of(partition, 2L), GroupFilter.ALL);

            assertThat(result.groups()).isOne();
        }
    }

    @Test
    @SuppressWarnings("removal") // the constructor spares the test a consumer
    void groupWithOpenTransactionIsMissing() {
        var partition = copiedPartition("pending", "a=1", "b=1");
        sourceClient.admin().alterGroupOffsets("pending", Map.of(partition, 1L));
        var config =
                Map.<String, Object>of(
                        "bootstrap.servers", address(sourceNode), "transactional.id", "pending");
        try (var producer =
                        new KafkaProducer<>(
                                config, new StringSerializer(), new StringSerializer());
                var source =
                        new SourceClusterClient(
                                sourceConfig(), SourceClusterClient.DEFAULT_RETRY_TIMEOUT)) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(
                    Map.of(
                            new org.apache.kafka.common.TopicPartition("pending", 0),
                            new OffsetAndMetadata(2)),
                    new ConsumerGroupMetadata("pending"));

            var result =
                    new GroupOffsetCopier(targetClient, source)
                            .run(Map.of(partition, 2L), GroupFilter.ALL);

            producer.abortTransaction();
            assertThat(result.missing())
                    .singleElement()
                    .asString()
                    .contains("group pending has an open transaction");
        }
    }

    /// Creates a topic with one partition and the same records in both clusters.
    private static TopicPartition copiedPartition(String topic, String... pairs) {
        var partition = new TopicPartition(topic, 0);
        for (var client : List.of(sourceClient, targetClient)) {
            client.admin().createTopic(new NewTopic(topic, 1, 1, Map.of("retention.ms", "-1")));
            write(client, partition, 0, pairs);
        }
        return partition;
    }

    private static void recreate(TopicPartition partition, String... pairs) {
        sourceClient.admin().deleteTopic(partition.topic());
        sourceClient
                .admin()
                .createTopic(new NewTopic(partition.topic(), 1, 1, Map.of("retention.ms", "-1")));
        write(sourceClient, partition, 0, pairs);
    }

    @Test
    void closeLeavesNoKafkaThreadOrMBean(@TempDir Path directory) throws Exception {
        sourceClient.admin().createTopic(new NewTopic("closed", 1, 1, Map.of()), false);
        var beans = ManagementFactory.getPlatformMBeanServer();
        // Other test classes run migrations with the default id at the same time.
        var file = Files.writeString(directory.resolve("client"), "client.id=closed-migration");
        var config = SourceClientConfig.read(List.of(HostPort.parse(address(sourceNode))), file);

        try (var migration = new KafkaMigration(config, targetClient)) {
            assertThat(migration.plan("closed"::equals)).hasSize(1);
        }

        assertThat(beans.queryNames(new ObjectName("kafka.*:*"), null))
                .noneMatch(name -> name.toString().contains("closed-migration"));
        assertThat(Thread.getAllStackTraces().keySet())
                .noneMatch(thread -> thread.getName().contains("closed-migration"));
    }

    @Test
    void rejectsMigrationToSameCluster() {
        sourceClient.admin().createTopic(new NewTopic("self", 1, 1, Map.of()), false);

        try (var migration = new KafkaMigration(sourceConfig(), sourceClient)) {
            assertThatThrownBy(() -> migration.plan("self"::equals))
                    .hasMessageContaining("the same cluster");
        }
    }

    @Test
    void rejectsBatchNotAtLogEndAndReportsLogEnd() {
        targetClient.admin().createTopic(new NewTopic("ends", 1, 1, Map.of()), false);
        var partition = new TopicPartition("ends", 0);
        try (var writer = targetClient.offsetPreservingWriter()) {
            writer.send(partition, empty(0, 5));
            writer.flush();
            writer.send(partition, empty(7, 1));

            assertThatThrownBy(writer::flush)
                    .isInstanceOfSatisfying(
                            ClientException.Rejected.class,
                            rejection -> {
                                assertThat(rejection.reason()).isEqualTo("OFFSET_OUT_OF_RANGE");
                                assertThat(rejection.metadata()).containsEntry("log_end", "5");
                            });
        }
    }

    private static ByteBuffer empty(long baseOffset, int offsets) {
        var batches = new ArrayList<ByteBuffer>();
        CopiedBatches.fillGap(batches, baseOffset, baseOffset + offsets);
        batches.forEach(CopiedBatches::finalizeBatch);
        return batches.getFirst();
    }
}
