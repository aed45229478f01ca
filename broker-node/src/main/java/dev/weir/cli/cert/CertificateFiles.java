// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cert;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.weir.cli.cert.Keytool.CertifiedKey;
import dev.weir.client.tls.TlsMaterial;
import dev.weir.file.PrivateDirectories;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import java.util.Objects;

/// Writes certificates and private keys to a directory, in the layout that [TlsMaterial] defines.
/// For a client, it also writes the connection settings. Each file is replaced atomically, and only
/// the file's owner can read it.
final class CertificateFiles {
    private static final int PEM_LINE_LENGTH = 64;

    private CertificateFiles() {}

    static void writeMaterial(
            Path directory, CertifiedKey identity, List<X509Certificate> authorities) {
        write(directory.resolve(TlsMaterial.AUTHORITIES_FILE), pem(authorities));
        write(directory.resolve(TlsMaterial.KEY_FILE), keyPem(identity));
        write(
                directory.resolve(TlsMaterial.CERTIFICATE_FILE),
                pem(List.of(identity.certificate())));
    }

    /// Also writes the settings for Weir's and Kafka's clients. An existing `client.properties` is
    /// kept, because its owner may have edited it.
    static void writeProfile(
            Path directory,
            CertifiedKey identity,
            List<X509Certificate> authorities,
            String bootstrapServers) {
        writeMaterial(directory, identity, authorities);
        var settings = directory.resolve("client.properties");
        if (!Files.exists(settings)) {
            write(settings, "bootstrap.servers=" + bootstrapServers + "\n");
        }
        // The certificates are inline, so that the file works wherever it is copied.
        write(
                directory.resolve("kafka.properties"),
                """
                # Settings for Kafka's Java clients and tools. This file contains the private key.
                security.protocol=SSL
                ssl.truststore.type=PEM
                ssl.truststore.certificates=%s
                ssl.keystore.type=PEM
                ssl.keystore.certificate.chain=%s
                ssl.keystore.key=%s
                """
                        .formatted(
                                propertyValue(pem(authorities)),
                                propertyValue(pem(List.of(identity.certificate()))),
                                propertyValue(keyPem(identity))));
    }

    static void write(Path file, String text) {
        var directory = Objects.requireNonNull(file.toAbsolutePath().getParent());
        try {
            PrivateDirectories.create(directory);
            // A temporary file has mode 0600.
            var draft = Files.createTempFile(directory, ".new", "");
            Files.writeString(draft, text, StandardOpenOption.WRITE, StandardOpenOption.DSYNC);
            Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String propertyValue(String pem) {
        return pem.strip().replace("\n", "\\n\\\n  ");
    }

    private static String keyPem(CertifiedKey identity) {
        return pem("PRIVATE KEY", identity.key().getEncoded());
    }

    private static String pem(List<X509Certificate> certificates) {
        var text = new StringBuilder();
        for (var certificate : certificates) {
            try {
                text.append(pem("CERTIFICATE", certificate.getEncoded()));
            } catch (CertificateEncodingException e) {
                throw new IllegalStateException(e);
            }
        }
        return text.toString();
    }

    private static String pem(String label, byte[] der) {
        var body =
                Base64.getMimeEncoder(PEM_LINE_LENGTH, "\n".getBytes(US_ASCII)).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
    }
}
