// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Key;
import java.security.KeyStore;
import java.util.Base64;
import java.util.Properties;

/// Tests loading keys and certificates in each form that Kafka clients accept: key store files, PEM
/// files and inline PEM.
class KeyStoreLoaderTest {

    private static final char[] PASSWORD = "secret-1".toCharArray();

    /// A key in the format of `openssl pkcs8 -topk8`, generated only for this test.
    private static final String ENCRYPTED =
            """
            -----BEGIN ENCRYPTED PRIVATE KEY-----
            MIHsMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAjOPSrpLJf0qgICCAAw
            DAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEDljbPebZpmBBY1xvxROaiIEgZB/
            ECMpAbX5e5WBNI+BSFa6HCkkvuQJU71dpXDLp/bNfwT9rvkGTMQZvYDfM9RY5ViZ
            DRFmYq0BvHLgXh0VeDo54w5ReMes+5YKmQ118echP2LZI1ddRk5uYgZvtv7W9BQc
            tqGlDqdMEmwG9xFBP1vpua2YOvgdd4GVvFqGXMBZPqWwtHMa+L+m1Skl803Q7Ec=
            -----END ENCRYPTED PRIVATE KEY-----
            """;

    @TempDir private static Path directory;

    private static Path store;
    private static Key key;
    private static String certificate;

    @BeforeAll
    static void createKey() throws Exception {
        store = directory.resolve("store.p12");
        var keytool =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "keytool")
                                        .toString(),
                                "-genkeypair",
                                "-alias",
                                "key",
                                "-keyalg",
                                "EC",
                                "-dname",
                                "CN=test",
                                "-storepass",
                                new String(PASSWORD),
                                "-keystore",
                                store.toString())
                        .redirectErrorStream(true)
                        .start();
        assertThat(new String(keytool.getInputStream().readAllBytes(), UTF_8))
                .doesNotContain("rror");
        assertThat(keytool.waitFor()).isZero();
        var read = KeyStore.getInstance(new File(store.toString()), PASSWORD);
        key = read.getKey("key", PASSWORD);
        certificate = pem("CERTIFICATE", read.getCertificate("key").getEncoded());
    }

    private static String pem(String label, byte[] bytes) {
        return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
                .formatted(label, Base64.getMimeEncoder().encodeToString(bytes), label);
    }

    private static Properties settings(String... pairs) {
        var settings = new Properties();
        for (int i = 0; i < pairs.length; i += 2) {
            settings.setProperty(pairs[i], pairs[i + 1]);
        }
        return settings;
    }

    @Test
    void opensKeyStoreWithPassword() throws Exception {
        var read =
                KeyStoreLoader.read(
                        settings(
                                "ssl.keystore.location",
                                store.toString(),
                                "ssl.keystore.password",
                                new String(PASSWORD)),
                        "ssl.keystore");

        assertThat(read.getKey("key", PASSWORD)).isEqualTo(key);
    }

    @Test
    void readsKeyAndCertificateFromPemFile() throws Exception {
        var file = directory.resolve("key.pem");
        Files.writeString(file, pem("PRIVATE KEY", key.getEncoded()) + certificate);

        var read =
                KeyStoreLoader.read(
                        settings(
                                "ssl.keystore.type",
                                "PEM",
                                "ssl.keystore.location",
                                file.toString()),
                        "ssl.keystore");

        assertThat(read.getKey("key", new char[0])).isEqualTo(key);
    }

    @Test
    void readsInlinePemAndDecryptsKey() throws Exception {
        var own =
                KeyStoreLoader.read(
                        settings(
                                "ssl.keystore.certificate.chain",
                                certificate,
                                "ssl.keystore.key",
                                ENCRYPTED,
                                "ssl.key.password",
                                new String(PASSWORD)),
                        "ssl.keystore");
        var trusted =
                KeyStoreLoader.read(
                        settings("ssl.truststore.certificates", certificate + certificate),
                        "ssl.truststore");

        assertThat(own.getKey("key", PASSWORD).getAlgorithm()).isEqualTo("EC");
        assertThat(trusted.size()).isEqualTo(2);
    }
}
