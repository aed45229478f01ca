// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.net.NodeAddress;

import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/// How to reach a cluster.
///
/// @param bootstrapServers `HOST:PORT` of one node or more; one is enough
/// @param requestTimeout how long one call may go unanswered before it is given up or, where that
///   is safe, sent again
/// @param keepAlive silence on a connection after which it is probed, at least 10 s; sent data that
///   a host does not take ends its connection much sooner, whatever stands here
/// @param connectTimeout how long a connection may take to come about
/// @param routing whether leaders are connected to
public record ConnectionConfig(
        List<String> bootstrapServers,
        Duration requestTimeout,
        Duration keepAlive,
        Duration connectTimeout,
        LeaderRouting routing) {

    /// Where a node listens unless told otherwise.
    public static final String DEFAULT_BOOTSTRAP_SERVERS = "127.0.0.1:9400";

    /// Refuses what is no list of addresses.
    public ConnectionConfig {
        bootstrapServers = List.copyOf(bootstrapServers);
        if (bootstrapServers.isEmpty()) {
            throw new IllegalArgumentException("no bootstrap address");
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
                throw new IllegalArgumentException("timeouts must be positive");
            }
        }
    }

    /// Addresses separated by commas; requests time out after 30 s, silence is probed after 10 s, a
    /// connection comes about in 500 ms or not at all, leaders are connected to.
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

    /// The same with another request timeout.
    public ConnectionConfig withRequestTimeout(Duration newRequestTimeout) {
        return new ConnectionConfig(
                bootstrapServers, newRequestTimeout, keepAlive, connectTimeout, routing);
    }

    /// The same, where silent connections are probed after another time.
    public ConnectionConfig withKeepAlive(Duration newKeepAlive) {
        return new ConnectionConfig(
                bootstrapServers, requestTimeout, newKeepAlive, connectTimeout, routing);
    }

    /// The same with more or less time for connections to come about.
    public ConnectionConfig withConnectTimeout(Duration newConnectTimeout) {
        return new ConnectionConfig(
                bootstrapServers, requestTimeout, keepAlive, newConnectTimeout, routing);
    }

    /// The same with another way to leaders.
    public ConnectionConfig withRouting(LeaderRouting newRouting) {
        return new ConnectionConfig(
                bootstrapServers, requestTimeout, keepAlive, connectTimeout, newRouting);
    }
}
