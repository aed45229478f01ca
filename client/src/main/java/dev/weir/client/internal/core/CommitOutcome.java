// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import java.util.Set;

/// The group coordinator's response to an offset commit: stored, retriable or rejected.
public sealed interface CommitOutcome {

    /// All offsets were stored.
    record Stored() implements CommitOutcome {}

    /// No offsets were stored, and the request can be retried.
    ///
    /// @param delayMs the minimum delay before the retry
    record Retry(long delayMs) implements CommitOutcome {}

    /// Some offsets were rejected with a non-retriable error.
    ///
    /// @param partitions the partitions whose offsets were rejected
    record Rejected(Set<GroupTopicPartition> partitions, RuntimeException cause)
            implements CommitOutcome {}
}
