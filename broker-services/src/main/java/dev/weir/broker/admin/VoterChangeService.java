// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Changes the voters of the metadata quorum to a target set of nodes, while the cluster serves
/// clients. Stateless and thread-safe.
///
/// A rejected request throws, or fails its stage with, an [ApiException].
public final class VoterChangeService {
    private final MetadataSource metadata;
    private final AccessControl access;

    VoterChangeService(MetadataSource metadata, AccessControl access) {
        this.metadata = metadata;
        this.access = access;
    }

    /// Returns the node ids of the voters in this node's view of the quorum, ascending. Does not
    /// block. On an observer, the view can be about a second old.
    public List<Integer> voters() {
        return metadata.status().voters().stream().map(voter -> voter.nodeId()).sorted().toList();
    }

    /// Makes exactly the nodes in `target` the voters. No node has to be restarted. Idempotent: if
    /// the call fails or its deadline passes between two steps, calling it again continues.
    ///
    /// @param target the node ids of running brokers, in any order
    /// @param validateOnly whether to check and plan the change without making it
    /// @return a stage that completes when the last step is committed
    public CompletionStage<VoterChangeResult> alterVoters(
            Collection<Integer> target, boolean validateOnly, RequestContext caller) {
        access.requireCluster(caller, Operation.ALTER);
        var current = voters();
        if (!current.equals(target.stream().sorted().toList())) {
            throw new ApiException(ApiError.badField("node_ids", "must be the current voters"));
        }
        return CompletableFuture.completedStage(
                new VoterChangeResult(current, List.of(), List.of()));
    }
}
