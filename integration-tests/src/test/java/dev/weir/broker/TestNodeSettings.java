// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.log.checkpoint.LogDirectoryIdentity;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.replica.storage.DataDirectory;
import dev.weir.testkit.FreePorts;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// Generates the settings of nodes and formats their directories. Tests use it directly only if
/// they need a configuration without a running node, or expect a start to fail.
public final class TestNodeSettings {

    private TestNodeSettings() {}

    /// Returns the modifiable settings of a node that is the only voter of its cluster.
    public static Map<String, String> ofSingleNode(Path directory, UUID clusterId) {
        var settings = of(1, directory.resolve("data"));
        settings.put("cluster.id", clusterId.toString());
        settings.put("quorum.voters", "1@" + settings.get("quorum.listen.address"));
        return settings;
    }

    /// Returns the modifiable settings of a node that has free ports and no cluster yet.
    public static Map<String, String> of(int nodeId, Path dataDir) {
        var settings = new LinkedHashMap<String, String>();
        settings.put("node.id", String.valueOf(nodeId));
        settings.put("data.dir", dataDir.toString());
        settings.put("console.enable", "false");
        for (var listener : List.of("listen", "internal.listen", "quorum.listen")) {
            settings.put(listener + ".address", "127.0.0.1:" + FreePorts.next());
        }
        return settings;
    }

    /// Formats the data and metadata directories of a configuration.
    public static void format(BrokerConfig config) {
        DataDirectory.format(
                config.dataDir(),
                config.metadataDir(),
                new LogDirectoryIdentity(config.clusterId(), config.nodeId(), UUID.randomUUID()));
        MetadataQuorum.format(config.metadataDir(), config.clusterId(), config.nodeId());
    }
}
