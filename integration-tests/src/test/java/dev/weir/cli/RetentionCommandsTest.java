// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.DeletionEstimate;
import dev.weir.broker.TestCluster;
import dev.weir.client.AdminResults;
import dev.weir.client.AlterMode;
import dev.weir.client.ClientException;
import dev.weir.client.ConfigResource;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicChange;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Tests topic defaults and deletion previews on three nodes. Node 2's file has a retention of 1
/// ms, and the other files keep records forever.
@Tag("commands")
class RetentionCommandsTest {

    private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static WeirClient client;

    @BeforeAll
    static void start() {
        cluster =
                TestCluster.builder(directory)
                        .nodes(3)
                        .settings(
                                id ->
                                        Map.of(
                                                "retention.ms",
                                                id == 2 ? "1ms" : "-1",
                                                "offsets.retention.ms",
                                                id == 2 ? "1s" : "30d",
                                                "log.retention.check.interval.ms",
                                                "100ms"))
                        .start();
        client = WeirClient.connect(address(1));
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void fileOfOneNodeDeletesNothing() {
        create("inherits", 3, "", 10);
        // Once this topic is empty, every node has checked retention since the records above were
        // written.
        create("canary", 3, " --config retention.ms=1", 10);
        awaitStoredRecords("canary", 0);

        assertThat(storedRecords("inherits")).isEqualTo(30);
        for (int id = 1; id <= 3; id++) {
            assertThat(
                            CliRunResult.of(
                                            "topic describe inherits --via-bootstrap --bootstrap "
                                                    + address(id))
                                    .succeeded())
                    .contains("retention.ms=-1 = unlimited (file)");
        }
    }

    @Test
    void healthNamesBothValuesOfAFileThatDiffers() {
        var health =
                CliRunResult.await(
                        () -> run("explain cluster"),
                        out -> out.contains("Node 2: topic defaults"));

        assertThat(health)
                .contains(
                        "retention.ms is '1' in the file and '-1' in the cluster",
                        "offsets.retention.ms is '1000' in the file",
                        "weir cluster config --config offsets.retention.ms=1000 --config"
                                + " retention.ms=1")
                .doesNotContain("Node 1: topic defaults");
    }

    @Test
    void offsetsRetentionIsTheLongestOfTheFilesAndLoweringItNeedsConfirmation() {
        var change = "cluster config --config offsets.retention.ms=20d";

        var unconfirmed = run(change);

        assertThat(unconfirmed.exitCode()).isEqualTo(1);
        assertThat(unconfirmed.err())
                .contains("from " + 30 * DAY_MS + " to " + 20 * DAY_MS, "--yes");
        run(change + " --yes").succeeded();
        assertThat(run("cluster config").succeeded()).contains(Long.toString(20 * DAY_MS));
        // Returning to the longer initial value needs no confirmation.
        run("cluster config --remove-config offsets.retention.ms").succeeded();
    }

    @Test
    void shorterRetentionIsPreviewedAndNeedsConfirmation() {
        create("hours", 3, " --config retention.ms=30d", 10);

        var preview =
                run("topic alter hours --config retention.ms=168 --dry-run --yes").succeeded();
        var unconfirmed = run("topic alter hours --config retention.ms=168");

        assertThat(preview).containsPattern("hours +2 +10 +[1-9]").contains("30 record(s), ");
        assertThat(unconfirmed.exitCode()).isEqualTo(1);
        assertThat(unconfirmed.out()).isEqualTo(preview);
        assertThat(unconfirmed.err()).contains("--yes");
        assertThatThrownBy(
                        () ->
                                client.admin()
                                        .alterConfigs(
                                                new ConfigResource.Topic("hours"),
                                                Map.of("retention.ms", "168"),
                                                List.of()))
                .isInstanceOfSatisfying(
                        ClientException.Rejected.class,
                        e -> assertThat(e.reason()).isEqualTo("DELETION_NOT_CONFIRMED"));
        assertThat(run("topic describe hours").succeeded())
                .contains("retention.ms=2592000000 = 30d (topic)");

        assertThat(run("topic alter hours --config retention.ms=168 --yes").succeeded())
                .startsWith(preview);
        awaitStoredRecords("hours", 0);
    }

    @Test
    void shorterRetentionThatDeletesNothingNeedsNoConfirmation() {
        create("young", 1, "", 10);

        run("topic alter young --config retention.ms=90d --config retention.bytes=10GiB")
                .succeeded();

        assertThat(run("topic describe young").succeeded())
                .contains("retention.bytes=10737418240 = 10GiB (topic)");
        assertThat(run("topic alter young --config retention.bytes=10GB").err())
                .contains("GiB", "INVALID_CONFIG");
        assertThat(plan("young", Map.of("retention.bytes", "0")).getRecords()).isEqualTo(10);
    }

    @Test
    void expiredRecordsInASegmentThatIsStillWrittenNeedConfirmation() {
        create("busy", 1, " --config segment.ms=365d", 10);
        produce("busy", 0, 5, System.currentTimeMillis());

        var estimate = plan("busy", Map.of("retention.ms", "1d"));

        assertThat(estimate.getRecords()).isZero();
        assertThat(estimate.getExpiredRecords()).isEqualTo(10);
        assertThat(run("topic alter busy --config retention.ms=1d").exitCode()).isEqualTo(1);
    }

    @Test
    void removingAnOverrideOrChangingThePolicyNeedsConfirmation() {
        create(
                "table",
                1,
                " --config cleanup.policy=compact --config retention.ms=1h --config"
                        + " min.compaction.lag.ms=30d",
                10);
        create("events", 1, "", 10);

        var removal = run("topic alter table --remove-config cleanup.policy");
        var compaction = run("topic alter events --config cleanup.policy=compact");

        assertThat(removal.exitCode()).isEqualTo(1);
        assertThat(removal.out()).contains("10 record(s), ");
        assertThat(compaction.exitCode()).isEqualTo(1);
        assertThat(compaction.out()).contains("10 record(s) become subject to compaction");
    }

    /// The cluster's default is changed twice in a row (KAFKA-9254).
    @Test
    void clusterDefaultIsPreviewedForInheritingTopicsAndLeavesOverridesAlone() {
        create("follows", 1, "", 10);
        create("overrides", 1, " --config retention.ms=-1", 10);

        var unconfirmed = run("cluster config --config retention.ms=1d");
        assertThat(unconfirmed.exitCode()).isEqualTo(1);
        assertThat(unconfirmed.out()).containsPattern("follows +0 +10").doesNotContain("overrides");

        for (var retention : List.of("400d", "300d")) {
            assertThat(run("cluster config --config retention.ms=" + retention).succeeded())
                    .containsPattern("= " + retention + " +cluster");
        }
        assertThat(run("topic describe follows").succeeded()).contains("= 300d (cluster)");
        assertThat(run("topic describe overrides").succeeded())
                .contains("retention.ms=-1 = unlimited (topic)");

        assertThat(run("cluster config --remove-config retention.ms").succeeded())
                .containsPattern("retention.ms +-1 = unlimited +file");
        cluster.awaitMetadataSync();
    }

    @Test
    void partitionWithoutALeaderIsUnknownAndNeedsConfirmation() {
        run("topic create offline --partitions 3 --replication-factor 1").succeeded();
        assertThat(run("quarantine list --node 3").succeeded()).hasLineCount(1);
        cluster.stop(3);
        try {
            CliRunResult.await(() -> run("topic describe offline"), out -> out.contains(" none "));

            var result =
                    CliRunResult.await(
                            () -> run("topic alter offline --config retention.ms=1h"),
                            out -> !out.isEmpty());

            assertThat(result)
                    .contains("unknown", "1 partition(s) have no responding leader")
                    .doesNotContain("altered");
            assertThat(run("quarantine list").err()).contains("node(s) [3] is unknown");
        } finally {
            cluster.start(3);
            cluster.deleteTopic("offline");
        }
    }

    private static DeletionEstimate plan(String topic, Map<String, String> configs) {
        return client.admin()
                .alterTopic(topic, new TopicChange(0, configs, List.of()), AlterMode.VALIDATE_ONLY)
                .getDeletionPlan()
                .getTotal();
    }

    /// Creates a topic and writes records that are two days old to each partition.
    private static void create(String topic, int partitions, String options, int records) {
        run("topic create " + topic + " --partitions " + partitions + options).succeeded();
        cluster.awaitMetadataSync();
        for (int partition = 0; partition < partitions; partition++) {
            produce(topic, partition, records, System.currentTimeMillis() - 2 * DAY_MS);
        }
    }

    private static void produce(String topic, int partition, int records, long timestampMs) {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            IntStream.range(0, records)
                    .mapToObj(
                            i ->
                                    producer.send(
                                            new ProducerRecord(
                                                    topic,
                                                    partition,
                                                    new byte[] {(byte) i},
                                                    new byte[100],
                                                    List.of(),
                                                    timestampMs)))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static long storedRecords(String topic) {
        return client.admin().describeTopic(topic).getTopic().getPartitionsList().stream()
                .mapToLong(
                        log ->
                                AdminResults.highWatermark(log).orElse(Integer.MAX_VALUE)
                                        - log.getLogStartOffset())
                .sum();
    }

    private static void awaitStoredRecords(String topic, long expected) {
        CliRunResult.await(
                () -> run("topic describe " + topic), _ -> storedRecords(topic) == expected);
    }

    private static CliRunResult run(String line) {
        return CliRunResult.of(line + " --via-bootstrap --bootstrap " + address(1));
    }

    private static String address(int id) {
        return "127.0.0.1:" + cluster.node(id).port();
    }
}
