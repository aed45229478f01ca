// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;
import java.util.OptionalLong;

/// A consumer group's state, members, committed offsets and lag, as returned by
/// [Admin#describeGroup].
public sealed interface GroupDescription permits Results.GroupDescriptionImpl {

    /// Returns the name of the group.
    String groupId();

    /// Returns the state of the group.
    GroupState state();

    /// Returns the node id of the group coordinator.
    int coordinator();

    /// Returns the assignment strategy in use.
    Assignor assignor();

    /// Returns the members, including those without partitions.
    List<Member> members();

    /// Returns the partitions that a member subscribes to or that have a committed offset, sorted
    /// by topic and partition.
    List<Partition> partitions();

    /// Returns whether the group uses Kafka's classic protocol, in which the members rather than
    /// the coordinator compute the assignment.
    boolean isClassic();

    /// Returns, for a classic group, the protocol type that the members report, such as `consumer`.
    String protocolType();

    /// Returns, for a classic group, the protocol that the members selected, such as `range`.
    String protocol();

    /// A member of the group.
    sealed interface Member permits Results.MemberImpl {

        /// Returns the member id, assigned by the coordinator.
        String id();

        /// Returns the id of a static member, or an empty string for a dynamic member.
        String groupInstanceId();

        /// Returns the label that the application has set; may be empty.
        String clientId();

        /// Returns the member epoch of its latest assignment.
        long epoch();

        /// Returns whether its stream to the coordinator is open; a disconnected member keeps its
        /// partitions until it reconnects or is removed.
        boolean isConnected();

        /// Returns whether it is idle because all partitions are assigned to other members.
        boolean isStandby();

        /// Returns the topics that it subscribes to by name.
        List<String> topics();

        /// Returns its pattern subscription in RE2 syntax, or an empty string if it has none.
        String topicPattern();

        /// Returns the host that it connects from, or an empty string if it is unknown.
        String host();
    }

    /// The group's progress in one partition.
    sealed interface Partition permits Results.GroupPartitionImpl {

        /// Returns the topic and partition.
        TopicPartition partition();

        /// Returns the id of the member that reads the partition, or an empty string if it is
        /// unassigned.
        String owner();

        /// Returns the offset of the next record to read, or empty if none is committed.
        OptionalLong committedOffset();

        /// Returns the application-defined string that was committed with the offset.
        String metadata();

        /// Returns the end of the committed records, exclusive, or empty if the leader did not
        /// respond.
        OptionalLong highWatermark();

        /// Returns the high watermark minus the committed offset, or empty if either is unknown.
        OptionalLong lag();
    }
}
