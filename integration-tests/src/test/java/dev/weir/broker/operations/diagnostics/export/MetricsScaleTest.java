// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.log.PartitionLog;
import dev.weir.testkit.Await;
import dev.weir.testkit.Latency;

import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/// Scrapes a node with 1,000 topics and 1,000 groups. Group `n` reads topic `n`, which has more
/// records the higher `n` is.
@Tag("tools")
@Isolated("It observes the reads of all logs in this JVM")
class MetricsScaleTest {

    private static final int COUNT = 1_000;

    /// Enough for the totals of all topics and groups, but not for all series per partition.
    private static final int MAX_SERIES = 12_000;

    @TempDir private static Path directory;
    private static TestCluster cluster;
    private static KafkaApplication kafka;

    @BeforeAll
    static void start() throws Exception {
        var settings =
                Map.of(
                        "metrics.max.series",
                        Integer.toString(MAX_SERIES),
                        "log.scrub.bytes.per.second",
                        "0");
        cluster = TestCluster.builder(directory).settings(settings).start();
        kafka = new KafkaApplication(cluster);
        var topics = IntStream.range(0, COUNT).mapToObj(n -> new NewTopic("t" + n, 1, (short) 1));
        kafka.admin.createTopics(topics.toList()).all().get();
        kafka.commit("g0", "t0", 0, 0);
        var commits = new ArrayList<KafkaFuture<Void>>();
        for (int n = 0; n < COUNT; n++) {
            for (int i = 0; i < recordsOf(n); i++) {
                var _ = kafka.producer.send(new ProducerRecord<>("t" + n, "value"));
            }
            var offsets = Map.of(new TopicPartition("t" + n, 0), new OffsetAndMetadata(0));
            commits.add(kafka.admin.alterConsumerGroupOffsets("g" + n, offsets).all());
        }
        kafka.producer.flush();
        for (var commit : commits) {
            commit.get();
        }
        Scrape.await(
                cluster,
                scrape -> assertThat(scrape.series("weir_group_lag_seconds{")).hasSize(COUNT));
    }

    private static int recordsOf(int n) {
        return n == COUNT - 1 ? 1_000 : 10 + n / 10;
    }

    @AfterAll
    static void stop() {
        kafka.close();
        cluster.close();
    }

    @Test
    void limitKeepsAllTotalsAndTheDetailsOfTheLargest() {
        long startNs = System.nanoTime();
        var scrape = Scrape.of(cluster);
        Latency.reportSince("a scrape of 1,000 topics and 1,000 groups", startNs);

        var named =
                scrape.values().keySet().stream()
                        .filter(each -> each.matches(".*(topic|group)=\".*"))
                        .toList();
        assertThat(named).hasSizeBetween(MAX_SERIES - 10, MAX_SERIES);
        assertThat(scrape.series("weir_group_lag_records{")).hasSize(COUNT);
        assertThat(scrape.series("weir_topic_local_bytes{topic=\"t")).hasSize(COUNT);
        assertThat(scrape.series("kafka_consumergroup_lag{"))
                .anyMatch(each -> each.contains("\"g990\""))
                .noneMatch(each -> each.contains("\"g5\""));
        assertThat(scrape.series("kafka_topic_partitions{"))
                .anyMatch(each -> each.contains("\"t990\""))
                .noneMatch(each -> each.contains("\"t5\""));

        // Each topic has 13 series and each group 10. The internal topics have some more.
        assertThat(scrape.values().get("weir_metrics_omitted_series"))
                .isGreaterThanOrEqualTo(23.0 * COUNT - MAX_SERIES);
    }

    /// The background measurement may read at any time, so the test needs one scrape without a
    /// read. Each attempt moves a group to a record whose timestamp has never been read.
    @Test
    void scrapeReadsNoLog() throws Exception {
        var offset = new AtomicInteger();
        Callable<Void> scrapeAfterCommit =
                () -> {
                    kafka.commit("g999", "t999", 0, offset.incrementAndGet());
                    var scrape =
                            Scrape.awaitLines(
                                    cluster,
                                    "weir_group_lag_records{group=\"g999\"} "
                                            + (1_000 - offset.get()));
                    assertThat(scrape.series("weir_group_lag_seconds{")).hasSize(COUNT);
                    return null;
                };

        await("a scrape without reads").until(() -> readsDuring(scrapeAfterCommit) == 0);

        try (var consumer = kafka.consumer(Map.of("auto.offset.reset", "earliest"))) {
            consumer.assign(List.of(new TopicPartition("t1", 0)));
            assertThat(readsDuring(() -> consumer.poll(Await.TIMEOUT)))
                    .as("the reads of a consumer")
                    .isPositive();
        }
    }

    private static int readsDuring(Callable<?> action) throws Exception {
        var file = directory.resolve("reads.jfr");
        try (var recording = new Recording()) {
            recording
                    .enable("jdk.MethodTrace")
                    .with("filter", PartitionLog.class.getName() + "::read");
            recording.start();
            action.call();
            recording.stop();
            recording.dump(file);
        }
        return RecordingFile.readAllEvents(file).size();
    }
}
