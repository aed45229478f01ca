// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.peertls;

import dev.weir.broker.foundation.security.CertificateIdentity;
import dev.weir.broker.foundation.security.Principal;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.IntPredicate;

import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/// When this node connects to another node, verifies that the server's certificate identifies a
/// node that this node expects to reach.
///
/// It does not check host names. A node is identified by the URI in its certificate, which is more
/// specific than a host name and stays valid when the node's address changes.
///
/// Thread-safe.
final class NodeTrustManager extends X509ExtendedTrustManager {
    private final X509TrustManager authorities;
    private final IntPredicate isExpected;

    /// A certificate that is valid, but does not identify the expected node.
    static final class UnexpectedPeerException extends CertificateException {
        private static final long serialVersionUID = 1;

        UnexpectedPeerException(String message) {
            super(message);
        }
    }

    /// @param authorities verifies the chain, dates and key usage
    NodeTrustManager(X509TrustManager authorities, IntPredicate isExpected) {
        this.authorities = authorities;
        this.isExpected = isExpected;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        throw new CertificateException("only servers are verified");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType)
            throws CertificateException {
        authorities.checkServerTrusted(chain, authType);
        requireExpectedNode(chain[0]);
    }

    private void requireExpectedNode(X509Certificate certificate) throws CertificateException {
        var principal = CertificateIdentity.of(certificate).orElse(null);
        if (!(principal instanceof Principal.Node(int nodeId))) {
            throw new UnexpectedPeerException(
                    "the certificate identifies %s, not a node"
                            .formatted(
                                    principal == null
                                            ? "no principal"
                                            : CertificateIdentity.uriOf(principal)));
        }
        if (!isExpected.test(nodeId)) {
            throw new UnexpectedPeerException(
                    "the certificate identifies node " + nodeId + ", not the expected node");
        }
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkClientTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
            throws CertificateException {
        checkServerTrusted(chain, authType);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
            throws CertificateException {
        checkServerTrusted(chain, authType);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities.getAcceptedIssuers();
    }
}
