// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import dev.weir.address.HostPort;
import dev.weir.common.text.TextEscaper;

import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// Derives a node's id and addresses from the setting `cluster.initial.nodes`, so that all nodes
/// can use the same configuration. A node finds its own entry in that list by its host name, unless
/// `node.id` is set. Explicit settings take precedence over derived values.
final class InitialNodeDefaults {
    private static final int MAX_DEFAULT_REPLICATION_FACTOR = 3;

    private final Map<BrokerConfigKey<?>, Object> values;
    private final List<InitialNode> nodes;

    /// @param values the explicitly set keys, to which [#apply] adds the defaults
    InitialNodeDefaults(Map<BrokerConfigKey<?>, Object> values, List<InitialNode> nodes) {
        this.values = values;
        this.nodes = nodes;
    }

    /// Adds the defaults.
    ///
    /// @param hostName returns the machine's name; called only if `node.id` is not set
    /// @throws ConfigException if the node id cannot be derived
    void apply(Supplier<String> hostName) {
        var nodeId = values.computeIfAbsent(BrokerConfigKey.NODE_ID, _ -> nodeIdOf(hostName.get()));
        for (var node : nodes) {
            if (nodeId.equals(node.nodeId())) {
                values.putIfAbsent(BrokerConfigKey.INTERNAL_ADVERTISED_ADDRESS, node.address());
            }
        }
        if (values.get(BrokerConfigKey.INTERNAL_ADVERTISED_ADDRESS) instanceof HostPort internal) {
            values.putIfAbsent(
                    BrokerConfigKey.INTERNAL_LISTEN_ADDRESS,
                    new HostPort(listenHost(internal), internal.port()));
            addListener(
                    BrokerConfigKey.LISTEN_ADDRESS, BrokerConfigKey.ADVERTISED_ADDRESS, internal);
            addListener(
                    BrokerConfigKey.QUORUM_LISTEN_ADDRESS,
                    BrokerConfigKey.QUORUM_ADVERTISED_ADDRESS,
                    internal);
        }
        // Otherwise a topic that is created before the last node has registered gets fewer
        // replicas.
        if (nodes.size() >= MAX_DEFAULT_REPLICATION_FACTOR) {
            values.putIfAbsent(
                    BrokerConfigKey.DEFAULT_REPLICATION_FACTOR, MAX_DEFAULT_REPLICATION_FACTOR);
        }
    }

    private int nodeIdOf(String hostName) {
        var matches = nodes.stream().filter(node -> node.hasHostName(hostName)).toList();
        if (matches.size() != 1) {
            throw new ConfigException(
                    "node.id is missing, and the host name %s matches %d entries of cluster.initial.nodes: set node.id or WEIR_NODE_ID"
                            .formatted(TextEscaper.quote(hostName), matches.size()));
        }
        return matches.getFirst().nodeId();
    }

    private void addListener(
            BrokerConfigKey<HostPort> listenKey,
            BrokerConfigKey<HostPort> advertisedKey,
            HostPort internal) {
        values.putIfAbsent(
                listenKey,
                new HostPort(listenHost(internal), BrokerConfigKey.defaultPort(listenKey)));
        if (values.get(listenKey) instanceof HostPort listen && listen.isWildcard()) {
            values.putIfAbsent(advertisedKey, new HostPort(internal.host(), listen.port()));
        }
    }

    /// A container's name may not resolve yet, or may still resolve to its previous address.
    private static String listenHost(HostPort advertised) {
        return advertised.isLoopback() ? advertised.host() : "0.0.0.0";
    }
}
