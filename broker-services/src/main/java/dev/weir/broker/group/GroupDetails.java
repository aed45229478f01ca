// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.group.core.AssignmentStrategy;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.group.core.GroupSubscription;
import dev.weir.broker.group.core.GroupSummary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.LogBounds;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// All that is known of a group.
///
/// @param coordinator the node that coordinates it
/// @param partitions that are subscribed to or have a committed offset, by topic and number
public record GroupDetails(
        String group,
        GroupSummary.State state,
        int coordinator,
        AssignmentStrategy assignor,
        List<Member> members,
        List<PartitionProgress> partitions,
        GroupProtocolInfo protocolInfo) {

    /// One member.
    ///
    /// @param isConnected whether its stream is open; else it is waited for
    /// @param isStandby whether it owns nothing because others own it all
    /// @param host where it calls from; empty if that is not known
    public record Member(
            String memberId,
            String instanceId,
            String clientId,
            long epoch,
            boolean isConnected,
            boolean isStandby,
            GroupSubscription subscription,
            String host) {}

    /// How far the group got in a partition.
    ///
    /// @param owner member id; empty if there is none
    /// @param committedOffset empty if nothing was ever committed
    /// @param metadata the committer's own words
    /// @param bounds what there is to read; empty while no leader tells
    public record PartitionProgress(
            String topic,
            int partition,
            String owner,
            OptionalLong committedOffset,
            String metadata,
            Optional<LogBounds> bounds) {

        /// Which partition it is; empty if its topic is gone.
        Optional<TopicIdPartition> id(ClusterImage image) {
            return image.topics()
                    .topic(topic)
                    .map(found -> new TopicIdPartition(found.topicId(), partition));
        }

        private PartitionProgress withBounds(@Nullable LogBounds knownBounds) {
            return new PartitionProgress(
                    topic,
                    partition,
                    owner,
                    committedOffset,
                    metadata,
                    Optional.ofNullable(knownBounds));
        }
    }

    /// What a coordinator knows: all but what the partitions' leaders do.
    ///
    /// @param nodeId the coordinator
    /// @param image names the topics
    public static GroupDetails of(GroupSnapshot group, int nodeId, ClusterImage image) {
        var owners = group.owners();
        var partitions = new ArrayList<PartitionProgress>();
        for (var partition : group.partitions()) {
            image.topics()
                    .topic(partition.topicId())
                    .ifPresent(
                            topic ->
                                    partitions.add(
                                            progress(
                                                    topic.name(),
                                                    partition.partition(),
                                                    owners.getOrDefault(partition, ""),
                                                    group.offsets().get(partition))));
        }
        partitions.sort(
                Comparator.comparing(PartitionProgress::topic)
                        .thenComparingInt(PartitionProgress::partition));
        return new GroupDetails(
                group.name(),
                GroupSummary.State.of(group),
                nodeId,
                group.assignor(),
                group.members().stream().map(GroupDetails::member).toList(),
                partitions,
                GroupProtocolInfo.of(group));
    }

    private static Member member(GroupSnapshot.Member member) {
        var state = member.state();
        return new Member(
                state.memberId(),
                state.instanceId(),
                state.clientId(),
                state.epoch(),
                member.isConnected(),
                state.ownership().isEmpty(),
                state.subscription(),
                state.client().host());
    }

    private static PartitionProgress progress(
            String topic, int partition, String owner, @Nullable CommittedOffset committed) {
        return new PartitionProgress(
                topic,
                partition,
                owner,
                committed == null ? OptionalLong.empty() : OptionalLong.of(committed.offset()),
                committed == null ? "" : committed.metadata(),
                Optional.empty());
    }

    /// The same with where the partitions end.
    ///
    /// @param image finds the partitions by their topics' names
    /// @param bounds as far as their leaders told
    public GroupDetails withBounds(ClusterImage image, Map<TopicIdPartition, LogBounds> bounds) {
        return new GroupDetails(
                group,
                state,
                coordinator,
                assignor,
                members,
                partitions.stream()
                        .map(each -> each.withBounds(each.id(image).map(bounds::get).orElse(null)))
                        .toList(),
                protocolInfo);
    }
}
