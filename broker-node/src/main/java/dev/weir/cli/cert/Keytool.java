// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cert;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.client.tls.TlsException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/// Creates P-256 keys and X.509 certificates by running the `keytool` of the bundled runtime,
/// because the JDK has no API for it. Each call takes about a second. Thread-safe.
///
/// Keys pass through a temporary key store, whose random password is never written to disk.
final class Keytool {
    private static final String AUTHORITY = "ca";
    private static final String ISSUED = "issued";
    private static final String PASSWORD_VARIABLE = "WEIR_KEY_STORE_PASSWORD";
    private static final long TIMEOUT_SECONDS = 120;

    /// Certificates are valid this long before their creation, for hosts whose clocks are behind.
    private static final Duration BACKDATING = Duration.ofDays(1);

    private static final List<String> AUTHORITY_EXTENSIONS =
            List.of(
                    "-ext",
                    "BasicConstraints:critical=ca:true,pathlen:0",
                    "-ext",
                    "KeyUsage:critical=keyCertSign,cRLSign");

    /// A certificate and its private key.
    record CertifiedKey(X509Certificate certificate, PrivateKey key) {
        @Override
        public String toString() {
            return certificate.getSubjectX500Principal().getName();
        }
    }

    private Keytool() {}

    /// Creates a self-signed certificate authority.
    static CertifiedKey createAuthority(String commonName, Duration validity) {
        var arguments = newKey(commonName);
        arguments.addAll(AUTHORITY_EXTENSIONS);
        return run(null, AUTHORITY, validity, arguments);
    }

    /// Signs the authority's certificate again with new dates. Its name and key stay the same, so
    /// the old and the new certificate verify the same issued certificates.
    static CertifiedKey extendAuthority(CertifiedKey authority, Duration validity) {
        var arguments = new ArrayList<>(List.of("-selfcert"));
        arguments.addAll(AUTHORITY_EXTENSIONS);
        return run(authority, AUTHORITY, validity, arguments);
    }

    /// Creates a key and a certificate for `principal`, for client authentication and, if it has
    /// `hosts`, also for server authentication.
    ///
    /// @param hosts DNS names and IP addresses
    static CertifiedKey issue(
            CertifiedKey authority,
            Principal principal,
            Collection<String> hosts,
            Duration validity) {
        var names = new ArrayList<>(List.of("uri:" + CertificateIdentity.uriOf(principal)));
        hosts.forEach(host -> names.add((NodeHost.isIpAddress(host) ? "ip:" : "dns:") + host));
        var arguments = newKey(principal.name());
        arguments.addAll(
                List.of(
                        "-signer",
                        AUTHORITY,
                        "-ext",
                        "SubjectAlternativeName=" + String.join(",", names),
                        "-ext",
                        "KeyUsage:critical=digitalSignature",
                        "-ext",
                        "ExtendedKeyUsage=clientAuth" + (hosts.isEmpty() ? "" : ",serverAuth")));
        return run(authority, ISSUED, validity, arguments);
    }

    /// Returns the validity with which [#issue] was called, rounded up to whole days.
    static Duration wholeDays(X509Certificate certificate) {
        var span =
                Duration.between(
                        certificate.getNotBefore().toInstant(),
                        certificate.getNotAfter().toInstant());
        return span.minus(BACKDATING);
    }

    private static List<String> newKey(String commonName) {
        return new ArrayList<>(
                List.of(
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-groupname",
                        "secp256r1",
                        "-sigalg",
                        "SHA256withECDSA",
                        "-dname",
                        "CN=" + escape(commonName) + ",O=Weir"));
    }

    /// Escapes an attribute value to ASCII (RFC 4514), so that the locale does not affect it.
    private static String escape(String value) {
        var escaped = new StringBuilder();
        for (byte b : value.getBytes(UTF_8)) {
            boolean isPlain = b > 0 && (Character.isLetterOrDigit(b) || b == '-' || b == '.');
            escaped.append(isPlain ? Character.toString(b) : "\\%02X".formatted(b));
        }
        return escaped.toString();
    }

    /// Runs one command on a key store that holds `authority`, and returns its entry `alias`.
    private static CertifiedKey run(
            @Nullable CertifiedKey authority,
            String alias,
            Duration validity,
            List<String> arguments) {
        var password = UUID.randomUUID().toString();
        try {
            var file = Files.createTempFile("weir-cert", ".p12");
            try {
                var store = KeyStore.getInstance("PKCS12");
                store.load(null, null);
                if (authority != null) {
                    store.setKeyEntry(
                            AUTHORITY,
                            authority.key(),
                            password.toCharArray(),
                            new X509Certificate[] {authority.certificate()});
                }
                try (var out = Files.newOutputStream(file)) {
                    store.store(out, password.toCharArray());
                }
                execute(command(arguments, file, alias, validity), password);
                store = KeyStore.getInstance(file.toFile(), password.toCharArray());
                return new CertifiedKey(
                        (X509Certificate) store.getCertificate(alias),
                        (PrivateKey) store.getKey(alias, password.toCharArray()));
            } finally {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException e) {
            throw new TlsException("cannot create a certificate: " + e.getMessage(), e);
        }
    }

    private static List<String> command(
            List<String> arguments, Path store, String alias, Duration validity)
            throws IOException {
        // keytool counts whole days from the start date, so the remainder moves the start back.
        long days = Math.ceilDiv(validity.plus(BACKDATING).toSeconds(), TimeUnit.DAYS.toSeconds(1));
        long backdatingSeconds = Duration.ofDays(days).minus(validity).toSeconds();
        var command = new ArrayList<String>();
        command.add(
                Path.of(System.getProperty("java.home"), "bin")
                        .toRealPath()
                        .resolve("keytool")
                        .toString());
        command.addAll(
                List.of(
                        "-J-Xmx64m",
                        "-J-XX:+UseSerialGC",
                        "-J-XX:TieredStopAtLevel=1",
                        "-J-Duser.language=en"));
        command.addAll(arguments);
        command.addAll(
                List.of(
                        "-alias",
                        alias,
                        "-startdate",
                        "-" + backdatingSeconds + "S",
                        "-validity",
                        Long.toString(days),
                        "-keystore",
                        store.toString(),
                        "-storepass:env",
                        PASSWORD_VARIABLE));
        return command;
    }

    private static void execute(List<String> command, String password) throws IOException {
        var builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put(PASSWORD_VARIABLE, password);
        var process = builder.start();
        try {
            process.getOutputStream().close();
            // The output is a few lines, which fit into the pipe.
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                throw new TlsException(
                        "keytool did not finish within " + TIMEOUT_SECONDS + " s: try again");
            }
            if (process.exitValue() != 0) {
                var output = new String(process.getInputStream().readAllBytes(), UTF_8);
                throw new TlsException(
                        "cannot create a certificate: " + output.strip().replace('\n', ' '));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TlsException("interrupted while creating a certificate", e);
        } finally {
            process.destroyForcibly();
        }
    }
}
