// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.BrokerNode;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.TestNodeSettings;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.problem.core.Severity;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.node.BrokerStartException;
import dev.weir.client.tls.TlsException;
import dev.weir.time.Clock;

import io.netty.pkitesting.CertificateBuilder;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.UUID;

/// Checks the validation of a node's certificates, and the reports about their expiry.
class NodeTlsTest {
    private static final TestCertificates CA = new TestCertificates();
    private static final Principal NODE = new Principal.Node(1);

    @TempDir Path directory;
    private final NodeProblemRegistry problems = new NodeProblemRegistry();
    private Instant now = Instant.now();

    @Test
    void startFailsWithOneLineIfFilesAreMissing() throws IOException {
        CA.trustOnly(tlsDir());
        var config = config();
        TestNodeSettings.format(config);

        assertThatThrownBy(() -> BrokerNode.launch(config))
                .isInstanceOf(BrokerStartException.class)
                .hasMessageContaining("tls.crt is missing");
        Files.delete(CA.node(tlsDir(), 1).resolve("ca.crt"));
        assertRefused("ca.crt is missing");
    }

    @Test
    void refusesTheCertificateOfAUserOrAnotherNode() {
        CA.user(tlsDir(), "alice");
        assertRefused(
                "certificate of weir://user/alice, but node.id=1 needs the URI name weir://node/1");
        CA.node(tlsDir(), 2);
        assertRefused("certificate of weir://node/2");
    }

    @Test
    void refusesTheCertificateOfAnotherAuthority() {
        new TestCertificates().trustOnly(CA.node(tlsDir(), 1));

        assertRefused("cannot be verified with " + tlsDir().resolve("ca.crt"));
    }

    @Test
    void refusesACertificateThatServesOnlyOneDirection() throws Exception {
        CA.issue(tlsDir(), nodeBuilder().addExtendedKeyUsageServerAuth());
        assertRefused("lacks the extended key usage clientAuth");
        CA.issue(tlsDir(), nodeBuilder().addExtendedKeyUsageClientAuth());
        assertRefused("lacks the extended key usage serverAuth");
    }

    @Test
    void refusesACertificateOutsideItsValidity() {
        CA.issue(tlsDir(), NODE, builder -> builder.notAfter(now.minusSeconds(60)));
        assertRefused("expired at", "weir cert renew");
        CA.issue(tlsDir(), NODE, builder -> builder.notBefore(now.plusSeconds(3600)));
        assertRefused("is not valid before");
    }

    @Test
    void acceptsIntermediatesAndReportsTheirExpiry() throws Exception {
        var root = authorityBuilder("root").buildSelfSigned();
        var end = inDays(30);
        var intermediate = authorityBuilder("intermediate").notAfter(end).buildIssuedBy(root);
        var leaf = nodeBuilder().buildIssuedBy(intermediate);
        Files.createDirectories(tlsDir());
        Files.writeString(tlsDir().resolve("ca.crt"), root.getCertificatePEM());
        Files.writeString(tlsDir().resolve("tls.key"), leaf.getPrivateKeyPEM());
        Files.writeString(tlsDir().resolve("tls.crt"), leaf.getCertificatePEM());
        assertRefused("append any intermediate certificates");

        Files.writeString(
                tlsDir().resolve("tls.crt"),
                leaf.getCertificatePEM() + intermediate.getCertificatePEM());

        try (var _ = monitor(config())) {
            assertThat(problem().message())
                    .isEqualTo("the certificate authority in tls.dir expires at " + end);
        }
    }

    @Test
    void announcesExpirySixtyDaysAheadDailyUntilRenewal() {
        var end = inDays(61);
        CA.issue(tlsDir(), NODE, builder -> builder.notAfter(end));
        try (var log = new LogLines(CertificateMonitor.class);
                var monitor = monitor(config())) {
            assertThat(problems.current()).isEmpty();

            now = end.minus(Duration.ofDays(60));
            monitor.check();
            monitor.check();
            assertThat(problem().severity()).isEqualTo(Severity.DEGRADED);
            assertThat(problem().remedy()).contains("weir cert renew");
            assertThat(log.containing("expires at " + end)).hasSize(1);

            now = now.plus(Duration.ofDays(1));
            monitor.check();
            assertThat(log.containing("expires at " + end)).hasSize(2);

            now = end.plusSeconds(1);
            monitor.check();
            assertThat(problem().severity()).isEqualTo(Severity.BROKEN);

            CA.node(tlsDir(), 1);
            monitor.check();
            assertThat(problems.current()).isEmpty();
        }
    }

    @Test
    void invalidFilesAreLoggedOnceAndBecomeAProblemIfTheyStay() {
        CA.node(tlsDir(), 1);
        try (var log = new LogLines(CertificateMonitor.class);
                var monitor = monitor(config())) {
            CA.node(tlsDir(), 2);
            monitor.check();
            assertThat(problems.current()).isEmpty();

            now = now.plusSeconds(30);
            monitor.check();
            assertThat(problem().code()).isEqualTo(HealthCode.TLS_RELOAD_FAILING);
            assertThat(log.containing("Keeping the previous")).hasSize(1);

            CA.node(tlsDir(), 1);
            monitor.check();
            assertThat(problems.current()).isEmpty();
        }
    }

    @Test
    void warnsOfAnAdvertisedHostThatTheClientCertificateLacks() {
        CA.node(tlsDir(), 1);
        var clientDir =
                new TestCertificates()
                        .issue(
                                directory.resolve("public"),
                                TestCertificates.builder()
                                        .subject("CN=weir")
                                        .addSanDnsName("kafka.example.com")
                                        .notAfter(inDays(10)));
        var settings = settings();
        settings.put("client.tls.dir", clientDir.toString());
        settings.put("kafka.advertised.address", "kafka.example.com:9400");

        try (var log = new LogLines(CertificateMonitor.class);
                var _ = monitor(BrokerConfig.of(settings))) {
            assertThat(log.containing("does not name"))
                    .singleElement()
                    .asString()
                    .contains("host 127.0.0.1");
            assertThat(problem().message()).contains("client.tls.dir");
        }
    }

    private Instant inDays(int days) {
        return now.plus(Duration.ofDays(days)).truncatedTo(ChronoUnit.SECONDS);
    }

    private static CertificateBuilder nodeBuilder() throws Exception {
        return TestCertificates.builder().subject("CN=node").addSanUriName("weir://node/1");
    }

    private static CertificateBuilder authorityBuilder(String name) {
        return TestCertificates.builder().subject("CN=" + name).setIsCertificateAuthority(true);
    }

    private NodeProblem problem() {
        assertThat(problems.current()).hasSize(1);
        return problems.current().getFirst();
    }

    private CertificateMonitor monitor(BrokerConfig config) {
        return new CertificateMonitor(
                NodeTls.load(config),
                config,
                problems,
                Clock.of(() -> 0, () -> now.toEpochMilli()));
    }

    private void assertRefused(String... parts) {
        assertThatThrownBy(() -> NodeTls.load(config()))
                .isInstanceOf(TlsException.class)
                .hasMessageContainingAll(parts);
    }

    private Path tlsDir() {
        return directory.resolve("tls");
    }

    private Map<String, String> settings() {
        var settings = TestNodeSettings.ofSingleNode(directory, UUID.randomUUID());
        settings.put("tls.dir", tlsDir().toString());
        return settings;
    }

    private BrokerConfig config() {
        return BrokerConfig.of(settings());
    }
}
