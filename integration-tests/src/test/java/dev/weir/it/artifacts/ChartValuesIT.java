// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static dev.weir.it.artifacts.RenderedChart.yaml;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.it.ShellCommand;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Renders the Helm chart with different values, and checks the resulting objects and errors.
@Tag("artifacts")
class ChartValuesIT {

    @Test
    void dependencyHasItsOwnNamesAndCanBeDisabled(@TempDir Path parent) throws IOException {
        Files.writeString(
                parent.resolve("Chart.yaml"),
                """
                apiVersion: v2
                name: shop
                version: 1.0.0
                dependencies:
                  - {name: weir, version: '*', condition: weir.enabled}
                  - {name: weir, version: '*', condition: audit.enabled, alias: audit}
                """);
        var charts = Files.createDirectory(parent.resolve("charts"));
        ShellCommand.run("cp", "-r", RenderedChart.DIRECTORY, charts.toString());

        var first =
                RenderedChart.of(
                        "shop",
                        parent.toString(),
                        "{weir: {enabled: true}, audit: {enabled: false}, global: {a: b}}");
        var second = RenderedChart.of("shop", parent.toString(), "weir: {enabled: false}");

        assertThat(metadata(first, "name"))
                .containsOnly("shop-weir", "shop-weir-bootstrap", "shop-weir-registry");
        assertThat(metadata(second, "name"))
                .containsOnly("shop-audit", "shop-audit-bootstrap", "shop-audit-registry");
        assertThat(first.text()).contains("shop-weir-3-tls", "3@shop-weir-3.shop-weir.default.svc");
        assertThat(first.spec("StatefulSet").path("selector"))
                .isNotEqualTo(second.spec("StatefulSet").path("selector"));
    }

    @ParameterizedTest
    @CsvSource({
        "enabled: true, shop, default",
        "nameOverride: log, shop-log, default",
        "fullnameOverride: log, log, default",
        "namespaceOverride: data, shop, data"
    })
    void overridesApplyToObjectsAndAddresses(String values, String name, String namespace) {
        var chart = RenderedChart.of("shop", RenderedChart.DIRECTORY, values);

        assertThat(metadata(chart, "name"))
                .containsOnly(name, name + "-bootstrap", name + "-registry");
        assertThat(metadata(chart, "namespace")).containsOnly(namespace);
        assertThat(chart.environment(2))
                .containsEntry(
                        "WEIR_INTERNAL_ADVERTISED_ADDRESS",
                        "%s-2.%s.%s.svc:9402".formatted(name, name, namespace))
                .containsEntry(
                        "WEIR_CONSOLE_ALLOWED_HOSTS",
                        "%1$s-bootstrap.%2$s.svc,%1$s-registry.%2$s.svc"
                                .formatted(name, namespace));
    }

    @Test
    void registryServiceHasItsOwnValues() {
        var chart =
                RenderedChart.of(
                        "registryService: {name: schemas, type: NodePort, nodePort: 30941}");

        assertThat(service(chart, "schemas").at("/ports/0/nodePort").asInt()).isEqualTo(30941);
        assertThat(service(chart, "weir-bootstrap").path("type").asText()).isEqualTo("ClusterIP");
        assertThat(chart.environment(1).get("WEIR_CONSOLE_ALLOWED_HOSTS"))
                .endsWith(",schemas.default.svc");
    }

    /// A pod that stops at once still receives connections for a moment, as in
    /// <https://github.com/kubernetes/kubernetes/issues/43576>.
    @Test
    void podWaitsBeforeItStopsWithoutShorteningTheShutdown() {
        var chart = RenderedChart.of("terminationGracePeriodSeconds: 20");

        assertThat(chart.container().at("/lifecycle/preStop/exec"))
                .isEqualTo(yaml("command: [sleep, '5']"));
        assertThat(chart.pod().path("terminationGracePeriodSeconds").asInt()).isEqualTo(25);
    }

    /// A chart cannot be upgraded after its version or `commonLabels` changed (helm/charts #7803,
    /// redpanda-data/helm-charts #1148).
    @Test
    void labelsAndVersionsStayOutOfImmutableFields() {
        var chart = RenderedChart.of("commonLabels: {team: data}");
        var set = chart.spec("StatefulSet");

        assertThat(metadata(chart, "labels/team")).containsOnly("data");
        assertThat(set.at("/template/metadata/labels/team").asText()).isEqualTo("data");
        assertThat(set.at("/selector/matchLabels"))
                .isEqualTo(
                        yaml("{app.kubernetes.io/name: weir, app.kubernetes.io/instance: weir}"));
        assertThat(set.at("/volumeClaimTemplates/0/metadata")).isEqualTo(yaml("name: data"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "tls: {enabled: false}",
                "config: {insecure.listeners: true}",
                "config: {insecure.listeners: 'metrics, client'}",
                "env: [{name: WEIR_INSECURE_LISTENERS, value: client}]"
            })
    void exposingAClientPortWithoutTlsNeedsConsent(String insecure) {
        assertThat(RenderedChart.of(insecure).text()).contains("type: ClusterIP");
        for (var type : List.of("NodePort", "LoadBalancer")) {
            for (var service : List.of("service", "registryService")) {
                var exposed = "%s\n%s:\n  type: %s".formatted(insecure, service, type);

                assertThat(RenderedChart.errorOf(exposed))
                        .contains(service + ".allowInsecure=true");
                assertThat(RenderedChart.of(exposed + "\n  allowInsecure: true").text())
                        .contains("type: " + type);
            }
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    secretConfig: {insecure.listeners: {name: a, key: b}} | is a reference
                    config: {insecure.listeners: $(OTHER)}                | is a reference
                    config: {metrics.address: "0.0.0.0:9999"}             | probes cannot reach
                    config: {metrics.address: "127.0.0.1:9403"}           | probes cannot reach
                    config: {schema.registry.url: "https://a:b@c"}        | use secretConfig
                    livenessProbe: {httpGet: {path: /health/readiness}}   | httpGet
                    service: {nodePort: 30940}                            | has no effect
                    service: {loadBalancerSourceRanges: [10.0.0.0/8]}     | does not restrict
                    registryService: {nodePort: 30941}                    | has no effect
                    registryService: {name: weir-bootstrap}               | another service
                    serviceMonitor: {enabled: true}                       | profileSecret
                    replicas: 1                                           | initialVoters=1
                    """)
    void refusesValuesThatCannotWork(String values, String message) {
        assertThat(RenderedChart.errorOf(values)).contains(message);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    tls: {enabled: true}                                   | false   | HTTPS
                    tls: {enabled: false}                                  | true    | HTTP
                    config: {insecure.listeners: metrics}                  | metrics | HTTP
                    env: [{name: WEIR_INSECURE_LISTENERS, value: metrics}] | metrics | HTTP
                    envFrom: [{configMapRef: {name: unknown}}]             | false   | HTTPS
                    """)
    void eachProbeUsesItsOwnPathAndTheSchemeOfTheNode(
            String values, String listeners, String scheme) {
        var chart = RenderedChart.of(values);

        assertThat(chart.environment(1)).containsEntry("WEIR_INSECURE_LISTENERS", listeners);
        for (var probe : List.of("startup", "liveness", "readiness")) {
            assertThat(chart.container().at("/" + probe + "Probe/httpGet"))
                    .isEqualTo(
                            yaml(
                                    "{path: /health/%s, port: metrics, scheme: %s}"
                                            .formatted(probe, scheme)));
        }
    }

    @Test
    void podTakesAdditionsAndKeepsItsOwnSettings() {
        var chart =
                RenderedChart.of(
                        """
                        extraVolumes: [{name: public, secret: {secretName: public-tls}}]
                        extraVolumeMounts: [{name: public, mountPath: /etc/weir/public}]
                        initContainers: [{name: before}]
                        extraContainers: [{name: beside}]
                        serviceAccount: {create: true}
                        securityContext: {readOnlyRootFilesystem: false}
                        livenessProbe: {failureThreshold: 9}
                        image: {digest: 'sha256:0'}
                        affinity:
                          nodeAffinity: {}
                          podAntiAffinity:
                            requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: rack}]
                        """);
        var pod = chart.pod();
        var container = chart.container();

        assertThat(pod.at("/volumes/2/name").asText()).isEqualTo("public");
        assertThat(container.path("volumeMounts").findValuesAsText("name"))
                .containsExactly("data", "tmp", "tls", "public");
        assertThat(pod.at("/initContainers/0/name").asText()).isEqualTo("before");
        assertThat(pod.at("/containers/1/name").asText()).isEqualTo("beside");
        assertThat(pod.path("serviceAccountName").asText()).isEqualTo("weir");
        assertThat(chart.objects("ServiceAccount")).hasSize(1);
        assertThat(container.path("securityContext").toString())
                .contains("\"readOnlyRootFilesystem\":false", "ALL");
        assertThat(container.at("/livenessProbe/failureThreshold").asInt()).isEqualTo(9);
        assertThat(container.path("image").asText()).endsWith("@sha256:0");
        assertThat(pod.path("affinity").has("nodeAffinity")).isTrue();
        assertThat(pod.path("affinity").findValuesAsText("topologyKey"))
                .containsExactly("rack", "kubernetes.io/hostname");
    }

    @Test
    void otherObjectsTakeTheirValues() {
        var chart =
                RenderedChart.of(
                        """
                        service:
                          type: LoadBalancer
                          nodePort: 30940
                          loadBalancerSourceRanges: [10.0.0.0/8]
                        networkPolicy: {extraIngress: [{ports: [{port: 7071}]}]}
                        podDisruptionBudget: {enabled: false}
                        extraObjects: [{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}]
                        """);
        var bootstrap = service(chart, "weir-bootstrap");

        assertThat(bootstrap.at("/ports/0/nodePort").asInt()).isEqualTo(30940);
        assertThat(bootstrap.at("/loadBalancerSourceRanges/0").asText()).isEqualTo("10.0.0.0/8");
        assertThat(chart.spec("NetworkPolicy").findValuesAsText("port")).contains("9400", "7071");
        assertThat(chart.objects("PodDisruptionBudget")).isEmpty();
        assertThat(chart.objects("ConfigMap")).hasSize(1);
    }

    @Test
    void serviceMonitorScrapesEachNodeOnceByTheNameInItsCertificate() {
        var chart = RenderedChart.of("serviceMonitor: {enabled: true, profileSecret: scraper}");
        var selector = chart.spec("ServiceMonitor").at("/selector/matchLabels").properties();
        var endpoint = chart.spec("ServiceMonitor").at("/endpoints/0");

        assertThat(chart.objects("Service"))
                .filteredOn(each -> each.at("/metadata/labels").properties().containsAll(selector))
                .map(each -> each.at("/spec/clusterIP").asText())
                .containsExactly("None");
        assertThat(endpoint.path("scheme").asText()).isEqualTo("https");
        assertThat(endpoint.path("tlsConfig").findValuesAsText("name")).containsOnly("scraper");
        assertThat(endpoint.findValuesAsText("replacement"))
                .containsExactly("${1}.weir.default.svc:9403", "weir/default/weir");
    }

    @Test
    void idsCanBeLeftToOpenShift() {
        var chart =
                RenderedChart.of(
                        "podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}");

        assertThat(chart.text()).contains("runAsNonRoot: true").doesNotContain("10001");
    }

    /// `helm upgrade --reuse-values` ignores the defaults of the new chart.
    @Test
    void valuesThatAnEarlierChartLackedHaveTheirDefaults() {
        var earlier =
                """
                {commonLabels: null, serviceAccount: null, serviceMonitor: null, affinity: null,
                 podDisruptionBudget: null, terminationGracePeriodSeconds: null, nameOverride: null,
                 startupProbe: null, livenessProbe: null, readinessProbe: null,
                 securityContext: null, registryService: null}
                """;

        assertThat(RenderedChart.of(earlier)).isEqualTo(RenderedChart.of("{}"));
    }

    private static JsonNode service(RenderedChart chart, String name) {
        return chart.objects("Service").stream()
                .filter(each -> each.at("/metadata/name").asText().equals(name))
                .findFirst()
                .orElseThrow()
                .path("spec");
    }

    private static List<String> metadata(RenderedChart chart, String path) {
        return chart.objects().stream().map(each -> each.at("/metadata/" + path).asText()).toList();
    }
}
