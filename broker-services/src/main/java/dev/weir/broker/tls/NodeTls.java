// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.tls;

import dev.weir.broker.config.BrokerConfig;
import dev.weir.broker.config.BrokerConfigKey;
import dev.weir.client.tls.ReloadingTls;

/// The certificates of a node that has `tls.dir`. Thread-safe.
public final class NodeTls {
    private final ReloadingTls node;
    private final ReloadingTls clientFacing;

    private NodeTls(ReloadingTls node, ReloadingTls clientFacing) {
        this.node = node;
        this.clientFacing = clientFacing;
    }

    /// Reads `tls.dir` and `client.tls.dir`.
    ///
    /// @throws TlsException if their files are invalid
    public static NodeTls load(BrokerConfig config) {
        var node = new ReloadingTls(config.get(BrokerConfigKey.TLS_DIR), _ -> {});
        var clientDir = config.find(BrokerConfigKey.CLIENT_TLS_DIR);
        return new NodeTls(node, clientDir == null ? node : new ReloadingTls(clientDir, _ -> {}));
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
