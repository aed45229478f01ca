// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.DataDirectoryWriter.JOURNALED_VALUE;
import static dev.weir.it.DataDirectoryWriter.PASSWORD;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.entry;
import static org.assertj.core.api.Assertions.tuple;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.EntityQuotas;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.api.v1.TransactionState;
import dev.weir.api.v1.UserDescription;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.Schemas;
import dev.weir.common.feature.FeatureLevels;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests that the current binary can read the data directories of earlier versions. The repository
/// has one directory, written by [DataDirectoryWriter], for each feature level (comparable to
/// Kafka's `metadata.version`). The test starts a node on each directory and checks all of its
/// content.
///
/// With `-Darchive.from=FILE`, the `weir` binary at `FILE` first writes the data directory for its
/// own feature level.
///
/// Nothing in the directories expires as they age. Records and offsets are retained forever, and
/// transaction timeouts restart with the node. Transactional ids survive because a node that was
/// down for more than an hour expires none during its first hour.
@Tag("commands")
class DataDirectoryIT {

    private static final Path ARCHIVES = Path.of("src/test/resources/data-directories");

    /// The first feature level whose directory [DataDirectoryWriter] has written.
    private static final int FIRST_LEVEL = 5;

    @TempDir private Path directory;

    @BeforeAll
    static void writeRequestedArchive(@TempDir Path home) throws Exception {
        var binary = System.getProperty("archive.from");
        if (binary != null) {
            DataDirectoryWriter.write(Path.of(binary), home, ARCHIVES);
        }
    }

    static Stream<DataDirectoryArchive> earlierArchives() {
        return IntStream.range(FIRST_LEVEL, FeatureLevels.MAX_WEIR_VERSION_LEVEL)
                .mapToObj(level -> new DataDirectoryArchive(ARCHIVES, level));
    }

    @ParameterizedTest
    @MethodSource("earlierArchives")
    void readsDirectoryOfEveryEarlierFeatureLevel(DataDirectoryArchive archive) throws IOException {
        assertReadable(archive);
    }

    @Test
    void readsDirectoryOfCurrentFeatureLevel() throws IOException {
        var archive = new DataDirectoryArchive(ARCHIVES, FeatureLevels.MAX_WEIR_VERSION_LEVEL);
        assertThat(archive.file())
                .as("the level's directory; see 'Add a feature level' in CONTRIBUTING.md")
                .exists();

        assertReadable(archive);
    }

    /// Commit e984165e wrote this directory with its command-line tool, because it has neither
    /// Kafka's protocol, transactions nor users. Its node was restarted once, and then killed.
    /// <https://github.com/cockroachdb/pebble/issues/5969>
    @Test
    void readsDirectoryOfFeatureLevel1() throws IOException {
        try (var node = new SecureNodeProcess(directory, WeirBinary.FILE)) {
            new DataDirectoryArchive(ARCHIVES, 1).unpack(node.process().dataDir());
            // That version could not store this value in the metadata.
            ProcessCluster.append(
                    node.process().config(), "offsets.retention.ms=" + Long.MAX_VALUE + "\n");
            node.start();

            try (var client = node.connect();
                    var consumer = node.kafkaConsumer(Map.of())) {
                var admin = client.admin();
                assertThat(admin.describeCluster().getFeatureLevel())
                        .isEqualTo(FeatureLevels.MIN_WEIR_VERSION_LEVEL);
                assertThat(read(consumer, "orders"))
                        .containsExactly("0 a=before", "1 b=before", "2 c=after");
                assertThat(read(consumer, "payments")).containsExactly("0 key=after");
                assertThat(read(consumer, "settings"))
                        .containsExactly("1 b=only", "2 a=latest", "3 c=last");
                assertThat(AdminResults.offsets(admin.listGroupOffsets("grpc", List.of())))
                        .containsOnly(entry(new dev.weir.client.TopicPartition("orders", 0), 2L));
            }
        }
    }

    /// Keeps the writer working for the next feature level.
    @Test
    void readsDirectoryOfCurrentBinary(@TempDir Path home) throws Exception {
        assertReadable(DataDirectoryWriter.write(WeirBinary.FILE, home, home));
    }

    private void assertReadable(DataDirectoryArchive archive) throws IOException {
        try (var node = new SecureNodeProcess(directory, WeirBinary.FILE)) {
            archive.unpack(node.process().dataDir());
            assertNeedsReplayAndHasSnapshot(node.process().dataDir());
            boolean isTiered = archive.featureLevel() >= 13;
            if (isTiered) {
                var bucket = DataDirectoryWriter.BUCKET;
                Files.move(node.process().dataDir().resolve(bucket), directory.resolve(bucket));
            }

            node.start();

            try (var client = node.connect()) {
                var admin = client.admin();
                assertThat(admin.describeCluster().getFeatureLevel())
                        .isEqualTo(
                                Math.max(
                                        archive.featureLevel(),
                                        FeatureLevels.MIN_WEIR_VERSION_LEVEL));
                if (archive.featureLevel() >= 6) {
                    assertThat(admin.security().listBlockedUsers())
                            .containsExactly("former-alice", "former-bob");
                }
                assertTopics(node, admin);
                assertTransactions(node, admin);
                assertGroups(admin);
                if (archive.featureLevel() >= 8) {
                    assertOverlappingOffsets(admin);
                }
                if (archive.featureLevel() >= 10) {
                    assertThat(
                                    admin.describeConfigs(DataDirectoryWriter.FILTERED_GROUP)
                                            .getConfigsList())
                            .extracting(ConfigEntry::getName, ConfigEntry::getValue)
                            .contains(tuple("filter", DataDirectoryWriter.GROUP_FILTER));
                }
                if (archive.featureLevel() >= 11) {
                    assertShareGroup(admin);
                }
                if (archive.featureLevel() >= 12) {
                    assertSchemas(client.schemas());
                }
                if (isTiered) {
                    assertTieredTopic(node);
                }
                if (archive.featureLevel() >= FeatureLevels.LEVEL_14) {
                    assertThat(
                                    admin.describeTopic("placed")
                                            .getTopic()
                                            .getPartitions(0)
                                            .getReplicasList())
                            .containsExactly(1);
                }
                assertSecurityMetadata(admin);
                assertLoginsAndAcls(node);
            }
        }
    }

    private static void assertTieredTopic(SecureNodeProcess node) {
        try (var consumer = node.kafkaConsumer(Map.of())) {
            assertThat(read(consumer, "tiered"))
                    .containsExactly("0 key=before the snapshot", "1 key=after the snapshot");
        }
    }

    /// The ids depend on the stored fingerprints, and the last schema needs the stored level.
    private static void assertSchemas(Schemas schemas) {
        var versions =
                Stream.of("int", "long", "string")
                        .map(DataDirectoryWriter::registration)
                        .map(request -> schemas.registerSchema(request).getVersion())
                        .toList();

        assertThat(versions)
                .extracting(SchemaVersion::getVersion, SchemaVersion::getId)
                .startsWith(tuple(1, 1), tuple(3, 2));
        assertThat(versions.getLast().getVersion()).isEqualTo(4);
        // A restarted node skips the reserved block and an unpredictable number of further ids.
        assertThat(versions.getLast().getId()).isGreaterThan(100);
    }

    private static void assertNeedsReplayAndHasSnapshot(Path dataDir) throws IOException {
        assertThat(DataDirectoryWriter.segmentsWith(dataDir, JOURNALED_VALUE)).isEmpty();
        var journal = Files.readString(dataDir.resolve("journal.wal"), ISO_8859_1);
        assertThat(journal.contains(JOURNALED_VALUE)).as("the record is in the journal").isTrue();
        assertThat(dataDir.resolve("metadata"))
                .isDirectoryRecursivelyContaining("glob:**/sm/snapshot.*");
    }

    private static void assertTopics(SecureNodeProcess node, Admin admin) {
        try (var consumer = node.kafkaConsumer(Map.of())) {
            assertThat(read(consumer, "orders")).isEqualTo(orders());
            assertThat(read(consumer, "settings")).containsExactly("1 b=only", "2 a=latest");
            assertThat(read(consumer, "outbox"))
                    .containsExactly("0 key=flushed", "1 key=" + JOURNALED_VALUE);
        }
        assertThat(admin.describeConfigs(new ConfigResource.Topic("settings")).getConfigsList())
                .extracting(ConfigEntry::getName, ConfigEntry::getValue)
                .contains(tuple("cleanup.policy", "compact"), tuple("retention.ms", "-1"));
    }

    /// Ends by aborting the open transaction.
    private static void assertTransactions(SecureNodeProcess node, Admin admin) {
        try (var consumer = node.kafkaConsumer(Map.of())) {
            assertThat(read(consumer, "payments"))
                    .containsExactly("0 key=committed", "2 key=aborted", "4 key=open");
        }
        try (var consumer = node.kafkaConsumer(Map.of("isolation.level", "read_committed"))) {
            assertThat(read(consumer, "payments")).containsExactly("0 key=committed");
            assertThat(endOffset(consumer, "payments")).as("the last stable offset").isEqualTo(4);
            awaitState(admin, "committed", TransactionState.TRANSACTION_STATE_COMMITTED);
            awaitState(admin, "aborted", TransactionState.TRANSACTION_STATE_ABORTED);
            awaitState(admin, "open", TransactionState.TRANSACTION_STATE_OPEN);
            assertThat(admin.describeTransaction("open").getTransaction().getTimeoutMs())
                    .isEqualTo(DataDirectoryWriter.TRANSACTION_TIMEOUT_MS);

            assertThat(admin.abortTransaction("open").hasProducer()).isTrue();

            await("the abort marker").until(() -> endOffset(consumer, "payments") == 6);
            assertThat(read(consumer, "payments")).containsExactly("0 key=committed");
        }
    }

    private static void awaitState(Admin admin, String id, TransactionState state) {
        await("the state of the transactional id " + id)
                .until(
                        () -> admin.describeTransaction(id).getTransaction().getState(),
                        state::equals);
    }

    private static void assertGroups(Admin admin) {
        var orders = new dev.weir.client.TopicPartition("orders", 0);
        assertThat(AdminResults.offsets(admin.listGroupOffsets("grpc", List.of())))
                .containsOnly(entry(orders, 1L));
        assertThat(AdminResults.offsets(admin.listGroupOffsets("classic", List.of())))
                .containsOnly(entry(orders, 2L));
        assertThat(AdminResults.offsets(admin.listGroupOffsets("transactional", List.of())))
                .containsOnly(entry(orders, 3L));
    }

    /// Whether the lock and the delay have ended depends on the time.
    private static void assertShareGroup(Admin admin) {
        var state =
                await("the coordinator of the share group")
                        .until(
                                () ->
                                        admin.shareGroups()
                                                .describe(DataDirectoryWriter.SHARE_GROUP)
                                                .getPartitions(0),
                                found -> found.hasStartOffset());
        assertThat(state.getStartOffset()).isOne();
        assertThat(state.getNextOffset()).isEqualTo(5);
        assertThat(state.getTotalAccepted()).isEqualTo(2);
        assertThat(state.getArchiving()).isOne();
        assertThat(state.getAvailable() + state.getDelayed() + state.getAcquired()).isEqualTo(2);
    }

    /// These transactions have no records, so only their pending offsets show that they are open.
    private static void assertOverlappingOffsets(Admin admin) {
        for (var id : List.of("pool-1", "pool-3")) {
            awaitState(admin, id, TransactionState.TRANSACTION_STATE_OPEN);
            assertThat(admin.abortTransaction(id).hasProducer()).isTrue();
        }
        assertThat(AdminResults.offsets(admin.listGroupOffsets("pool", List.of())).values())
                .containsExactly(2L);
    }

    /// The records of alice are in the snapshot, and those of bob are in the log after it.
    private static void assertSecurityMetadata(Admin admin) {
        var security = admin.security();
        assertThat(security.listUsers())
                .extracting(UserDescription::getName)
                .containsExactly("alice", "bob");
        assertThat(security.listAcls())
                .hasSize(3)
                .contains(DataDirectoryWriter.ALICE_READS_ORDERS)
                .containsAll(DataDirectoryWriter.BOB_READS_PREFIX_EXCEPT_ORDERS);
        assertThat(security.listQuotas())
                .extracting(each -> each.getEntity().getUserName(), EntityQuotas::getLimitsMap)
                .containsExactlyInAnyOrder(
                        tuple("alice", DataDirectoryWriter.QUOTA_LIMITS),
                        tuple("bob", DataDirectoryWriter.QUOTA_LIMITS));
    }

    private static void assertLoginsAndAcls(SecureNodeProcess node) {
        try (var alice =
                node.kafkaConsumer(
                        SecureNodeProcess.scramLogin("SCRAM-SHA-256", "alice", PASSWORD))) {
            assertThat(read(alice, "orders")).isEqualTo(orders());
            assertThatThrownBy(() -> read(alice, "outbox"))
                    .isInstanceOf(TopicAuthorizationException.class);
        }
        try (var bob =
                node.kafkaConsumer(
                        SecureNodeProcess.scramLogin("SCRAM-SHA-512", "bob", PASSWORD))) {
            assertThat(read(bob, "outbox")).hasSize(2);
            assertThatThrownBy(() -> read(bob, "orders"))
                    .isInstanceOf(TopicAuthorizationException.class);
        }
        try (var alice = node.connect("alice", PASSWORD);
                var impostor = node.connect("alice", "another-password")) {
            assertThat(alice.admin().security().whoAmI().getName()).isEqualTo("alice");
            assertThatThrownBy(() -> impostor.admin().security().whoAmI())
                    .isInstanceOfSatisfying(
                            ClientException.class,
                            e -> assertThat(e.reason()).isEqualTo("UNAUTHENTICATED"));
        }
    }

    /// Returns the records of the topic `orders`, which has one batch of each compression codec.
    private static List<String> orders() {
        var records = new ArrayList<String>();
        for (var codec : DataDirectoryWriter.CODECS) {
            records.add(records.size() + " " + codec + "=" + codec.repeat(100));
        }
        return records;
    }

    /// Returns all records of a topic as `OFFSET KEY=VALUE`.
    private static List<String> read(KafkaConsumer<String, String> consumer, String topic) {
        var partition = new TopicPartition(topic, 0);
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
        long endOffset = endOffset(consumer, topic);
        var records = new ArrayList<String>();
        await("the end of the topic " + topic)
                .until(
                        () -> {
                            for (var each : consumer.poll(Duration.ofMillis(20))) {
                                records.add(each.offset() + " " + each.key() + "=" + each.value());
                            }
                            return consumer.position(partition) >= endOffset;
                        });
        return records;
    }

    private static long endOffset(KafkaConsumer<String, String> consumer, String topic) {
        var partition = new TopicPartition(topic, 0);
        return consumer.endOffsets(List.of(partition)).get(partition);
    }
}
