// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import java.net.InetSocketAddress;
import java.util.function.IntPredicate;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;

/// Supplies the node's certificates and TLS settings to the Raft transport of the metadata quorum.
///
/// Implementations must be thread-safe and must not block.
public interface QuorumTls {
    /// The only protocol version between nodes.
    String PROTOCOL = "TLSv1.3";

    /// The reason for which the quorum port refused a peer.
    sealed interface Refusal {
        /// The peer did not use TLS.
        record Plaintext() implements Refusal {}

        /// The handshake failed.
        record HandshakeFailed(Throwable cause) implements Refusal {}

        /// The handshake did not finish in time.
        record TimedOut() implements Refusal {}

        /// The handshake was closed to make room for others, or sent too much data.
        record Evicted() implements Refusal {}

        /// A request named a sender other than the node in the peer's certificate.
        record WrongNode(int certifiedNodeId, String claimedPeerId) implements Refusal {}
    }

    /// Returns whether the quorum port accepts plaintext beside TLS.
    boolean acceptsPlaintext();

    /// Returns whether connections to other nodes use plaintext.
    boolean connectsInPlaintext();

    /// Returns the time after which the quorum port closes a connection that is still in its
    /// handshake.
    int handshakeTimeoutMs();

    /// Returns the engine for a connection to the quorum port. It accepts only a node's
    /// certificate.
    SSLEngine newServerEngine();

    /// Returns the context for one connection to another node. It presents this node's certificate,
    /// and accepts only the certificate of a node whose id passes `isExpected`.
    SSLContext newClientContext(IntPredicate isExpected);

    /// Returns the node id in the peer's certificate.
    ///
    /// @param session the result of a successful handshake in either direction
    int nodeId(SSLSession session);

    /// Counts and logs a refusal.
    void onRefused(InetSocketAddress peer, Refusal refusal);
}
