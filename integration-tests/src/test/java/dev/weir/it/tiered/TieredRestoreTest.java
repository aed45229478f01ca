// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.tiered;

import static dev.weir.cli.KafkaTopicFixture.dump;
import static dev.weir.cli.KafkaTopicFixture.produce;
import static dev.weir.cli.KafkaTopicFixture.record;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.AttachRemoteLogRequest;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.CliRunResult;
import dev.weir.client.WeirClient;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.Manifest;
import dev.weir.remote.format.ManifestTopic;
import dev.weir.remote.format.ObjectId;
import dev.weir.remote.store.S3Server;
import dev.weir.remote.store.StoreLocation;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Tests `weir backup` and `weir migrate` with tiered topics and an S3 server.
@Tag("tiered-storage")
class TieredRestoreTest {
    private final S3Server server = S3Server.shared();
    private final StoreLocation tiered = server.newLocation();
    private final String endpoint = " --s3-endpoint " + server.endpoint();
    private final String backup = server.newLocation().url() + endpoint;

    @TempDir private Path directory;
    private TestNode source;
    private TestNode target;

    @BeforeEach
    void start() {
        source = TestCluster.singleNode(directory.resolve("source"));
        target = TestCluster.singleNode(directory.resolve("target"));
        setLocation(source, tiered);
        run(source, "cluster config --config retention.ms=-1");
        createTiered("orders", 1);
    }

    @AfterEach
    void stop() {
        source.close();
        target.close();
    }

    private void setLocation(TestNode node, StoreLocation location) {
        run(
                node,
                "cluster config --config remote.storage.url=%s --config remote.storage.endpoint=%s"
                        .formatted(location.url(), server.endpoint()));
    }

    private void createTiered(String topic, int partitions) {
        run(
                source,
                "topic create %s --partitions %d --config remote.storage.enable=true"
                        .formatted(topic, partitions));
    }

    private static CliRunResult attempt(TestNode node, String line) {
        return CliRunResult.of(line + " --bootstrap " + node.address());
    }

    private static CliRunResult run(TestNode node, String line) {
        var result = attempt(node, line);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result;
    }

    private CliRunResult create() {
        return run(source, "backup create " + backup + " --skip-tiered-records");
    }

    private void fill(String topic, int partition, int count) {
        produce(source.address(), "none", count, i -> record(topic, partition, i, 100));
    }

    /// Uploads all records of a topic, and then postpones further uploads.
    private static void upload(TestNode node, String topic) {
        run(node, "cluster config --config remote.log.upload.interval.ms=1");
        try (var client = WeirClient.connect(node.address())) {
            await("the upload of " + topic)
                    .until(
                            () ->
                                    client
                                            .admin()
                                            .describeTopic(topic)
                                            .getTopic()
                                            .getPartitionsList()
                                            .stream()
                                            .allMatch(
                                                    each ->
                                                            each.hasHighWatermark()
                                                                    && each.getRemoteLog()
                                                                                    .getEndOffset()
                                                                            == each
                                                                                    .getHighWatermark()));
        }
        run(node, "cluster config --config remote.log.upload.interval.ms=3600000");
    }

    private void commit(long offset) {
        run(source, "group reset-offsets job --topic orders --to-offset " + offset);
    }

    private static KafkaConsumer<String, String> consumer(TestNode node) {
        return new KafkaConsumer<>(
                Map.of(
                        "bootstrap.servers",
                        node.address(),
                        "group.id",
                        "job",
                        "enable.auto.commit",
                        false,
                        "isolation.level",
                        "read_committed",
                        "auto.offset.reset",
                        "none"),
                new StringDeserializer(),
                new StringDeserializer());
    }

    private static long position(TestNode node, int number) {
        try (var consumer = consumer(node)) {
            var partition = new TopicPartition("orders", number);
            consumer.assign(List.of(partition));
            return consumer.position(partition);
        }
    }

    private static int register(TestNode node, String type) {
        try (var client = WeirClient.connect(node.address())) {
            var request = RegisterSchemaRequest.newBuilder().setSubject(type);
            request.getDefinitionBuilder().setText('"' + type + '"');
            return client.schemas().registerSchema(request.build()).getVersion().getId();
        }
    }

    private List<String> keys(String part) {
        var keys = new ArrayList<String>();
        try (var store = tiered.open()) {
            store.forEach("", each -> keys.add(each.key()));
        }
        return keys.stream().filter(key -> key.contains(part)).sorted().toList();
    }

    @Test
    void restoresRecordsTopicsAndPartitionsThatAreNewerThanBackup() {
        run(source, "topic create plain --partitions 1 --config retention.ms=-1");
        produce(source.address(), "none", 100, i -> record("plain", 0, i, 100_000));
        fill("orders", 0, 100);
        commit(40);
        register(source, "int");
        assertThat(create().out()).contains("backup behind");
        int lostId = register(source, "long");
        fill("orders", 0, 20);
        run(source, "topic alter orders --partitions 2");
        fill("orders", 1, 5);
        createTiered("late", 2);
        fill("late", 1, 7);
        upload(source, "orders");
        upload(source, "late");
        var expected =
                Stream.of("plain", "orders", "late")
                        .collect(
                                Collectors.toMap(
                                        each -> each, each -> dump(source.address(), each)));
        source.close();
        var objects = keys("");

        run(target, "backup restore " + backup + " --dry-run");
        assertThat(keys("")).isEqualTo(objects);
        var result = run(target, "backup restore " + backup);

        assertThat(result.out())
                .containsPattern("orders-0 +0 +120 +100")
                .containsPattern("late-1 +0 +7 +-");
        assertThat(result.err())
                .contains("may lack their schema", "late-0, have no records in the bucket");
        assertThat(keys("")).containsAll(objects);
        try (var store = tiered.open()) {
            objects.forEach(store::delete);
        }
        expected.forEach(
                (topic, records) -> assertThat(dump(target.address(), topic)).isEqualTo(records));
        assertThat(position(target, 0)).isEqualTo(40);
        assertThat(position(target, 1)).isZero();
        assertThat(register(target, "string")).isGreaterThan(lostId + 900_000);
    }

    @Test
    void holdsGroupOffsetsWhoseOutputWasNeverUploaded() {
        createTiered("out", 1);
        fill("orders", 0, 100);
        commit(40);
        upload(source, "orders");
        assertThat(create().out()).contains("backup complete");
        fill("out", 0, 60);
        commit(100);
        assertThat(create().err()).contains("out-0 lacks offsets 0 to 59", "are held");

        run(target, "backup restore " + backup);

        assertThat(position(target, 0)).isEqualTo(40);
        assertThat(register(target, "int"))
                .as("the first id, although the backup has no schemas")
                .isGreaterThan(1_000_000);
    }

    private static void transact(TestNode node, String value, boolean commits) {
        try (var producer =
                new KafkaProducer<>(
                        Map.of("bootstrap.servers", node.address(), "transactional.id", "app"),
                        new StringSerializer(),
                        new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            var _ = producer.send(new ProducerRecord<>("orders", value));
            producer.flush();
            if (commits) {
                producer.commitTransaction();
            } else {
                producer.abortTransaction();
            }
        }
        try (var consumer = consumer(node)) {
            var partition = new TopicPartition("orders", 0);
            await("the marker")
                    .until(
                            () ->
                                    dump(node.address(), "orders")
                                            .contains(
                                                    "orders-0 from 0 to "
                                                            + consumer.endOffsets(
                                                                            List.of(partition))
                                                                    .get(partition)));
        }
    }

    /// Redpanda 7819 and 14402. Both clusters assign the same producer id.
    /// <https://github.com/redpanda-data/redpanda/issues/14402>
    @Test
    void restoresWithoutBackupAndKeepsAbortedRecordsHidden() {
        source.restart();
        transact(source, "first", true);
        transact(source, "aborted", false);
        upload(source, "orders");
        setLocation(target, server.newLocation());

        run(target, "backup restore " + tiered.url() + endpoint);
        assertThat(run(target, "topic describe orders").out())
                .containsPattern("retention.ms\\W+(1|unlimited)\\b");
        transact(target, "new", true);
        upload(target, "orders");

        var values = new ArrayList<String>();
        try (var consumer = consumer(target)) {
            var partition = new TopicPartition("orders", 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            var first =
                    await("a record")
                            .until(
                                    () -> consumer.poll(Duration.ofMillis(50)).records(partition),
                                    found -> !found.isEmpty())
                            .getFirst();
            assertThat(first.leaderEpoch().orElseThrow()).isPositive();
            // The consumer validates this position against the epochs of the new cluster.
            consumer.seek(partition, new OffsetAndMetadata(1, first.leaderEpoch(), ""));
            await("the end")
                    .until(
                            () -> {
                                consumer.poll(Duration.ofMillis(50))
                                        .forEach(each -> values.add(each.value()));
                                return consumer.position(partition) == 6;
                            });
        }
        assertThat(values).containsExactly("new");
    }

    @Test
    void warnsThatSchemaIdsOfARegistryInUseCanCollide() {
        fill("orders", 0, 3);
        upload(source, "orders");
        var restore = "backup restore " + tiered.url() + endpoint;
        assertThat(run(target, restore + " --dry-run").err()).doesNotContain("wrong schema");

        register(target, "int");
        run(target, "topic create orders --partitions 1");
        assertThat(run(target, restore + " --skip-schemas --dry-run").err())
                .contains("wrong schema");
        run(target, "topic delete orders");
        assertThat(run(target, restore).err())
                .contains("already has 1 schema id(s)", "wrong schema");
    }

    /// Redpanda 13727. <https://github.com/redpanda-data/redpanda/issues/13727>
    @Test
    void restoresDeletedTopicWithUnlimitedSettingsAfterItsNameIsUsedAgain() {
        run(
                source,
                "topic alter orders --config retention.bytes=-1 --config local.retention.bytes=-1");
        fill("orders", 0, 30);
        upload(source, "orders");
        commit(10);
        create();
        var expected = dump(source.address(), "orders");
        run(source, "topic delete orders");
        assertThat(create().err()).contains("--topic orders@1");
        createTiered("orders", 1);
        fill("orders", 0, 3);
        upload(source, "orders");
        var restore = "backup restore " + tiered.url() + endpoint + " --topic orders";

        assertThat(attempt(source, restore).err()).contains("topic orders is not empty");
        assertThat(run(source, restore + " --as old").out()).containsPattern("old-0 +0 +30");
        assertThat(run(source, "topic describe old").out()).contains("local.retention.bytes");

        run(source, "topic delete orders");
        assertThat(attempt(source, restore + " --dry-run").err())
                .containsPattern("--topic orders@[0-9a-f]{8}");
        run(source, "backup restore " + backup + " --topic orders@1");
        assertThat(dump(source.address(), "orders")).isEqualTo(expected);
        assertThat(position(source, 0)).isEqualTo(10);
    }

    @Test
    void reportsMissingObjectAndNeverSkipsItsOffsets() {
        for (int i = 0; i < 2; i++) {
            fill("orders", 0, 10);
            upload(source, "orders");
        }
        create();
        assertThat(CliRunResult.of("backup verify " + backup).out()).contains("is intact");
        try (var store = tiered.open()) {
            store.delete(keys("/data/").getFirst());
        }

        for (var result :
                List.of(
                        CliRunResult.of("backup verify " + backup),
                        attempt(target, "backup restore " + backup))) {
            assertThat(result.exitCode()).isOne();
            assertThat(result.err()).contains("orders-0 lacks offsets 0 to 9", "is missing");
        }
        var withoutBucket =
                "backup restore %s --retry-timeout 1ms --tiered-from s3://lost-bucket"
                        .formatted(backup);
        assertThat(attempt(target, withoutBucket).err()).contains("s3://lost-bucket", "--exclude");
        assertThat(run(target, withoutBucket + " --exclude orders").err())
                .contains("are not restored");

        run(target, "backup restore " + backup + " --allow-incomplete");
        assertThat(attempt(target, "backup create " + directory.resolve("copy")).err())
                .contains("lacks offsets 0 to 9, which are corrupt");
    }

    @Test
    void resumesAfterPartitionWasAttachedAndSourceHasGrown() {
        run(source, "topic create plain --partitions 1 --config retention.ms=-1");
        fill("plain", 0, 1);
        fill("orders", 0, 10);
        upload(source, "orders");
        var expected = dump(source.address(), "orders");
        fill("orders", 0, 10);
        commit(5);
        create();
        run(target, "acl deny * --operation write --topic plain");
        assertThat(attempt(target, "backup restore " + backup).err())
                .contains("cannot restore plain-0");
        run(target, "acl revoke * --deny --operation write --topic plain");
        upload(source, "orders");

        assertThat(run(target, "backup restore " + backup).out())
                .containsPattern("orders-0 +0 +10 +20");
        assertThat(dump(target.address(), "orders")).isEqualTo(expected);
        assertThat(position(target, 0)).isZero();
    }

    @Test
    void refusesToAttachMissingManifestOrToPartitionWithRecords() {
        fill("orders", 0, 10);
        upload(source, "orders");
        var id = new ObjectId(1L << 32, 0, 0);
        var request = AttachRemoteLogRequest.newBuilder().setManifest(id.toString());
        request.getPartitionBuilder().getTopicBuilder().setName("orders");
        try (var client = WeirClient.connect(source.address());
                var store = tiered.open()) {
            assertThatThrownBy(() -> client.admin().attachRemoteLog(request.build()))
                    .hasMessageContaining("does not exist");
            var manifest =
                    Manifest.empty(id, new ManifestTopic("orders", 1, Map.of()), 0)
                            .append(List.of(DataEntry.lost(0, 50, 0, 0)));
            store.put(
                    keys("/manifest/").getLast().replaceFirst("[^/]+$", id.toString()),
                    manifest.encode());
            assertThatThrownBy(() -> client.admin().attachRemoteLog(request.build()))
                    .hasMessageContaining("ends at offset 10");
        }
    }

    @Test
    void fullBackupAndMigrationReadBothTiers() {
        fill("orders", 0, 50);
        upload(source, "orders");
        // A restored topic has its records only in the bucket.
        run(source, "topic delete orders");
        run(
                source,
                "backup restore "
                        + tiered.url()
                        + endpoint
                        + " --topic orders --config local.retention.ms=99999999999");
        fill("orders", 0, 5);
        var expected = dump(source.address(), "orders");
        run(source, "backup create " + backup);

        run(target, "backup restore " + backup + " --config remote.storage.enable=false");
        assertThat(dump(target.address(), "orders")).hasSize(56).isEqualTo(expected);

        run(target, "topic delete orders");
        var migrate = "migrate --from " + source.address();
        assertThat(run(target, migrate + " --dry-run").err())
                .contains("orders is tiered in the source");
        setLocation(target, tiered);
        run(target, migrate + " --cutover");
        upload(target, "orders");
        assertThat(dump(target.address(), "orders")).isEqualTo(expected);

        assertThat(create().err()).contains("keeps its own copy until you use --discard orders@1");
    }

    @Test
    void asksWhichOfSeveralDeletedTopicsToRestore() {
        fill("orders", 0, 30);
        upload(source, "orders");
        var label = labelWithId();
        run(source, "backup create " + backup);
        run(source, "topic delete orders");
        assertThat(run(source, "backup restore " + backup + " --dry-run").err())
                .contains("may have newer records", "--topic orders --as NAME");
        var restore = "backup restore " + tiered.url() + endpoint + " --topic ";
        run(source, restore + label + " --dry-run");
        createTiered("orders", 1);
        fill("orders", 0, 3);
        upload(source, "orders");
        run(source, "topic delete orders");

        var refused = attempt(source, restore + "orders");
        assertThat(refused.exitCode()).isOne();
        assertThat(refused.err()).contains(label + " (offsets: 30,", "(offsets: 3,");
        var result = run(source, restore + label);
        assertThat(result.out()).containsPattern("orders-0 +0 +30");
        assertThat(result.err()).contains("that were not uploaded").doesNotContain("newer records");
    }

    @Test
    void restoresRecordsThatDisablingTieringHasDeleted() {
        fill("orders", 0, 30);
        upload(source, "orders");
        var restore =
                "backup restore " + tiered.url() + endpoint + " --as old --topic " + labelWithId();
        run(
                source,
                "topic alter orders --config remote.storage.enable=false --config"
                        + " remote.log.delete.on.disable=true --yes");

        assertThat(run(source, restore).out()).containsPattern("old-0 +0 +30");
    }

    @Test
    void restoresUploadedRecordsAsOfATimeBeforeTheirDeletion() {
        for (int i = 0; i < 2; i++) {
            fill("orders", 0, 10);
            upload(source, "orders");
        }
        var expected = dump(source.address(), "orders").subList(0, 20);
        long beforeMs = System.currentTimeMillis();
        // The store's times have whole seconds.
        await("the next second").until(() -> System.currentTimeMillis() / 1000 > beforeMs / 1000);
        run(source, "topic delete-records orders --before 15");
        fill("orders", 0, 1);
        upload(source, "orders");
        var restore = "backup restore " + tiered.url() + endpoint + " --topic " + labelWithId();

        run(source, restore + " --as old --as-of " + beforeMs);

        assertThat(dump(source.address(), "old")).containsAll(expected);
        assertThat(attempt(source, restore + " --as older --as-of 2020-01-01T00:00:00Z").err())
                .contains("no manifest from before");
    }

    private String labelWithId() {
        return "orders@" + keys("/data/").getFirst().split("/", -1)[1].substring(0, 8);
    }
}
