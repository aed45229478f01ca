// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.net.NodeAddress;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/// The bootstrap servers, timeouts, routing and security with which a client connects to a cluster.
/// Immutable. Start with [#of] or [#ofProfile] and adjust it with the `with...` methods.
///
/// The default request timeout is longer than a leader election. It includes the transfer time, so
/// increase it if one batch takes longer on the network. The connect timeout is short because the
/// client can use another node instead.
///
/// @param bootstrapServers the `HOST:PORT` of at least one node; the client discovers the others
/// @param requestTimeout how long a request may go without a response before it fails or, where
///   that is safe, is retried
/// @param keepAlive the idle time after which a connection is probed with a ping; values below 10
///   seconds act as 10 seconds. Independently of this, a connection is closed much sooner if the
///   peer does not acknowledge sent data.
/// @param connectTimeout how long establishing a TCP connection may take, without the TLS handshake
/// @param routing whether the client connects directly to partition leaders
/// @param tls the certificates for TLS, or empty for plaintext
/// @param credentials the password or token, which requires `tls`
public record ConnectionConfig(
        List<String> bootstrapServers,
        Duration requestTimeout,
        Duration keepAlive,
        Duration connectTimeout,
        LeaderRouting routing,
        Optional<TlsConfig> tls,
        Optional<Credentials> credentials) {

    /// The default client address of a node on the local machine.
    public static final String DEFAULT_BOOTSTRAP_SERVERS = "127.0.0.1:9400";

    /// Validates the settings.
    ///
    /// @throws IllegalArgumentException if there is no bootstrap server, an address is malformed, a
    ///   timeout is not positive, or there are credentials without TLS
    public ConnectionConfig {
        bootstrapServers = List.copyOf(bootstrapServers);
        if (bootstrapServers.isEmpty()) {
            throw new IllegalArgumentException("at least one bootstrap address is required");
        }
        for (var address : bootstrapServers) {
            try {
                NodeAddress.parse(address);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException("bootstrap address " + e.getMessage(), e);
            }
        }
        for (var timeout : List.of(requestTimeout, keepAlive, connectTimeout)) {
            if (timeout.isNegative() || timeout.isZero()) {
                throw new IllegalArgumentException(
                        "requestTimeout, keepAlive and connectTimeout must be positive");
            }
        }
        if (credentials.isPresent() && tls.isEmpty()) {
            throw new IllegalArgumentException(
                    "credentials are sent only over TLS: call withTls before withCredentials");
        }
    }

    /// Creates a configuration for plaintext connections.
    public ConnectionConfig(
            List<String> bootstrapServers,
            Duration requestTimeout,
            Duration keepAlive,
            Duration connectTimeout,
            LeaderRouting routing) {
        this(
                bootstrapServers,
                requestTimeout,
                keepAlive,
                connectTimeout,
                routing,
                Optional.empty(),
                Optional.empty());
    }

    /// Returns a configuration with the defaults: a request timeout of 30 seconds, a keep-alive
    /// time of 10 seconds, a connect timeout of 500 ms, and [LeaderRouting#DIRECT].
    ///
    /// @param bootstrapServers a comma-separated list of `HOST:PORT` addresses
    /// @throws IllegalArgumentException if the list is empty or an address is malformed
    public static ConnectionConfig of(String bootstrapServers) {
        var addresses =
                Pattern.compile(",")
                        .splitAsStream(bootstrapServers)
                        .map(String::strip)
                        .filter(address -> !address.isEmpty())
                        .toList();
        return new ConnectionConfig(
                addresses,
                Duration.ofSeconds(30),
                Duration.ofSeconds(10),
                Duration.ofMillis(500),
                LeaderRouting.DIRECT);
    }

    /// Returns the defaults of [#of] with the bootstrap servers, certificates and credentials of a
    /// [ClientProfile].
    ///
    /// @throws IllegalArgumentException if the directory is not a profile, or a setting is invalid
    public static ConnectionConfig ofProfile(Path directory) {
        return ClientProfile.read(directory).toConnectionConfig();
    }

    /// Returns a copy with other bootstrap servers, in the format of [#of].
    public ConnectionConfig withBootstrapServers(String newBootstrapServers) {
        return new ConnectionConfig(
                of(newBootstrapServers).bootstrapServers(),
                requestTimeout,
                keepAlive,
                connectTimeout,
                routing,
                tls,
                credentials);
    }

    /// Returns a copy that uses TLS, trusts the JDK's certificate authorities, and presents no
    /// certificate.
    public ConnectionConfig withTls() {
        return withTls(new TlsConfig(Optional.empty()));
    }

    /// Returns a copy that uses TLS with the files in a directory; see [TlsConfig].
    public ConnectionConfig withTls(Path directory) {
        return withTls(new TlsConfig(Optional.of(directory)));
    }

    /// Returns a copy that uses TLS with the given certificates.
    public ConnectionConfig withTls(TlsConfig newTls) {
        return new ConnectionConfig(
                bootstrapServers,
                requestTimeout,
                keepAlive,
                connectTimeout,
                routing,
                Optional.of(newTls),
                credentials);
    }

    /// Returns a copy that sends a password or token with every call.
    ///
    /// @throws IllegalArgumentException if this configuration does not use TLS
    public ConnectionConfig withCredentials(Credentials newCredentials) {
        return new ConnectionConfig(
                bootstrapServers,
                requestTimeout,
                keepAlive,
                connectTimeout,
                routing,
                tls,
                Optional.of(newCredentials));
    }

    /// Returns a copy with a different request timeout, which must be positive.
    public ConnectionConfig withRequestTimeout(Duration newRequestTimeout) {
        return new ConnectionConfig(
                bootstrapServers,
                newRequestTimeout,
                keepAlive,
                connectTimeout,
                routing,
                tls,
                credentials);
    }

    /// Returns a copy with a different keep-alive time, which must be positive.
    public ConnectionConfig withKeepAlive(Duration newKeepAlive) {
        return new ConnectionConfig(
                bootstrapServers,
                requestTimeout,
                newKeepAlive,
                connectTimeout,
                routing,
                tls,
                credentials);
    }

    /// Returns a copy with a different connect timeout, which must be positive.
    public ConnectionConfig withConnectTimeout(Duration newConnectTimeout) {
        return new ConnectionConfig(
                bootstrapServers,
                requestTimeout,
                keepAlive,
                newConnectTimeout,
                routing,
                tls,
                credentials);
    }

    /// Returns a copy with a different routing of requests to leaders.
    public ConnectionConfig withRouting(LeaderRouting newRouting) {
        return new ConnectionConfig(
                bootstrapServers,
                requestTimeout,
                keepAlive,
                connectTimeout,
                newRouting,
                tls,
                credentials);
    }
}
