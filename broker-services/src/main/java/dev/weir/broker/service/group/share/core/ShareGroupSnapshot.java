// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.SortedMap;

/// An immutable view of a share group. Its size does not depend on the number of records.
///
/// @param epoch the highest epoch that a member has received
/// @param members sorted by id
/// @param partitions those of all topics that the group has subscribed to or has offsets for,
///   sorted by topic name and number
/// @param resendOffsets where resending continues in the partitions of the dead-letter topic
public record ShareGroupSnapshot(
        String name,
        int epoch,
        List<Member> members,
        List<PartitionState> partitions,
        SortedMap<TopicIdPartition, ResendPosition> resendOffsets) {

    /// A member, with the number of records that its sessions hold.
    public record Member(
            String memberId,
            int epoch,
            String clientId,
            String host,
            String rack,
            List<String> topics,
            int acquired) {}

    /// The progress in one partition.
    ///
    /// @param startOffset the oldest unfinished offset, or `nextOffset` if there is none
    /// @param nextOffset the first offset that the group has not examined; -1 without a position
    /// @param scanFailure why the last scan failed, or scanned records cannot be read; otherwise
    ///   empty
    /// @param deadLetterFailure why the last copy failed; empty if it succeeded
    /// @param lastRemovalMs when retention or truncation last removed unfinished records, in
    ///   milliseconds since the Unix epoch; 0 if never
    /// @param lastDiscardMs likewise, when a record was last given up without a dead letter
    public record PartitionState(
            String topic,
            TopicIdPartition id,
            long startOffset,
            long nextOffset,
            Counts counts,
            Totals totals,
            Limit limit,
            String scanFailure,
            String deadLetterFailure,
            long lastRemovalMs,
            long lastDiscardMs,
            Failing failing) {}

    /// The unfinished records that keep failing, and that no delivery limit will give up.
    ///
    /// @param firstOffset the offset of the oldest one; -1 if there is none
    public record Failing(int count, long firstOffset) {

        /// No record is failing.
        public static final Failing NONE = new Failing(0, -1);
    }

    /// The number of unfinished records in each [ShareResult.RecordState].
    public record Counts(int available, int blocked, int acquired, int delayed, int archiving) {

        /// Returns the sum of all states.
        public int unfinished() {
            return available + blocked + acquired + delayed + archiving;
        }
    }

    /// Numbers of records since the last reset. A failover may lose the increments of one commit.
    ///
    /// @param deadLettered archived with a dead letter
    /// @param discarded archived while the group had no dead-letter topic
    /// @param removed deleted from the log before they were finished
    public record Totals(
            long accepted, long redelivered, long deadLettered, long discarded, long removed) {}

    /// The limit that pauses a partition.
    public enum Limit {
        /// No limit is reached.
        NONE,
        /// `share.partition.max.record.locks` records are acquired.
        LOCKS,
        /// `share.partition.max.pending.records` records are delayed, blocked or archiving.
        PENDING_RECORDS,
        /// The partition has used up its share of the coordinator's memory.
        MEMORY,
        /// Order per key was turned on, and the keys of the unfinished records are being read.
        ORDERING_CHANGE,
        /// The coordinator's disk is full, and has recently delayed a write of the group.
        DISK
    }
}
