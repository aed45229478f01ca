// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.weir.api.v1.AclBinding;
import dev.weir.api.v1.AclOperation;
import dev.weir.api.v1.AclPatternType;
import dev.weir.api.v1.AclPermission;
import dev.weir.api.v1.AclResourceType;
import dev.weir.api.v1.AlterSchemaSettingsRequest;
import dev.weir.api.v1.DeleteSchemaVersionsRequest;
import dev.weir.api.v1.QuotaAlteration;
import dev.weir.api.v1.QuotaEntity;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.SchemaCompatibility;
import dev.weir.client.ConfigResource;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.client.Worker;
import dev.weir.client.WorkerConfig;
import dev.weir.testkit.FileTrees;

import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.zip.CRC32C;

/// Generates a sample data directory by running a given `weir` binary. One such directory per
/// feature level (Weir's counterpart of Kafka's `metadata.version`) is checked in, and
/// [DataDirectoryIT] tests the current version against them.
///
/// The node runs twice. The first run ends with a clean shutdown, which writes a metadata snapshot.
/// The second run adds entries to the metadata log, and ends as if the power had failed.
///
/// The checked-in directories are never regenerated, so the data that this class writes must stay
/// the same. A later feature level may only add data.
final class DataDirectoryWriter {

    static final String PASSWORD = "password-of-the-test";
    static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");

    /// The value of a record that is in the journal, but in no segment.
    static final String JOURNALED_VALUE = "only in the journal";

    /// The longest timeout that a node allows by default. It starts again when the node starts.
    static final int TRANSACTION_TIMEOUT_MS = 3_600_000;

    static final AclBinding ALICE_READS_ORDERS =
            readAcl("alice", "orders", AclPatternType.ACL_PATTERN_TYPE_LITERAL, true);
    static final List<AclBinding> BOB_READS_PREFIX_EXCEPT_ORDERS =
            List.of(
                    readAcl("bob", "o", AclPatternType.ACL_PATTERN_TYPE_PREFIXED, true),
                    readAcl("bob", "orders", AclPatternType.ACL_PATTERN_TYPE_LITERAL, false));
    static final Map<String, Double> QUOTA_LIMITS = Map.of("producer_byte_rate", 1_000_000.0);

    static final ConfigResource FILTERED_GROUP = new ConfigResource.Group("filtered");
    static final String GROUP_FILTER = "key == 'gzip'";
    static final String SHARE_GROUP = "queue";

    /// The object store's directory in the node's home. It is archived with the data directory.
    static final String BUCKET = "bucket";

    private static final Map<String, String> TIERED =
            Map.of("remote.storage.enable", "true", "local.retention.ms", "1");
    private static final String SUBJECT = "orders-value";
    private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

    private final SecureNodeProcess node;

    private DataDirectoryWriter(SecureNodeProcess node) {
        this.node = node;
    }

    /// Writes an archive for the feature level of `binary` into the directory `archives`.
    ///
    /// @param home an empty directory for the node
    static DataDirectoryArchive write(Path binary, Path home, Path archives) throws Exception {
        try (var node = new SecureNodeProcess(home, binary)) {
            var writer = new DataDirectoryWriter(node);
            node.process().format("--new-cluster");
            var archive = new DataDirectoryArchive(archives, writer.runUntilShutdown());
            writer.runUntilPowerLoss();
            Files.move(home.resolve(BUCKET), node.process().dataDir().resolve(BUCKET));
            archive.pack(node.process().dataDir());
            return archive;
        }
    }

    /// Returns the cluster's feature level.
    private int runUntilShutdown() throws Exception {
        node.start();
        int featureLevel;
        try (var client = node.connect()) {
            featureLevel = client.admin().describeCluster().getFeatureLevel();
            client.admin()
                    .alterConfigs(
                            new ConfigResource.Cluster(),
                            Map.of("offsets.retention.ms", String.valueOf(Long.MAX_VALUE)),
                            List.of());
            client.admin().alterConfigs(FILTERED_GROUP, Map.of("filter", GROUP_FILTER), List.of());
            addUser(client, "alice", List.of(ALICE_READS_ORDERS));
            writeCompactedTopic(client);
            writeSchemas(client);
            writeTieredTopic(client);
            createTopic(client, "orders", Map.of());
            for (var codec : CODECS) {
                try (var producer = node.kafkaProducer(Map.of("compression.type", codec))) {
                    send(producer, "orders", codec, codec.repeat(100));
                }
            }
            commitInClassicGroup();
            await("compaction of the topic settings")
                    // Compaction renames files while they are listed.
                    .ignoreExceptions()
                    .until(() -> segmentsWith(node.process().dataDir(), "obsolete").isEmpty());
        }
        assertThat(node.process().terminate()).isZero();
        return featureLevel;
    }

    private void runUntilPowerLoss() throws Exception {
        node.start();
        try (var client = node.connect()) {
            addUser(client, "bob", BOB_READS_PREFIX_EXCEPT_ORDERS);
            createTopic(client, "payments", Map.of());
            createTopic(client, "outbox", Map.of());
            client.admin().createTopic(new NewTopic("placed", 0, 0, Map.of(), List.of(List.of(1))));
            commitInGrpcGroup(client);
            createTopic(client, "deleted", TIERED);
            client.admin().deleteTopic("deleted");
            upload(client, "after the snapshot");
        }
        var open = new ArrayList<>(List.of(writeTransactions()));
        open.addAll(writeOverlappingOffsets());
        var killed = new CountDownLatch(1);
        try (var client = node.connect();
                var producer = node.kafkaProducer(Map.of("linger.ms", 0))) {
            var worker = startShareGroup(client, killed);
            // The first append flushes the new segment. The second goes to the journal, and the
            // node is killed before it flushes the segment again, about a second later.
            send(producer, "outbox", "key", "flushed");
            send(producer, "outbox", "key", JOURNALED_VALUE);
            node.process().kill();
            worker.close(Duration.ZERO);
        } finally {
            killed.countDown();
            open.forEach(producer -> producer.close(Duration.ZERO));
        }
        discardJournaledBatch();
        replaceBootId();
    }

    /// Leaves version 1 (id 1), the soft-deleted version 2 (id 2), and the deleted id 3.
    private static void writeSchemas(WeirClient client) {
        var schemas = client.schemas();
        var settings = AlterSchemaSettingsRequest.newBuilder().setSubject(SUBJECT);
        settings.getSettingsBuilder()
                .setCompatibility(SchemaCompatibility.SCHEMA_COMPATIBILITY_NONE);
        schemas.alterSchemaSettings(settings.build());
        for (var type : List.of("int", "long", "string")) {
            schemas.registerSchema(registration(type));
        }
        var deletion = DeleteSchemaVersionsRequest.newBuilder().setSubject(SUBJECT);
        schemas.deleteSchemaVersions(deletion.setVersion(2).build());
        schemas.deleteSchemaVersions(deletion.setVersion(3).build());
        schemas.deleteSchemaVersions(deletion.setPermanent(true).build());
    }

    /// Returns a request that registers a primitive Avro type.
    static RegisterSchemaRequest registration(String type) {
        var request = RegisterSchemaRequest.newBuilder().setSubject(SUBJECT);
        request.getDefinitionBuilder().setText('"' + type + '"');
        return request.build();
    }

    private static void addUser(WeirClient client, String name, List<AclBinding> acls) {
        var security = client.admin().security();
        security.createUser(name, PASSWORD);
        security.createAcls(acls);
        security.blockUsers(List.of("former-" + name));
        security.alterQuotas(
                List.of(
                        QuotaAlteration.newBuilder()
                                .setEntity(QuotaEntity.newBuilder().setUserName(name))
                                .putAllSet(QUOTA_LIMITS)
                                .build()));
    }

    private static void createTopic(WeirClient client, String name, Map<String, String> configs) {
        var all = new HashMap<>(configs);
        all.put("retention.ms", "-1");
        client.admin().createTopic(new NewTopic(name, 1, 1, all));
    }

    private void writeCompactedTopic(WeirClient client) throws Exception {
        createTopic(
                client,
                "settings",
                Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1"));
        try (var producer = node.kafkaProducer(Map.of())) {
            send(producer, "settings", "a", "obsolete");
            send(producer, "settings", "b", "only");
            send(producer, "settings", "a", "latest");
        }
    }

    /// The URL is relative to the node's working directory, so that the archive works anywhere.
    private void writeTieredTopic(WeirClient client) throws Exception {
        client.admin()
                .alterConfigs(
                        new ConfigResource.Cluster(),
                        Map.of(
                                "remote.storage.url",
                                "file:///proc/self/cwd/" + BUCKET,
                                "remote.log.upload.interval.ms",
                                "1",
                                "remote.log.delete.delay.ms",
                                String.valueOf(Long.MAX_VALUE)),
                        List.of());
        createTopic(client, "tiered", TIERED);
        upload(client, "before the snapshot");
    }

    private void upload(WeirClient client, String value) throws Exception {
        try (var producer = node.kafkaProducer(Map.of())) {
            send(producer, "tiered", "key", value);
        }
        await("the record is only in the bucket")
                .until(
                        () ->
                                client.admin()
                                                .describeReplicas("tiered")
                                                .getReplicas(0)
                                                .getSizeBytes()
                                        == 0);
    }

    private void commitInClassicGroup() {
        try (var consumer =
                node.kafkaConsumer(
                        Map.of(
                                "group.id", "classic",
                                "group.protocol", "classic",
                                "auto.offset.reset", "earliest",
                                "enable.auto.commit", "false"))) {
            consumer.subscribe(List.of("orders"));
            await("a record for the classic group")
                    .until(() -> !consumer.poll(POLL_TIMEOUT).isEmpty());
            consumer.commitSync(ordersOffset(2));
        }
    }

    private static void commitInGrpcGroup(WeirClient client) {
        var config =
                ConsumerConfig.builder("grpc")
                        .topics("orders")
                        .autoOffsetReset(StartPosition.EARLIEST)
                        .manualCommit()
                        .build();
        try (var consumer = client.consumer(config)) {
            await("a record for the gRPC group")
                    .until(() -> !consumer.poll(POLL_TIMEOUT).isEmpty());
            consumer.commitSync(Map.of(new dev.weir.client.TopicPartition("orders", 0), 1L));
        }
    }

    /// Leaves a delayed, a rejected and an acquired record between two accepted ones. The rejected
    /// one stays, because its dead-letter topic does not exist.
    private static Worker startShareGroup(WeirClient client, CountDownLatch killed) {
        var settings = Map.of("share.ordering", "key", "errors.deadletterqueue.topic.name", "none");
        client.admin().alterConfigs(new ConfigResource.Group(SHARE_GROUP), settings, List.of());
        var worker =
                client.worker(
                        WorkerConfig.of(SHARE_GROUP, "orders").withConcurrency(5),
                        delivery -> {
                            switch ((int) delivery.record().offset()) {
                                case 1 -> delivery.release(Duration.ofHours(1)).get();
                                case 2 -> delivery.reject("invalid").get();
                                case 3 -> killed.await();
                                default -> delivery.accept().get();
                            }
                        });
        await("the acknowledgements of the share group")
                // The group exists once the worker has joined.
                .ignoreExceptions()
                .until(
                        () -> client.admin().shareGroups().describe(SHARE_GROUP).getPartitions(0),
                        state -> state.getTotalAccepted() == 2 && state.getAcquired() == 1);
        return worker;
    }

    /// Writes a committed, an aborted and an open transaction. Each has a record, and an offset of
    /// the same group. Returns the producer of the open one.
    private KafkaProducer<String, String> writeTransactions() throws Exception {
        var payments = List.of(new TopicPartition("payments", 0));
        try (var consumer = node.kafkaConsumer(Map.of("group.id", "transactional"))) {
            var group = consumer.groupMetadata();
            try (var producer = beginTransaction("committed", group, 3)) {
                producer.commitTransaction();
            }
            await("the commit marker").until(() -> consumer.endOffsets(payments).containsValue(2L));
            try (var producer = beginTransaction("aborted", group, 4)) {
                producer.abortTransaction();
            }
            await("the abort marker").until(() -> consumer.endOffsets(payments).containsValue(4L));
            return beginTransaction("open", group, 5);
        }
    }

    /// Sends offsets 1 to 3 of one partition in three transactions, and commits only the second.
    private List<KafkaProducer<String, String>> writeOverlappingOffsets() {
        var producers = new ArrayList<KafkaProducer<String, String>>();
        try (var consumer = node.kafkaConsumer(Map.of("group.id", "pool"))) {
            for (int offset = 1; offset <= 3; offset++) {
                var producer = beginTransaction("pool-" + offset);
                producer.sendOffsetsToTransaction(ordersOffset(offset), consumer.groupMetadata());
                producers.add(producer);
            }
        }
        producers.get(1).commitTransaction();
        return producers;
    }

    private KafkaProducer<String, String> beginTransaction(
            String id, ConsumerGroupMetadata group, long offset) throws Exception {
        var producer = beginTransaction(id);
        send(producer, "payments", "key", id);
        producer.sendOffsetsToTransaction(ordersOffset(offset), group);
        return producer;
    }

    private KafkaProducer<String, String> beginTransaction(String id) {
        var producer =
                node.kafkaProducer(
                        Map.of(
                                "transactional.id", id,
                                "transaction.timeout.ms", TRANSACTION_TIMEOUT_MS));
        producer.initTransactions();
        producer.beginTransaction();
        return producer;
    }

    /// Truncates the segment to its first batch, because the second was only in the page cache.
    private void discardJournaledBatch() throws IOException {
        var segment = segmentsWith(node.process().dataDir(), JOURNALED_VALUE).getFirst();
        var bytes = Files.readAllBytes(segment);
        int firstBatchBytes = 12 + ByteBuffer.wrap(bytes).getInt(8);
        Files.write(segment, Arrays.copyOf(bytes, firstBatchBytes));
    }

    /// Makes the running marker indicate a machine crash, even on the machine that wrote it.
    private void replaceBootId() throws IOException {
        var file = node.process().dataDir().resolve("running-marker");
        var bootId = Files.readAllLines(Path.of("/proc/sys/kernel/random/boot_id")).getFirst();
        var text = Files.readString(file, ISO_8859_1);
        assertThat(text).contains(bootId);
        var bytes = text.replace(bootId, new UUID(0, 0).toString()).getBytes(ISO_8859_1);
        int crcPosition = bytes.length - Integer.BYTES;
        var crc = new CRC32C();
        crc.update(bytes, 0, crcPosition);
        ByteBuffer.wrap(bytes).putInt(crcPosition, (int) crc.getValue());
        Files.write(file, bytes);
    }

    /// Returns the segment files of a data directory that contain `text`.
    static List<Path> segmentsWith(Path dataDir, String text) throws IOException {
        var segments = new ArrayList<Path>();
        for (var file :
                FileTrees.files(dataDir).stream()
                        .filter(each -> each.toString().endsWith(".log"))
                        .toList()) {
            if (Files.readString(file, ISO_8859_1).contains(text)) {
                segments.add(file);
            }
        }
        return segments;
    }

    private static void send(
            KafkaProducer<String, String> producer, String topic, String key, String value)
            throws Exception {
        producer.send(new ProducerRecord<>(topic, key, value)).get();
    }

    private static Map<TopicPartition, OffsetAndMetadata> ordersOffset(long offset) {
        return Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(offset));
    }

    private static AclBinding readAcl(
            String user, String topic, AclPatternType pattern, boolean isAllowed) {
        return AclBinding.newBuilder()
                .setResourceType(AclResourceType.ACL_RESOURCE_TYPE_TOPIC)
                .setPatternType(pattern)
                .setResourceName(topic)
                .setPrincipal("User:" + user)
                .setHost("*")
                .setOperation(AclOperation.ACL_OPERATION_READ)
                .setPermission(
                        isAllowed
                                ? AclPermission.ACL_PERMISSION_ALLOW
                                : AclPermission.ACL_PERMISSION_DENY)
                .build();
    }
}
