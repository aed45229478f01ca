// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.cli.CliRunResult;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Compares Weir with an Apache Kafka that tiers to a directory: which topic settings they refuse,
/// and their answers to ListOffsets.
@Tag("tiered-storage")
class TieredDifferentialIT {
    private static final String ON = "remote.storage.enable=true ";
    private static final String OFF = "remote.storage.enable=false ";

    /// The settings of new topics, and changes to existing ones. A key without a value is removed.
    private static final List<String> SETTINGS =
            List.of(
                    ON,
                    OFF,
                    "remote.storage.enable",
                    "remote.storage.enable=TRUE",
                    "remote.storage.enable=yes",
                    ON + "cleanup.policy=compact",
                    ON + "cleanup.policy=compact,delete",
                    "cleanup.policy=compact",
                    ON + "retention.ms=1000 local.retention.ms=1001",
                    ON + "retention.ms=1000 local.retention.ms=1000",
                    ON + "retention.ms=1000 local.retention.ms=-1",
                    ON + "retention.ms=-1 local.retention.ms=-1",
                    ON + "local.retention.ms=999999999999",
                    ON + "local.retention.ms=0",
                    ON + "retention.bytes=1000 local.retention.bytes=1001",
                    ON + "retention.bytes=1000 local.retention.bytes=-1",
                    ON + "local.retention.bytes=1000",
                    "retention.ms=1000 local.retention.ms=1001",
                    "local.retention.ms=-3",
                    "local.retention.bytes=-3",
                    ON + "remote.log.copy.disable=true",
                    ON + "remote.log.copy.disable=true local.retention.ms=1000",
                    ON + "remote.log.copy.disable=true local.retention.bytes=1000",
                    ON + "remote.log.copy.disable=true retention.ms=1000 local.retention.ms=1000",
                    "remote.log.copy.disable=true local.retention.ms=1000",
                    OFF + "remote.log.delete.on.disable=true",
                    OFF + "remote.log.delete.on.disable=true cleanup.policy=compact");

    private static final Map<String, OffsetSpec> LOOKUPS =
            Map.of(
                    "latest",
                    OffsetSpec.latest(),
                    "earliest",
                    OffsetSpec.earliest(),
                    "max timestamp",
                    OffsetSpec.maxTimestamp(),
                    "earliest local",
                    OffsetSpec.earliestLocal(),
                    "latest tiered",
                    OffsetSpec.latestTiered(),
                    "earliest pending upload",
                    OffsetSpec.earliestPendingUpload(),
                    "time 0",
                    OffsetSpec.forTimestamp(0),
                    "time 250",
                    OffsetSpec.forTimestamp(250),
                    "time 450",
                    OffsetSpec.forTimestamp(450),
                    "time 999",
                    OffsetSpec.forTimestamp(999));

    @TempDir private static Path directory;
    @AutoClose private static KafkaAndWeirProcesses processes;
    private static Map<String, Object> kafka;
    private static Map<String, Object> weir;

    @BeforeAll
    static void start() throws Exception {
        processes = new KafkaAndWeirProcesses(directory, 1);
        kafka =
                clientConfig(
                        processes.startKafka(
                                "remote.log.storage.system.enable=true",
                                "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
                                "rsm.config.dir=" + directory.resolve("kafka-bucket"),
                                "remote.log.metadata.manager.listener.name=PLAINTEXT",
                                "rlmm.config.remote.log.metadata.topic.replication.factor=1",
                                "rlmm.config.remote.log.metadata.topic.min.isr=1",
                                "rlmm.config.remote.log.metadata.topic.num.partitions=1",
                                "remote.log.manager.task.interval.ms=500",
                                "log.initial.task.delay.ms=0",
                                "log.retention.check.interval.ms=200"));
        var address = processes.startWeir("log.retention.check.interval.ms=200");
        weir = clientConfig(address);
        CliRunResult.of(
                        "cluster config --config remote.storage.url=file://%s --bootstrap 127.0.0.1:%d"
                                .formatted(directory.resolve("weir-bucket"), address.getPort()))
                .succeeded();
    }

    private static Map<String, Object> clientConfig(InetSocketAddress address) {
        return Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + address.getPort(),
                "default.api.timeout.ms",
                180_000);
    }

    @Test
    void refusesTheSameTopicSettings() throws Exception {
        var expected = validate(kafka);

        assertThat(expected).containsValues("accepted", "InvalidConfigurationException");
        assertThat(differences(expected, validate(weir))).isEmpty();
    }

    @Test
    void listsTheSameOffsets() throws Exception {
        var expected = listOffsets(kafka);
        // Kafka answers these with -1, because its local log has no records.
        expected.put("empty, earliest pending upload", "0 at time -1 in epoch 0");
        expected.put("only remote, earliest pending upload", "4 at time -1 in epoch 0");
        expected.put("only remote, max timestamp", "1 at time 400 in epoch 0");

        assertThat(differences(expected, listOffsets(weir))).isEmpty();
    }

    private static List<String> differences(
            Map<String, String> ofKafka, Map<String, String> ofWeir) {
        return ofKafka.keySet().stream()
                .filter(key -> !ofKafka.get(key).equals(ofWeir.get(key)))
                .map(
                        key ->
                                "%s: Kafka %s, Weir %s"
                                        .formatted(key, ofKafka.get(key), ofWeir.get(key)))
                .toList();
    }

    private static Map<String, String> validate(Map<String, Object> config) throws Exception {
        var results = new TreeMap<String, String>();
        try (var admin = Admin.create(config)) {
            create(admin, "on", ON);
            create(admin, "off", OFF);
            create(admin, "compacted", "cleanup.policy=compact");
            for (var settings : SETTINGS) {
                var created =
                        admin.createTopics(
                                List.of(topic("new", settings)),
                                new CreateTopicsOptions().validateOnly(true));
                results.put("create " + settings, outcome(created.all()));
                for (var topic : List.of("on", "off", "compacted")) {
                    results.put(
                            "alter " + topic + " " + settings,
                            outcome(alter(admin, topic, settings, true)));
                }
            }
        }
        return results;
    }

    private static Map<String, String> listOffsets(Map<String, Object> config) throws Exception {
        var results = new TreeMap<String, String>();
        try (var admin = Admin.create(config);
                var producer =
                        new KafkaProducer<>(
                                config, new StringSerializer(), new StringSerializer())) {
            create(admin, "untiered", OFF + "retention.ms=-1");
            create(admin, "tiered", ON + "retention.ms=-1");
            lookUp(admin, "tiered", "empty", results);
            for (long timestampMs : List.of(100, 400, 200, 300)) {
                producer.send(new ProducerRecord<>("untiered", 0, timestampMs, null, "value"))
                        .get();
            }
            lookUp(admin, "untiered", "untiered", results);

            for (long timestampMs : List.of(100, 400, 200, 300)) {
                producer.send(new ProducerRecord<>("tiered", 0, timestampMs, null, "value")).get();
            }
            lookUp(admin, "tiered", "only local", results);

            alter(admin, "tiered", "local.retention.ms=1", false).get();
            await("the records have left the disk")
                    .pollInterval(Duration.ofMillis(200))
                    .until(
                            () ->
                                    lookUp(admin, "tiered", OffsetSpec.earliestLocal())
                                            .startsWith("4 "));
            lookUp(admin, "tiered", "only remote", results);

            alter(admin, "tiered", "local.retention.ms", false).get();
            // A broker that has the next topic has applied the change too.
            create(admin, "barrier", OFF);
            producer.send(new ProducerRecord<>("tiered", 0, 500L, null, "value")).get();
            lookUp(admin, "tiered", "both tiers", results);

            admin.deleteRecords(
                            Map.of(
                                    new TopicPartition("tiered", 0),
                                    RecordsToDelete.beforeOffset(2)))
                    .all()
                    .get();
            lookUp(admin, "tiered", "after a deletion", results);
        }
        return results;
    }

    private static void lookUp(Admin admin, String topic, String state, Map<String, String> results)
            throws Exception {
        for (var lookup : LOOKUPS.entrySet()) {
            results.put(state + ", " + lookup.getKey(), lookUp(admin, topic, lookup.getValue()));
        }
    }

    private static String lookUp(Admin admin, String topic, OffsetSpec spec) throws Exception {
        var partition = new TopicPartition(topic, 0);
        var found = admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get();
        return "%d at time %d in epoch %d"
                .formatted(found.offset(), found.timestamp(), found.leaderEpoch().orElse(-1));
    }

    private static void create(Admin admin, String name, String settings) throws Exception {
        admin.createTopics(List.of(topic(name, settings))).all().get();
        await("the leader of " + name)
                .ignoreException(ExecutionException.class)
                .untilAsserted(() -> lookUp(admin, name, OffsetSpec.forTimestamp(0)));
    }

    private static NewTopic topic(String name, String settings) {
        return new NewTopic(name, 1, (short) 1)
                .configs(
                        parse(settings)
                                .filter(entry -> entry.value() != null)
                                .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value)));
    }

    private static Future<Void> alter(
            Admin admin, String topic, String settings, boolean validateOnly) {
        var changes =
                parse(settings)
                        .map(
                                entry ->
                                        new AlterConfigOp(
                                                entry,
                                                entry.value() == null
                                                        ? AlterConfigOp.OpType.DELETE
                                                        : AlterConfigOp.OpType.SET))
                        .toList();
        return admin.incrementalAlterConfigs(
                        Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), changes),
                        new AlterConfigsOptions().validateOnly(validateOnly))
                .all();
    }

    private static Stream<ConfigEntry> parse(String settings) {
        return Stream.of(settings.strip().split(" ", -1))
                .map(setting -> setting.split("=", 2))
                .map(parts -> new ConfigEntry(parts[0], parts.length == 2 ? parts[1] : null));
    }

    private static String outcome(Future<Void> result) throws InterruptedException {
        try {
            result.get();
            return "accepted";
        } catch (ExecutionException e) {
            return e.getCause().getClass().getSimpleName();
        }
    }
}
