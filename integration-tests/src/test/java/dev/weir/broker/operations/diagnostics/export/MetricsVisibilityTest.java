// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.security.tls.TlsPeer;
import dev.weir.testkit.FreePorts;

import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/// Tests which names a scraper sees on a cluster with TLS and ACLs.
@Tag("long")
class MetricsVisibilityTest {

    private static final String UNNAMED_FINDING =
            "weir_cluster_findings{code=\"GROUP_LAGGING\",node=\"\",severity=\"degraded\"}";

    @TempDir private Path directory;
    private final TestCertificates authority = new TestCertificates();
    private final String address = "127.0.0.1:" + FreePorts.next();

    private TestCluster start(Map<String, String> additional) {
        var settings = new HashMap<>(additional);
        settings.put("metrics.address", address);
        return TestCluster.builder(directory).tls(authority).settings(settings).start();
    }

    /// Each name contains either "shop" or "secret". The group `secret-audit` is stuck.
    private static AutoCloseable populate(TestCluster cluster, KafkaApplication kafka)
            throws Exception {
        cluster.createTopic("shop-orders", 1);
        cluster.createTopic("secret-salaries", 1);
        cluster.createTopic("secret-keys", 1, Map.of("cleanup.policy", "compact"));
        kafka.produce("shop-orders", 0, 3, Duration.ofHours(1));
        kafka.produce("secret-salaries", 0, 40, Duration.ofHours(1));
        assertThatThrownBy(() -> kafka.produce("secret-keys", 0, 1, Duration.ZERO))
                .hasMessageContaining("key");
        kafka.commit("shop-billing", "shop-orders", 0, 0);
        kafka.commit("shop-billing", "secret-salaries", 0, 0);
        kafka.commit("shop-mail", "shop-orders", 0, 1);
        kafka.commit("secret-audit", "shop-orders", 0, 0);
        var member = kafka.stuckMember("secret-audit", "shop-orders");
        Scrape.await(
                cluster,
                all -> assertThat(all.series("GROUP_LAGGING\",group=\"secret-audit")).hasSize(1));
        return member;
    }

    private String get(String scheme, HttpClient.Builder client) throws Exception {
        var request =
                HttpRequest.newBuilder(
                        URI.create(scheme + "://" + address + "/metrics?include=kafka-exporter"));
        try (var http = client.build()) {
            var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
            assertThat(response.statusCode()).isEqualTo(200);
            return response.body();
        }
    }

    @Test
    void scraperSeesOnlyTheNamesThatItMayDescribe() throws Exception {
        try (var cluster = start(Map.of());
                var kafka = new KafkaApplication(cluster);
                var _ = populate(cluster, kafka)) {
            var profile =
                    new TlsPeer(authority.user(directory.resolve("prometheus"), "prometheus"));
            var client = HttpClient.newBuilder().sslContext(profile.context());

            kafka.allowDescribe(
                    "prometheus", ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL);
            var none = get("https", client);
            assertThat(none).doesNotContain("shop", "secret");
            assertThat(Scrape.parse(none).values())
                    .containsEntry(UNNAMED_FINDING, 1.0)
                    .containsEntry("weir_metrics_hidden_names{kind=\"group\"}", 3.0)
                    .containsEntry("weir_metrics_groups_complete", 0.0);

            kafka.allowDescribe("prometheus", ResourceType.TOPIC, "shop", PatternType.PREFIXED);
            kafka.allowDescribe("prometheus", ResourceType.GROUP, "shop", PatternType.PREFIXED);
            var some = get("https", client);
            assertThat(some).doesNotContain("secret");
            assertThat(Scrape.parse(some).values())
                    .containsEntry(UNNAMED_FINDING, 1.0)
                    .containsEntry("weir_topic_end_offsets{topic=\"shop-orders\"}", 3.0)
                    .containsEntry("weir_group_lag_records{group=\"shop-mail\"}", 2.0);
            assertThat(Scrape.parse(some).series("{group=\"shop-billing\"}"))
                    .containsExactly("weir_group_members{group=\"shop-billing\"}");
        }
    }

    @Test
    void scraperWithoutCredentialsSeesNoNames() throws Exception {
        try (var cluster = start(Map.of("insecure.listeners", "metrics"));
                var kafka = new KafkaApplication(cluster);
                var _ = populate(cluster, kafka)) {
            assertThat(get("http", HttpClient.newBuilder()))
                    .contains(UNNAMED_FINDING)
                    .doesNotContain("shop", "secret");
        }
    }
}
