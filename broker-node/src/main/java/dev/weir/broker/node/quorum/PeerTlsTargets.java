// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import dev.weir.broker.cluster.peertls.PeerTlsMonitor.Target;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.common.Endpoint;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.MetadataQuorum;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Lists the addresses of the other nodes that this node connects to, so that [PeerTlsMonitor] can
/// probe them for TLS problems. Thread-safe; never blocks.
///
/// @param member returns the node's Raft server, if the node runs one
record PeerTlsTargets(
        BrokerConfig config, MetadataSource source, Supplier<Optional<MetadataQuorum>> member)
        implements Supplier<List<Target>> {

    @Override
    public List<Target> get() {
        var image = source.image();
        boolean isCutOff = source.status().leaderId().isEmpty() || isDown(image, config.nodeId());
        var targets = new LinkedHashMap<Endpoint, Target>();
        Consumer<Target> add = target -> targets.putIfAbsent(target.address(), target);
        for (var broker : image.brokers().all()) {
            if (broker.nodeId() != config.nodeId()) {
                add.accept(
                        new Target(
                                "node " + broker.nodeId(),
                                broker.registration().internalEndpoint(),
                                isCutOff || broker.isFenced()));
            }
        }
        voters().forEach(
                        (nodeId, address) -> {
                            if (nodeId != config.nodeId()) {
                                add.accept(
                                        new Target(
                                                "voter " + nodeId,
                                                address,
                                                isCutOff || isDown(image, nodeId)));
                            }
                        });
        var name = config.initialNodes().isEmpty() ? "the node in cluster.bootstrap" : "the node";
        if (image.offset() == 0) {
            config.bootstrapAddresses()
                    .forEach(address -> add.accept(new Target(name, address.toEndpoint(), true)));
        }
        return List.copyOf(targets.values());
    }

    private static boolean isDown(ClusterImage image, int nodeId) {
        return image.brokers().broker(nodeId).map(BrokerState::isFenced).orElse(true);
    }

    /// Returns the quorum addresses that this node uses, by node id.
    private Map<Integer, Endpoint> voters() {
        var voters = new TreeMap<Integer, Endpoint>();
        member.get()
                .ifPresent(
                        quorum ->
                                quorum.status()
                                        .voters()
                                        .forEach(
                                                voter ->
                                                        voters.put(
                                                                voter.nodeId(),
                                                                Endpoint.parse(
                                                                        quorum.addressInUse(
                                                                                voter)))));
        if (voters.isEmpty() && source.image().offset() == 0) {
            config.quorumVoters()
                    .forEach(voter -> voters.put(voter.nodeId(), voter.address().toEndpoint()));
        }
        return voters;
    }
}
