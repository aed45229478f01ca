// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.client.tls.TlsMaterial;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// Tests that a running node reloads its certificates when their files are replaced. Its `tls.dir`
/// has the layout of a Kubernetes secret.
@Tag("long")
class CertificateReloadTest {
    private static final List<String> FILES = List.of("tls.crt", "tls.key", "ca.crt");

    @TempDir static Path directory;
    private static TlsNode node;
    private static int metricsPort;

    @BeforeAll
    static void startNode() throws IOException {
        metricsPort = FreePorts.next();
        node = new TlsNode(directory, Map.of("metrics.address", "127.0.0.1:" + metricsPort));
        swapIn(node.authority.node(nextVersion(), 1));
        for (var file : FILES) {
            link(file, Path.of("..data", file));
        }
    }

    @AfterAll
    static void stopNode() {
        node.close();
    }

    /// A secret is renewed, but the process or one of its ports keeps the old certificate (vault
    /// 10442, consul 7400).
    @Test
    void swappedLinkReachesNewConnectionsAndKeepsOpenOnes() throws Exception {
        try (var open = node.admin.open(node.port())) {
            TlsPeer.callOn(open);

            awaitPresented(swapIn(node.authority.node(nextVersion(), 1)));

            TlsPeer.callOn(open);
        }
    }

    /// The key is replaced before the certificate (NVIDIA/nvcf 777).
    @Test
    void keyBeforeCertificateKeepsTheOldPairMeanwhile() throws Exception {
        var old = swapIn(node.authority.node(nextVersion(), 1));
        awaitPresented(old);
        var next = node.authority.node(nextVersion(), 1);
        var live = node.tlsDir.resolve("..data");

        Files.write(live.resolve("tls.key"), Files.readAllBytes(next.resolve("tls.key")));
        node.await(() -> node.metric("weir_tls_reload_failing") == 1);
        assertThat(presented(node.port())).isEqualTo(old);

        Files.write(live.resolve("tls.crt"), Files.readAllBytes(next.resolve("tls.crt")));
        awaitPresented(TlsMaterial.read(next).chain().getFirst());
        node.await(() -> node.metric("weir_tls_reload_failing") == 0);
    }

    /// A client whose certificate is no longer acceptable gets in by resuming its TLS session
    /// (apache/apisix 9525).
    @Test
    void clientOfADroppedAuthorityCannotResumeItsSession() throws Exception {
        var other = new TestCertificates();
        var files = node.authority.trustOnly(other.superUser(directory.resolve("other")));
        var both = node.authority.node(nextVersion(), 1);
        Files.writeString(
                both.resolve("ca.crt"), node.authority.authorityPem() + other.authorityPem());
        awaitPresented(swapIn(both));
        var peers = Map.of("TLSv1.3", new TlsPeer(files), "TLSv1.2", new TlsPeer(files));
        for (var peer : peers.entrySet()) {
            call(peer.getValue(), peer.getKey());
        }

        awaitPresented(swapIn(node.authority.node(nextVersion(), 1)));

        for (var peer : peers.entrySet()) {
            node.assertRefused(
                    RefusalCause.CERTIFICATE_UNTRUSTED,
                    () ->
                            assertThatThrownBy(() -> call(peer.getValue(), peer.getKey()))
                                    .isInstanceOf(IOException.class));
        }
    }

    /// Server certificates expire unnoticed, and all clients fail at once (koperator 396).
    @Test
    void expiringCertificateAppearsInMetricsAndHealthWithNodeAndDate() throws Exception {
        var end = Instant.now().plus(Duration.ofDays(20)).truncatedTo(ChronoUnit.SECONDS);
        awaitPresented(
                swapIn(
                        node.authority.issue(
                                nextVersion(),
                                new Principal.Node(1),
                                builder -> builder.notAfter(end))));
        node.await(() -> !node.node.node().problems().current().isEmpty());

        assertThat(
                        node.metric(
                                "weir_tls_certificate_expiry_timestamp_seconds{certificate=\"node\"}"))
                .isEqualTo(end.getEpochSecond());
        try (var client = node.client()) {
            node.await(
                    () ->
                            client.admin()
                                    .explainCluster()
                                    .toString()
                                    .contains(
                                            "Node 1: the certificate in tls.dir expires at "
                                                    + end));
        }
    }

    private static void call(TlsPeer peer, String protocol) throws IOException {
        try (var socket = peer.open(node.port())) {
            socket.setEnabledProtocols(new String[] {protocol});
            TlsPeer.callOn(socket);
        }
    }

    private static void awaitPresented(X509Certificate certificate) {
        node.await(() -> presented(node.port()).equals(certificate));
        assertThat(presented(metricsPort)).isEqualTo(certificate);
    }

    private static X509Certificate presented(int port) {
        try (var socket = node.admin.open(port)) {
            socket.startHandshake();
            return (X509Certificate) socket.getSession().getPeerCertificates()[0];
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Path nextVersion() {
        return node.tlsDir.resolve(".." + UUID.randomUUID());
    }

    private static X509Certificate swapIn(Path version) throws IOException {
        link("..data", version.getFileName());
        return TlsMaterial.read(version).chain().getFirst();
    }

    private static void link(String name, Path target) throws IOException {
        var link = Files.createSymbolicLink(node.tlsDir.resolve("..tmp"), target);
        Files.move(link, node.tlsDir.resolve(name), java.nio.file.StandardCopyOption.ATOMIC_MOVE);
    }
}
