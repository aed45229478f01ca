// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.client.tls.ReloadingTls;

/// Holds the TLS certificates that a node presents to other nodes and to clients. They are loaded
/// from the directories in the settings `tls.dir` and, optionally, `client.tls.dir`.
/// [CertificateMonitor] reloads them. Thread-safe.
public final class NodeTls {
    private final ReloadingTls node;
    private final ReloadingTls clientFacing;

    private NodeTls(ReloadingTls node, ReloadingTls clientFacing) {
        this.node = node;
        this.clientFacing = clientFacing;
    }

    /// Reads `tls.dir` and `client.tls.dir`.
    ///
    /// @throws TlsException if their files are invalid, or other nodes would not accept them
    public static NodeTls load(BrokerConfig config) {
        var nodeDir = config.get(BrokerConfigKey.TLS_DIR);
        var node =
                new ReloadingTls(
                        nodeDir,
                        files -> NodeCertificateChecks.checkNode(nodeDir, files, config.nodeId()));
        var clientDir = config.find(BrokerConfigKey.CLIENT_TLS_DIR);
        if (clientDir == null) {
            return new NodeTls(node, node);
        }
        return new NodeTls(
                node,
                new ReloadingTls(
                        clientDir,
                        files -> NodeCertificateChecks.checkClientFacing(clientDir, files)));
    }

    /// Returns the node's identity towards other nodes. Its trust manager verifies the certificates
    /// of both nodes and clients.
    public ReloadingTls node() {
        return node;
    }

    /// Returns the identity that the client, console and metrics listeners present. Use only its
    /// key manager.
    public ReloadingTls clientFacing() {
        return clientFacing;
    }
}
