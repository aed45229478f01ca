// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// Tests `weir group` against a node in this process.
@Timeout(60)
class GroupCommandTest {

    private static TestNode node;
    private static String bootstrap;
    private static WeirClient client;
    private static Admin admin;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = TestCluster.singleNode(directory);
        bootstrap = "127.0.0.1:" + node.node().port();
        client = WeirClient.connect(bootstrap);
        admin = client.admin();
    }

    @AfterAll
    static void stop() {
        client.close();
        node.close();
    }

    @BeforeEach
    void clearOutput() {
        out.getBuffer().setLength(0);
        err.getBuffer().setLength(0);
    }

    @Test
    void describeShowsFilter() {
        createTopic("selected", 1);
        admin.alterGroupOffsets("selective", Map.of(at("selected", 0), 0L));
        admin.alterConfigs(
                new ConfigResource.Group("selective"), Map.of("filter", "offset > 1"), List.of());

        assertThat(json("group", "describe", "selective").get("filter").getAsString())
                .isEqualTo("offset > 1");
        assertThat(run("group", "describe", "selective")).isZero();
        assertThat(out.toString()).contains("filter: offset > 1");
    }

    @Test
    void describeReportsLagAsUnreadRecords() {
        createTopic("counted", 3);
        append("counted", 0, 0, 40);
        append("counted", 1, 0, 25);
        append("counted", 2, 0, 10);
        admin.alterGroupOffsets("behind", Map.of(at("counted", 0), 7L, at("counted", 1), 25L));

        var group = json("group", "describe", "behind");

        assertThat(group.get("group").getAsString()).isEqualTo("behind");
        assertThat(group.get("state").getAsString()).isEqualTo("empty");
        assertThat(group.getAsJsonArray("members")).isEmpty();
        var partitions = group.getAsJsonArray("partitions");
        assertThat(partitions).hasSize(2);
        for (var each : partitions) {
            var partition = each.getAsJsonObject();
            var number = partition.get("partition").getAsInt();
            var committed = partition.get("committed").getAsLong();
            assertThat(partition.get("owner").isJsonNull()).isTrue();
            assertThat(partition.get("lag").getAsInt())
                    .as("lag of partition %s", number)
                    .isEqualTo(recordsFrom(at("counted", number), committed));
        }
    }

    @Test
    void dryRunPreviewsResetToTimestampWithoutApplying() {
        createTopic("stamped", 2);
        append("stamped", 0, 1_000, 10);
        append("stamped", 1, 5_000, 10);
        admin.alterGroupOffsets("dry", Map.of(at("stamped", 0), 9L));
        var reset =
                new String[] {
                    "group",
                    "reset-offsets",
                    "dry",
                    "--topic",
                    "stamped",
                    "--to-timestamp",
                    "1970-01-01T00:00:06Z"
                };

        assertThat(run(with(reset, "--dry-run"))).as(err.toString()).isZero();

        assertThat(out.toString().lines())
                .containsExactly(
                        "TOPIC    PARTITION  OLD OFFSET  NEW OFFSET",
                        "stamped          0           9           5",
                        "stamped          1           -           1");
        assertThat(err.toString()).containsOnlyOnce("nothing was changed");
        assertThat(committed("dry")).isEqualTo(Map.of(at("stamped", 0), 9L));

        clearOutput();
        assertThat(run(reset)).as(err.toString()).isZero();
        assertThat(committed("dry")).isEqualTo(Map.of(at("stamped", 0), 5L, at("stamped", 1), 1L));
    }

    @Test
    void resetAppliesToNamedPartitionsAndClampsToLog() {
        createTopic("short", 3);
        for (int partition = 0; partition < 3; partition++) {
            append("short", partition, 0, 10);
        }

        reset("bounded", "short", "--to-latest");
        assertThat(committed("bounded").values()).containsOnly(10L);
        reset("bounded", "short:0,2", "--shift-by", "-4");
        assertThat(committed("bounded")).containsEntry(at("short", 0), 6L);
        assertThat(committed("bounded")).containsEntry(at("short", 1), 10L);
        reset("bounded", "short:1", "--shift-by", "-11");
        assertThat(committed("bounded")).containsEntry(at("short", 1), 0L);
        reset("bounded", "short:2", "--to-offset", "99");
        assertThat(committed("bounded")).containsEntry(at("short", 2), 10L);
        reset("bounded", "short", "--to-earliest");
        assertThat(committed("bounded").values()).containsOnly(0L);
    }

    @Test
    void rejectsResetAndDeleteOfActiveGroupWithRemedy() {
        createTopic("owned", 1);
        append("owned", 0, 0, 5);
        try (var consumer = client.consumer(ConsumerConfig.of("busy", "owned"))) {
            assertThat(consumer.poll(Duration.ofSeconds(20))).hasSize(5);
            consumer.commitSync();

            var reset =
                    new String[] {
                        "group", "reset-offsets", "busy", "--topic", "owned", "--to-earliest"
                    };
            assertThat(run(reset)).isEqualTo(1);
            assertThat(run("group", "delete", "busy")).isEqualTo(1);
            assertThat(err.toString().lines())
                    .hasSize(2)
                    .allMatch(line -> line.contains("stop them first (GROUP_NOT_EMPTY)"))
                    .allMatch(line -> line.contains("weir group describe"));

            assertThat(run(with(reset, "--dry-run"))).isZero();
            assertThat(err.toString()).contains("members own 1 of these partitions");
            assertThat(committed("busy")).containsEntry(at("owned", 0), 5L);

            clearOutput();
            assertThat(run("group", "describe", "busy")).isZero();
            assertThat(out.toString()).contains("group busy: stable, 1 member(s)", "reading");
        }
        reset("busy", "owned", "--to-earliest");
        assertThat(committed("busy")).containsEntry(at("owned", 0), 0L);
    }

    @Test
    void deletedGroupIsNotListed() {
        createTopic("listed", 1);
        admin.alterGroupOffsets("leaving", Map.of(at("listed", 0), 0L));
        assertThat(run("group", "list")).isZero();
        assertThat(out.toString().lines())
                .anyMatch(line -> line.matches("leaving +consumer +empty +0"));

        assertThat(run("group", "delete", "leaving")).isZero();

        assertThat(json("group", "list").toString()).doesNotContain("leaving");
        assertThat(run("group", "describe", "leaving")).isEqualTo(1);
        assertThat(err.toString()).contains("UNKNOWN_GROUP", "weir group list");
    }

    @Test
    void removesIndividualOffsets() {
        createTopic("some", 2);
        admin.alterGroupOffsets("partly", Map.of(at("some", 0), 1L, at("some", 1), 2L));

        admin.deleteGroupOffsets("partly", List.of(at("some", 0)));

        assertThat(committed("partly")).isEqualTo(Map.of(at("some", 1), 2L));
        assertThatThrownBy(() -> admin.deleteGroupOffsets("partly", List.of(at("some", 2))))
                .isInstanceOfSatisfying(
                        ClientException.Rejected.class,
                        e -> assertThat(e.reason()).isEqualTo("UNKNOWN_TOPIC_OR_PARTITION"));
    }

    @Test
    void invalidResetPrintsOneErrorLine() {
        assertThat(run("group", "reset-offsets", "g", "--topic", "t")).isEqualTo(2);
        assertThat(run("group", "reset-offsets", "g", "--topic", "t", "--to-timestamp", "noon"))
                .isEqualTo(1);
        assertThat(run("group", "reset-offsets", "g", "--topic", "t:one", "--to-latest"))
                .isEqualTo(1);
        assertThat(run("group", "reset-offsets", "g", "--topic", "absent", "--to-latest"))
                .isEqualTo(1);

        assertThat(err.toString().lines()).hasSize(4).allMatch(line -> line.startsWith("error: "));
        assertThat(err.toString()).contains("2026-01-31T12:00Z", "TOPIC:P[,P..]", "absent");
    }

    private void reset(String group, String topic, String... to) {
        assertThat(run(with(new String[] {"group", "reset-offsets", group, "--topic", topic}, to)))
                .as(err.toString())
                .isZero();
    }

    private JsonObject json(String... arguments) {
        clearOutput();
        assertThat(run(with(arguments, "--output", "json"))).as(err.toString()).isZero();
        return JsonParser.parseString(out.toString()).getAsJsonObject();
    }

    private int run(String... arguments) {
        return Weir.run(
                new PrintWriter(out, true),
                new PrintWriter(err, true),
                with(arguments, "--bootstrap", bootstrap));
    }

    private static String[] with(String[] arguments, String... more) {
        var all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of(more));
        return all.toArray(String[]::new);
    }

    private static Map<TopicPartition, Long> committed(String group) {
        return admin.describeGroup(group).getPartitionsList().stream()
                .filter(partition -> partition.hasCommittedOffset())
                .collect(
                        Collectors.toMap(
                                AdminResults::topicPartition,
                                partition -> AdminResults.committedOffset(partition).getAsLong()));
    }

    private static TopicPartition at(String topic, int partition) {
        return new TopicPartition(topic, partition);
    }

    private static void createTopic(String name, int partitions) {
        admin.createTopic(new NewTopic(name, partitions, 1, Map.of("retention.ms", "-1")), false);
    }

    /// Appends `count` records with timestamps one second apart, starting at `firstMs`.
    private static void append(String topic, int partition, long firstMs, int count) {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; i < count; i++) {
                var value = String.valueOf(i).getBytes(UTF_8);
                producer.send(
                        new ProducerRecord(
                                topic, partition, null, value, List.of(), firstMs + i * 1_000L));
            }
        }
    }

    private static int recordsFrom(TopicPartition partition, long offset) {
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            long end = reader.offsetFor(partition, StartPosition.LATEST);
            reader.assign(partition, StartPosition.at(offset));
            int count = 0;
            while (reader.position(partition).orElseThrow() < end) {
                count += reader.poll(Duration.ofSeconds(1)).size();
            }
            return count;
        }
    }

    @Test
    void configSetsAndRemovesKeysOfAGroupThatDoesNotExist() {
        var key = "consumer.session.timeout.ms";

        var set = json("group", "config", "configured", "--config", key + "=10000");
        var removed = json("group", "config", "configured", "--remove-config", key);

        assertThat(set.getAsJsonObject("configs").get(key).getAsString()).isEqualTo("10000");
        assertThat(removed.getAsJsonObject("configs").get(key).getAsString()).isEqualTo("45000");
        assertThat(run("group", "config", "configured", "--config", key + "=2000")).isNotZero();
        assertThat(err.toString())
                .contains(
                        "must be greater than consumer.heartbeat.interval.ms (3000)",
                        "docs/reference/configuration.md#group-configuration");
    }
}
