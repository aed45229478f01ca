// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/// Repeats the calls that a ksqlDB server makes to its brokers when it starts and when it stores a
/// statement. The expected results are those of Kafka 4.3. ksqlDB itself is not run, because it is
/// not on Maven Central.
@Tag("long")
class KsqlDbCallsTest {

    /// The settings that ksqlDB requires for its *command topic*, which stores all statements.
    private static final Map<String, String> COMMAND_TOPIC_SETTINGS =
            Map.of(
                    "retention.ms",
                    "-1",
                    "cleanup.policy",
                    "delete",
                    "unclean.leader.election.enable",
                    "false");

    @SharedCluster private static TestNode node;

    private Admin admin;

    @BeforeEach
    void connect() {
        admin = Admin.create(Map.<String, Object>of("bootstrap.servers", node.address()));
    }

    @AfterEach
    void disconnect() {
        admin.close();
    }

    @Test
    void describesTheClusterAndTheSettingsOfItsFirstBroker() throws Exception {
        var cluster =
                admin.describeCluster(
                        new DescribeClusterOptions().includeAuthorizedOperations(true));
        var broker = cluster.nodes().get().iterator().next().idString();

        assertThat(cluster.clusterId().get()).isNotBlank();
        assertThat(cluster.authorizedOperations().get())
                .contains(AclOperation.CREATE, AclOperation.DESCRIBE_CONFIGS);
        var settings = settings(new ConfigResource(ConfigResource.Type.BROKER, broker));
        assertThat(settings)
                .containsEntry("default.replication.factor", "1")
                .containsEntry("delete.topic.enable", "true");
        assertThat(settings.get("authorizer.class.name")).isNullOrEmpty();
    }

    @Test
    void validatesCreatesAndDescribesTheCommandTopic() throws Exception {
        var name = "_confluent-ksql-new_command_topic";
        var settings = new HashMap<>(COMMAND_TOPIC_SETTINGS);
        settings.put("min.insync.replicas", "1");
        var topics = List.of(new NewTopic(name, 1, (short) 1).configs(settings));

        admin.createTopics(topics, new CreateTopicsOptions().validateOnly(true)).all().get();
        assertThatThrownBy(() -> describe(name))
                .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);

        admin.createTopics(topics).all().get();
        assertThat(describe(name).authorizedOperations())
                .contains(AclOperation.READ, AclOperation.WRITE);
        assertThat(settings(new ConfigResource(ConfigResource.Type.TOPIC, name)))
                .containsAllEntriesOf(settings);
    }

    @Test
    void repairsTheSettingsOfAnExistingCommandTopic() throws Exception {
        var topic =
                new ConfigResource(ConfigResource.Type.TOPIC, "_confluent-ksql-old_command_topic");
        create(topic.name(), Map.of("retention.ms", "60000", "cleanup.policy", "compact"));
        var changes = new ArrayList<AlterConfigOp>();
        COMMAND_TOPIC_SETTINGS.forEach(
                (key, value) ->
                        changes.add(
                                new AlterConfigOp(
                                        new ConfigEntry(key, value), AlterConfigOp.OpType.SET)));

        admin.incrementalAlterConfigs(Map.of(topic, changes)).all().get();

        assertThat(settings(topic)).containsAllEntriesOf(COMMAND_TOPIC_SETTINGS);
    }

    @Test
    void eachStatementHasANewProducerAndSeesAllEarlierStatements() throws Exception {
        var partition = new TopicPartition("_confluent-ksql-default__command_topic", 0);
        create(partition.topic(), COMMAND_TOPIC_SETTINGS);
        Map<String, Object> producerConfig =
                Map.of("bootstrap.servers", node.address(), "transactional.id", "ksql-default_");
        Map<String, Object> consumerConfig =
                Map.of(
                        "bootstrap.servers",
                        node.address(),
                        "isolation.level",
                        "read_committed",
                        "fetch.max.wait.ms",
                        20);
        var written = new ArrayList<String>();
        var read = new ArrayList<String>();

        try (var consumer =
                new KafkaConsumer<>(
                        consumerConfig, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            for (int i = 0; i < 10; i++) {
                try (var producer =
                        new KafkaProducer<>(
                                producerConfig, new StringSerializer(), new StringSerializer())) {
                    producer.initTransactions();
                    producer.beginTransaction();
                    read.addAll(readToEnd(consumer, partition));
                    assertThat(read).isEqualTo(written);

                    written.add("CREATE STREAM s" + i);
                    producer.send(new ProducerRecord<>(partition.topic(), written.getLast())).get();
                    producer.commitTransaction();
                }
            }
        }
    }

    private static List<String> readToEnd(
            KafkaConsumer<String, String> consumer, TopicPartition partition) {
        long end = Objects.requireNonNull(consumer.endOffsets(List.of(partition)).get(partition));
        var values = new ArrayList<String>();
        await("the consumer reaches offset " + end)
                .until(
                        () -> {
                            consumer.poll(Duration.ofMillis(20))
                                    .forEach(record -> values.add(record.value()));
                            return consumer.position(partition) >= end;
                        });
        assertThat(consumer.position(partition)).isEqualTo(end);
        return values;
    }

    private void create(String topic, Map<String, String> settings) throws Exception {
        admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(settings)))
                .all()
                .get();
    }

    private TopicDescription describe(String topic) throws Exception {
        var options = new DescribeTopicsOptions().includeAuthorizedOperations(true);
        return Objects.requireNonNull(
                admin.describeTopics(List.of(topic), options).allTopicNames().get().get(topic));
    }

    private Map<String, String> settings(ConfigResource resource) throws Exception {
        var settings = new HashMap<String, String>();
        for (var config : admin.describeConfigs(List.of(resource)).all().get().values()) {
            config.entries().forEach(entry -> settings.put(entry.name(), entry.value()));
        }
        return settings;
    }
}
