// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import dev.weir.it.NamespaceNetwork;
import dev.weir.it.ShellCommand;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/// Runs the pods of the rendered Helm chart with `runc`, in place of Kubernetes. Their environment,
/// command, user, mounts and probes come from the chart. As in a StatefulSet, a pod keeps its name
/// and its volume, and gets a new IP address at each start.
///
/// Not thread-safe.
final class ChartPods implements AutoCloseable {

    private static final int MAX_STARTS = 32;

    /// @param host the number of the pod's host in the network
    /// @param spec the part of the chart from which the pod was created
    private record Pod(RunningContainer container, int host, JsonNode spec) {}

    private final UnpackedImage image;
    private final Path certificates;
    private final Path hostsFile;
    private final TreeMap<Integer, Pod> pods = new TreeMap<>();
    private final TreeMap<Integer, Path> claims = new TreeMap<>();
    private RenderedChart chart = RenderedChart.of("{}");
    private final NamespaceNetwork network = NamespaceNetwork.create(MAX_STARTS);
    private int lastHost;

    /// @param certificates the output of `weir cluster init`, which provides the secrets
    ChartPods(UnpackedImage image, Path certificates) {
        this.image = image;
        this.certificates = certificates;
        this.hostsFile = image.directory().resolve("hosts");
    }

    /// Sets the values, in YAML, for the pods that start from now on.
    void render(String values) throws IOException {
        chart = RenderedChart.of(values);
        updateSecrets();
    }

    /// Does what `helm upgrade --install` causes. It adds and removes pods, and then replaces the
    /// outdated ones from the highest down. Only readiness decides when the next one is replaced.
    void apply(String values) throws IOException {
        render(values);
        int replicas = chart.spec("StatefulSet").path("replicas").asInt();
        List.copyOf(pods.tailMap(replicas + 1).keySet()).forEach(this::stop);
        for (int id = 1; id <= replicas; id++) {
            if (!pods.containsKey(id)) {
                start(id);
            }
        }
        for (int id = replicas; id >= 1; id--) {
            if (!pods.get(id).spec().equals(chart.pod())) {
                stop(id);
                start(id);
            }
            awaitProbe(id, "readiness");
        }
    }

    /// Copies the current certificates into the chart's projected volume.
    void updateSecrets() throws IOException {
        for (var secret : chart.pod().path("volumes").findValues("secret")) {
            var source = secret.path("name").asText().replaceAll("weir-(\\d+)-tls", "node-$1/tls");
            for (var item : secret.path("items")) {
                install(
                        certificates.resolve(source).resolve(item.path("key").asText()),
                        "tls/" + item.path("path").asText());
            }
        }
        try (var files = Files.list(certificates.resolve("admin"))) {
            files.forEach(file -> install(file, "admin/" + file.getFileName()));
        }
    }

    /// Starts a pod without waiting for its node.
    void start(int id) throws IOException {
        int host = ++lastHost;
        var lines = new ArrayList<>(List.of("127.0.0.1 localhost", hostsLine(id, host)));
        pods.forEach((other, pod) -> lines.add(hostsLine(other, pod.host())));
        Files.write(hostsFile, lines);
        var ids = chart.pod().path("securityContext");
        var spec =
                image.container()
                        .hostname("weir-" + id)
                        .user(ids.path("runAsUser").asInt(), ids.path("runAsGroup").asInt())
                        .networkNamespace(network.namespaceFile(host))
                        .mountReadOnly(hostsFile, "/etc/hosts")
                        .mountReadOnly(image.directory().resolve("admin"), "/mnt/admin");
        chart.environment(id).forEach(spec::env);
        for (var mount : chart.container().path("volumeMounts")) {
            var target = mount.path("mountPath").asText();
            switch (mount.path("name").asText()) {
                case "tls" -> spec.mountReadOnly(image.directory().resolve("tls"), target);
                case "data" -> spec.mount(claims.computeIfAbsent(id, this::createClaim), target);
                case "tmp" -> spec.mount(volume("tmp-" + host), target);
                default -> throw new AssertionError("unknown volume: " + mount);
            }
        }
        if (chart.container().has("command")) {
            spec.command(
                    chart.container().path("command").valueStream().map(JsonNode::asText).toList());
        }
        pods.put(id, new Pod(spec.start(), host, chart.pod()));
        pods.get(id).container().awaitStarted();
    }

    /// Sends SIGTERM, asserts that the node exits cleanly, and removes the pod.
    void stop(int id) {
        var container = pods.get(id).container();
        assertThat(container.stop()).as(container::logs).isZero();
        kill(id);
    }

    void kill(int id) {
        var pod = pods.remove(id);
        pod.container().close();
        network.disconnect(pod.host());
    }

    void deleteVolume(int id) {
        ShellCommand.run("umount", claims.remove(id).toString());
    }

    /// Gives the volumes of the running pods the size that the chart requests.
    void resizeVolumes() {
        for (var claim : claims.values()) {
            ShellCommand.run("mount", "-o", "remount," + sizeOption(), claim.toString());
        }
    }

    String metrics(int id) {
        var admin = certificates.resolve("admin");
        var url = "https://" + network.host(pods.get(id).host()) + ":9403/metrics";
        return ShellCommand.run(
                "curl",
                "-ksSm30",
                "--noproxy",
                "*",
                "--cert",
                admin + "/tls.crt",
                "--key",
                admin + "/tls.key",
                url);
    }

    /// Runs a shell script in a pod, where `/mnt/admin` is the administrator's profile.
    String exec(int id, String script) {
        return pods.get(id).container().exec(script);
    }

    void awaitProbe(int id, String probe) {
        var container = pods.get(id).container();
        awaitCluster(probe + " of pod " + id)
                .pollInterval(Duration.ofMillis(200))
                .failFast(() -> assertThat(container.isRunning()).as(container::logs).isTrue())
                .untilAsserted(() -> assertThat(probe(id, probe)).startsWith("ok\n200"));
    }

    /// Calls a probe as the kubelet does, without credentials or verification. Returns the body,
    /// followed by the status code and the node's certificates.
    String probe(int id, String probe) {
        var pod = pods.get(id);
        var request = pod.spec().at("/containers/0/" + probe + "Probe/httpGet");
        var url =
                "%s://%s:9403%s"
                        .formatted(
                                request.path("scheme").asText(),
                                network.host(pod.host()),
                                request.path("path").asText());
        return ShellCommand.output(
                "curl", "-ksSm5", "--noproxy", "*", "-w", "%{http_code}\n%{certs}", url);
    }

    @Override
    public void close() {
        try (network) {
            pods.values().forEach(pod -> pod.container().close());
            List.copyOf(claims.keySet()).forEach(this::deleteVolume);
        }
    }

    private String hostsLine(int id, int host) {
        return "%s weir-%d.weir.default.svc weir-%d".formatted(network.host(host), id, id);
    }

    /// A `tmpfs` has a size of its own, which can change while it is in use.
    private Path createClaim(int id) {
        var claim = volume("data-" + id);
        var options = "mode=2775,gid=" + fsGroup() + "," + sizeOption();
        ShellCommand.run("mount", "-t", "tmpfs", "-o", options, "tmpfs", claim.toString());
        return claim;
    }

    private String sizeOption() {
        var claim = chart.spec("StatefulSet").at("/volumeClaimTemplates/0/spec");
        return "size=" + claim.at("/resources/requests/storage").asText().replace("Gi", "g");
    }

    private Path volume(String name) {
        var volume = image.directory().resolve(name);
        ShellCommand.run("install", "-d", "-m2775", "-g", fsGroup(), volume.toString());
        return volume;
    }

    private void install(Path file, String target) {
        ShellCommand.run(
                "install",
                "-CD",
                "-m440",
                "-g",
                fsGroup(),
                file.toString(),
                image.directory().resolve(target).toString());
    }

    private String fsGroup() {
        return chart.pod().at("/securityContext/fsGroup").asText();
    }
}
