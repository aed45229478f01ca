// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.peertls;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.broker.foundation.config.Listener;
import dev.weir.broker.foundation.metrics.RefusalCause;
import dev.weir.broker.foundation.net.PeerEncryption;
import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.tls.OutboundTlsHandler;
import dev.weir.broker.foundation.security.tls.ServerTls;
import dev.weir.metadata.quorum.peer.QuorumTls;

import io.netty.channel.ChannelHandler;

import java.net.InetSocketAddress;
import java.util.OptionalInt;
import java.util.function.IntPredicate;

import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;

/// Applies a node's certificates to its quorum port and to all connections that it opens to other
/// nodes. Thread-safe; never blocks.
final class PeerTls implements QuorumTls, PeerEncryption {
    private final BrokerConfig config;
    private final PeerContexts contexts;
    private final ServerTls quorumListener;

    PeerTls(BrokerConfig config, PeerContexts contexts, ServerTls quorumListener) {
        this.config = config;
        this.contexts = contexts;
        this.quorumListener = quorumListener;
        quorumListener.refusals().register(RefusalCause.values());
    }

    @Override
    public ChannelHandler newHandler(OptionalInt nodeId) {
        var engine = contexts.create(found -> nodeId.orElse(found) == found).createSSLEngine();
        engine.setUseClientMode(true);
        engine.setEnabledProtocols(new String[] {PROTOCOL});
        return new OutboundTlsHandler(engine, handshakeTimeoutMs());
    }

    @Override
    public boolean acceptsPlaintext() {
        return config.isOpen(Listener.QUORUM);
    }

    @Override
    public boolean connectsInPlaintext() {
        return config.get(BrokerConfigKey.INSECURE_PEER_CONNECTIONS);
    }

    @Override
    public int handshakeTimeoutMs() {
        return config.get(BrokerConfigKey.TLS_HANDSHAKE_TIMEOUT_MS);
    }

    @Override
    public SSLEngine newServerEngine() {
        return quorumListener.newEngine();
    }

    @Override
    public SSLContext newClientContext(IntPredicate isExpected) {
        return contexts.create(isExpected);
    }

    @Override
    public int nodeId(SSLSession session) {
        if (CertificateIdentity.of(session).orElse(null) instanceof Principal.Node(int nodeId)) {
            return nodeId;
        }
        throw new IllegalStateException("the handshake has accepted a peer that is not a node");
    }

    @Override
    public void onRefused(InetSocketAddress peer, Refusal refusal) {
        var refusals = quorumListener.refusals();
        switch (refusal) {
            case Refusal.Plaintext _ -> refusals.record(RefusalCause.PLAINTEXT, peer);
            case Refusal.HandshakeFailed(var cause) ->
                    quorumListener.onHandshakeFailed(cause, peer);
            case Refusal.TimedOut _ -> refusals.record(RefusalCause.HANDSHAKE_TIMEOUT, peer);
            case Refusal.Evicted _ -> refusals.record(RefusalCause.HANDSHAKE_LIMIT, peer);
            case Refusal.WrongNode(int certified, var claimed) ->
                    refusals.record(
                            RefusalCause.WRONG_NODE,
                            peer,
                            "node " + certified + " claims to be voter " + claimed);
        }
    }
}
