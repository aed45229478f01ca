// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.Reader;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Locale;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;

/// The TLS and SASL settings for connecting to the source Kafka cluster, read from a Kafka client
/// properties file.
///
/// @param tls the TLS context, or `null` for plaintext
/// @param isHostChecked whether to verify the broker's host name against its certificate
/// @param login the SASL credentials, or `null` for no authentication
public record SourceSecurityConfig(
        @Nullable SSLContext tls, boolean isHostChecked, @Nullable Login login) {

    /// A SASL mechanism and its credentials.
    ///
    /// @param mechanism `PLAIN`, `SCRAM-SHA-256` or `SCRAM-SHA-512`
    record Login(String mechanism, String user, String password) {}

    /// Plaintext without authentication.
    public static final SourceSecurityConfig NONE = new SourceSecurityConfig(null, false, null);

    private static final int CONNECT_TIMEOUT_MS = 5_000;

    /// A connection fails if the broker sends nothing for this long.
    private static final int READ_TIMEOUT_MS = 15_000;

    /// Reads a `client.properties` file.
    ///
    /// @throws MigrationException if the file cannot be read or has unsupported settings
    public static SourceSecurityConfig read(Path file) {
        var settings = new Properties();
        try (Reader reader = Files.newBufferedReader(file)) {
            settings.load(reader);
            var protocol =
                    settings.getProperty("security.protocol", "PLAINTEXT").toUpperCase(Locale.ROOT);
            boolean isTls = protocol.endsWith("SSL");
            return new SourceSecurityConfig(
                    isTls ? tls(settings) : null,
                    !settings.getProperty("ssl.endpoint.identification.algorithm", "https")
                            .isBlank(),
                    protocol.startsWith("SASL") ? login(settings) : null);
        } catch (NoSuchFileException e) {
            throw MigrationException.fatal("there is no file " + file + " (--from-config)", e);
        } catch (IOException | GeneralSecurityException | IllegalArgumentException e) {
            throw MigrationException.fatal(file + ": " + e.getMessage(), e);
        }
    }

    private static SSLContext tls(Properties settings)
            throws IOException, GeneralSecurityException {
        var trustStore = KeyStoreLoader.read(settings, "ssl.truststore");
        var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trustStore);
        var keyStore = KeyStoreLoader.read(settings, "ssl.keystore");
        var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        keys.init(keyStore, keyStore == null ? null : KeyStoreLoader.keyPassword(settings));
        var context = SSLContext.getInstance("TLS");
        context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
        return context;
    }

    private static Login login(Properties settings) {
        var mechanism = settings.getProperty("sasl.mechanism", "GSSAPI");
        if (!mechanism.equals("PLAIN") && !mechanism.startsWith("SCRAM-SHA-")) {
            throw new IllegalArgumentException(
                    "sasl.mechanism " + mechanism + " is not supported: use PLAIN or SCRAM");
        }
        var jaas = settings.getProperty("sasl.jaas.config", "");
        return new Login(mechanism, jaasOption(jaas, "username"), jaasOption(jaas, "password"));
    }

    private static String jaasOption(String jaas, String name) {
        var found =
                Pattern.compile("\\b" + name + "\\s*=\\s*(?:\"([^\"]*)\"|'([^']*)'|([^\\s;\"']+))")
                        .matcher(jaas);
        if (!found.find()) {
            throw new IllegalArgumentException("sasl.jaas.config has no " + name);
        }
        return Stream.of(found.group(1), found.group(2), found.group(3))
                .filter(Objects::nonNull)
                .findFirst()
                .orElseThrow();
    }

    /// Opens a socket and, with TLS, completes the handshake.
    Socket connect(String host, int port) throws IOException {
        var plain = new Socket();
        try {
            plain.connect(new InetSocketAddress(host, port), CONNECT_TIMEOUT_MS);
            plain.setSoTimeout(READ_TIMEOUT_MS);
            plain.setTcpNoDelay(true);
            if (tls == null) {
                return plain;
            }
            var socket = (SSLSocket) tls.getSocketFactory().createSocket(plain, host, port, true);
            if (isHostChecked) {
                var parameters = socket.getSSLParameters();
                parameters.setEndpointIdentificationAlgorithm("HTTPS");
                socket.setSSLParameters(parameters);
            }
            socket.startHandshake();
            return socket;
        } catch (IOException e) {
            plain.close();
            throw e;
        }
    }
}
