// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.init;

import dev.weir.address.VoterConfig;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.node.NodeDirectories;
import dev.weir.broker.service.admin.voters.core.RackMap;
import dev.weir.cli.cert.ClusterDirectory;
import dev.weir.cli.cert.NodeHost;
import dev.weir.file.PrivateDirectories;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;

/// Writes the configuration files of the nodes in a [ClusterDirectory], and formats their data
/// directories. All paths in the files are relative, so a node's directory can be copied anywhere.
final class NodeConfigWriter {
    private static final int VOTER_COUNT = 3;

    private NodeConfigWriter() {}

    /// Moves the nodes that should vote to the front: the first three in distinct racks, as far as
    /// there are enough racks.
    static List<NodeHost> votersFirst(List<NodeHost> nodes, RackMap racks) {
        var voters = racks.spread(nodes.stream().map(NodeHost::nodeId).toList(), VOTER_COUNT);
        return nodes.stream()
                .sorted(Comparator.comparing(node -> !voters.contains(node.nodeId())))
                .toList();
    }

    /// Prepares all nodes of a new cluster. The first three of the manifest are voters, or only the
    /// first if there are fewer.
    static void writeCluster(ClusterDirectory directory, UUID clusterId, RackMap racks)
            throws IOException {
        var nodes = directory.manifest().nodes();
        var voters = nodes.subList(0, nodes.size() < VOTER_COUNT ? 1 : VOTER_COUNT);
        var entries = new ArrayList<String>();
        for (var node : voters) {
            entries.add(write(directory, node, clusterId, racks, "").toString());
        }
        for (var node : voters) {
            Files.writeString(
                    file(directory, node),
                    "quorum.voters=" + String.join(",", entries) + "\n",
                    StandardOpenOption.APPEND);
        }
        for (var node : nodes.subList(voters.size(), nodes.size())) {
            writeObserver(directory, node, clusterId, racks);
        }
    }

    /// Prepares a node that joins through the other nodes and does not vote.
    static void writeObserver(
            ClusterDirectory directory, NodeHost node, UUID clusterId, RackMap racks)
            throws IOException {
        var bootstrap =
                directory.manifest().nodes().stream()
                        .filter(other -> !other.equals(node))
                        .limit(VOTER_COUNT)
                        .map(other -> other.address(Listener.INTERNAL).toString())
                        .collect(Collectors.joining(","));
        var _ = write(directory, node, clusterId, racks, "cluster.bootstrap=" + bootstrap + "\n");
    }

    private static VoterConfig write(
            ClusterDirectory directory,
            NodeHost node,
            UUID clusterId,
            RackMap racks,
            String extraLines)
            throws IOException {
        var text =
                new StringBuilder(
                        """
                        # Written by 'weir cluster init'. docs/reference/configuration.md lists every key.
                        # Relative paths are resolved against the directory of this file.
                        cluster.id=%s
                        node.id=%d
                        data.dir=data
                        tls.dir=tls
                        """
                                .formatted(clusterId, node.nodeId()));
        var rack = racks.byNode().get(node.nodeId());
        if (rack != null) {
            text.append("broker.rack=" + rack + "\n");
        }
        for (var listener : Listener.values()) {
            var key = listener.addressKey().name();
            text.append(key + "=" + node.bindAddress(listener) + "\n");
            if (node.bindAddress(listener).isWildcard() && key.endsWith("listen.address")) {
                text.append(
                        key.replace("listen", "advertised") + "=" + node.address(listener) + "\n");
            }
        }
        var file = file(directory, node);
        Files.createFile(file, PrivateDirectories.fileAttributes(file));
        Files.writeString(file, text + extraLines);
        return new NodeDirectories(BrokerConfig.load(file)).format(clusterId);
    }

    private static Path file(ClusterDirectory directory, NodeHost node) {
        return directory.nodeDirectory(node).resolve("weir.properties");
    }
}
