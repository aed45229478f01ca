// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.ConfigAdminService.Scope;
import dev.weir.broker.service.admin.EffectiveConfigValue;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Describes the complete configuration of any node. The cluster metadata holds only the dynamic
/// settings, and each node has its own configuration file, so this service queries the node itself.
/// Thread-safe; never blocks.
///
/// @param localNodeId the id of this node
public record NodeConfigService(int localNodeId, MetadataReadService metadata, Peers peers) {

    /// Requests the configuration of another node.
    @FunctionalInterface
    public interface Peers {
        /// Completes with an empty result if the node does not respond in time.
        CompletableFuture<Optional<List<EffectiveConfigValue>>> query(
                int nodeId, RequestContext caller);
    }

    /// Completes with a node's configuration, or with an empty result if it does not respond in
    /// time.
    ///
    /// @throws ApiException `ACL_DENIED` without `DESCRIBE_CONFIGS` on the cluster, or
    ///   `UNKNOWN_BROKER`
    public CompletableFuture<Optional<List<EffectiveConfigValue>>> describe(
            int nodeId, RequestContext caller) {
        // This also authorizes the caller, and checks that the node is registered.
        var local = metadata.view(caller).configs(new Scope.Broker(nodeId));
        if (nodeId == localNodeId) {
            return CompletableFuture.completedFuture(Optional.of(local));
        }
        // If this node has taken over the other node's address, forwarding again would loop.
        return caller.isForwarded()
                ? CompletableFuture.completedFuture(Optional.empty())
                : peers.query(nodeId, caller);
    }
}
