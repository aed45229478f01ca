// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.cluster.peertls.PeerSecurity;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.broker.node.BrokerStartException;
import dev.weir.broker.node.NodeContext;
import dev.weir.broker.node.ShutdownSequence.Component;
import dev.weir.broker.node.baseline.BaselineCheck;
import dev.weir.broker.node.baseline.PeerLevelProbe;

import java.util.Optional;

/// The first startup phase, which prepares the connections to other nodes and runs the
/// [BaselineCheck]. It precedes every change to the node's files.
record NetworkPhase(EventLoops loops, PeerSecurity peerSecurity) {

    /// Starts the event loops.
    ///
    /// @throws BrokerStartException if the node must not join its cluster
    static NetworkPhase start(NodeContext node) {
        var config = node.config();
        var loops = EventLoops.start(config.eventLoopThreads());
        node.shutdown().add(Component.EVENT_LOOPS, loops::close);
        var tls = node.tls();
        var peers =
                tls == null
                        ? PeerSecurity.plaintext()
                        : PeerSecurity.of(config, tls, node.metrics(), node.audit());
        try (var channels = new NodeChannels(loops, _ -> Optional.empty(), peers.encryption())) {
            var probe = new PeerLevelProbe(config.nodeId(), config.clusterId(), channels::open);
            var refusal = BaselineCheck.findRefusal(config, probe::probe);
            if (refusal.isPresent()) {
                throw new BrokerStartException(refusal.get(), null);
            }
        }
        return new NetworkPhase(loops, peers);
    }
}
