// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.peertls;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.metrics.ConnectionRefusals;
import dev.weir.broker.foundation.metrics.NodeMetrics;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.net.PeerEncryption;
import dev.weir.broker.foundation.net.SenderVerifier;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.broker.foundation.security.tls.NodeTls;
import dev.weir.broker.foundation.security.tls.ServerTls;
import dev.weir.metadata.quorum.peer.VoterConnections;

import org.jspecify.annotations.Nullable;

/// Groups the components that secure the connections between nodes with TLS. Nodes connect to each
/// other's *quorum port* for Raft traffic, and to the *internal listener* for other calls.
/// Thread-safe.
///
/// @param encryption secures the connections to internal listeners; null if they use plaintext
/// @param voters secures the connections to and from quorum ports
/// @param probe diagnoses TLS failures of both kinds of connections
/// @param senders verifies which node sent each call on the internal listener; null if TLS is not
///   configured (`tls.dir` is unset)
public record PeerSecurity(
        @Nullable PeerEncryption encryption,
        VoterConnections voters,
        PeerTlsProbe probe,
        @Nullable SenderVerifier senders) {

    /// Returns the parts for a node without `tls.dir`.
    public static PeerSecurity plaintext() {
        return new PeerSecurity(null, VoterConnections.PLAINTEXT, new PeerTlsProbe(null), null);
    }

    /// Returns the parts for a node with `tls.dir`.
    public static PeerSecurity of(
            BrokerConfig config, NodeTls files, NodeMetrics metrics, AuditLog audit) {
        var contexts = new PeerContexts(files.node());
        var tls =
                new PeerTls(
                        config,
                        contexts,
                        new ServerTls(files, config, Listener.QUORUM, metrics, audit));
        var refusals = new ConnectionRefusals(metrics, Listener.INTERNAL.label());
        boolean isPlaintext = tls.connectsInPlaintext();
        return new PeerSecurity(
                isPlaintext ? null : tls,
                VoterConnections.of(tls),
                new PeerTlsProbe(isPlaintext ? null : contexts),
                new SenderVerifier(
                        (peer, reason) -> refusals.record(RefusalCause.WRONG_NODE, peer, reason)));
    }
}
