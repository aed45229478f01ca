// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import java.util.Set;

/// What a coordinator says to a commit.
public sealed interface CommitOutcome {

    /// Every offset is stored.
    record Stored() implements CommitOutcome {}

    /// Nothing is stored; the same may be asked again.
    ///
    /// @param delayMs not before this has passed
    record Retry(long delayMs) implements CommitOutcome {}

    /// Some offsets will not be stored.
    ///
    /// @param partitions whose
    record Rejected(Set<GroupTopicPartition> partitions, RuntimeException cause)
            implements CommitOutcome {}
}
