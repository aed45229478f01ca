// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.address.HostPort;

import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.BootstrapConfiguration;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelState;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// Sends blocking requests to the brokers of the source cluster through Kafka's [NetworkClient],
/// which implements TLS, SASL, version negotiation and throttling. Not thread-safe.
///
/// Kafka's public clients are not used, because they neither return record batches unchanged nor
/// tell why a connection failed.
final class SourceConnections implements AutoCloseable {

    /// Without a limit, a TLS alert is read as the length of a 350 MB response (KAFKA-4090).
    private static final int MAX_RESPONSE_BYTES = 128 << 20;

    private static final long POLL_MS = 100;
    private static final Time TIME = Time.SYSTEM;

    private final int requestTimeoutMs;
    private final Selector selector;
    private final NetworkClient client;

    /// Connections are identified by address, because a broker may move to another one.
    private final Map<HostPort, Node> nodes = new HashMap<>();

    /// Whether any request has succeeded, which shows that the settings are right.
    private boolean hasResponded;

    /// Loads the keys and credentials, without connecting to a broker.
    ///
    /// @throws MigrationException if they cannot be loaded
    SourceConnections(AdminClientConfig config) {
        var log = new LogContext();
        requestTimeoutMs = config.getInt("request.timeout.ms");
        selector =
                new Selector(
                        MAX_RESPONSE_BYTES,
                        Selector.NO_IDLE_TIMEOUT_MS,
                        new Metrics(),
                        TIME,
                        "source",
                        Map.of(),
                        /* metricsPerConnection= */ false,
                        channelBuilder(config, log),
                        log);
        client =
                new NetworkClient(
                        selector,
                        new ManualMetadataUpdater(),
                        config.getString("client.id"),
                        /* maxInFlightRequestsPerConnection= */ 1,
                        /* reconnectBackoffMs= */ 0,
                        /* reconnectBackoffMax= */ 0,
                        Selector.USE_DEFAULT_BUFFER_SIZE,
                        Selector.USE_DEFAULT_BUFFER_SIZE,
                        requestTimeoutMs,
                        config.getLong("socket.connection.setup.timeout.ms"),
                        config.getLong("socket.connection.setup.timeout.ms"),
                        TIME,
                        /* discoverBrokerVersions= */ true,
                        new ApiVersions(),
                        log,
                        MetadataRecoveryStrategy.NONE,
                        BootstrapConfiguration.DISABLED,
                        /* metadataClusterCheckEnable= */ false);
    }

    private static ChannelBuilder channelBuilder(AdminClientConfig config, LogContext log) {
        try {
            return ClientUtils.createChannelBuilder(config, TIME, log);
        } catch (RuntimeException | LinkageError e) {
            throw SourceClientConfig.invalid(e);
        }
    }

    /// Connects and authenticates if necessary, and waits while the broker throttles this client.
    ///
    /// @throws MigrationException if that fails; retriable unless TLS or SASL rejected a peer
    Node connect(HostPort broker) {
        var node =
                nodes.computeIfAbsent(
                        broker, _ -> new Node(nodes.size(), broker.host(), broker.port()));
        long nowMs = TIME.milliseconds();
        var timer = TIME.timer(requestTimeoutMs + client.throttleDelayMs(node, nowMs));
        while (!client.ready(node, timer.currentTimeMs())) {
            if (timer.isExpired()) {
                client.close(node.idString());
                throw noResponse(broker);
            }
            var _ = poll(broker, node);
            timer.update();
        }
        return node;
    }

    /// Sends a request in the highest version that both sides support and returns the response.
    ///
    /// @param waitMs how long the broker may hold the request, in addition to the request timeout
    /// @throws MigrationException if no response arrives or there is no common version
    ApiMessage send(HostPort broker, AbstractRequest.Builder<?> request, int waitMs) {
        var node = connect(broker);
        long nowMs = TIME.milliseconds();
        int timeoutMs = Math.clamp((long) requestTimeoutMs + waitMs, 0, Integer.MAX_VALUE);
        client.send(
                client.newClientRequest(node.idString(), request, nowMs, true, timeoutMs, null),
                nowMs);
        while (true) {
            for (var response : poll(broker, node)) {
                if (response.versionMismatch() != null) {
                    throw MigrationException.fatal(
                            broker
                                    + " does not support a compatible version of "
                                    + request.apiKey());
                }
                hasResponded = true;
                return response.responseBody().data();
            }
        }
    }

    /// Does pending I/O, and throws if the connection to `broker` has failed or timed out.
    private List<ClientResponse> poll(HostPort broker, Node node) {
        List<ClientResponse> responses;
        var channel = selector.channel(node.idString());
        boolean wasConnected = channel != null && channel.isConnected();
        try {
            responses = client.poll(POLL_MS, TIME.milliseconds());
        } catch (RuntimeException e) {
            client.close(node.idString());
            throw MigrationException.retriable(
                    broker + " sent an invalid response; this may not be a Kafka broker", e);
        }
        if (!client.connectionFailed(node)) {
            return responses;
        }
        var rejection = client.authenticationException(node);
        if (rejection != null) {
            var format =
                    rejection instanceof SslAuthenticationException
                            ? "the TLS handshake with %s failed (%s): check security.protocol and"
                                    + " the certificates"
                            : "%s rejected the login: %s";
            throw MigrationException.fatal(
                    format.formatted(broker, MigrationException.describe(rejection)), rejection);
        }
        var state = selector.disconnected().get(node.idString());
        if (wasConnected || (state != null && state.state() != ChannelState.State.NOT_CONNECTED)) {
            throw noResponse(broker);
        }
        var reason =
                new InetSocketAddress(broker.host(), 0).isUnresolved()
                        ? "unknown host"
                        : state == null ? "timed out" : "refused or unreachable";
        throw MigrationException.retriable(
                "cannot connect to %s (%s): check that a Kafka broker is running at this address"
                        .formatted(broker, reason));
    }

    private MigrationException noResponse(HostPort broker) {
        var remedy = ": check that it is a Kafka broker, and security.protocol in --from-config";
        return MigrationException.retriable(
                broker + " did not respond" + (hasResponded ? "" : remedy));
    }

    @Override
    public void close() {
        client.close();
    }
}
