// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Totals;
import dev.weir.common.TopicIdPartition;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// A change to the state of a share group, as stored in `__consumer_offsets`. The last record for
/// each key wins, so the log can be compacted. Immutable.
public sealed interface ShareRecord {

    /// The number of consecutive offsets that one [Page] covers.
    int PAGE_OFFSETS = 128;

    /// Returns the compaction key within the group.
    Key key();

    /// Identifies one entry of a group's state.
    sealed interface Key {
        /// The key of [GroupEpoch].
        record OfGroup() implements Key {}

        /// The key of a [Member].
        record OfMember(String memberId) implements Key {}

        /// The key of a [Topic].
        record OfTopic(String name) implements Key {}

        /// The key of a [ResendOffset].
        record OfResendOffset(TopicIdPartition partition) implements Key {}

        /// The key of a [Header].
        record OfHeader(TopicIdPartition partition) implements Key {}

        /// The key of a [Page].
        record OfPage(TopicIdPartition partition, int slot) implements Key {}
    }

    /// The tombstone of an entry.
    record Removed(Key key) implements ShareRecord {}

    /// The highest epoch that a member has received. Every group has this record.
    record GroupEpoch(int epoch) implements ShareRecord {
        @Override
        public Key key() {
            return new Key.OfGroup();
        }
    }

    /// A member, with the sorted names of the topics that it subscribes to.
    record Member(
            String memberId,
            int epoch,
            String clientId,
            String host,
            String rack,
            List<String> topics)
            implements ShareRecord {
        @Override
        public Key key() {
            return new Key.OfMember(memberId);
        }
    }

    /// A topic as it was when the group first subscribed to it.
    ///
    /// @param initialId empty if the topic did not exist
    /// @param isStarted whether a session has asked for its records
    /// @param hasKafkaDefaults whether the first such session used Kafka's protocol
    record Topic(
            String name,
            Optional<UUID> initialId,
            int initialPartitions,
            boolean isStarted,
            boolean hasKafkaDefaults)
            implements ShareRecord {
        @Override
        public Key key() {
            return new Key.OfTopic(name);
        }

        /// Returns whether the partition existed at the first subscription.
        boolean includes(TopicIdPartition id) {
            return initialId.equals(Optional.of(id.topicId()))
                    && id.partition() < initialPartitions;
        }
    }

    /// The offset in a partition of the dead-letter topic at which resending continues.
    record ResendOffset(TopicIdPartition partition, ResendPosition position)
            implements ShareRecord {
        @Override
        public Key key() {
            return new Key.OfResendOffset(partition);
        }
    }

    /// The group's position in a partition. A record below `nextOffset` is finished unless a [Page]
    /// with the same `stateEpoch` lists it.
    ///
    /// @param stateEpoch rises with each reset
    /// @param leaderEpoch the last leader epoch in which `nextOffset` was validated, or -1
    /// @param log the log that the offsets refer to
    /// @param lossFoundInEpoch the last leader epoch in which the group found an [UnrecordedLoss],
    ///   or 0
    /// @param isOrdered whether all unfinished records are delivered in order per key
    record Header(
            TopicIdPartition partition,
            int stateEpoch,
            long nextOffset,
            int leaderEpoch,
            LogVersion log,
            int lossFoundInEpoch,
            boolean isOrdered,
            Totals totals,
            long lastRemovalMs,
            long lastDiscardMs)
            implements ShareRecord {

        /// @param chosenInEpoch the leader epoch in which `offset` was chosen, or -1
        static Header startingAt(
                TopicIdPartition partition, int stateEpoch, long offset, int chosenInEpoch) {
            return new Header(
                    partition,
                    stateEpoch,
                    offset,
                    -1,
                    LogVersion.inEpoch(chosenInEpoch),
                    0,
                    false,
                    new Totals(0, 0, 0, 0, 0),
                    0,
                    0);
        }

        @Override
        public Key key() {
            return new Key.OfHeader(partition);
        }
    }

    /// The unfinished records whose offsets have the same quotient by [#PAGE_OFFSETS].
    ///
    /// @param slot a small number that no other current page of the partition has
    /// @param ranges ascending and not empty
    record Page(TopicIdPartition partition, int slot, int stateEpoch, List<Range> ranges)
            implements ShareRecord {
        @Override
        public Key key() {
            return new Key.OfPage(partition, slot);
        }

        /// Returns the offset of the first unfinished record.
        public long firstOffset() {
            return ranges.getFirst().run().firstOffset();
        }
    }

    /// Consecutive records that are in the same state.
    ///
    /// @param returns the deliveries that have ended without using an attempt; at most 127
    record Range(ScanOutcome.Run run, int deliveryCount, int returns, Status status) {}

    /// The stored state of an unfinished record.
    sealed interface Status {
        /// It can be acquired, unless an earlier record with its key is unfinished.
        record Waiting() implements Status {}

        /// It was locked by the session's poll with this sequence number. This identifies the
        /// delivery, and does not change when the worker resumes it in another session.
        record Acquired(ShareSessionId session, String memberId, long sequence) implements Status {}

        /// Its retry delay ends at `endWallMs`, in milliseconds since the Unix epoch.
        record Delayed(long endWallMs, int lengthMs) implements Status {}

        /// It waits to be copied to the dead-letter topic.
        record Archiving(String reason) implements Status {}
    }
}
