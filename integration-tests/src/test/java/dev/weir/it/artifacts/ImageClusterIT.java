// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.JavaProcess;
import dev.weir.it.NamespaceNetwork;
import dev.weir.it.ShellCommand;

import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/// Runs three containers as a Kubernetes StatefulSet would. They use TLS and have identical
/// environment variables. A container gets a new IP address at every start, and a rolling restart
/// relies only on the readiness probe to decide when to stop the next node.
///
/// The image is known to work only under cgroup v1. No run under cgroup v2 has been recorded.
@Tag("artifacts")
@Order(1)
class ImageClusterIT {
    private static final List<Integer> NODE_IDS = List.of(1, 2, 3);
    private static final int STARTS = 8;
    private static final int CLIENT = 0;

    /// @param host the number of the container's host in the network
    private record Pod(RunningContainer container, int host) {}

    private final UUID clusterId = UUID.randomUUID();
    private final Map<Integer, ContainerSpec> specs = new TreeMap<>();
    private final Map<Integer, Pod> pods = new TreeMap<>();
    private final Map<Integer, String> hostLines = new TreeMap<>();
    private final Set<Integer> nodesWithStaleDns = new HashSet<>();
    private int lastHost;

    @TempDir Path directory;
    private UnpackedImage image;
    private NamespaceNetwork network;
    private Path certificates;

    @BeforeEach
    void startCluster() throws IOException {
        image = UnpackedImage.unpack(directory);

        certificates = directory.resolve("prod");
        ShellCommand.run(
                image.root() + "/opt/weir/weir",
                "cluster",
                "init",
                "--certificates-only",
                "--hosts=weir-1,weir-2,weir-3",
                "--out=" + certificates);
        ShellCommand.run("chown", "-R", "10001", certificates.toString());
        network = NamespaceNetwork.create(STARTS);
        for (int id : NODE_IDS) {
            specs.put(id, withEmptyVolume(id));
            start(id);
        }
        NODE_IDS.forEach(this::awaitReadiness);
    }

    @AfterEach
    void removeContainersAndNetwork() {
        pods.values().forEach(pod -> pod.container().close());
        network.close();
    }

    @Test
    void rollingRestartAndLostVolumeLoseAndRefuseNothing() throws IOException {
        weir("topic create load --partitions 12");
        var stopFile = directory.resolve("stop");
        try (var load =
                new JavaProcess(
                        NumberedRecordsWorkload.class,
                        directory.resolve("load.log"),
                        hostsFile(CLIENT).toString(),
                        certificates.resolve("admin/kafka.properties").toString(),
                        "weir-1:9400,weir-2:9400,weir-3:9400",
                        stopFile.toString())) {
            awaitOutput(load, "progress 5000");

            for (int id : NODE_IDS.reversed()) {
                restart(id, load);
            }
            specs.put(1, withEmptyVolume(1));
            restart(1, load);
            restart(2, load);

            Files.createFile(stopFile);
            awaitOutput(load, "result: ");
            System.out.println(load.output().substring(load.output().indexOf("result: ")));
            assertThat(load.output())
                    .contains("failed 0", " 0 lost, 0 duplicated")
                    .doesNotContain("NOT_ENOUGH_REPLICAS");
            NODE_IDS.forEach(this::assertNoRefusals);
        }
    }

    @Test
    void nodeIsNotReadyWhileAnotherVoterResolvesItsOldAddress() throws IOException {
        pods.get(3).container().stop();
        network.disconnect(pods.get(3).host());
        awaitCluster("another leader")
                .until(() -> weir("cluster quorum").matches("(?s)leader [12].*"));
        int follower = weir("cluster quorum").startsWith("leader 1") ? 2 : 1;
        nodesWithStaleDns.add(follower);

        start(3);
        pods.get(3).container().awaitReady();
        assertThat(get(3, "/health/readiness")).contains("voter " + follower + " has not reached");

        nodesWithStaleDns.clear();
        publishAddresses();
        awaitReadiness(3);
    }

    private String weir(String arguments) {
        return pods.get(1).container().exec("WEIR_PROFILE=/mnt/admin weir " + arguments);
    }

    private Path hostsFile(int id) {
        return directory.resolve("hosts-" + id);
    }

    private void publishAddresses() throws IOException {
        var text = "127.0.0.1 localhost\n" + String.join("\n", hostLines.values()) + "\n";
        for (int id = CLIENT; id <= NODE_IDS.size(); id++) {
            if (!nodesWithStaleDns.contains(id)) {
                Files.writeString(hostsFile(id), text);
            }
        }
    }

    private ContainerSpec withEmptyVolume(int id) throws IOException {
        return image.container()
                .hostname("weir-" + id)
                .memoryLimitMib(1024)
                .mountReadOnly(hostsFile(id), "/etc/hosts")
                .mountReadOnly(certificates.resolve("node-" + id + "/tls"), "/mnt/tls")
                .mountReadOnly(certificates.resolve("admin"), "/mnt/admin")
                .env("WEIR_CLUSTER_ID", clusterId.toString())
                .env("WEIR_CLUSTER_INITIAL_NODES", "1@weir-1,2@weir-2,3@weir-3")
                .env("WEIR_TLS_DIR", "/mnt/tls")
                .env("WEIR_METRICS_ADDRESS", "0.0.0.0:9403");
    }

    private void start(int id) throws IOException {
        int host = ++lastHost;
        hostLines.put(id, network.host(host) + " weir-" + id);
        publishAddresses();
        pods.put(
                id,
                new Pod(specs.get(id).networkNamespace(network.namespaceFile(host)).start(), host));
    }

    private void restart(int id, JavaProcess load) throws IOException {
        var pod = pods.get(id);
        assertNoRefusals(id);
        assertThat(pod.container().stop()).as(pod.container()::logs).isZero();
        network.disconnect(pod.host());
        // The other two nodes must acknowledge records without this one.
        long thousands = load.output().lines().filter(line -> line.startsWith("progress ")).count();
        awaitOutput(load, "progress " + (thousands + 2) * 1_000);
        start(id);
        awaitReadiness(id);
    }

    private void assertNoRefusals(int id) {
        assertThat(get(id, "/metrics").lines())
                .anyMatch(line -> line.startsWith("weir_node_ready"))
                .noneMatch(
                        line ->
                                line.matches(
                                        "(?i)weir_request_errors_total.*NOT_ENOUGH_REPLICAS.*}"
                                                + " [1-9].*"));
    }

    private void awaitReadiness(int id) {
        var container = pods.get(id).container();
        container.awaitReady();
        awaitCluster("readiness of node " + id)
                .until(() -> get(id, "/health/readiness").equals("ok\n"));
    }

    private static void awaitOutput(JavaProcess load, String text) {
        try {
            awaitCluster(text).until(() -> load.output().contains(text));
        } catch (ConditionTimeoutException e) {
            throw new AssertionError("the workload printed: " + load.output(), e);
        }
    }

    private String get(int id, String path) {
        var admin = certificates.resolve("admin");
        var address = "weir-" + id + ":9403";
        return ShellCommand.run(
                "curl",
                "-sSm30",
                "--noproxy",
                "*",
                "--resolve",
                address + ":" + network.host(pods.get(id).host()),
                "--cacert",
                admin + "/ca.crt",
                "--cert",
                admin + "/tls.crt",
                "--key",
                admin + "/tls.key",
                "https://" + address + path);
    }
}
