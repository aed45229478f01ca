// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.address.HostPort;
import dev.weir.common.StableConstants;

import java.util.Locale;

/// The kinds of network listener that a node has. Settings such as `insecure.listeners` refer to
/// them by their lowercase names.
@StableConstants
public enum Listener {
    /// Serves gRPC and Kafka clients.
    CLIENT,
    /// Serves the other nodes.
    INTERNAL,
    /// Serves the other voters of the metadata quorum.
    QUORUM,
    /// Serves Prometheus metrics and health checks.
    METRICS,
    /// Serves the web console.
    CONSOLE;

    /// Returns the name in configuration, logs and metric labels.
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /// Returns the key that sets the address on which the listener accepts connections.
    public BrokerConfigKey<HostPort> addressKey() {
        return switch (this) {
            case CLIENT -> BrokerConfigKey.LISTEN_ADDRESS;
            case INTERNAL -> BrokerConfigKey.INTERNAL_LISTEN_ADDRESS;
            case QUORUM -> BrokerConfigKey.QUORUM_LISTEN_ADDRESS;
            case METRICS -> BrokerConfigKey.METRICS_ADDRESS;
            case CONSOLE -> BrokerConfigKey.CONSOLE_ADDRESS;
        };
    }
}
