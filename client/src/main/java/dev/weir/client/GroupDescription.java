// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;
import java.util.OptionalLong;

/// A consumer group's state, members, committed offsets and lag, as returned by
/// [Admin#describeGroup].
///
/// @param coordinator the node id of the group coordinator
/// @param assignor the assignment strategy in use
/// @param partitions the partitions that a member subscribes to or that have a committed offset,
///   sorted by topic and partition
/// @param isClassic whether the group uses Kafka's classic protocol, in which the members rather
///   than the coordinator compute the assignment
/// @param protocolType for a classic group, the protocol type that the members report, such as
///   `consumer`
/// @param protocol for a classic group, the protocol that the members selected, such as `range`
public record GroupDescription(
        String groupId,
        GroupState state,
        int coordinator,
        Assignor assignor,
        List<Member> members,
        List<Partition> partitions,
        boolean isClassic,
        String protocolType,
        String protocol) {

    /// A member of the group.
    ///
    /// @param id the member id, assigned by the coordinator
    /// @param groupInstanceId the id of a static member, or an empty string for a dynamic member
    /// @param clientId the label that the application has set; may be empty
    /// @param epoch the member epoch of its latest assignment
    /// @param isConnected whether its stream to the coordinator is open; a disconnected member
    ///   keeps its partitions until it reconnects or is removed
    /// @param isStandby whether it is idle because all partitions are assigned to other members
    /// @param topics the topics that it subscribes to by name
    /// @param topicPattern its pattern subscription in RE2 syntax, or an empty string if it has
    ///   none
    /// @param host the host that it connects from, or an empty string if it is unknown
    public record Member(
            String id,
            String groupInstanceId,
            String clientId,
            long epoch,
            boolean isConnected,
            boolean isStandby,
            List<String> topics,
            String topicPattern,
            String host) {}

    /// The group's progress in one partition.
    ///
    /// @param owner the id of the member that reads the partition, or an empty string if it is
    ///   unassigned
    /// @param committedOffset the offset of the next record to read, or empty if none is committed
    /// @param metadata the application-defined string that was committed with the offset
    /// @param highWatermark the end of the committed records, exclusive, or empty if the leader did
    ///   not respond
    /// @param lag the high watermark minus the committed offset, or empty if either is unknown
    public record Partition(
            TopicPartition partition,
            String owner,
            OptionalLong committedOffset,
            String metadata,
            OptionalLong highWatermark,
            OptionalLong lag) {}
}
