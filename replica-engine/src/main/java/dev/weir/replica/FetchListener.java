// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica;

/// Receives the outcome of one fetch request, exactly once unless the fetch is cancelled.
///
/// Called on the caller's thread for rejections and data in memory, on a reader thread for data
/// read from disk, on the thread that drained the partition's mailbox for a delayed fetch, and on
/// an event loop after a [confirmation][ReplicaLinks#confirmLeadership]. Must not block.
@FunctionalInterface
public interface FetchListener {

    /// Receives the outcome.
    ///
    /// @param outcome if it is `Data`, the listener owns the slice and must release it
    void onOutcome(FetchOutcome outcome);
}
