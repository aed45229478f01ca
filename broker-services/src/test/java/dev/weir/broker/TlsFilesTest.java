// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.client.tls.ReloadingTls;
import dev.weir.client.tls.TlsMaterial;

import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/// Tests how the files in `tls.dir` are read and reloaded, and which principal they identify.
class TlsFilesTest {
    private static final TestCertificates CA = new TestCertificates();

    @TempDir Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "EC"})
    void readsTheKeyFormatsThatCertManagerWrites(String algorithm) throws IOException {
        CA.issue(
                dir,
                new Principal.Node(1),
                builder -> algorithm.equals("RSA") ? builder.rsa2048() : builder);
        var pem = new StringWriter();
        try (var writer = new JcaPEMWriter(pem)) {
            writer.writeObject(TlsMaterial.read(dir).key());
        }
        assertThat(pem.toString()).startsWith("-----BEGIN " + algorithm + " PRIVATE KEY-----");
        Files.writeString(dir.resolve("tls.key"), pem.toString());

        assertThat(TlsMaterial.read(dir).key().getAlgorithm()).isEqualTo(algorithm);
    }

    @Test
    void reloadKeepsTheOldPairUntilKeyAndCertificateMatch() throws IOException {
        var tls = new ReloadingTls(CA.node(dir.resolve("live"), 1), _ -> {});
        var old = tls.material();
        var oldAlias = tls.keyManager().chooseServerAlias("EC", null, null);
        var next = CA.node(dir.resolve("next"), 1);
        assertThat(tls.reload()).isFalse();

        Files.copy(next.resolve("tls.key"), tls.directory().resolve("tls.key"), REPLACE_EXISTING);
        assertThatThrownBy(tls::reload).hasMessageContaining("is not the key of the certificate");
        assertThat(tls.material()).isSameAs(old);

        Files.copy(next.resolve("tls.crt"), tls.directory().resolve("tls.crt"), REPLACE_EXISTING);
        assertThat(tls.reload()).isTrue();
        var alias = tls.keyManager().chooseServerAlias("EC", null, null);
        assertThat(tls.keyManager().getCertificateChain(alias))
                .containsExactlyElementsOf(TlsMaterial.read(next).chain());
        assertThat(tls.keyManager().getPrivateKey(oldAlias)).isEqualTo(old.key());
    }

    @Test
    void reloadDoesNotFallBackToPublicAuthorities() throws IOException {
        var tls = new ReloadingTls(CA.node(dir, 1), _ -> {});
        Files.delete(dir.resolve("ca.crt"));

        assertThatThrownBy(tls::reload).hasMessageContaining("ca.crt is missing");
        assertThat(tls.trustManager().getAcceptedIssuers()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"alice", "a,b=c", "Zoë 李", "a/b?c#d+e%20", "node-1"})
    void userNamesSurviveTheCertificate(String name) {
        assertThat(identity(CA.user(dir, name))).contains(new Principal.User(name));
    }

    @Test
    void commonNameIdentifiesOnlyAnOrdinaryUser() {
        assertThat(
                        identity(
                                CA.issue(
                                        dir,
                                        TestCertificates.builder().subject("CN=admin,O=Example"))))
                .contains(new Principal.User("admin"));
        assertThat(identity(CA.superUser(dir))).contains(new Principal.SuperUser("admin"));
        assertThat(identity(CA.node(dir, 7))).contains(new Principal.Node(7));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "weir://node/x",
                "weir://node/9999999999",
                "weir://root/a",
                "weir://user/",
                "weir://user/ANONYMOUS",
                "weir://user/a weir://node/1"
            })
    void malformedNamesIdentifyNoPrincipal(String uris) throws Exception {
        var builder = TestCertificates.builder().subject("CN=alice");
        for (var uri : uris.split(" ")) {
            builder.addSanUriName(uri);
        }

        assertThat(identity(CA.issue(dir, builder))).isEmpty();
    }

    private static Optional<Principal> identity(Path directory) {
        return CertificateIdentity.of(TlsMaterial.read(directory).certificate().orElseThrow());
    }
}
