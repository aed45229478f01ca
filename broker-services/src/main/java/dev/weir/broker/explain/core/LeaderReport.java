// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.replica.core.ReplicaReport;

/// What is known from a partition's leader itself.
public sealed interface LeaderReport {

    /// It told.
    ///
    /// @param oldestFlushMs age of the oldest flush under way on its disk, in milliseconds; 0 if
    ///   there is none
    /// @param clockWarning why its node removes nothing for its age now, for people; empty: it does
    /// @param isCorrupt whether some of its copy is not what was written
    record Available(
            ReplicaReport report, long oldestFlushMs, String clockWarning, boolean isCorrupt)
            implements LeaderReport {}

    /// There is none, or it did not answer.
    ///
    /// @param cause for people
    record Unavailable(String cause) implements LeaderReport {}
}
