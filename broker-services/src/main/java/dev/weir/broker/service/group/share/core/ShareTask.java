// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;

import java.util.List;

/// I/O that a share group asks its node to perform. The node makes one attempt and reports the
/// outcome as a [ShareEvent]. The group repeats a task that fails or gets no outcome. Immutable.
public sealed interface ShareTask {

    /// Returns the group id.
    String group();

    /// Finds the next records of a partition. Completed by [ShareEvent.Scanned].
    ///
    /// @param id distinguishes the tasks of a shard
    /// @param owner pays for the memory and the CPU time
    record Scan(String group, long id, ResourceOwner owner, ScanQuery query) implements ShareTask {}

    /// Copies records to the dead-letter topic. Completed by [ShareEvent.DeadLettersCopied].
    ///
    /// @param id distinguishes the tasks of a shard
    /// @param leaderEpoch the only leader epoch in which the offsets are known to be valid
    /// @param letters from 1 to 500, in offset order
    record CopyDeadLetters(
            String group,
            long id,
            TopicIdPartition partition,
            int leaderEpoch,
            List<DeadLetter> letters)
            implements ShareTask {}

    /// Asks the controller to record that a partition has lost committed records. No event
    /// completes it, because the metadata shows the result.
    record ReportLoss(String group, TopicIdPartition partition) implements ShareTask {}

    /// A record that was rejected or has reached the delivery limit.
    ///
    /// @param reason never empty
    record DeadLetter(long offset, int deliveryCount, String reason) {}
}
