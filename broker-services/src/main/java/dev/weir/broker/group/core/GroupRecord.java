// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicMember;
import dev.weir.broker.group.classic.core.Generation;
import dev.weir.common.TopicIdPartition;

/// One fact that a coordinator writes down. The last one of each [#key] holds, so the log of them
/// can be compacted; what comes from applying them in order is all that a new coordinator knows.
public sealed interface GroupRecord {

    /// Which group.
    String group();

    /// What the fact is about. Equal keys: the later record replaces the earlier.
    Key key();

    /// Identity of facts.
    sealed interface Key {

        /// A member of a group.
        record OfMember(String group, String memberId) implements Key {}

        /// A group's offset in a partition.
        record OfOffset(String group, TopicIdPartition partition) implements Key {}

        /// A group's first sight of what it wants.
        record OfSelector(String group, TopicSelector selector) implements Key {}

        /// A member of a classic group.
        record OfClassicMember(String group, String memberId) implements Key {}

        /// A classic group's present generation.
        record OfGeneration(String group) implements Key {}

        /// Since when a group has no members.
        record OfEmptiness(String group) implements Key {}
    }

    /// A member, whole, as it is from now on.
    record MemberSaved(String group, MemberState member) implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfMember(group, member.memberId());
        }
    }

    /// A member is none any more.
    record MemberRemoved(String group, String memberId) implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfMember(group, memberId);
        }
    }

    /// A member of a classic group, whole, as it is from now on.
    record ClassicMemberSaved(String group, ClassicMember member) implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfClassicMember(group, member.memberId());
        }
    }

    /// A member of a classic group is none any more.
    record ClassicMemberRemoved(String group, String memberId) implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfClassicMember(group, memberId);
        }
    }

    /// A classic group's members have come together, and their parts stand before this.
    record GenerationSaved(String group, Generation generation) implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfGeneration(group);
        }
    }

    /// It is forgotten that the group was a classic one.
    record GenerationRemoved(String group) implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfGeneration(group);
        }
    }

    /// A group got so far.
    record OffsetSaved(String group, TopicIdPartition partition, CommittedOffset offset)
            implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfOffset(group, partition);
        }
    }

    /// A group's offset in a partition is forgotten.
    record OffsetRemoved(String group, TopicIdPartition partition) implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfOffset(group, partition);
        }
    }

    /// The group wants this for the first time.
    record InitialCountSaved(
            String group, TopicSelector selector, InitialPartitionCount initialCount)
            implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfSelector(group, selector);
        }
    }

    /// When the group first wanted this is forgotten.
    record InitialCountRemoved(String group, TopicSelector selector) implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfSelector(group, selector);
        }
    }

    /// The last member went. Means nothing while there are members.
    ///
    /// @param sinceMs wall clock, milliseconds since the Unix epoch
    record GroupEmptied(String group, long sinceMs) implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfEmptiness(group);
        }
    }

    /// The group is forgotten, after its offsets.
    record GroupRemoved(String group) implements GroupRecord {
        @Override
        public Key key() {
            return new Key.OfEmptiness(group);
        }
    }
}
