// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.ConfigResource.Type;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/// Tests topic and broker configuration through Kafka's admin client, on three nodes with automatic
/// topic creation enabled.
class KafkaConfigsTest {

    private static final ConfigResource BROKER = new ConfigResource(Type.BROKER, "2");

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static String bootstrap;
    private static Admin admin;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory, Map.of("auto.create.topics.enable", "true"));
        bootstrap = "127.0.0.1:" + cluster.node(1).port();
        admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    }

    @AfterAll
    static void stop() {
        admin.close();
        cluster.close();
    }

    @Test
    void describesTopicConfigsWithSources() throws Exception {
        var topic = topic("origins", Map.of("cleanup.policy", "compact"));

        var config = describe(topic);

        var policy = config.get("cleanup.policy");
        assertThat(policy.value()).isEqualTo("compact");
        assertThat(policy.source()).isEqualTo(ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG);
        assertThat(policy.type()).isEqualTo(ConfigEntry.ConfigType.LIST);
        assertThat(policy.documentation()).contains("removed");
        assertThat(policy.synonyms())
                .extracting(ConfigEntry.ConfigSynonym::name)
                .containsExactly("cleanup.policy", "log.cleanup.policy");
        assertThat(config.get("retention.ms").isDefault()).isTrue();
        assertThat(config.get("compression.type").value()).isEqualTo("producer");
    }

    @Test
    void storesAndReturnsIgnoredKafkaConfigs() throws Exception {
        var topic = topic("kept", Map.of("compression.type", "lz4"));

        alter(topic, set("min.cleanable.dirty.ratio", "0.1"), set("segment.jitter.ms", "5"));

        var config = describe(topic);
        assertThat(config.get("compression.type").value()).isEqualTo("lz4");
        assertThat(config.get("min.cleanable.dirty.ratio").value()).isEqualTo("0.1");
        assertThat(config.get("segment.jitter.ms").source())
                .isEqualTo(ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG);
    }

    @Test
    void acceptsDelayOfUploadsAndRecordLimitThatWeirAlreadyKeeps() throws Exception {
        var settings =
                Map.of(
                        "remote.copy.lag.ms", "1000",
                        "remote.copy.lag.bytes", "-1",
                        "max.decompressed.message.bytes", "100000000");

        var topic = topic("lagging", settings);

        var config = describe(topic);
        settings.forEach((name, value) -> assertThat(config.get(name).value()).isEqualTo(value));
        assertThatThrownBy(() -> alter(topic, set("max.decompressed.message.bytes", "1000")))
                .hasCauseInstanceOf(InvalidConfigurationException.class)
                .hasMessageContaining("max.decompressed.message.bytes");
    }

    @Test
    void describesUnsetDeadLetterConfigsThatKafkaHas() throws Exception {
        var group = describe(new ConfigResource(Type.GROUP, "unconfigured"));
        var topic = describe(topic("no-letters", Map.of()));

        assertThat(group.entries())
                .filteredOn(entry -> entry.name().startsWith("errors."))
                .extracting(entry -> entry.name() + "=" + entry.value())
                .containsExactlyInAnyOrder(
                        "errors.deadletterqueue.topic.name=",
                        "errors.deadletterqueue.copy.record.enable=true");
        assertThat(topic.get("errors.deadletterqueue.group.enable").value()).isEqualTo("false");
        var broker = describe(BROKER);
        assertThat(broker.get("errors.deadletterqueue.topic.name.prefix").value()).isEmpty();
        assertThat(broker.get("errors.deadletterqueue.auto.create.topics.enable").value())
                .isEqualTo("false");
    }

    @Test
    void rejectsUnsupportedOrInvalidConfigsByName() throws Exception {
        var topic = topic("honest", Map.of());

        for (var unsupported :
                List.of(
                        set("remote.storage.enable", "true"),
                        set("unclean.leader.election.enable", "true"),
                        set("message.timestamp.type", "NoTime"),
                        set("retention.ms", "soon"),
                        set("no.such.key", "1"))) {
            assertThatThrownBy(() -> alter(topic, unsupported))
                    .hasCauseInstanceOf(InvalidConfigurationException.class)
                    .hasMessageContaining(unsupported.configEntry().name());
        }
    }

    @Test
    void deleteAppendAndSubtractOperationsApply() throws Exception {
        var topic = topic("changed", Map.of("retention.ms", "5000"));

        alter(
                topic,
                new AlterConfigOp(new ConfigEntry("retention.ms", ""), OpType.DELETE),
                new AlterConfigOp(new ConfigEntry("cleanup.policy", "compact"), OpType.APPEND));
        assertThat(describe(topic).get("retention.ms").isDefault()).isTrue();
        assertThat(describe(topic).get("cleanup.policy").value()).isEqualTo("delete,compact");

        alter(
                topic,
                new AlterConfigOp(new ConfigEntry("cleanup.policy", "delete"), OpType.SUBTRACT));
        assertThat(describe(topic).get("cleanup.policy").value()).isEqualTo("compact");
    }

    @Test
    void describesBrokerConfigsUnderKafkaNames() throws Exception {
        var config = describe(BROKER);

        assertThat(config.get("node.id").value()).isEqualTo("2");
        assertThat(config.get("auto.create.topics.enable").value()).isEqualTo("true");
        assertThat(config.get("default.replication.factor").value()).isEqualTo("3");
        assertThat(config.get("num.partitions").isReadOnly()).isTrue();
        assertThat(config.get("log.retention.ms").isReadOnly()).isFalse();
    }

    @Test
    void altersBrokerConfigByKafkaNameUnlessReadOnly() throws Exception {
        alter(BROKER, set("log.roll.ms", "86400000"));

        assertThat(describe(BROKER).get("log.roll.ms").value()).isEqualTo("86400000");
        assertThatThrownBy(() -> alter(BROKER, set("num.partitions", "7")))
                .hasCauseInstanceOf(InvalidRequestException.class)
                .hasMessageContaining("num.partitions");
    }

    @Test
    void deletingUnsetThrottleSucceeds() throws Exception {
        alter(
                BROKER,
                new AlterConfigOp(
                        new ConfigEntry("leader.replication.throttled.rate", ""), OpType.DELETE));
    }

    @Test
    void autoCreatesTopicOnProduce() throws Exception {
        try (var producer =
                new KafkaProducer<>(
                        Map.of("bootstrap.servers", bootstrap),
                        new StringSerializer(),
                        new StringSerializer())) {
            producer.send(new ProducerRecord<>("made-by-use", "key", "value")).get();
        }

        cluster.awaitMetadataSync();
        assertThat(admin.listTopics().names().get()).contains("made-by-use");
    }

    @Test
    void acceptsFullBatchOfDefaultProducer() throws Exception {
        topic("full", Map.of());

        send("full", 1_048_576 - 100, 1_048_576);

        assertThatThrownBy(() -> send("full", 2_000_000, 10_000_000))
                .hasCauseInstanceOf(RecordTooLargeException.class);
    }

    @Test
    void largerBatchLimitIsAcceptedAndTreatedAs32Mib() throws Exception {
        topic("unlimited", Map.of("max.message.bytes", "2147483647"));

        send("unlimited", 2_000_000, 40_000_000);

        assertThatThrownBy(() -> send("unlimited", 33_600_000, 40_000_000))
                .hasCauseInstanceOf(RecordTooLargeException.class);
    }

    @Test
    void topicCanAccept32MibBatches() throws Exception {
        topic("large", Map.of("max.message.bytes", "33554432"));
        int size = 33_500_000;

        send("large", size, 40_000_000);

        try (var consumer =
                new KafkaConsumer<>(
                        Map.of("bootstrap.servers", bootstrap),
                        new ByteArrayDeserializer(),
                        new ByteArrayDeserializer())) {
            var partition = new TopicPartition("large", 0);
            consumer.assign(List.of(partition));
            consumer.seekToBeginning(List.of(partition));
            assertThat(consumer.poll(Duration.ofSeconds(30)).iterator().next().value())
                    .hasSize(size);
        }
        try (var client = WeirClient.connect(bootstrap);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign("large", StartPosition.EARLIEST);
            assertThat(reader.poll(Duration.ofSeconds(30)).iterator().next().record().valueBytes())
                    .hasSize(size);
        }
    }

    private static void send(String topic, int valueBytes, int requestBytes) throws Exception {
        try (var producer =
                new KafkaProducer<>(
                        Map.of(
                                "bootstrap.servers",
                                bootstrap,
                                "max.request.size",
                                requestBytes,
                                "buffer.memory",
                                80_000_000L),
                        new ByteArraySerializer(),
                        new ByteArraySerializer())) {
            producer.send(new ProducerRecord<>(topic, new byte[valueBytes])).get();
        }
    }

    private static ConfigResource topic(String name, Map<String, String> configs) throws Exception {
        admin.createTopics(List.of(new NewTopic(name, 1, (short) 3).configs(configs))).all().get();
        cluster.awaitMetadataSync();
        return new ConfigResource(Type.TOPIC, name);
    }

    private static AlterConfigOp set(String name, String value) {
        return new AlterConfigOp(new ConfigEntry(name, value), OpType.SET);
    }

    private static void alter(ConfigResource resource, AlterConfigOp... changes) throws Exception {
        admin.incrementalAlterConfigs(Map.of(resource, Arrays.asList(changes))).all().get();
        cluster.awaitMetadataSync();
    }

    private static Config describe(ConfigResource resource) throws Exception {
        var all = new DescribeConfigsOptions().includeSynonyms(true).includeDocumentation(true);
        return admin.describeConfigs(List.of(resource), all).all().get().get(resource);
    }
}
