// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCluster;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicChange;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests `max.compaction.lag.ms` (KIP-354) on three nodes.
class MaxCompactionLagTest {

    private static final String MIN = "min.compaction.lag.ms";
    private static final String MAX = "max.compaction.lag.ms";

    @TempDir private static Path directory;

    private static TestCluster cluster;
    private static WeirClient client;

    @BeforeAll
    static void start() {
        cluster = TestCluster.ofThree(directory, Map.of("log.retention.check.interval.ms", "100"));
        client = WeirClient.connect("127.0.0.1:" + cluster.node(1).port());
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    /// `max.compaction.lag.ms` should remove old values although nothing more is written
    /// (KAFKA-20664).
    @Test
    void replacedValueOfIdlePartitionIsRemovedFromEveryReplica() {
        create("idle", Map.of("cleanup.policy", "compact"));
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (var value : List.of("obsolete-value", "current-value")) {
                var bytes = value.getBytes(StandardCharsets.UTF_8);
                producer.send(ProducerRecord.of("idle", new byte[1], bytes)).join();
            }
        }
        await("replication").until(() -> segmentsContaining("obsolete-value") == 3);

        alter("idle", Map.of(MAX, "100"));

        await("compaction")
                .until(
                        () ->
                                segmentsContaining("obsolete-value") == 0
                                        && segmentsContaining("current-value") == 3);
    }

    @Test
    void rejectsMaxLagBelowMinLag() {
        assertThatThrownBy(() -> create("conflict", Map.of(MIN, "200", MAX, "100")))
                .hasMessageContaining(MIN + " (200) is greater than " + MAX + " (100)");
        assertThatThrownBy(() -> create("conflict", Map.of(MAX, "0"))).hasMessageContaining(MAX);
        create("conflict", Map.of(MIN, "100", MAX, "100"));

        assertThatThrownBy(() -> alter("conflict", Map.of(MAX, "99"))).hasMessageContaining(MIN);
        assertThatThrownBy(() -> alter("conflict", Map.of(MIN, "101"))).hasMessageContaining(MAX);
        alter("conflict", Map.of(MIN, "500", MAX, "500"));
    }

    private static void create(String topic, Map<String, String> configs) {
        client.admin().createTopic(new NewTopic(topic, 1, 3, configs), false);
    }

    private static void alter(String topic, Map<String, String> configs) {
        client.admin().alterTopic(topic, new TopicChange(0, configs, List.of()), false);
    }

    /// Counts the segment files of all nodes that contain `text`. Returns -1 if a file was replaced
    /// during the scan.
    private static long segmentsContaining(String text) {
        try (var files = Files.walk(directory)) {
            long count = 0;
            for (var file : files.filter(path -> path.toString().endsWith(".log")).toList()) {
                count += Files.readString(file, StandardCharsets.ISO_8859_1).contains(text) ? 1 : 0;
            }
            return count;
        } catch (IOException | UncheckedIOException _) {
            return -1;
        }
    }
}
