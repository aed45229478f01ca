// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;

/// The response to a [ShareEvent], which is sent after the event's changes are committed.
/// Immutable.
public sealed interface ShareResult {

    /// A success without data.
    record Done() implements ShareResult {}

    /// The result of a reset.
    ///
    /// @param previous the position of each partition before the reset
    record OffsetsReset(Map<TopicIdPartition, SharePosition> previous) implements ShareResult {}

    /// Another caller has changed the position of resending to `current`.
    record ResendConflict(ResendPosition current) implements ShareResult {}

    /// A member's state. Its epoch rises whenever its assignment changes.
    ///
    /// @param epoch -1 after leaving
    /// @param assignment the subscribed topics that exist, sorted by name; always complete
    /// @param focus unless empty, the only partitions that a Kafka consumer should fetch
    record Membership(
            int epoch,
            int heartbeatIntervalMs,
            List<AssignedTopic> assignment,
            List<TopicIdPartition> focus)
            implements ShareResult {

        /// Creates the state of a member that fetches all partitions of its topics.
        public Membership(int epoch, int heartbeatIntervalMs, List<AssignedTopic> assignment) {
            this(epoch, heartbeatIntervalMs, assignment, List.of());
        }
    }

    /// A topic of which a member may read all partitions.
    record AssignedTopic(String name, UUID id, int partitionCount) {}

    /// The result of a poll.
    ///
    /// @param refused the ascending indexes of the acknowledgements that changed nothing
    /// @param acquired at most one entry per partition
    record Polled(List<Integer> refused, List<Acquisition> acquired, int lockDurationMs)
            implements ShareResult {}

    /// The records that a poll has locked in one partition.
    ///
    /// @param leaderEpoch the partition's leader epoch in which the offsets are known to be valid
    /// @param sizeBytes the estimated stored size of the records
    /// @param ranges ascending and not empty
    /// @param pollSequence see [Acknowledgement#pollSequence]
    record Acquisition(
            TopicIdPartition partition,
            int leaderEpoch,
            int sizeBytes,
            List<AcquiredRange> ranges,
            long pollSequence) {}

    /// The end of a wait.
    ///
    /// @param hasRecords false if it timed out, a later request of the session replaced it, or the
    ///   client should ask another leader
    record Awaited(boolean hasRecords) implements ShareResult {}

    /// The state of the group.
    ///
    /// @param isolationByTopic the level at which the group reads each of its topics, by name
    record Described(ShareGroupSnapshot group, Map<String, IsolationLevel> isolationByTopic)
            implements ShareResult {}

    /// The state of one record.
    ///
    /// @param memberId the holder of an acquired record; otherwise empty
    /// @param remainingMs the rest of its lock or retry delay; otherwise 0
    /// @param blockingOffset for a blocked record, the oldest unfinished one with its key
    record Inspected(
            RecordState state,
            int deliveryCount,
            String memberId,
            long remainingMs,
            OptionalLong blockingOffset)
            implements ShareResult {}

    /// The stages of a record in a share group.
    enum RecordState {
        /// The group has no position in the partition.
        NOT_STARTED,
        /// The group has not read this far.
        NOT_ADMITTED,
        /// A poll can acquire it.
        AVAILABLE,
        /// An earlier record with its key is unfinished.
        BLOCKED,
        /// A session holds its lock.
        ACQUIRED,
        /// Its retry delay is running.
        DELAYED,
        /// It waits to be copied to the dead-letter topic.
        ARCHIVING,
        /// It was accepted, archived, skipped or removed. The group does not store which.
        FINISHED
    }
}
