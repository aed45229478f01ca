// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cert;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.cli.Weir;
import dev.weir.client.tls.TlsMaterial;
import dev.weir.replica.storage.DataDirectory;

import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.security.ssl.DefaultSslEngineFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Properties;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Tests `weir cluster init` and `weir cert`, which need no node.
@Tag("long")
class CertCommandTest {
    @TempDir Path root;

    @Test
    void initWritesAFormattedDirectoryForEachNodeAndAProfile() throws Exception {
        assertThat(
                        weir(
                                "cluster",
                                "init",
                                "--hosts",
                                "10.0.0.1,b.example,[::1]:7000",
                                "--extra-names",
                                "lb.example",
                                "--out",
                                root))
                .contains("node 2 at b.example:9400");

        var second = BrokerConfig.load(root.resolve("node-2/weir.properties"));
        assertThat(second.quorumVoters())
                .map(voter -> voter.address().toString())
                .containsExactly("10.0.0.1:9401", "b.example:9401", "[::1]:7001");
        assertThat(second.advertisedAddress()).hasToString("b.example:9400");
        assertThat(Listener.values()).noneMatch(second::isOpen);
        assertThat(DataDirectory.identityOf(second.dataDir()).orElseThrow().clusterId())
                .isEqualTo(second.clusterId());
        assertThat(identity("node-2/tls")).isEqualTo(new Principal.Node(2));
        assertThat(
                        material("node-2/tls")
                                .chain()
                                .getFirst()
                                .getSubjectAlternativeNames()
                                .toString())
                .contains("b.example", "lb.example");
        assertThat(identity("admin")).isEqualTo(new Principal.SuperUser("admin"));
        verify(material("admin"), material("node-1/tls"));
        for (var key :
                List.of(
                        "ca/tls.key",
                        "node-1/tls/tls.key",
                        "admin/tls.key",
                        "admin/kafka.properties")) {
            assertThat(
                            PosixFilePermissions.toString(
                                    Files.getPosixFilePermissions(root.resolve(key))))
                    .isEqualTo("rw-------");
        }
        loadInKafka(root.resolve("admin/kafka.properties"));

        var authority = material("ca");
        assertThat(weir("cluster", "init", "--hosts", "10.0.0.9", "--out", root))
                .contains("is not empty");
        assertThat(material("ca")).isEqualTo(authority);
    }

    @Test
    void addedNodesAndUsersAreRenewedWithTheOthers() throws Exception {
        weir("cluster", "init", "--hosts", "127.0.0.1", "--out", root, "--valid-for", "1s");
        weir("cluster", "init", "--add-host", "127.0.0.1", "--out", root);
        weir("cert", "user", "User:../Zoë, a=b", "--dir", root);
        var profile = "users/%2E.%2FZo%C3%AB%2C+a%3Db";
        new TestCertificates().superUser(root.resolve("users/foreign"));
        var foreign = material("users/foreign");
        Files.delete(
                new TestCertificates().user(root.resolve("users/keyless"), "k").resolve("tls.key"));
        var oldUser = material(profile);
        var oldAuthority = material("ca").chain().getFirst();

        var output =
                weir("cert", "renew", "--dir", root, "--valid-for", "3650d", "--output", "json");

        assertThat(output.lines()).hasSize(4);
        assertThat(BrokerConfig.load(root.resolve("node-2/weir.properties")).isObserver()).isTrue();
        assertThat(identity("node-2/tls")).isEqualTo(new Principal.Node(2));
        assertThat(identity(profile)).isEqualTo(new Principal.User("../Zoë, a=b"));
        assertThat(material(profile).key()).isNotEqualTo(oldUser.key());
        assertThat(material("users/foreign")).isEqualTo(foreign);
        var node = material("node-1/tls");
        assertThat(node.chain().getFirst().getNotAfter())
                .isAfter(Instant.now().plus(Duration.ofDays(3649)));
        // The authority was extended, and its old and new certificates are interchangeable.
        assertThat(node.authorities()).singleElement().isNotEqualTo(oldAuthority);
        assertThat(node.authorities().getFirst().getNotAfter())
                .isAfter(node.chain().getFirst().getNotAfter());
        verify(node, oldUser);
        verify(oldUser, node);
    }

    @Test
    void renewalKeepsEachPeriodAndSkipsExpiredUsers() {
        weir("cluster", "init", "--hosts", "127.0.0.1", "--out", root, "--valid-for", "90d");
        weir("cert", "user", "gone", "--superuser", "--valid-for", "1s", "--dir", root);
        weir("cert", "user", "brief", "--superuser", "--valid-for", "1h", "--dir", root);
        var gone = material("users/gone");
        var brief = material("users/brief");
        await().until(() -> remaining("users/gone").isNegative());

        assertThat(weir("cert", "renew", "--dir", root)).containsPattern("skipped .*gone");

        assertThat(material("users/gone")).isEqualTo(gone);
        assertThat(material("users/brief").key()).isNotEqualTo(brief.key());
        assertThat(remaining("users/brief")).isBetween(Duration.ofMinutes(30), Duration.ofHours(1));
        assertThat(remaining("node-1/tls")).isBetween(Duration.ofDays(89), Duration.ofDays(90));

        weir("cert", "renew", "--dir", root, "--valid-for", "100d");

        assertThat(remaining("users/brief")).isLessThan(Duration.ofHours(1));
        assertThat(remaining("admin")).isGreaterThan(Duration.ofDays(99));
    }

    private Duration remaining(String path) {
        return Duration.between(
                Instant.now(), material(path).chain().getFirst().getNotAfter().toInstant());
    }

    @Test
    void eachStepOfReplacingTheAuthorityWorksWithThePreviousOne() throws Exception {
        weir("cluster", "init", "--hosts", "7=127.0.0.1", "--out", root, "--certificates-only");
        assertThat(root.resolve("node-7/weir.properties")).doesNotExist();
        assertThat(weir("cluster", "init", "--add-host", "127.0.0.2", "--out", root))
                .contains("docs/guides/operations.md");
        assertThat(weir("cert", "rotate-ca", "switch", "--dir", root))
                .contains("run 'weir cert rotate-ca prepare' first");
        var original = material("admin");

        var previous = original;
        for (var step : List.of("prepare", "switch", "finish")) {
            assertThat(weir("cert", "rotate-ca", step, "--dir", root)).doesNotContain("error");
            var current = material("node-7/tls");
            verify(current, previous);
            verify(previous, current);
            previous = current;
            if (step.equals("prepare")) {
                assertThat(weir("cert", "rotate-ca", "finish", "--dir", root))
                        .contains("not in use yet");
            }
        }

        assertThatThrownBy(() -> verify(original, material("node-7/tls")))
                .isInstanceOf(CertPathValidatorException.class);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "a_b | neither an IP address nor a DNS name",
                "10.0.1 | neither an IP address nor a DNS name",
                "0.0.0.0 | is a wildcard",
                "*.example | invalid character",
                "::1 | put an IPv6 address in brackets",
                "1=a,1=b | has the id or a port of node 1",
                "a:9400,a:9403 | has the id or a port of node 1",
                "a:65534 | port"
            })
    void invalidHostsAreRefusedBeforeAnythingIsWritten(String hosts, String message) {
        assertThat(weir("cluster", "init", "--hosts", hosts, "--out", root))
                .startsWith("error: --hosts")
                .contains(message);
        assertThat(root).isEmptyDirectory();
    }

    @Test
    void initSpreadsTheVotersOverTheRacks() {
        var hosts = "10.0.0.1,10.0.0.2,10.0.0.3,10.0.0.4";
        assertThat(weir("cluster", "init", "--hosts", hosts, "--racks", "a,b", "--out", root))
                .contains("--racks has 2 entries for 4 hosts");

        weir("cluster", "init", "--hosts", hosts, "--racks", "a,a,b,c", "--out", root);
        weir("cluster", "init", "--add-host", "10.0.0.5", "--racks", "b", "--out", root);

        assertThat(BrokerConfig.load(root.resolve("node-4/weir.properties")).quorumVoters())
                .map(voter -> voter.address().host())
                .containsExactly("10.0.0.1", "10.0.0.3", "10.0.0.4");
        var bootstrap = "cluster.bootstrap=10.0.0.1:9402,10.0.0.3:9402,10.0.0.4:9402";
        assertThat(root.resolve("node-2/weir.properties"))
                .content()
                .contains("broker.rack=a", bootstrap);
        assertThat(root.resolve("node-5/weir.properties"))
                .content()
                .contains("broker.rack=b", bootstrap);
    }

    private static void loadInKafka(Path file) throws IOException {
        var properties = new Properties();
        try (var in = Files.newInputStream(file);
                var factory = new DefaultSslEngineFactory()) {
            properties.load(in);
            properties.put("bootstrap.servers", "localhost:1");
            factory.configure(new AdminClientConfig(properties).values());
            assertThat(factory.keystore()).isNotNull();
            assertThat(factory.truststore()).isNotNull();
        }
    }

    /// Checks that `verifier` trusts the certificate of `subject`.
    private static void verify(TlsMaterial subject, TlsMaterial verifier) throws Exception {
        var parameters =
                new PKIXParameters(
                        verifier.authorities().stream()
                                .map(each -> new TrustAnchor(each, null))
                                .collect(Collectors.toSet()));
        parameters.setRevocationEnabled(false);
        CertPathValidator.getInstance("PKIX")
                .validate(
                        CertificateFactory.getInstance("X.509").generateCertPath(subject.chain()),
                        parameters);
    }

    private TlsMaterial material(String path) {
        return TlsMaterial.read(root.resolve(path));
    }

    private Principal identity(String path) {
        return CertificateIdentity.of(material(path).chain().getFirst()).orElseThrow();
    }

    private static String weir(Object... arguments) {
        var text = new StringWriter();
        var writer = new PrintWriter(text, true);
        Weir.run(writer, writer, Stream.of(arguments).map(Object::toString).toArray(String[]::new));
        return text.toString();
    }
}
