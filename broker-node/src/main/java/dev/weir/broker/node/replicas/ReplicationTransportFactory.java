// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.replicas;

import dev.weir.broker.cluster.replication.DeferredReplicaLinks;
import dev.weir.broker.cluster.replication.LocalReplicaInbox;
import dev.weir.broker.cluster.replication.NodeIdentity;
import dev.weir.broker.cluster.replication.ReplicationTransport;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.limits.memory.ParentMemoryBudget;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.memory.MemoryLimits;
import dev.weir.broker.node.gauges.NodeGauges;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.timing.PauseDetector;
import dev.weir.replica.storage.DataDirectories;

import io.netty.channel.EventLoop;

import java.util.function.Supplier;

/// Creates a node's [ReplicationTransport] with its memory budgets, and connects it to the local
/// partitions.
public final class ReplicationTransportFactory {

    private ReplicationTransportFactory() {}

    /// The network resources of the replication streams.
    ///
    /// @param channels opens connections to other nodes
    /// @param loop runs the transport's timers
    /// @param image returns the latest metadata
    public record Network(NodeChannels channels, EventLoop loop, Supplier<ClusterImage> image) {
        boolean isFenced(int nodeId) {
            return image.get().brokers().broker(nodeId).map(BrokerState::isFenced).orElse(true);
        }
    }

    /// Creates the transport and makes `links`, which the partitions already hold, delegate to it.
    public static ReplicationTransport start(
            BrokerConfig config,
            DataDirectories data,
            DeferredReplicaLinks links,
            Network network,
            ParentMemoryBudget heap,
            NodeMetrics metrics) {
        var budgets = MemoryLimits.of(config).createLaneBudgets(heap);
        NodeGauges.registerLaneBudgets(metrics, budgets.values());
        var transport =
                new ReplicationTransport(
                        new NodeIdentity(
                                config.clusterId(),
                                config.nodeId(),
                                data.startupState().incarnation()),
                        new LocalReplicaInbox(data.partitions(), links),
                        network.channels(),
                        network.loop(),
                        new ReplicationTransport.Resources(
                                budgets,
                                metrics,
                                network::isFenced,
                                PauseDetector.instance()::timeoutExtensionMs));
        links.setDelegate(transport);
        return transport;
    }
}
