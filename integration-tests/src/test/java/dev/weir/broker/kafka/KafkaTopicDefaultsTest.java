// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Tests `num.partitions` and `default.replication.factor` on a single node.
class KafkaTopicDefaultsTest {

    @TempDir private static Path directory;

    private static TestNode node;
    private static Admin admin;

    @BeforeAll
    static void start() {
        node =
                TestCluster.singleNode(
                        directory,
                        Map.of("num.partitions", "4", "auto.create.topics.enable", "true"));
        admin = Admin.create(connection(node));
    }

    @AfterAll
    static void stop() {
        admin.close();
        node.close();
    }

    @Test
    void createTopicsUsesNumPartitionsUnlessTheRequestHasACount() throws Exception {
        var result =
                admin.createTopics(
                        List.of(withDefaults("default"), new NewTopic("two", 2, (short) 1)));

        assertThat(result.numPartitions("default").get()).isEqualTo(4);
        assertThat(result.numPartitions("two").get()).isEqualTo(2);
    }

    @Test
    void autoCreationUsesNumPartitions() {
        try (var producer =
                new KafkaProducer<>(
                        connection(node), new StringSerializer(), new StringSerializer())) {
            assertThat(producer.partitionsFor("auto")).hasSize(4);
        }
    }

    @Test
    void describeConfigsReportsNumPartitionsFromTheFile() throws Exception {
        var entry = brokerConfig(admin, "num.partitions");

        assertThat(entry.value()).isEqualTo("4");
        assertThat(entry.source()).isEqualTo(ConfigSource.STATIC_BROKER_CONFIG);
    }

    /// An application reads `default.replication.factor` from a one-node cluster and creates a
    /// topic with it (Materialize issue 6078).
    @Test
    void reportedDefaultReplicationFactorIsTheOneThatNewTopicsGet() throws Exception {
        var created = admin.createTopics(List.of(withDefaults("replicas")));

        assertThat(created.replicationFactor("replicas").get()).isOne();
        assertThat(brokerConfig(admin, "default.replication.factor").value()).isEqualTo("1");
    }

    @Test
    void configuredReplicationFactorIsNeverLowered(@TempDir Path other) throws Exception {
        try (var strict = TestCluster.singleNode(other, Map.of("default.replication.factor", "2"));
                var client = Admin.create(connection(strict))) {
            assertThat(brokerConfig(client, "default.replication.factor").value()).isEqualTo("2");
            assertThatThrownBy(() -> client.createTopics(List.of(withDefaults("t"))).all().get())
                    .hasCauseInstanceOf(InvalidReplicationFactorException.class);
        }
    }

    private static NewTopic withDefaults(String name) {
        return new NewTopic(name, Optional.empty(), Optional.empty());
    }

    private static Map<String, Object> connection(TestNode target) {
        return Map.of("bootstrap.servers", "127.0.0.1:" + target.node().port());
    }

    private static ConfigEntry brokerConfig(Admin client, String name) throws Exception {
        var broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
        return client.describeConfigs(List.of(broker)).all().get().get(broker).get(name);
    }
}
