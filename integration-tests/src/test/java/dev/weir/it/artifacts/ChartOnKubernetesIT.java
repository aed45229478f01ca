// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.it.ShellCommand;

import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;

/// Installs and upgrades the Helm chart on a real API server, in namespaces that enforce the Pod
/// Security policy `restricted`. No container runs: the tests report the pods' states themselves.
@Tag("chart")
class ChartOnKubernetesIT {

    private static final String CHART = RenderedChart.DIRECTORY;
    private static final String REVISION = "/metadata/labels/controller-revision-hash";
    private static final List<String> PODS = List.of("weir-1", "weir-2", "weir-3");

    @TempDir static Path directory;
    private static KubernetesControlPlane kubernetes;

    private final String namespace = "test-" + UUID.randomUUID();

    @BeforeAll
    static void startKubernetes() throws IOException, GeneralSecurityException {
        kubernetes = new KubernetesControlPlane(directory);
        kubernetes.start();
        kubernetes.create("{apiVersion: v1, kind: Node, metadata: {name: worker}}");
    }

    @AfterAll
    static void stopKubernetes() {
        kubernetes.close();
    }

    @BeforeEach
    void createNamespace() throws IOException {
        kubernetes.create(
                """
                apiVersion: v1
                kind: Namespace
                metadata: {name: %s, labels: {pod-security.kubernetes.io/enforce: restricted}}
                """
                        .formatted(namespace));
        // Until the account exists, a pod is refused and its creation is delayed.
        eventually("the default account", () -> get("serviceaccount/default"));
    }

    @Test
    void restrictedPolicyAdmitsThePodsAlsoInMaintenance() {
        helm("install", CHART);

        assertThat(awaitPods())
                .map(pod -> pod.at("/metadata/labels/apps.kubernetes.io~1pod-index").asText())
                .containsExactly("1", "2", "3");
        assertThat(clusterId()).isEmpty();

        helm("upgrade", CHART, "--reuse-values", "--set=maintenance=true");
        awaitCurrentRevision();
        kubectl("delete", "pod/weir-3");

        assertThat(awaitCurrentPod("weir-3").at("/spec/containers/0/command/0").asText())
                .isEqualTo("sleep");
        assertThat(clusterId()).isEmpty();
    }

    @Test
    void restrictedPolicyRefusesAPrivilegedPod() {
        helm(
                "install",
                CHART,
                "--set=securityContext.privileged=true",
                "--set=securityContext.allowPrivilegeEscalation=true");

        eventually(
                "the refusal",
                () ->
                        assertThat(get("events").findValuesAsText("message"))
                                .anyMatch(
                                        message ->
                                                message.contains("violates PodSecurity")
                                                        && message.contains("privileged=true")));
        assertThat(items("pods")).isEmpty();
    }

    /// In <https://github.com/weaviate/weaviate-helm/issues/218>, a new chart changed an immutable
    /// field. Helm 3 installs without server-side apply, and Helm 4 with it.
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void upgradeFromTheEarlierChartKeepsTheCluster(boolean isServerSide) throws IOException {
        for (var pod : PODS) {
            kubectl("create", "secret", "generic", pod + "-tls", "--from-literal=tls.key=" + pod);
        }
        helm("install", earlierChart(), "--server-side=" + isServerSide);
        awaitPods();
        var before = identity();

        helm("upgrade", CHART, "--reuse-values");

        assertThat(identity()).isEqualTo(before);
        assertThat(get("service/weir-registry").at("/spec/type").asText()).isEqualTo("ClusterIP");
        // The rollout starts with the highest pod, and then waits for its readiness.
        awaitCurrentPod("weir-3");
        var template = get("statefulset/weir").at("/spec/template");

        for (var values : List.of("--reuse-values", "--reset-values")) {
            helm("upgrade", CHART, values);

            assertThat(identity()).isEqualTo(before);
            assertThat(get("statefulset/weir").at("/spec/template"))
                    .as("the pod template, whose change would restart the nodes")
                    .isEqualTo(template);
        }
    }

    @Test
    void volumesGrowOnlyByTheProcedureOfTheGuide() {
        helm("install", CHART);
        var pods = awaitPods().stream().map(pod -> pod.at("/metadata/uid")).toList();
        var options = new String[] {"--reuse-values", "--set=storage.size=50Gi"};

        assertThatThrownBy(() -> helm("upgrade", CHART, options))
                .hasMessageContaining("updates to statefulset spec");
        kubectl("delete", "statefulset/weir", "--cascade=orphan");
        helm("upgrade", CHART, options);

        assertThat(get("statefulset/weir").findValuesAsText("storage")).containsOnly("50Gi");
        assertThat(PODS).map(pod -> awaitCurrentPod(pod).at("/metadata/uid")).isEqualTo(pods);
    }

    @Test
    void onlyTheRegistryServiceOmitsStartingAndTerminatingPods() throws IOException {
        var notes = helm("install", CHART);
        awaitPods();
        for (var pod : PODS) {
            assignToWorker(pod);
            reportReadiness(pod, !pod.equals("weir-2"));
        }
        awaitRegistryEndpoints("weir-1", "weir-3");

        reportReadiness("weir-2", true);
        awaitRegistryEndpoints("weir-1", "weir-2", "weir-3");

        // Without a kubelet, the pod stays terminating, and its last report says that it is ready.
        kubectl("delete", "pod/weir-3", "--wait=false");
        awaitRegistryEndpoints("weir-1", "weir-2");
        assertThat(notes).contains("https://weir-registry." + namespace + ".svc:9400");
    }

    /// Also asserts that the other services reach all pods.
    private void awaitRegistryEndpoints(String... pods) {
        var expected = Map.of("weir", PODS, "weir-bootstrap", PODS, "weir-registry", List.of(pods));
        eventually("the endpoints", () -> assertThat(readyEndpoints()).isEqualTo(expected));
    }

    /// Returns the pods to which each service sends connections.
    private Map<String, List<String>> readyEndpoints() {
        var services = new TreeMap<String, List<String>>();
        for (var slice : items("endpointslices")) {
            var service = slice.at("/metadata/labels/kubernetes.io~1service-name").asText();
            var pods = services.computeIfAbsent(service, _ -> new ArrayList<>());
            for (var endpoint : slice.path("endpoints")) {
                if (endpoint.at("/conditions/ready").asBoolean()) {
                    pods.add(endpoint.at("/targetRef/name").asText());
                }
            }
            pods.sort(String::compareTo);
        }
        return services;
    }

    private void assignToWorker(String pod) throws IOException {
        kubernetes.create(
                """
                apiVersion: v1
                kind: Binding
                metadata: {name: %s, namespace: %s}
                target: {name: worker}
                """
                        .formatted(pod, namespace));
    }

    /// Reports a running pod as the kubelet does. Nothing connects to its address.
    private void reportReadiness(String pod, boolean isReady) {
        var address = "192.0.2." + (PODS.indexOf(pod) + 1);
        var status =
                """
                status:
                  phase: Running
                  podIP: %s
                  conditions: [{type: Ready, status: '%s'}]
                """
                        .formatted(address, isReady ? "True" : "False");
        kubectl("patch", "pod/" + pod, "--subresource=status", "--patch=" + status);
    }

    /// Returns everything that an upgrade must leave as it is.
    private Map<String, Object> identity() {
        var identity = new TreeMap<String, Object>();
        identity.put("cluster id", clusterId());
        var set = get("statefulset/weir");
        for (var field :
                List.of(
                        "/metadata/uid",
                        "/spec/selector",
                        "/spec/serviceName",
                        "/spec/podManagementPolicy",
                        "/spec/ordinals",
                        "/spec/volumeClaimTemplates",
                        "/spec/template/spec/volumes")) {
            identity.put(field, set.requiredAt(field));
        }
        for (var object : items("services,secrets,persistentvolumeclaims")) {
            var name = object.at("/metadata/name").asText();
            if (name.matches("weir|weir-bootstrap|weir-\\d-tls|data-weir-\\d")) {
                identity.put(
                        name,
                        List.of(
                                object.at("/metadata/uid"),
                                object.path("spec"),
                                object.path("data")));
            }
        }
        assertThat(identity).containsKeys("weir", "weir-bootstrap", "weir-3-tls", "data-weir-3");
        return identity;
    }

    /// Returns the id that the pods are given, or an empty string.
    private String clusterId() {
        var chart = new RenderedChart(get("statefulset/weir").toString());
        return chart.environment(1).getOrDefault("WEIR_CLUSTER_ID", "");
    }

    private List<JsonNode> awaitPods() {
        eventually("the pods", () -> assertThat(items("pods")).hasSameSizeAs(PODS));
        return items("pods");
    }

    /// Waits until a pod exists that has the StatefulSet's current template, and returns it.
    private JsonNode awaitCurrentPod(String pod) {
        var revision = awaitCurrentRevision();
        eventually(pod, () -> assertThat(get("pod/" + pod).at(REVISION)).isEqualTo(revision));
        return get("pod/" + pod);
    }

    /// Waits until the controller has seen the StatefulSet's template, and returns its revision.
    private JsonNode awaitCurrentRevision() {
        eventually(
                "the controller",
                () -> {
                    var set = get("statefulset/weir");
                    assertThat(set.at("/status/observedGeneration"))
                            .isEqualTo(set.at("/metadata/generation"));
                });
        return get("statefulset/weir").requiredAt("/status/updateRevision");
    }

    /// Extracts the chart of the commit from which `.ci/run` also upgrades the nodes.
    private String earlierChart() throws IOException {
        var script = Files.readString(Path.of("../.ci/run"));
        var commit = Pattern.compile("(?m)^upgrade_from=(\\w+)$").matcher(script);
        assertThat(commit.find()).as("upgrade_from in .ci/run").isTrue();
        var archive = directory.resolve("earlier.tgz").toString();
        var tree = commit.group(1) + ":packaging/helm/weir";
        ShellCommand.run("git", "-C", "..", "archive", "--prefix=weir/", "-o", archive, tree);
        return archive;
    }

    private String helm(String action, String chart, String... options) {
        var arguments = new ArrayList<>(List.of(action, "weir", chart, "-n", namespace));
        arguments.addAll(List.of(options));
        return kubernetes.helm(arguments.toArray(String[]::new));
    }

    private void kubectl(String... command) {
        var arguments = new ArrayList<>(List.of(command));
        arguments.addAll(List.of("-n", namespace));
        kubernetes.kubectl(arguments.toArray(String[]::new));
    }

    private JsonNode get(String resource) {
        return kubernetes.get(namespace, resource);
    }

    private List<JsonNode> items(String kinds) {
        return get(kinds).path("items").valueStream().toList();
    }

    /// Polls slowly, because each attempt starts `kubectl`.
    private static void eventually(String description, ThrowingRunnable assertion) {
        await(description).pollInterval(Duration.ofMillis(200)).untilAsserted(assertion);
    }
}
