// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.it.ShellCommand;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;

/// Validates the Helm chart and the Compose file with `helm` and `docker-compose`. Also checks that
/// the environment variables that these files set for a node form a valid broker configuration.
@Tag("artifacts")
class DeploymentFilesIT {

    /// Pods start in order, and the first waits for the others for ever
    /// (cockroachdb/cockroach-operator #470). Reported in bitnami/charts #18056.
    @Test
    void chartStartsAllPodsOfThisVersionTogetherAndPublishesUnreadyOnes() throws IOException {
        ShellCommand.run("helm", "lint", "--strict", RenderedChart.DIRECTORY);

        assertThat(render("{}"))
                .contains(
                        "podManagementPolicy: Parallel",
                        "publishNotReadyAddresses: true",
                        imageName());
    }

    /// Each render must be the same, unlike in <https://github.com/bitnami/charts/issues/23407>.
    /// Reported in bitnami/charts #31404, stackabletech/kafka-operator #609.
    @Test
    void chartLeavesTheClusterIdToTheNodesUnlessItIsGiven() {
        var id = "5f0c2a4e-7a30-4b8e-9f2b-6b1f6b0a4d11";

        assertThat(configOf(1, "{}").isClusterIdConfigured()).isFalse();
        assertThat(render("{}")).isEqualTo(render("{}"));
        assertThat(configOf(1, "{\"clusterId\": \"" + id + "\"}").clusterId()).hasToString(id);
    }

    @Test
    void scalingKeepsTheInitialNodes() {
        var before = configOf(1, "{}");
        var added = configOf(5, "{\"replicas\": 5}");

        assertThat(added.initialNodes()).hasSize(3).isEqualTo(before.initialNodes());
        assertThat(added.bootstrapAddresses()).hasSize(5);
        assertThat(added.advertisedAddress()).hasToString("weir-5.weir.default.svc:9400");
        assertThat(added.exposedListeners()).isEmpty();
    }

    @Test
    void chartPassesLargeNumbersWithoutAnExponent() {
        var config = configOf(1, "{\"config\": {\"message.max.bytes\": 10485760}}");

        assertThat(config.get(BrokerConfigKey.MESSAGE_MAX_BYTES)).isEqualTo(10_485_760);
    }

    @Test
    void chartHasANetworkPolicyAndReadsSecretValuesFromSecrets() {
        var values =
                "{\"secretConfig\": {\"schema.registry.url\": {\"name\": \"r\", \"key\":"
                        + " \"url\"}}}";

        assertThat(render(values))
                .contains("kind: NetworkPolicy")
                .containsPattern("WEIR_SCHEMA_REGISTRY_URL\\s+valueFrom:\\s+secretKeyRef:");
    }

    @Test
    void chartReadsTheCredentialsOfTieredStorageFromASecret() {
        assertThat(
                        render(
                                "{\"tieredStorage\": {\"credentialsSecret\": \"s3\", \"region\":"
                                        + " \"eu\"}}"))
                .containsPattern("secretKeyRef:\\s+key: AWS_SECRET_ACCESS_KEY\\s+name: s3")
                .containsPattern("AWS_REGION\\s+value: eu");
        assertThat(render("{\"tieredStorage\": null}")).doesNotContain("AWS_");
    }

    @Test
    void guideSetsTheCaBundleAndTheProxyThroughTheChart() throws IOException {
        var guide = Files.readString(Path.of("../docs/guides/containers.md"));
        var example = Pattern.compile("(?s)# Use a private CA.*?```yaml\n(.*?)```").matcher(guide);
        assertThat(example.find()).isTrue();
        var chart = RenderedChart.of(example.group(1));
        var environment = chart.environment(1);

        assertThat(load(environment).nodeId()).isEqualTo(1);
        assertThat(environment).containsKeys("HTTPS_PROXY", "NO_PROXY");
        assertThat(chart.container().path("env").findValues("secretKeyRef")).hasSize(1);
        assertThat(chart.container().findValuesAsText("mountPath"))
                .anyMatch(mount -> environment.get("WEIR_CA_BUNDLE").startsWith(mount + "/"));
    }

    @Test
    void chartSpreadsThePodsOverZonesAndTakesTheRackFromTheZoneWithoutRbac() {
        var zoneLabel = "metadata.labels['topology.kubernetes.io/zone']";

        assertThat(render("{}"))
                .contains(zoneLabel, "whenUnsatisfiable: ScheduleAnyway")
                .doesNotContain("rbac.authorization.k8s.io");
        assertThat(render("{\"zones\": {\"spread\": \"required\"}}")).contains("DoNotSchedule");
        assertThat(render("{\"config\": {\"broker.rack\": \"a\"}}")).doesNotContain(zoneLabel);
        assertThat(render("{\"zones\": null}")).doesNotContain("topology.kubernetes.io/zone");
    }

    @Test
    void networkPolicyAdmitsClientsToTheConsole() {
        assertThat(render("{\"config\": {\"console.address\": \"0.0.0.0:8443\"}}"))
                .contains("{port: 8443}");
    }

    /// `helm upgrade --reuse-values` ignores the defaults of the new chart.
    @Test
    void chartAcceptsTheValuesOfAnEarlierRelease() {
        assertThat(render("{\"secretConfig\": null, \"networkPolicy\": null}"))
                .contains("kind: StatefulSet")
                .doesNotContain("kind: NetworkPolicy");
    }

    @Test
    void composeFileConfiguresThreeNodesOfThisVersion() throws IOException {
        var json =
                ShellCommand.run(
                        "docker-compose",
                        "-f",
                        "../packaging/compose.yaml",
                        "config",
                        "--format=json");
        var services = JsonParser.parseString(json).getAsJsonObject().getAsJsonObject("services");

        for (int id = 1; id <= 3; id++) {
            var service = services.getAsJsonObject("weir-" + id);
            var environment =
                    new HashMap<>(Map.of("HOSTNAME", service.get("hostname").getAsString()));
            service.getAsJsonObject("environment")
                    .asMap()
                    .forEach((name, value) -> environment.put(name, value.getAsString()));
            assertThat(load(environment).nodeId()).isEqualTo(id);
            assertThat(service.get("image").getAsString()).isEqualTo(imageName());
        }
    }

    private static String imageName() throws IOException {
        var archive = ReleaseFiles.find("weir-image-*.tar").getFileName().toString();
        return archive.replaceAll("weir-image-(.*)\\.tar", "weir:$1");
    }

    private static String render(String valuesJson) {
        return RenderedChart.of(valuesJson).text();
    }

    private static BrokerConfig configOf(int nodeId, String valuesJson) {
        return load(RenderedChart.of(valuesJson).environment(nodeId));
    }

    private static BrokerConfig load(Map<String, String> environment) {
        return BrokerConfig.load(null, environment, Map.of("data.dir", "data"));
    }
}
