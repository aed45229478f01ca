// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;

/// An input to the state machine of a share group. Each event gets one response: the [ShareResult]
/// that it names, otherwise [ShareResult.Done], or an error of the group coordinator. Collections
/// must not change after they are passed in.
public sealed interface ShareEvent {

    /// Joins, stays in or leaves the group. Gets a [ShareResult.Membership].
    ///
    /// @param memberId chosen by the sender
    /// @param epoch 0 to join, -1 to leave, otherwise the last one received
    /// @param rack empty if unknown or unchanged
    /// @param topics the subscribed names; absent if unchanged, and required to join
    record Heartbeat(
            String memberId,
            int epoch,
            String clientId,
            String host,
            String rack,
            Optional<SortedSet<String>> topics)
            implements ShareEvent {}

    /// Acknowledges records and acquires others in one commit. It never waits for records. Gets a
    /// [ShareResult.Polled].
    ///
    /// @param memberId the session's member, which may have left the group
    /// @param sequence from 1; higher for every attempt of the session, including retries
    /// @param receivedSequence the last poll whose result the session has used, or 0. Records that
    ///   later polls acquired were never delivered
    /// @param abandoned the partitions whose records are returned after the acknowledgements
    /// @param predecessor the worker's previous session, which ends. The acknowledgements renew the
    ///   records that the worker has from it, and the others are returned
    /// @param end present if the session ends
    record Poll(
            ShareSessionId session,
            String memberId,
            long sequence,
            long receivedSequence,
            List<Acknowledgement> acknowledgements,
            SortedSet<TopicIdPartition> abandoned,
            ShareDemand demand,
            Optional<ShareSessionId> predecessor,
            Optional<SessionEnd> end)
            implements ShareEvent {

        /// Returns whether the session ends with this poll.
        public boolean isLast() {
            return end.isPresent();
        }
    }

    /// Waits until a poll is likely to acquire records. It locks nothing, so the sender may ignore
    /// the response. Gets a [ShareResult.Awaited].
    ///
    /// @param maxWaitMs from 0 to [ShareLimits#MAX_WAIT_MS]
    record Await(ShareSessionId session, ShareDemand demand, int maxWaitMs) implements ShareEvent {}

    /// Completes a scan. It is ignored unless `task` equals the partition's outstanding one.
    record Scanned(ShareTask.Scan task, ScanOutcome outcome) implements ShareEvent {}

    /// Completes a copy. It is ignored unless `task` equals the partition's outstanding one.
    ///
    /// @param copied the offsets whose dead letters are committed
    /// @param failure why the others were not copied; empty if the next task may follow at once
    record DeadLettersCopied(ShareTask.CopyDeadLetters task, List<Long> copied, String failure)
            implements ShareEvent {}

    /// Stores the offset in a partition of the dead-letter topic at which resending continues.
    ///
    /// @param expected if present and not the stored position, nothing is stored, and the event
    ///   gets a [ShareResult.ResendConflict]
    record SaveResendOffset(
            TopicIdPartition partition, ResendPosition position, Optional<ResendPosition> expected)
            implements ShareEvent {}

    /// Restarts partitions at the given offsets, and discards their unfinished records. The group
    /// must have no members, and is created if necessary. Gets a [ShareResult.OffsetsReset].
    ///
    /// @param expected the positions that must be unchanged, for partitions of `offsets`
    record ResetOffsets(
            SortedMap<TopicIdPartition, Long> offsets,
            Map<TopicIdPartition, SharePosition> expected)
            implements ShareEvent {

        /// Creates an event without a precondition.
        public ResetOffsets(SortedMap<TopicIdPartition, Long> offsets) {
            this(offsets, Map.of());
        }
    }

    /// Deletes all state of these topics. The group must have no members.
    record DeleteOffsets(SortedSet<UUID> topics) implements ShareEvent {}

    /// Treats an unfinished record as rejected, whatever its state. Gets a [ShareResult.Inspected]
    /// with the state before the change.
    record GiveUp(TopicIdPartition partition, long offset) implements ShareEvent {}

    /// Gets a [ShareResult.Described].
    record Describe() implements ShareEvent {}

    /// Gets a [ShareResult.Inspected].
    record Inspect(TopicIdPartition partition, long offset) implements ShareEvent {}
}
