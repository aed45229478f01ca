// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.List;
import java.util.OptionalLong;

/// One consumer group: who is in it, and how far it got.
///
/// @param coordinator node id of the node that coordinates it
/// @param assignor by which partitions are spread now
/// @param partitions all that a member subscribes to or that have a committed offset, by topic and
///   number
/// @param isClassic whether the members share partitions out by themselves, as programs with
///   Kafka's classic group protocol do; else the cluster does
/// @param protocolType of a classic group: what kind of programs the members are, in their own
///   words
/// @param protocol of a classic group: how the members share, in their own words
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

    /// One member.
    ///
    /// @param id chosen by the coordinator
    /// @param groupInstanceId what a static member calls itself; empty: it is none
    /// @param clientId what the program calls itself; may be empty
    /// @param epoch of its newest assignment
    /// @param isConnected `false`: its stream is broken, and its partitions wait for it
    /// @param isStandby it has nothing to read, because others have it all
    /// @param topics subscribed to by name
    /// @param topicPattern subscribed to beside those, in RE2's syntax; empty: none
    /// @param host where it calls from; empty: that is not known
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

    /// One partition.
    ///
    /// @param owner id of the member that reads it; empty: nobody does
    /// @param committedOffset of the next record to read; empty: nothing was ever committed
    /// @param metadata what was committed beside the offset
    /// @param highWatermark exclusive; empty when the leader did not answer
    /// @param lag records from the committed offset to the high watermark; empty if either is
    ///   unknown
    public record Partition(
            TopicPartition partition,
            String owner,
            OptionalLong committedOffset,
            String metadata,
            OptionalLong highWatermark,
            OptionalLong lag) {}
}
