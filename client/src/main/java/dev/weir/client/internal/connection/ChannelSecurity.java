// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.TlsConfig;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/// Applies a client's TLS settings and credentials to the calls on its gRPC channel to one node.
///
/// An open connection cannot change its client certificate. If the node rejects a call as
/// unauthenticated on a connection with such a certificate, later calls therefore use a new
/// connection, which can present a renewed certificate. Thread-safe.
final class ChannelSecurity {
    /// The minimum timeout of a call that waits for a TLS connection. The first handshake of a
    /// process can take longer than the deadlines of lookups and liveness probes.
    private static final long HANDSHAKE_TIMEOUT_MS = 3_000;

    private final String address;
    private final ManagedChannel channel;
    private final Optional<TlsConfig> tls;
    private final @Nullable AuthorizationHeader authorization;

    /// The TLS session of the connection that was replaced last.
    private final AtomicReference<@Nullable Object> replacedSession = new AtomicReference<>();

    ChannelSecurity(String address, ManagedChannel channel, ConnectionConfig config) {
        this.address = address;
        this.channel = channel;
        tls = config.tls();
        authorization =
                config.credentials().isEmpty()
                        ? null
                        : new AuthorizationHeader(config.credentials().get());
    }

    /// Returns the options of a new call, with the credentials and time for a handshake.
    CallOptions prepare(CallOptions options) {
        if (tls.isEmpty()) {
            return options;
        }
        var prepared = authorization == null ? options : options.withCallCredentials(authorization);
        var deadline = options.getDeadline();
        if (deadline == null || channel.getState(false) == ConnectivityState.READY) {
            return prepared;
        }
        var minimum = Deadline.after(HANDSHAKE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        return deadline.isBefore(minimum) ? prepared.withDeadline(minimum) : prepared;
    }

    /// Returns the handshake failure that ended a call, or `null` if there was none.
    ClientException.@Nullable HandshakeFailed handshakeFailure(Status status) {
        return HandshakeFailures.diagnose(address, tls, status);
    }

    /// Makes the next call open a connection. Otherwise gRPC would repeat the last failure until
    /// its backoff ends, even if the certificates have been corrected.
    void resetConnection() {
        channel.enterIdle();
    }

    /// Handles a call whose credentials the node has rejected. A connection cannot change its
    /// certificate, so later calls use a new one. Other calls in progress are not affected.
    ///
    /// @param transport the attributes of the call's connection
    void onUnauthenticated(Attributes transport) {
        var session = transport.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (session != null
                && session.getLocalCertificates() != null
                && !session.equals(replacedSession.getAndSet(session))) {
            channel.enterIdle();
        }
    }
}
