// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.BrokerConfigKey;
import dev.weir.broker.controller.ObserverMetadataSource;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.net.EventLoops;
import dev.weir.broker.net.NodeChannels;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.common.Endpoint;

import io.grpc.ServerServiceDefinition;

import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/// The metadata access of a broker that is not a quorum voter. It connects through
/// `cluster.bootstrap` and follows the quorum's metadata as an observer.
final class ObserverMetadata implements NodeMetadataAccess {

    private final NodeChannels channels;
    private final ObserverMetadataSource source;
    private final String bootstrap;

    /// Starts fetching metadata in the background.
    ObserverMetadata(BrokerConfig config, EventLoops loops, HaltCallback halt) {
        var addresses =
                config.get(BrokerConfigKey.CLUSTER_BOOTSTRAP).stream()
                        .map(address -> new Endpoint(address.host(), address.port()))
                        .toList();
        bootstrap = addresses.stream().map(Endpoint::toString).collect(Collectors.joining(", "));
        channels = new NodeChannels(loops, this::address);
        source =
                new ObserverMetadataSource(
                        config.clusterId(),
                        config.nodeId(),
                        addresses,
                        channels::open,
                        node -> channels.internal(node, NodeChannels.Purpose.CONTROL).orElse(null),
                        node ->
                                channels.internal(node, NodeChannels.Purpose.HEARTBEAT)
                                        .orElse(null));
        source.start(halt);
    }

    private Optional<Endpoint> address(int nodeId) {
        return NodeMetadataAccess.address(source.image(), nodeId);
    }

    @Override
    public MetadataSource source() {
        return source;
    }

    @Override
    public NodeChannels channels() {
        return channels;
    }

    @Override
    public List<ServerServiceDefinition> services() {
        return List.of();
    }

    @Override
    public String describe() {
        if (source.image().offset() == 0) {
            return "no metadata received yet; at least one node in cluster.bootstrap ("
                    + bootstrap
                    + ") must be running";
        }
        var leader = source.leader();
        return leader.isPresent()
                ? "node " + leader.getAsInt() + " leads the metadata quorum"
                : "the metadata quorum has no leader";
    }

    @Override
    public void monitorStalls(LongSupplier stallMs, LongSupplier networkStallMs) {
        // An observer has no controller.
    }

    @Override
    public void transferLeadership() {}

    @Override
    public void close() {
        source.close();
        channels.close();
    }
}
