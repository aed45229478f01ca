// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.it.ShellCommand;
import dev.weir.testkit.Await;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.tools.consumer.group.ConsumerGroupCommand;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Has a real Prometheus scrape three secure nodes through a failover of the controller. It uses
/// the configuration of `docs/guides/monitoring.md`, the supplied rules and the dashboard's
/// queries. Kafka's `kafka-consumer-groups.sh` gives the expected lag.
@Tag("tools")
class PrometheusTest {

    private static final Path ROOT = Path.of("..");
    private static final YAMLMapper YAML = new YAMLMapper();

    /// The group and the lag in a row of `kafka-consumer-groups.sh --describe`.
    private static final Pattern LAG_ROW =
            Pattern.compile("(?m)^(\\S+) +orders +\\d+ +\\d+ +\\d+ +(\\d+) ");

    private static final String EXPORTER_LAG = "sum by (consumergroup) (kafka_consumergroup_lag)";
    private static final String FIRING =
            "ALERTS{alertstate=\"firing\", alertname=~\"BillingLag|WeirGroup.*\"}";

    /// What kafka-exporter's dashboard and its common alerts compute.
    private static final List<String> EXPORTER_QUERIES =
            List.of(
                    "sum by (topic)"
                            + " (rate(kafka_topic_partition_current_offset{instance='weir'}[1m]))",
                    "sum by (consumergroup, topic) (kafka_consumergroup_lag{instance='weir'})",
                    "sum by (consumergroup, topic)"
                            + " (delta(kafka_consumergroup_current_offset{instance='weir'}[5m]))",
                    "sum by (topic) (kafka_topic_partitions{instance='weir', topic='orders'}) == 6",
                    "sum by (topic) (kafka_topic_partition_in_sync_replica{topic='orders'}) == 12",
                    "kafka_topic_partition_under_replicated_partition > 0",
                    "kafka_brokers == 2");

    @TempDir private Path directory;
    private final TestCertificates authority = new TestCertificates();
    private final List<String> targets =
            Stream.generate(() -> "127.0.0.1:" + FreePorts.next()).limit(3).toList();

    @Test
    void lagAlertsAndDashboardAreRightThroughAFailover() throws Exception {
        var builder =
                TestCluster.builder(directory.resolve("cluster"))
                        .nodes(3)
                        .tls(authority)
                        .settings(id -> Map.of("metrics.address", targets.get(id - 1)));
        try (var cluster = builder.start();
                var kafka = new KafkaApplication(cluster)) {
            populate(cluster, kafka);
            try (var billing = kafka.stuckMember("billing", "orders");
                    var prometheus = new PrometheusProcess(configure())) {
                var expected = lagByKafkaTool(kafka);
                assertThat(expected).hasSize(9).containsEntry("billing", 210.0);
                awaitLag(prometheus, expected);
                awaitAlerts(
                        prometheus, Map.of("BillingLag", "billing", "WeirGroupLagging", "billing"));

                var controller = controller(prometheus).orElseThrow();
                cluster.stopWithoutTransfers(targets.indexOf(controller) + 1);
                await("another controller")
                        .until(
                                () ->
                                        controller(prometheus)
                                                .filter(other -> !other.equals(controller))
                                                .isPresent());
                assertThat(lagByKafkaTool(kafka)).isEqualTo(expected);
                awaitLag(prometheus, expected);
                assertNeverWrong(prometheus, expected);
                awaitAlerts(
                        prometheus, Map.of("BillingLag", "billing", "WeirGroupLagging", "billing"));

                billing.poll(Duration.ofMillis(100));
                // The paused consumer may still take the stopped node for a leader, so it is not
                // asked for the end offsets.
                billing.commitSync(
                        billing.assignment().stream()
                                .collect(
                                        Collectors.toMap(
                                                each -> each,
                                                each ->
                                                        new OffsetAndMetadata(
                                                                recordsIn(each.partition())))));
                awaitAlerts(prometheus, Map.of());

                var scaler = YAML.readTree(manualBlock("ScaledObject")).findValue("query").asText();
                assertThat(prometheus.valuesBy("group", scaler).values()).containsExactly(2.0);

                assertThatThrownBy(() -> kafka.produce("keyed", 0, 1, Duration.ZERO))
                        .hasMessageContaining("key");
                for (var query :
                        Stream.concat(
                                        dashboardQueries().values().stream().flatMap(List::stream),
                                        EXPORTER_QUERIES.stream())
                                .toList()) {
                    await("data for " + query).until(() -> !prometheus.query(query).isEmpty());
                }
            }
        }
    }

    private static int recordsIn(int partition) {
        return 10 * (partition + 1);
    }

    /// Creates groups on all coordinators, of which only `billing` will have a member, and a queue.
    private static void populate(TestCluster cluster, KafkaApplication kafka) throws Exception {
        kafka.allowDescribe(
                "prometheus", ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL);
        kafka.allowDescribe("prometheus", ResourceType.TOPIC, "*", PatternType.LITERAL);
        kafka.allowDescribe("prometheus", ResourceType.GROUP, "*", PatternType.LITERAL);
        cluster.createTopic("orders", 6);
        cluster.createTopic("jobs", 1);
        cluster.createTopic("keyed", 1, Map.of("cleanup.policy", "compact"));
        for (int partition = 0; partition < 6; partition++) {
            kafka.produce("orders", partition, recordsIn(partition), Duration.ofHours(1));
            kafka.commit("billing", "orders", partition, 0);
        }
        for (int group = 0; group < 8; group++) {
            kafka.commit("report-" + group, "orders", group % 6, group);
            kafka.commit("report-" + group, "orders", (group + 1) % 6, 10);
        }
        kafka.produce("jobs", 0, 1, Duration.ZERO);
        var earliest =
                new AlterConfigOp(
                        new ConfigEntry("share.auto.offset.reset", "earliest"),
                        AlterConfigOp.OpType.SET);
        var queue = new ConfigResource(ConfigResource.Type.GROUP, "shipping");
        kafka.admin.incrementalAlterConfigs(Map.of(queue, List.of(earliest))).all().get();
        cluster.awaitMetadataSync();
        var settings = kafka.settings(Map.of("group.id", "shipping"));
        try (var worker =
                new KafkaShareConsumer<>(
                        settings, new StringDeserializer(), new StringDeserializer())) {
            worker.subscribe(List.of("jobs"));
            await("the first job").until(() -> !worker.poll(Duration.ofMillis(100)).isEmpty());
            assertThat(worker.commitSync().values()).containsOnly(Optional.empty());
        }
        kafka.produce("jobs", 0, 2, Duration.ZERO);
    }

    /// Writes the manual's files, with this cluster's addresses, short intervals and no waiting
    /// times for alerts.
    private Path configure() throws IOException {
        var home = directory.resolve("prometheus");
        var files = Files.createDirectories(home.resolve("weir"));
        authority.user(files, "prometheus");
        var config = (ObjectNode) YAML.readTree(manualBlock("scrape_configs:"));
        config.remove("alerting");
        config.putObject("global").put("evaluation_interval", "1s");
        config.withArrayProperty("rule_files").add("weir/groups.yml");
        var job = (ObjectNode) config.at("/scrape_configs/0");
        job.put("scrape_interval", "2s");
        job.setAll((ObjectNode) YAML.readTree(manualBlock("metric_relabel_configs:")));
        targets.forEach(((ObjectNode) job.at("/static_configs/0")).putArray("targets")::add);
        YAML.writeValue(home.resolve("prometheus.yml").toFile(), config);
        var supplied = Files.readString(ROOT.resolve("packaging/prometheus/alerts.yml"));
        // WeirGroupMetricsMissing keeps its waiting time, which lets it ignore a failover.
        Files.writeString(files.resolve("alerts.yml"), supplied.replace("for: 10m", "for: 0s"));
        Files.writeString(
                files.resolve("groups.yml"),
                manualBlock("alert: BillingLag").replaceAll("for: \\w+", "for: 0s"));
        return home;
    }

    private static String manualBlock(String content) throws IOException {
        return Pattern.compile("(?s)```yaml\\n(.*?)```")
                .matcher(Files.readString(ROOT.resolve("docs/guides/monitoring.md")))
                .results()
                .map(block -> block.group(1))
                .filter(block -> block.contains(content))
                .findFirst()
                .orElseThrow();
    }

    /// Returns the queries by the title of their panel, with all variables set to "All".
    private static Map<String, List<String>> dashboardQueries() throws IOException {
        var queries = new HashMap<String, List<String>>();
        for (var panel :
                new ObjectMapper()
                        .readTree(ROOT.resolve("packaging/grafana/weir.json").toFile())
                        .get("panels")) {
            for (var query : panel.findValuesAsText("expr")) {
                queries.computeIfAbsent(panel.get("title").asText(), _ -> new ArrayList<>())
                        .add(
                                query.replace("$job", "weir")
                                        .replace("$__rate_interval", "1m")
                                        .replaceAll("\\$\\w+", ".*"));
            }
        }
        return queries;
    }

    private static String dashboardLag() throws IOException {
        var query = dashboardQueries().get("Lag in records").getFirst();
        // Kafka's tool for consumer groups does not list the queue.
        return query + " unless on (group) last_over_time(weir_queue_dead_records[1h])";
    }

    private Map<String, Double> lagByKafkaTool(KafkaApplication kafka) throws IOException {
        var settings = new Properties();
        settings.putAll(kafka.settings(Map.of()));
        var file = directory.resolve("client.properties");
        try (var out = Files.newOutputStream(file)) {
            settings.store(out, null);
        }
        var output =
                ShellCommand.run(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "--class-path=" + System.getProperty("java.class.path"),
                        ConsumerGroupCommand.class.getName(),
                        "--bootstrap-server=" + settings.get("bootstrap.servers"),
                        "--command-config=" + file,
                        "--describe",
                        "--all-groups",
                        "--timeout=" + Await.TIMEOUT.toMillis());
        return LAG_ROW.matcher(output)
                .results()
                .collect(
                        Collectors.toMap(
                                row -> row.group(1),
                                row -> Double.valueOf(row.group(2)),
                                Double::sum));
    }

    private static Optional<String> controller(PrometheusProcess prometheus) throws Exception {
        return prometheus.valuesBy("instance", "weir_controller_active == 1").keySet().stream()
                .findFirst();
    }

    private static void awaitLag(PrometheusProcess prometheus, Map<String, Double> expected) {
        await("the lag")
                .untilAsserted(
                        () -> {
                            assertThat(prometheus.valuesBy("group", dashboardLag()))
                                    .isEqualTo(expected);
                            assertThat(prometheus.valuesBy("consumergroup", EXPORTER_LAG))
                                    .isEqualTo(expected);
                        });
    }

    /// Checks every moment since Prometheus has started. A value may be absent, but never wrong.
    private static void assertNeverWrong(PrometheusProcess prometheus, Map<String, Double> expected)
            throws Exception {
        for (var function : List.of("max_over_time", "min_over_time")) {
            assertThat(
                            prometheus.valuesBy(
                                    "group", function + "((" + dashboardLag() + ")[10m:250ms])"))
                    .isEqualTo(expected);
        }
        assertThat(
                        prometheus.valuesBy(
                                "consumergroup",
                                "max_over_time((" + EXPORTER_LAG + ")[10m:250ms])"))
                .isEqualTo(expected);
    }

    /// @param expected the group of each firing alert, by the alert's name
    private static void awaitAlerts(PrometheusProcess prometheus, Map<String, String> expected) {
        await("the alerts")
                .untilAsserted(
                        () ->
                                assertThat(prometheus.query(FIRING))
                                        .map(
                                                alert ->
                                                        Map.entry(
                                                                alert.at("/metric/alertname")
                                                                        .asText(),
                                                                alert.at("/metric/group").asText()))
                                        .containsExactlyInAnyOrderElementsOf(expected.entrySet()));
    }
}
