// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicMember;
import dev.weir.broker.service.group.classic.core.Generation;
import dev.weir.broker.service.group.share.core.ShareRecord;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;

import java.util.List;
import java.util.Optional;

/// A change to a group's state, as stored in `__consumer_offsets`.
///
/// The last record for each [#key] wins, so the log can be compacted. A new coordinator rebuilds
/// all of its state by applying the records in order.
public sealed interface GroupStateRecord {

    /// Returns the group id.
    String group();

    /// Returns the compaction key. A later record replaces an earlier one with an equal key.
    Key key();

    /// The compaction key of a group record.
    sealed interface Key {

        /// The key of a member that uses server-side assignment.
        record OfMember(String group, String memberId) implements Key {}

        /// The key of a group's committed and pending offset for a partition.
        record OfOffset(String group, TopicIdPartition partition) implements Key {}

        /// The key of the initial partition count of a subscribed topic or pattern. It is ordered
        /// for the same reason as its selector.
        record OfSelector(String group, TopicSelector selector)
                implements Key, Comparable<OfSelector> {
            @Override
            public int compareTo(OfSelector other) {
                int order = selector.compareTo(other.selector);
                return order == 0 ? group.compareTo(other.group) : order;
            }
        }

        /// The key of a member of a classic group.
        record OfClassicMember(String group, String memberId) implements Key {}

        /// The key of a classic group's current generation.
        record OfGeneration(String group) implements Key {}

        /// The key of the time at which a group became empty.
        record OfEmptiness(String group) implements Key {}

        /// The key of an entry of a share group.
        record OfShare(String group, ShareRecord.Key entry) implements Key {}
    }

    /// Another record, together with the owner that pays for the group after a replay. The owner is
    /// part of the record's value, so it lasts as long as any state of the group.
    record Owned(ResourceOwner owner, GroupStateRecord change) implements GroupStateRecord {

        /// Returns `change` with its owner, or alone if the owner is unknown.
        public static GroupStateRecord of(ResourceOwner owner, GroupStateRecord change) {
            return owner.kind() == ResourceOwner.Kind.UNKNOWN ? change : new Owned(owner, change);
        }

        @Override
        public String group() {
            return change.group();
        }

        @Override
        public Key key() {
            return change.key();
        }
    }

    /// A change to a share group. All following types belong to consumer groups.
    record Share(String group, ShareRecord change) implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfShare(group, change.key());
        }
    }

    /// The complete new state of a member.
    record MemberSaved(String group, MemberState member) implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfMember(group, member.memberId());
        }
    }

    /// The tombstone of a member.
    record MemberRemoved(String group, String memberId) implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfMember(group, memberId);
        }
    }

    /// The complete new state of a classic group member.
    record ClassicMemberSaved(String group, ClassicMember member) implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfClassicMember(group, member.memberId());
        }
    }

    /// The tombstone of a classic group member.
    record ClassicMemberRemoved(String group, String memberId) implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfClassicMember(group, memberId);
        }
    }

    /// A classic group's new generation. The records of its members and their assignments precede
    /// it.
    record GenerationSaved(String group, Generation generation) implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfGeneration(group);
        }
    }

    /// The tombstone of a classic group's generation.
    record GenerationRemoved(String group) implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfGeneration(group);
        }
    }

    /// A committed offset. The partition has no pending offset.
    record OffsetSaved(String group, TopicIdPartition partition, CommittedOffset offset)
            implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfOffset(group, partition);
        }
    }

    /// A partition's pending offsets, together with its committed offset if it has one. All are in
    /// one record, so that neither compaction nor a prefix of the log can change their order or
    /// bring back an offset that has been replaced.
    ///
    /// @param pending not empty; in the order in which they were sent
    record PendingOffsetSaved(
            String group,
            TopicIdPartition partition,
            Optional<CommittedOffset> committed,
            List<PendingOffset> pending)
            implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfOffset(group, partition);
        }
    }

    /// The tombstone of a partition's committed and pending offset.
    record OffsetRemoved(String group, TopicIdPartition partition) implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfOffset(group, partition);
        }
    }

    /// Records that the group subscribed to a topic or pattern for the first time, and the
    /// partition count at that time.
    record InitialCountSaved(
            String group, TopicSelector selector, InitialPartitionCount initialCount)
            implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfSelector(group, selector);
        }
    }

    /// The tombstone of an initial partition count.
    record InitialCountRemoved(String group, TopicSelector selector) implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfSelector(group, selector);
        }
    }

    /// Records when the last member left. It has no meaning while the group has members.
    ///
    /// @param sinceMs milliseconds since the Unix epoch
    record GroupEmptied(String group, long sinceMs) implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfEmptiness(group);
        }
    }

    /// The tombstone of the group, written after the tombstones of its offsets.
    record GroupRemoved(String group) implements GroupStateRecord {
        @Override
        public Key key() {
            return new Key.OfEmptiness(group);
        }
    }
}
