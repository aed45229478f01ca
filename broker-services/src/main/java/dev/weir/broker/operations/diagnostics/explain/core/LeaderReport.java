// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.replica.core.status.FlushActivity;
import dev.weir.replica.core.status.ReplicaDiagnostics;

/// The result of querying a partition's leader for `weir explain`: its replication and disk state,
/// or the reason why that is unavailable.
public sealed interface LeaderReport {

    /// The leader responded.
    ///
    /// @param flushes the running and the recent flushes of its node
    /// @param clockWarning why the node's clock is considered unreliable, which suspends time-based
    ///   retention; empty if it is reliable
    /// @param isCorrupt whether the leader's log has corrupt data
    /// @param sizeBytes the size of the leader's log; 0 unless the partition is being reassigned
    record Available(
            ReplicaDiagnostics report,
            FlushActivity flushes,
            String clockWarning,
            boolean isCorrupt,
            long sizeBytes)
            implements LeaderReport {}

    /// The partition has no leader, or the leader did not respond.
    ///
    /// @param cause a human-readable reason
    record Unavailable(String cause) implements LeaderReport {}
}
