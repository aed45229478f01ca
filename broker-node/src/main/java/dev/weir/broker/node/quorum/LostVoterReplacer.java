// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.voters.VoterChangeService;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Restores this node as a voter of the metadata quorum after it has lost its metadata directory.
/// In a cluster that is configured with `cluster.initial.nodes`, this happens automatically, with
/// the same effect as `weir cluster replace-voter` (ADR 0038).
///
/// [#request] is called by one thread. The other methods are thread-safe. No method blocks.
final class LostVoterReplacer {
    private static final Logger LOG = LoggerFactory.getLogger(LostVoterReplacer.class);
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);

    private final int nodeId;
    private volatile @Nullable VoterChangeService voterChanges;
    private volatile boolean isReplacing;
    private long nextAttemptNs = System.nanoTime();

    LostVoterReplacer(int nodeId) {
        this.nodeId = nodeId;
    }

    /// Allows replacements. Call it once the node is registered, because the controller has then
    /// checked that no other running process has its node id.
    void enable(VoterChangeService service) {
        voterChanges = service;
    }

    /// Starts a replacement, unless one is in progress or was started in the last 5 seconds.
    void request() {
        var service = voterChanges;
        if (service == null || isReplacing || System.nanoTime() - nextAttemptNs < 0) {
            return;
        }
        nextAttemptNs = System.nanoTime() + RETRY_NS;
        isReplacing = true;
        LOG.warn(
                "The quorum lists this node with a metadata directory that it no longer has;"
                        + " replacing that voter");
        var _ =
                CompletableFuture.completedFuture(RequestContext.ofNode(nodeId))
                        .thenCompose(caller -> service.replaceVoter(nodeId, false, caller))
                        .whenComplete(
                                (_, failure) -> {
                                    isReplacing = false;
                                    if (failure != null) {
                                        LOG.warn(
                                                "Failed to replace the voter, and will retry: {}",
                                                failure.getMessage());
                                    }
                                });
    }

    /// Returns whether a replacement has started and is not committed yet.
    boolean isReplacing() {
        return isReplacing;
    }
}
