// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.metadata.record.QuorumVoter;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Reads and changes one node's role in the metadata quorum.
///
/// Thread-safe; no method blocks. A future fails within a bounded time if the node does not
/// respond.
public interface QuorumRoleAdmin {
    /// The node responded, but cannot do what was requested. The message is one line for an
    /// operator.
    final class RefusedException extends RuntimeException {
        private static final long serialVersionUID = 1;

        public RefusedException(String message) {
            super(message);
        }
    }

    /// Returns the node's role.
    CompletableFuture<QuorumRole> describe();

    /// Starts the node's quorum member if it is not running, so that the leader can add it.
    ///
    /// @param voters the live voters, whose quorum addresses the node must be able to reach
    /// @param validateOnly whether to run only the checks; the returned id may then still change
    /// @return the directory id with which the node will vote, or a [RefusedException]
    CompletableFuture<UUID> prepare(List<QuorumVoter> voters, boolean validateOnly);

    /// Makes the node check now whether it was added to the quorum or removed from it. Without this
    /// call, the node finds out within seconds.
    CompletableFuture<?> refresh();
}
