// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cert;

import dev.weir.broker.foundation.config.Listener;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.StringReader;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The facts about a cluster that are needed to issue its certificates and to add nodes. Immutable.
///
/// @param clusterId the cluster's id, or null if `weir cluster init` created only certificates
/// @param extraNames the names that every node's certificate has in addition to its host
public record ClusterManifest(
        @Nullable UUID clusterId, List<NodeHost> nodes, List<String> extraNames) {

    /// @throws IllegalArgumentException if a certificate cannot contain one of the names
    public ClusterManifest {
        nodes = List.copyOf(nodes);
        extraNames = List.copyOf(extraNames);
        extraNames.forEach(NodeHost::requireCertifiable);
    }

    /// Returns the addresses of all nodes' `listener`, separated by commas.
    public String addresses(Listener listener) {
        return nodes.stream()
                .map(node -> node.address(listener).toString())
                .collect(Collectors.joining(","));
    }

    public ClusterManifest withNodesAdded(List<NodeHost> added) {
        return new ClusterManifest(
                clusterId, Stream.concat(nodes.stream(), added.stream()).toList(), extraNames);
    }

    /// Returns the names in a node's certificate. The loopback names serve port forwarding.
    List<String> certificateNames(NodeHost node) {
        return Stream.of(
                        List.of(node.address().host()),
                        extraNames,
                        List.of("localhost", "127.0.0.1"))
                .flatMap(List::stream)
                .distinct()
                .toList();
    }

    String toText() {
        return """
        # Read by 'weir cert' and 'weir cluster init --add-host'.
        # After changing hosts or extra.names, run 'weir cert renew'.
        cluster.id=%s
        hosts=%s
        extra.names=%s
        """
                .formatted(
                        clusterId == null ? "" : clusterId,
                        nodes.stream().map(NodeHost::toString).collect(Collectors.joining(",")),
                        String.join(",", extraNames));
    }

    /// @throws IllegalArgumentException if a value is malformed
    static ClusterManifest parse(String text) throws IOException {
        var properties = new Properties();
        properties.load(new StringReader(text));
        var clusterId = properties.getProperty("cluster.id", "").strip();
        return new ClusterManifest(
                clusterId.isEmpty() ? null : UUID.fromString(clusterId),
                NodeHost.parse(list(properties, "hosts"), List.of()),
                list(properties, "extra.names"));
    }

    private static List<String> list(Properties properties, String key) {
        return Stream.of(properties.getProperty(key, "").split(","))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toList();
    }
}
