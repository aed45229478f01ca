// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.cluster.replication.ReplicationTransport;
import dev.weir.broker.dns.PeerDnsPrefetcher;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.foundation.net.PeerChannels;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.net.PeerEncryption;
import dev.weir.broker.node.NodeContext;
import dev.weir.broker.node.ShutdownSequence.Component;
import dev.weir.broker.node.replicas.IncarnationWatcher;
import dev.weir.broker.node.replicas.ReplicationTransportFactory;
import dev.weir.broker.service.admin.wire.StoredBatchFetcher;
import dev.weir.broker.service.catalog.LeadershipConfirmer;
import dev.weir.broker.service.catalog.wire.MetadataPeers;
import dev.weir.broker.service.fetch.wire.RepairFetcher;

import io.grpc.Channel;
import io.netty.channel.EventLoop;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/// The startup phase that connects this node's replicas to the replicas on other nodes.
///
/// @param loop the event loop that runs the timers of the replication transport
/// @param peers the connections on which services call other nodes
record ReplicationPhase(ReplicationTransport transport, EventLoop loop, PeerChannels peers) {

    static ReplicationPhase start(NodeContext node, StoragePhase storage, MetadataPhase metadata) {
        var links = storage.links();
        var source = metadata.source();
        var channels = metadata.access().channels();
        var loop = metadata.loops().workers().next();
        var transport =
                ReplicationTransportFactory.start(
                        node.config(),
                        storage.data(),
                        links,
                        new ReplicationTransportFactory.Network(channels, loop, source::image),
                        node.budgets().heap(),
                        node.metrics());
        node.shutdown().add(Component.REPLICATION, transport::close);
        var peers = peerChannels(channels, transport);
        var peerClient = new PeerClient(peers);
        links.setReader(new RepairFetcher(peerClient, node.config().nodeId())::read);
        links.setStoredBatchReader(
                new StoredBatchFetcher(peerClient, node.config().nodeId())::read);
        var confirmer =
                new LeadershipConfirmer(
                        node.config().nodeId(),
                        source,
                        new MetadataPeers(peerClient)::quorum,
                        loop);
        links.setLeadershipCheck(confirmer::confirm);
        return new ReplicationPhase(transport, loop, peers);
    }

    /// Starts to resolve the host names of other nodes, and to notify the transport of their
    /// restarts.
    void watchPeers(NodeContext node, MetadataSource source) {
        node.shutdown().add(Component.PEER_NAMES, PeerDnsPrefetcher.start(source));
        var incarnationWatcher = new IncarnationWatcher(loop, transport::updateIncarnations);
        node.shutdown()
                .add(Component.INCARNATION_WATCHER, source.subscribe(incarnationWatcher)::close);
    }

    private static PeerChannels peerChannels(
            NodeChannels channels, ReplicationTransport replication) {
        return new PeerChannels() {
            @Override
            public Optional<Channel> channelTo(int nodeId) {
                return channels.internal(nodeId, NodeChannels.Purpose.FORWARD)
                        .map(Channel.class::cast);
            }

            @Override
            public PeerChannels forTransactions() {
                return nodeId ->
                        channels.internal(nodeId, NodeChannels.Purpose.TRANSACTIONS)
                                .map(Channel.class::cast);
            }

            @Override
            public @Nullable PeerEncryption encryption() {
                return channels.encryption();
            }

            @Override
            public boolean isDisconnected(int nodeId) {
                return replication.isDisconnected(nodeId);
            }
        };
    }
}
