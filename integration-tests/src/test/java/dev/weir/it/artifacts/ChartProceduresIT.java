// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.artifacts;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.ShellCommand;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/// Follows the Kubernetes procedures of `docs/guides/containers.md` on containers that are
/// configured by the rendered chart. After each procedure, the cluster must accept writes and still
/// have every earlier record exactly once.
@Tag("chart")
@Order(1)
@Timeout(900)
class ChartProceduresIT {

    /// Commands in a pod must work although its node has a JMX port. The nodes run too briefly for
    /// the optimizing compiler to pay off.
    private static final String VALUES =
            """
            env:
              - {name: WEIR_HEAP, value: 256m}
              - name: WEIR_JVM_OPTS
                value: >-
                  -XX:TieredStopAtLevel=1
                  -Dcom.sun.management.jmxremote.port=9999
                  -Dcom.sun.management.jmxremote.host=127.0.0.1
                  -Dcom.sun.management.jmxremote.authenticate=false
                  -Dcom.sun.management.jmxremote.ssl=false
            """;

    private static final String ONE_NODE = VALUES + "replicas: 1\ninitialVoters: 1";

    @TempDir Path directory;
    private UnpackedImage image;
    private Path certificates;
    private ChartPods pods;
    private int records;

    @BeforeEach
    void unpackImage() throws IOException {
        image = UnpackedImage.unpack(directory);
        certificates = directory.resolve("prod");
        pods = new ChartPods(image, certificates);
    }

    @AfterEach
    void removePods() {
        pods.close();
        image.delete();
    }

    @Test
    void clusterInstalledWithThreeNodes() throws IOException {
        createCertificates(host(1), host(2), host(3));
        pods.render(VALUES);
        pods.start(1);
        assertUnreadyButNotRestarted(1);
        pods.apply(VALUES);
        weir("topic create orders --partitions 4");
        writeAndVerify();

        followProcedures();
    }

    @Test
    void clusterGrownFromOneNode() throws IOException {
        createCertificates(host(1));
        pods.apply(ONE_NODE);
        weir("topic create orders --partitions 4");
        writeAndVerify();

        addCertificate(2);
        addCertificate(3);
        pods.apply(VALUES);
        weir("cluster voters 1,2,3");
        weir("topic alter orders --replication-factor 3 --wait");
        writeAndVerify();

        followProcedures();
    }

    private void followProcedures() throws IOException {
        replaceVolume();
        renewCertificates();
        addAndRemoveNode();
        reinstall();
        recoverQuorum();
        shrinkToOneNode();
        enlargeVolume();
    }

    /// Node 1 is the one that could form a second cluster if it once was the only node.
    private void replaceVolume() throws IOException {
        pods.stop(1);
        pods.deleteVolume(1);
        pods.apply(VALUES);
        writeAndVerify();
    }

    private void renewCertificates() throws IOException {
        weirOnHost("cert renew --dir");
        pods.updateSecrets();
        for (int id : List.of(1, 2, 3)) {
            // This line of the file includes the serial number.
            var line =
                    Files.readAllLines(certificates.resolve("node-" + id + "/tls/tls.crt")).get(1);
            awaitCluster("the new certificate of node " + id)
                    .until(() -> pods.probe(id, "liveness").contains(line));
        }
    }

    /// Each change of `replicas` is also a rolling restart.
    private void addAndRemoveNode() throws IOException {
        addCertificate(4);
        pods.apply(VALUES + "replicas: 4");
        weir("cluster upgrade --finalize --yes");
        writeAndVerify();

        weir("cluster decommission 4");
        pods.apply(VALUES);
        pods.deleteVolume(4);
        writeAndVerify();
    }

    private void reinstall() throws IOException {
        List.of(3, 2, 1).forEach(pods::stop);
        pods.start(1);
        assertUnreadyButNotRestarted(1);
        pods.apply(VALUES);
        writeAndVerify();
    }

    private void recoverQuorum() throws IOException {
        List.of(1, 2).forEach(pods::kill);
        for (int id : List.of(1, 2)) {
            pods.deleteVolume(id);
            pods.start(id);
        }
        List.of(1, 2, 3).forEach(this::assertUnreadyButNotRestarted);

        pods.render(VALUES + "maintenance: true");
        pods.stop(3);
        pods.start(3);
        pods.exec(3, "weir recover-quorum; weir recover-quorum --execute");
        // The other nodes would exit when they reach the recovered one, and be restarted.
        List.of(1, 2, 3).forEach(pods::kill);
        pods.apply(VALUES);
        weir("cluster voters 1,2,3");
        weir("cluster acknowledge-loss --yes");
        writeAndVerify();
    }

    private void shrinkToOneNode() throws IOException {
        weir("topic alter orders --replication-factor 1 --wait");
        weir("cluster decommission 3 --shrink-internal-topics");
        pods.stop(3);
        weir("cluster decommission 2 --shrink-internal-topics");
        pods.apply(ONE_NODE);
        writeAndVerify();
    }

    private void enlargeVolume() throws IOException {
        pods.apply(ONE_NODE + "\nstorage: {size: 50Gi}");
        pods.resizeVolumes();
        var size = " " + (double) (50L << 30);
        awaitCluster("the new size")
                .untilAsserted(
                        () ->
                                assertThat(pods.metrics(1).lines())
                                        .filteredOn(
                                                line -> line.startsWith("weir_storage_size_bytes"))
                                        .anyMatch(line -> line.endsWith(size)));
        writeAndVerify();
    }

    private void assertUnreadyButNotRestarted(int id) {
        pods.awaitProbe(id, "startup");
        awaitCluster("pod " + id + " is unready")
                .until(() -> pods.probe(id, "readiness").contains("\n503\n"));
        // An empty node closes its listeners briefly when it learns the cluster's id.
        awaitCluster("pod " + id + " is live")
                .until(() -> pods.probe(id, "liveness").startsWith("ok\n200"));
    }

    private void writeAndVerify() {
        weir("cluster health --wait");
        pods.exec(
                1,
                "seq %d %d | %s".formatted(records + 1, records + 100, command("produce orders")));
        records += 100;
        assertThat(weir("consume orders --from-beginning --until-end").lines())
                .filteredOn(line -> line.matches("\\d+"))
                .map(Integer::valueOf)
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.rangeClosed(1, records).boxed().toList());
    }

    private String weir(String arguments) {
        return pods.exec(1, command(arguments));
    }

    /// `kubectl port-forward` also connects to the loopback address of one pod.
    private static String command(String arguments) {
        return "WEIR_PROFILE=/mnt/admin weir "
                + arguments
                + " --bootstrap localhost:9400 --via-bootstrap";
    }

    private void createCertificates(String... hosts) {
        weirOnHost(
                "cluster init --certificates-only --extra-names"
                        + " weir-bootstrap.default.svc,weir-registry.default.svc --hosts "
                        + String.join(",", hosts)
                        + " --out");
    }

    private void addCertificate(int id) {
        weirOnHost("cluster init --add-host " + host(id) + " --out");
    }

    /// Runs a command with the directory of the certificates as its last argument.
    private void weirOnHost(String arguments) {
        ShellCommand.run(
                "sh",
                "-c",
                "\"$0\" " + arguments + " \"$1\"",
                image.root() + "/opt/weir/weir",
                certificates.toString());
    }

    private static String host(int id) {
        return "weir-" + id + ".weir.default.svc";
    }
}
