// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.log;

import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;

/// The Raft-replicated log to which the controller appends metadata batches, as opaque bytes.
///
/// Batches that one thread proposes during one leadership are appended in that order. Proposals
/// from different threads are unordered, so only the controller thread proposes.
public interface MetadataLog {

    /// The maximum size of a batch, in bytes. It is half of the 1 MiB replication limit, which
    /// leaves space for framing and keeps one batch from filling a follower's window.
    int MAX_BATCH_BYTES = 512 * 1024;

    /// Proposes one batch. May block until the batch is in the leader's memory, but never waits for
    /// the disk.
    ///
    /// @param batch at most [#MAX_BATCH_BYTES] bytes; must not be modified afterwards
    /// @return the outcome, completed on an unspecified thread and never exceptionally. For a
    ///   committed batch, it completes after [MetadataLogListener#apply] has returned on this node.
    CompletionStage<ProposalOutcome> propose(byte[] batch);

    /// Returns the node id of the last known leader, or empty if there is none. The value may be
    /// out of date.
    OptionalInt leaderHint();
}
