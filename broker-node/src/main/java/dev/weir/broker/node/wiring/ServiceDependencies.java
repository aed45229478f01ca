// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.broker.cluster.overload.StallMonitor;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.ProducerIdAllocator;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.net.PeerChannels;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.node.NodeContext;
import dev.weir.broker.service.admin.retention.RetentionWarningMonitor;
import dev.weir.broker.service.catalog.ServerIdentity;
import dev.weir.broker.service.coordinator.runtime.CoordinatorThreads;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.PartitionRegistry;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// The node components that the services depend on.
///
/// @param metadata provides the metadata image, its history and access to the controller
/// @param peers the connections to other nodes
/// @param storage the node's data directories
public record ServiceDependencies(
        NodeContext node,
        ServerIdentity identity,
        MetadataSource metadata,
        PeerChannels peers,
        DataDirectories storage,
        StallMonitor stallMonitor,
        RetentionWarningMonitor retention,
        ProducerIdAllocator producerIds,
        GroupCoordinator groups,
        CoordinatorThreads coordinatorThreads,
        AccessControl access) {

    BrokerConfig config() {
        return node.config();
    }

    NodeMetrics metrics() {
        return node.metrics();
    }

    /// Returns the configured data directories, starting with `data.dir`.
    List<Path> dataDirectories() {
        var directories = new ArrayList<>(List.of(config().dataDir()));
        directories.addAll(config().extraDataDirs());
        return directories;
    }

    /// Returns the replicas on this node.
    PartitionRegistry partitions() {
        return storage.partitions();
    }
}
