// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Tests that settings are applied or marked, and that the tools show the values in force.
class SettingsInForceTest {

    private static final String LIMIT = "share.delivery.count.limit";

    @SharedCluster private static TestNode node;

    private static CliRunResult run(String line) {
        return CliRunResult.of(line + " --bootstrap " + node.address());
    }

    @Test
    void groupShowsTheDefaultsOfBothProtocols() throws Exception {
        assertThat(run("group config in-force-defaults").succeeded())
                .containsPattern("offset.reset +earliest +default, Kafka consumers: latest")
                .containsPattern("level +read_committed +default, Kafka consumers: read_unc")
                .containsPattern("streams.session.timeout.ms .* default, no effect");
        assertThat(kafkaValue("in-force-defaults", "share.auto.offset.reset")).isEqualTo("latest");

        assertThat(run("group config in-force-set --config share.auto.offset.reset=latest").out())
                .containsPattern("offset.reset +latest +group\\n");
    }

    @Test
    void deliveryLimitIsNoneWithoutADeadLetterTopicOrAnExplicitValue() throws Exception {
        var config = "group config in-force-limit";
        run("topic create in-force-dead --config errors.deadletterqueue.group.enable=true")
                .succeeded();

        assertThat(run(config).succeeded()).containsPattern(LIMIT + " +none +default");
        assertThat(Integer.parseInt(kafkaValue("in-force-limit", LIMIT)))
                .isEqualTo(Integer.MAX_VALUE);

        assertThat(run(config + " --config errors.deadletterqueue.topic.name=in-force-dead").out())
                .containsPattern(LIMIT + " +5 +default");
        assertThat(kafkaValue("in-force-limit", LIMIT)).isEqualTo("5");

        assertThat(run("group config in-force-seven --config " + LIMIT + "=7").succeeded())
                .containsPattern(LIMIT + " +7 +group");
        assertThat(kafkaValue("in-force-seven", LIMIT)).isEqualTo("7");
    }

    @Test
    void invalidGroupSettingLeadsToTheRanges() {
        assertThat(run("group config in-force-invalid --config " + LIMIT + "=1").err())
                .contains("2..2147483647", "configuration.md#group-configuration");
        assertThat(run("group config in-force-invalid --config share.orderng=key").err())
                .contains("did you mean share.ordering?");
    }

    @Test
    void settingsThatAreNotInForceAsTheyStandHaveANote() {
        var created =
                run(
                        "topic create in-force-notes --config segment.jitter.ms=5 --config"
                                + " flush.messages=9 --config max.message.bytes=100MiB --config"
                                + " min.insync.replicas=2 --config compression.type=zstd");

        created.succeeded();
        assertThat(created.err()).contains("warning: segment.jitter.ms=5: no effect");
        assertThat(run("topic describe in-force-notes").succeeded())
                .containsPattern("segment.jitter.ms=5.*no effect");

        try (var client = WeirClient.connect(node.address())) {
            var topic = new dev.weir.client.ConfigResource.Topic("in-force-notes");
            assertThat(client.admin().describeConfigs(topic).getConfigsList())
                    .filteredOn(entry -> !entry.getNote().isEmpty())
                    .extracting(entry -> entry.getName() + ": " + entry.getNote())
                    .containsExactlyInAnyOrder(
                            "segment.jitter.ms: no effect",
                            "flush.messages: no effect",
                            "max.message.bytes: treated as 32MiB",
                            "min.insync.replicas: treated as 1, the replication factor");
        }
        assertThat(run("group config in-force-notes --config streams.session.timeout.ms=9s").err())
                .contains("warning: streams.session.timeout.ms=9s: no effect");
    }

    @Test
    void timestampDifferenceLimitsTheDirectionsThatAreNotSet() throws Exception {
        var topic = "in-force-timestamps";
        run("topic create "
                        + topic
                        + " --config message.timestamp.difference.max.ms=10m"
                        + " --config message.timestamp.after.max.ms=1h")
                .succeeded();
        long nowMs = System.currentTimeMillis();
        long offMs = Duration.ofMinutes(30).toMillis();

        try (var producer =
                new KafkaProducer<>(
                        Map.<String, Object>of("bootstrap.servers", node.address()),
                        new StringSerializer(),
                        new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, 0, nowMs + offMs, "key", "early")).get();
            var late = producer.send(new ProducerRecord<>(topic, 0, nowMs - offMs, "key", "late"));

            assertThatThrownBy(late::get).hasCauseInstanceOf(InvalidTimestampException.class);
        }
    }

    private static String kafkaValue(String group, String key) throws Exception {
        var resource = new ConfigResource(ConfigResource.Type.GROUP, group);
        try (var admin = Admin.create(Map.of("bootstrap.servers", node.address()))) {
            return admin.describeConfigs(List.of(resource))
                    .all()
                    .get()
                    .get(resource)
                    .get(key)
                    .value();
        }
    }
}
