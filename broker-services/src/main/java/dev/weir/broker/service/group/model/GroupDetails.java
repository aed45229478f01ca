// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.model;

import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.fetch.LogBounds;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// The full description of a consumer group: its state, members, and progress in each partition.
///
/// @param coordinator the node id of the group's coordinator
/// @param partitions the partitions that are subscribed to or have a committed offset, sorted by
///   topic and partition number
/// @param filter present if the group has a filter; an empty string if the caller may not read it
public record GroupDetails(
        String group,
        GroupSummary.State state,
        int coordinator,
        AssignmentStrategy assignor,
        List<Member> members,
        List<PartitionProgress> partitions,
        GroupProtocolInfo protocolInfo,
        Optional<String> filter) {

    /// A member of the group.
    ///
    /// @param isConnected whether its stream is open; if not, the group is waiting for it to
    ///   reconnect
    /// @param isStandby whether it owns no partitions because other members own them all
    /// @param host the client's host; empty if unknown
    public record Member(
            String memberId,
            String instanceId,
            String clientId,
            long epoch,
            boolean isConnected,
            boolean isStandby,
            GroupSubscription subscription,
            String host) {}

    /// The group's progress in one partition.
    ///
    /// @param owner the id of the member that owns the partition; empty if there is none
    /// @param committedOffset empty if no offset was committed
    /// @param metadata the application's metadata for the committed offset
    /// @param highWatermark empty if the partition's leader did not report it
    /// @param lag see [LogBounds#lag]; empty without a committed offset or a high watermark
    public record PartitionProgress(
            String topic,
            int partition,
            String owner,
            OptionalLong committedOffset,
            String metadata,
            OptionalLong highWatermark,
            OptionalLong lag) {

        /// Returns the partition's id, or empty if its topic was deleted.
        public Optional<TopicIdPartition> id(ClusterImage image) {
            return image.topics()
                    .topic(topic)
                    .map(found -> new TopicIdPartition(found.topicId(), partition));
        }

        /// Returns a copy with the high watermark and the lag, unless `bounds` is null.
        public PartitionProgress withBounds(@Nullable LogBounds bounds) {
            if (bounds == null) {
                return this;
            }
            return new PartitionProgress(
                    topic,
                    partition,
                    owner,
                    committedOffset,
                    metadata,
                    OptionalLong.of(bounds.highWatermark()),
                    committedOffset.isPresent()
                            ? OptionalLong.of(bounds.lag(committedOffset.getAsLong()))
                            : OptionalLong.empty());
        }
    }

    /// Creates a description from the coordinator's state, without log bounds.
    ///
    /// @param nodeId the coordinator's node id
    /// @param image resolves topic ids to names
    public static GroupDetails of(
            GroupSnapshot group, int nodeId, ClusterImage image, Optional<String> filter) {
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
                GroupProtocolInfo.of(group),
                filter);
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
                OptionalLong.empty(),
                OptionalLong.empty());
    }

    /// Returns a copy with the partitions' high watermarks and lags filled in.
    ///
    /// @param image resolves topic names to ids
    /// @param bounds the bounds that the leaders reported; partitions may be missing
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
                protocolInfo,
                filter);
    }
}
