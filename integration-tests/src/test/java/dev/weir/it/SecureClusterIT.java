// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.address.HostPort;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.client.tls.ReloadingTls;

import io.grpc.Grpc;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/// Tests a cluster that is set up as the security guide describes, with one node in each of three
/// network namespaces. OpenSSL and curl check its listeners independently of the JDK.
@Tag("failure-detection")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SecureClusterIT {
    private final List<ClusterNodeProcess> nodes = new ArrayList<>();
    private NamespaceNetwork network;
    private Path root;

    /// A profile that trusts the cluster, but has no credentials.
    private Path nobody;

    @BeforeAll
    void initCopyAndStart(@TempDir Path directory) throws IOException {
        network = NamespaceNetwork.create(3);
        root = directory.resolve("prod");
        var hosts = String.join(",", network.host(1), network.host(2), network.host(3));
        CliRunner.run("cluster", "init", "--hosts", hosts, "--out", root.toString())
                .assertSucceeded();
        for (int id = 1; id <= 3; id++) {
            var copy = directory.resolve("host-" + id);
            ShellCommand.run("cp", "-r", root.resolve("node-" + id).toString(), copy.toString());
            nodes.add(
                    new ClusterNodeProcess(
                            id,
                            network.host(id),
                            9400,
                            copy.resolve("weir.properties"),
                            network.commandPrefix(id),
                            WeirBinary.FILE));
        }
        nodes.forEach(ClusterNodeProcess::start);
        nodes.forEach(ClusterNodeProcess::awaitReady);
        nobody = Files.createDirectory(directory.resolve("nobody"));
        Files.copy(root.resolve("admin/ca.crt"), nobody.resolve("ca.crt"));
    }

    @AfterAll
    void stopCluster() {
        nodes.stream().filter(ClusterNodeProcess::isAlive).forEach(ClusterNodeProcess::kill);
        network.close();
    }

    @Test
    void everyListenerSpeaksTls13WithCertificateOfItsNode() {
        var peer = root.resolve("node-1/tls");
        for (var node : nodes) {
            for (var listener : Listener.values()) {
                var address = address(node, listener);
                var output =
                        ShellCommand.output(
                                "openssl",
                                "s_client",
                                "-brief",
                                "-connect",
                                address.toString(),
                                "-verify_ip",
                                address.host(),
                                "-CAfile",
                                peer + "/ca.crt",
                                "-cert",
                                peer + "/tls.crt",
                                "-key",
                                peer + "/tls.key");

                assertThat(output)
                        .as("%s of node %d", listener, node.id())
                        .contains(
                                "Protocol version: TLSv1.3",
                                "Verification: OK",
                                "node-" + node.id());
            }
        }
    }

    @Test
    void withoutCredentialsOnlyHealthAnswers() {
        var node = nodes.getFirst();

        assertThat(health(nobody, address(node, Listener.CLIENT))).isEqualTo(ServingStatus.SERVING);
        assertThat(httpStatus(address(node, Listener.METRICS), "/health")).isEqualTo("200");
        assertThat(httpStatus(address(node, Listener.METRICS), "/metrics")).isEqualTo("401");
        assertThat(httpStatus(address(node, Listener.CONSOLE), "/events")).isEqualTo("401");
        try (var client = WeirClient.connect(ConnectionConfig.of(node.address()).withTls(nobody))) {
            assertThatThrownBy(() -> client.admin().listTopics(false))
                    .isInstanceOfSatisfying(
                            ClientException.class,
                            e -> assertThat(e.reason()).isEqualTo("UNAUTHENTICATED"));
        }
    }

    @Test
    void internalAndQuorumPortsServeOnlyNodes() {
        CliRunner.run("cert", "user", "alice", "--dir", root.toString()).assertSucceeded();
        var node = nodes.getFirst();

        for (var listener : List.of(Listener.INTERNAL, Listener.QUORUM)) {
            for (var profile :
                    List.of(nobody, root.resolve("users/alice"), root.resolve("admin"))) {
                assertThatThrownBy(() -> health(profile, address(node, listener)))
                        .isInstanceOf(StatusRuntimeException.class)
                        .hasMessageStartingWith("UNAVAILABLE");
            }
            awaitCluster("the refusal in the log")
                    .until(
                            () ->
                                    node.logText()
                                            .lines()
                                            .anyMatch(
                                                    line ->
                                                            line.contains("certificate_not_node")
                                                                    && line.contains(
                                                                            listener.label())));
        }
        assertThat(health(root.resolve("node-2/tls"), address(node, Listener.INTERNAL)))
                .isEqualTo(ServingStatus.SERVING);
    }

    @Test
    void writesResumeAfterLeaderIsKilled() throws Exception {
        try (var client = WeirClient.connect(ConnectionConfig.ofProfile(root.resolve("admin")));
                var producer = client.producer(ProducerConfig.DEFAULT)) {
            client.admin().createTopic(new NewTopic("orders", 1, 3, Map.of()), false);
            var record = ProducerRecord.ofUtf8("orders", "value");
            producer.send(record).join();
            var leader =
                    nodes.get(
                            AdminResults.leader(
                                                    client.admin()
                                                            .describeTopic("orders")
                                                            .getTopic()
                                                            .getPartitions(0))
                                            .orElseThrow()
                                    - 1);

            leader.kill();

            assertThat(producer.send(record).get(30, TimeUnit.SECONDS).offset()).isEqualTo(1);
            leader.start();
            leader.awaitReady();
        }
    }

    private static HostPort address(ClusterNodeProcess node, Listener listener) {
        return new HostPort(
                node.host(), BrokerConfig.load(node.config()).get(listener.addressKey()).port());
    }

    private String httpStatus(HostPort address, String path) {
        return ShellCommand.run(
                "curl",
                "-s",
                "--noproxy",
                "*",
                "-o",
                "/dev/null",
                "-w",
                "%{http_code}",
                "--cacert",
                nobody + "/ca.crt",
                "https://" + address + path);
    }

    private static ServingStatus health(Path profile, HostPort address) {
        var files = new ReloadingTls(profile, _ -> {});
        var credentials =
                TlsChannelCredentials.newBuilder()
                        .keyManager(files.keyManager())
                        .trustManager(files.trustManager())
                        .build();
        var channel =
                Grpc.newChannelBuilder(address.toString(), credentials)
                        .proxyDetector(_ -> null)
                        .build();
        try {
            return HealthGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .check(HealthCheckRequest.getDefaultInstance())
                    .getStatus();
        } finally {
            channel.shutdownNow();
        }
    }
}
