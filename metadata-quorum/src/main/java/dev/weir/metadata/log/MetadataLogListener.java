// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.log;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/// The state machine that a [MetadataLog] drives. It applies committed batches, writes and loads
/// snapshots, and is notified of leadership changes.
///
/// One thread calls [#apply], [#writeSnapshot], [#readSnapshot] and [#onLeaderReady], in log order.
/// [#onLeadershipLost] can be called on any thread, possibly under the log's locks, so it must only
/// enqueue an event.
public interface MetadataLogListener {

    /// Whether an entry changed the state.
    enum ApplyStatus {
        APPLIED,
        /// The entry failed the fencing checks. Every voter skips the same entries.
        SKIPPED
    }

    /// Applies one committed entry. Called in index order and once per index in each run of the
    /// process, including for entries replayed after a restart.
    ///
    /// An exception indicates a broken invariant and halts the node, so that its state cannot
    /// diverge.
    ///
    /// @param index the log index; increasing, with gaps for Raft's internal entries
    /// @param term the term of the leader that appended the entry
    /// @param batch the bytes that were proposed
    ApplyStatus apply(long index, long term, byte[] batch);

    /// Writes the complete state as of the last applied entry.
    ///
    /// @param out must not be closed; the caller makes it durable before the log is purged
    /// @throws IOException if the snapshot cannot be written; the log is kept and the node
    ///   continues
    void writeSnapshot(OutputStream out) throws IOException;

    /// Replaces the complete state with a snapshot, at startup or when the leader has sent one.
    ///
    /// @param in the output of [#writeSnapshot] on this or another voter, with its checksum already
    ///   verified
    /// @throws IOException if the snapshot cannot be loaded; the node cannot start or continue
    void readSnapshot(InputStream in) throws IOException;

    /// Called when this node is the leader in `term` and has applied all entries of earlier terms.
    void onLeaderReady(long term);

    /// Called when this node is no longer the leader, possibly without a preceding
    /// [#onLeaderReady].
    void onLeadershipLost();
}
