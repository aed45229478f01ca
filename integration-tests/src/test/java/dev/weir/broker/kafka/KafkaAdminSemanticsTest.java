// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSynonym;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.ConfigResource.Type;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.OffsetOutOfRangeException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tests details of the Kafka admin APIs on a single node. The expected behavior is that of Kafka
/// 4.3.1.
class KafkaAdminSemanticsTest {

    private static final ConfigResource BROKER = new ConfigResource(Type.BROKER, "1");
    private static final ConfigResource ALL_BROKERS = new ConfigResource(Type.BROKER, "");

    @TempDir private static Path directory;

    private static TestNode node;
    private static Admin admin;

    @BeforeAll
    static void start() {
        node = TestCluster.singleNode(directory, Map.of("offsets.retention.ms", "90000"));
        admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + node.node().port()));
    }

    @AfterAll
    static void stop() {
        admin.close();
        node.close();
    }

    @Test
    void metadataReportsAuthorizedOperationsOnlyOnRequest() throws Exception {
        topic("operations", Map.of());
        var request =
                new MetadataRequestData()
                        .setTopics(List.of(new MetadataRequestTopic().setName("operations")));
        try (var client = new RawKafkaClient(node.node().port())) {
            var plain = client.call(KafkaApi.METADATA, 10, request, new MetadataResponseData());
            request.setIncludeClusterAuthorizedOperations(true)
                    .setIncludeTopicAuthorizedOperations(true);
            var full = client.call(KafkaApi.METADATA, 10, request, new MetadataResponseData());

            assertThat(plain.clusterAuthorizedOperations()).isEqualTo(Integer.MIN_VALUE);
            assertThat(plain.topics().find("operations").topicAuthorizedOperations())
                    .isEqualTo(Integer.MIN_VALUE);
            assertThat(operations(full.clusterAuthorizedOperations()))
                    .containsExactlyInAnyOrder(
                            "ALTER",
                            "ALTER_CONFIGS",
                            "CLUSTER_ACTION",
                            "CREATE",
                            "DESCRIBE",
                            "DESCRIBE_CONFIGS",
                            "IDEMPOTENT_WRITE");
            assertThat(operations(full.topics().find("operations").topicAuthorizedOperations()))
                    .containsExactlyInAnyOrder(
                            "ALTER",
                            "ALTER_CONFIGS",
                            "CREATE",
                            "DELETE",
                            "DESCRIBE",
                            "DESCRIBE_CONFIGS",
                            "READ",
                            "WRITE");
        }
    }

    @Test
    void deleteRecordsBelowMinusOneIsOutOfRangeForThatPartitionOnly() throws Exception {
        topic("negative", Map.of());
        var invalid = new TopicPartition("negative", 0);
        var valid = new TopicPartition("negative", 1);

        var results =
                admin.deleteRecords(
                                Map.of(
                                        invalid,
                                        RecordsToDelete.beforeOffset(-1001),
                                        valid,
                                        RecordsToDelete.beforeOffset(-1)))
                        .lowWatermarks();

        assertThatThrownBy(() -> results.get(invalid).get())
                .hasCauseInstanceOf(OffsetOutOfRangeException.class);
        assertThat(results.get(valid).get().lowWatermark()).isZero();
    }

    @Test
    void deleteRecordsCommitsValidPartitionsTogetherDespiteAnInvalidOne() throws Exception {
        var bootstrap = "127.0.0.1:" + node.node().port();
        var offsets = new HashMap<TopicPartition, RecordsToDelete>();
        admin.createTopics(List.of(new NewTopic("together", 4, (short) 1))).all().get();
        KafkaClientTestUtils.produce(bootstrap, "together", 100, Map.of());
        for (int partition = 0; partition < 4; partition++) {
            offsets.put(
                    new TopicPartition("together", partition),
                    RecordsToDelete.beforeOffset(partition == 0 ? -1001 : 1));
        }

        var deletion = admin.deleteRecords(offsets).all();

        assertThatThrownBy(deletion::get).hasCauseInstanceOf(OffsetOutOfRangeException.class);
        try (var weir = WeirClient.connect(bootstrap)) {
            assertThat(
                            weir.admin().listChanges("together", 100).getChangesList().stream()
                                    .map(change -> change.getMetadataOffset())
                                    .distinct())
                    .as("metadata changes: the creation and one deletion")
                    .hasSize(2);
        }
    }

    /// `APPEND` or `SUBTRACT` is applied to a list that was never set (KAFKA-9644).
    @Test
    void appendAndSubtractChangeAListOfABroker() throws Exception {
        try {
            alter(
                    BROKER,
                    op(OpType.APPEND, "log.cleanup.policy", "compact"),
                    set("background.threads", "9"));
            assertThat(value(BROKER, "log.cleanup.policy")).isEqualTo("delete,compact");
            assertThat(value(BROKER, "background.threads")).isEqualTo("9");

            alter(BROKER, op(OpType.SUBTRACT, "log.cleanup.policy", "delete"));
            assertThat(value(BROKER, "log.cleanup.policy")).isEqualTo("compact");
        } finally {
            alter(BROKER, delete("log.cleanup.policy"), delete("background.threads"));
        }
    }

    /// A list has a duplicate: `cleanup.policy=compact,compact` (KAFKA-10227).
    @Test
    void listsKeepTheirOrderDropDuplicatesAndMayBecomeEmpty() throws Exception {
        var topic = topic("lists", Map.of());

        alter(topic, op(OpType.SUBTRACT, "cleanup.policy", "delete"));
        assertThat(value(topic, "cleanup.policy")).isEmpty();

        alter(topic, set("cleanup.policy", "compact, compact"));
        assertThat(value(topic, "cleanup.policy")).isEqualTo("compact");

        alter(topic, op(OpType.APPEND, "cleanup.policy", "delete,compact,delete"));
        assertThat(value(topic, "cleanup.policy")).isEqualTo("compact,delete");
    }

    @Test
    void deletingAnUnknownOrReadOnlyKeySucceedsAndTheOtherChangesApply() throws Exception {
        var topic = topic("unknown-key", Map.of());

        alter(topic, delete("no.such.key"), set("retention.ms", "5"));
        alter(
                BROKER,
                delete("no.such.key"),
                delete("num.partitions"),
                delete("log.retention.hours"));

        assertThat(value(topic, "retention.ms")).isEqualTo("5");
        assertThatThrownBy(
                        () ->
                                alter(
                                        new ConfigResource(Type.TOPIC, "missing"),
                                        delete("no.such.key")))
                .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
    }

    @Test
    void duplicateKeysNullValuesAndReadOnlyKeysAreInvalidRequests() throws Exception {
        var topic = topic("invalid", Map.of());

        assertThatThrownBy(() -> alter(topic, set("retention.ms", "1"), set("retention.ms", "2")))
                .hasCauseInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(
                        () ->
                                alter(
                                        topic,
                                        new AlterConfigOp(
                                                new ConfigEntry("retention.ms", null), OpType.SET)))
                .hasCauseInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> alter(BROKER, set("log.retention.hours", "2")))
                .hasCauseInstanceOf(InvalidRequestException.class);
    }

    @Test
    void brokerReportsDerivedValues() throws Exception {
        assertThat(value(BROKER, "min.insync.replicas")).isEqualTo("1");
        assertThat(value(BROKER, "offsets.retention.minutes")).isEqualTo("2");
        assertThat(value(BROKER, "offsets.topic.replication.factor")).isEqualTo("1");
        assertThat(value(BROKER, "log.retention.hours")).isEqualTo("168");
        try {
            alter(BROKER, set("log.retention.ms", "-1"));
            assertThat(value(BROKER, "log.retention.hours")).isEqualTo("-1");

            alter(BROKER, set("log.retention.ms", Long.toString(Long.MAX_VALUE)));
            var hours = describe(BROKER).get("log.retention.hours");
            assertThat(hours.value()).isEqualTo("2147483647");
            assertThat(hours.source()).isEqualTo(ConfigSource.STATIC_BROKER_CONFIG);
        } finally {
            alter(BROKER, delete("log.retention.ms"));
        }
    }

    @Test
    void topicAcceptsKafkasRangesForSegmentsAndIndexes() throws Exception {
        var max = Integer.toString(Integer.MAX_VALUE);
        var configs =
                Map.of(
                        "segment.bytes",
                        max,
                        "index.interval.bytes",
                        "0",
                        "min.insync.replicas",
                        max);
        admin.createTopics(List.of(new NewTopic("ranges", 1, (short) 1).configs(configs)))
                .all()
                .get();

        var broker = admin.describeCluster().controller().get();
        var client =
                Map.<String, Object>of("bootstrap.servers", broker.host() + ":" + broker.port());
        try (var producer =
                new KafkaProducer<>(client, new StringSerializer(), new StringSerializer())) {
            assertThat(producer.send(new ProducerRecord<>("ranges", "a")).get().offset()).isZero();
        }
        assertThat(value(new ConfigResource(ConfigResource.Type.TOPIC, "ranges"), "segment.bytes"))
                .isEqualTo(max);
    }

    @Test
    void brokerReportsTheSessionTimeoutsOfGroups() throws Exception {
        assertThat(value(BROKER, "group.min.session.timeout.ms")).isEqualTo("1000");
        assertThat(value(BROKER, "group.max.session.timeout.ms")).isEqualTo("1800000");
        assertThat(value(BROKER, "group.consumer.session.timeout.ms")).isEqualTo("45000");
        assertThat(value(BROKER, "group.consumer.min.session.timeout.ms")).isEqualTo("1000");
        assertThat(value(BROKER, "group.consumer.max.session.timeout.ms")).isEqualTo("1800000");
    }

    @Test
    void brokerKeyThatIsNotSetIsNull() throws Exception {
        assertThat(value(BROKER, "broker.rack")).isNull();
    }

    @Test
    void defaultBrokerResourceHasOnlyTheValuesSetOnIt() throws Exception {
        try {
            alter(ALL_BROKERS, set("min.insync.replicas", "2"), set("num.io.threads", "4"));

            assertThat(describe(ALL_BROKERS).entries())
                    .extracting(ConfigEntry::name)
                    .containsExactlyInAnyOrder("min.insync.replicas", "num.io.threads");
            assertThat(value(BROKER, "min.insync.replicas")).isEqualTo("2");
            assertThat(value(BROKER, "num.io.threads")).isEqualTo("4");
        } finally {
            alter(ALL_BROKERS, delete("min.insync.replicas"), delete("num.io.threads"));
        }
    }

    @Test
    void defaultSynonymOfMinInsyncReplicasIsANumber() throws Exception {
        var topic = topic("min-isr", Map.of("min.insync.replicas", "3"));

        assertThat(describe(topic).get("min.insync.replicas").synonyms())
                .extracting(ConfigSynonym::value)
                .containsExactly("3", "1");
    }

    /// A tool compares a topic's overrides with those that it set (Redpanda issue 2225).
    @Test
    void flushMessagesOfOneForcesFsyncOnlyWhileItIsSet() throws Exception {
        var created = topic("flush-created", Map.of("flush.messages", "1"));
        var altered = topic("flush-altered", Map.of("durability", "replicated"));
        alter(altered, set("flush.messages", "1"));
        assertThat(value(altered, "durability")).isEqualTo("fsync");

        alter(created, delete("flush.messages"));
        alter(altered, delete("flush.messages"));

        assertThat(describe(created).entries()).allMatch(ConfigEntry::isDefault);
        assertThat(value(altered, "durability")).isEqualTo("replicated");
    }

    @Test
    void emptyKeyListDescribesAllKeys() {
        var resource =
                new DescribeConfigsResource()
                        .setResourceType(Type.BROKER.id())
                        .setResourceName("1")
                        .setConfigurationKeys(List.of());
        try (var client = new RawKafkaClient(node.node().port())) {
            var response =
                    client.call(
                            KafkaApi.DESCRIBE_CONFIGS,
                            4,
                            new DescribeConfigsRequestData().setResources(List.of(resource)),
                            new DescribeConfigsResponseData());

            assertThat(response.results().getFirst().configs())
                    .anyMatch(entry -> entry.name().equals("node.id"));
        }
    }

    private static Stream<String> operations(int bits) {
        return Utils.from32BitField(bits).stream().map(code -> AclOperation.fromCode(code).name());
    }

    private static ConfigResource topic(String name, Map<String, String> configs) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, 2, (short) 1).configs(configs))).all().get();
        return new ConfigResource(Type.TOPIC, name);
    }

    private static AlterConfigOp set(String name, String value) {
        return op(OpType.SET, name, value);
    }

    private static AlterConfigOp delete(String name) {
        return op(OpType.DELETE, name, "");
    }

    private static AlterConfigOp op(OpType type, String name, String value) {
        return new AlterConfigOp(new ConfigEntry(name, value), type);
    }

    private static void alter(ConfigResource resource, AlterConfigOp... changes) throws Exception {
        admin.incrementalAlterConfigs(Map.of(resource, List.of(changes))).all().get();
    }

    private static String value(ConfigResource resource, String name) throws Exception {
        return describe(resource).get(name).value();
    }

    private static Config describe(ConfigResource resource) throws Exception {
        var options = new DescribeConfigsOptions().includeSynonyms(true);
        return admin.describeConfigs(List.of(resource), options).all().get().get(resource);
    }
}
