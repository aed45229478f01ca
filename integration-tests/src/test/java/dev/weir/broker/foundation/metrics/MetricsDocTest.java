// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metrics;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.GeneratedDocChecker;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.problem.core.Severity;
import dev.weir.log.checkpoint.CheckpointFile;
import dev.weir.log.disk.RealDisk;
import dev.weir.testkit.FreePorts;

import io.grpc.StatusRuntimeException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Checks that `docs/reference/metrics.md` and the metrics that a running node exports both match
/// [NodeMetric].
class MetricsDocTest {

    @Test
    void metricsDocMatchesCode() throws IOException {
        GeneratedDocChecker.check("reference/metrics.md", MetricsDocGenerator.text());
    }

    @Test
    void nodeExportsExactlyTheListedMetrics(@TempDir Path directory) throws Exception {
        var address = "127.0.0.1:" + FreePorts.next();
        var settings = Map.of("metrics.address", address);
        try (var node = TestCluster.singleNode(directory, settings);
                var http = HttpClient.newHttpClient()) {
            causeRequestError(node);

            // This metric has series only while there are findings.
            node.node()
                    .problems()
                    .raise(new NodeProblem(HealthCode.OTHER, Severity.DEGRADED, "a test", "None."));
            var text = awaitMetric(http, address, NodeMetric.CLUSTER_FINDINGS);

            var served = new TreeSet<String>();
            var name = Pattern.compile("(?m)^# TYPE (weir_\\S+) ").matcher(text);
            while (name.find()) {
                served.add(name.group(1));
            }
            // Micrometer adds a gauge of the recent maximum to each histogram.
            served.remove(NodeMetric.FLUSHES.prometheusName() + "_max");
            var listed =
                    Arrays.stream(NodeMetric.values())
                            .map(NodeMetric::prometheusName)
                            .collect(Collectors.toCollection(TreeSet::new));
            // CertificateReloadTest checks these, which need tls.dir.
            listed.removeIf(metric -> metric.startsWith("weir_tls_"));
            // ResourceMetricsTest checks these, which need topics and groups.
            Arrays.stream(ResourceMetric.values())
                    .map(ResourceMetric::prometheusName)
                    .forEach(served::remove);
            assertThat(served).isEqualTo(listed);
            assertThat(text)
                    .contains("jvm_memory_used_bytes")
                    .contains("reason=\"UNKNOWN_TOPIC_OR_PARTITION\"");
            assertThat(get(http, address, "/health").statusCode()).isEqualTo(200);
            assertThat(get(http, address, "/other").statusCode()).isEqualTo(404);
        }
    }

    /// A Prometheus that scrapes the real exporter must not get its series twice.
    @Test
    void kafkaExporterSeriesNeedAParameter(@TempDir Path directory) throws Exception {
        var address = "127.0.0.1:" + FreePorts.next();
        try (var cluster =
                        TestCluster.builder(directory)
                                .settings(Map.of("metrics.address", address))
                                .start();
                var http = HttpClient.newHttpClient()) {
            cluster.createTopic("orders", 2);

            assertThat(awaitMetric(http, address, ResourceMetric.TOPIC_LOCAL_SIZE))
                    .doesNotContain("\nkafka_");
            assertThat(get(http, address, "/metrics?other=1&include=kafka-exporter").body())
                    .contains("\nkafka_topic_partitions{topic=\"orders\"} 2.0\n");
            assertThat(get(http, address, "/metrics?include=kafka").statusCode()).isEqualTo(400);
        }
    }

    @Test
    void clockJumpSetsUnreliableClockMetric(@TempDir Path directory) throws Exception {
        var address = "127.0.0.1:" + FreePorts.next();
        try (var node = TestCluster.singleNode(directory, Map.of("metrics.address", address));
                var http = HttpClient.newHttpClient()) {
            assertThat(get(http, address, "/metrics").body())
                    .contains("\nweir_node_clock_unreliable 0");

            long monthAgoMs = System.currentTimeMillis() - Duration.ofDays(30).toMillis();
            var known = ByteBuffer.allocate(Long.BYTES).putLong(monthAgoMs).array();
            node.restart(
                    () ->
                            new CheckpointFile(
                                            new RealDisk(),
                                            node.config().dataDir(),
                                            "known-time",
                                            "TIME",
                                            1)
                                    .write(known));

            assertThat(get(http, address, "/metrics").body())
                    .contains("\nweir_node_clock_unreliable 1");
        }
    }

    /// Returns the first scrape that has `metric`.
    private static String awaitMetric(HttpClient http, String address, MetricDefinition metric)
            throws Exception {
        return await("the metric " + metric.prometheusName())
                .pollInterval(Duration.ofMillis(100))
                .until(
                        () -> get(http, address, "/metrics").body(),
                        text -> text.contains("\n" + metric.prometheusName() + "{"));
    }

    private static void causeRequestError(TestNode node) {
        var stub = MetadataServiceGrpc.newBlockingStub(node.channel());
        var request =
                DescribeTopicRequest.newBuilder()
                        .setTopic(TopicRef.newBuilder().setName("none"))
                        .build();
        assertThatThrownBy(() -> stub.describeTopic(request))
                .isInstanceOf(StatusRuntimeException.class);
    }

    private static HttpResponse<String> get(HttpClient http, String address, String path)
            throws Exception {
        return http.send(
                HttpRequest.newBuilder(URI.create("http://" + address + path)).build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
