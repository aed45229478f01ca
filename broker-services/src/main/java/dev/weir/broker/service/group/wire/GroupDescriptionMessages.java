// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.wire;

import dev.weir.api.v1.DescribeGroupResponse;
import dev.weir.api.v1.GroupKind;
import dev.weir.api.v1.GroupListing;
import dev.weir.api.v1.GroupMember;
import dev.weir.api.v1.GroupPartition;
import dev.weir.api.v1.GroupState;
import dev.weir.api.v1.Subscription;
import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.broker.service.group.core.GroupSummary;
import dev.weir.broker.service.group.model.GroupDetails;
import dev.weir.broker.service.group.model.GroupDetails.Member;
import dev.weir.broker.service.group.model.GroupDetails.PartitionProgress;
import dev.weir.broker.service.group.model.GroupProtocolInfo;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;

/// Converts consumer group listings and descriptions to and from their protobuf messages.
public final class GroupDescriptionMessages {

    private GroupDescriptionMessages() {}

    public static GroupListing listing(GroupSummary group) {
        return GroupListing.newBuilder()
                .setGroup(group.group())
                .setState(state(group.state()))
                .setMembers(group.members())
                .setKind(kind(group.isClassic()))
                .build();
    }

    public static GroupSummary fromMessage(GroupListing listing) {
        return new GroupSummary(
                listing.getGroup(),
                state(listing.getState()),
                listing.getMembers(),
                listing.getKind() == GroupKind.GROUP_KIND_CLASSIC);
    }

    private static GroupKind kind(boolean isClassic) {
        return isClassic ? GroupKind.GROUP_KIND_CLASSIC : GroupKind.GROUP_KIND_CONSUMER;
    }

    public static GroupState state(GroupSummary.State state) {
        return switch (state) {
            case EMPTY -> GroupState.GROUP_STATE_EMPTY;
            case RECONCILING -> GroupState.GROUP_STATE_RECONCILING;
            case STABLE -> GroupState.GROUP_STATE_STABLE;
        };
    }

    private static GroupSummary.State state(GroupState state) {
        return switch (state) {
            case GROUP_STATE_EMPTY -> GroupSummary.State.EMPTY;
            case GROUP_STATE_RECONCILING -> GroupSummary.State.RECONCILING;
            case GROUP_STATE_STABLE, GROUP_STATE_UNSPECIFIED, UNRECOGNIZED ->
                    GroupSummary.State.STABLE;
        };
    }

    public static DescribeGroupResponse toResponse(GroupDetails group) {
        var response = DescribeGroupResponse.newBuilder();
        group.filter().ifPresent(response::setFilter);
        return response.setGroup(group.group())
                .setState(state(group.state()))
                .setCoordinator(group.coordinator())
                .setAssignorValue(group.assignor().number())
                .addAllMembers(
                        group.members().stream().map(GroupDescriptionMessages::member).toList())
                .addAllPartitions(
                        group.partitions().stream()
                                .map(GroupDescriptionMessages::partition)
                                .toList())
                .setKind(kind(group.protocolInfo().isClassic()))
                .setProtocolType(group.protocolInfo().protocolType())
                .setProtocol(group.protocolInfo().protocol())
                .build();
    }

    public static GroupDetails fromMessage(DescribeGroupResponse group) {
        return new GroupDetails(
                group.getGroup(),
                state(group.getState()),
                group.getCoordinator(),
                AssignmentStrategy.of(group.getAssignorValue()),
                group.getMembersList().stream().map(GroupDescriptionMessages::fromMessage).toList(),
                group.getPartitionsList().stream()
                        .map(GroupDescriptionMessages::fromMessage)
                        .toList(),
                new GroupProtocolInfo(
                        group.getKind() == GroupKind.GROUP_KIND_CLASSIC,
                        group.getProtocolType(),
                        group.getProtocol()),
                group.hasFilter() ? Optional.of(group.getFilter()) : Optional.empty());
    }

    private static GroupMember member(Member member) {
        return GroupMember.newBuilder()
                .setMemberId(member.memberId())
                .setInstanceId(member.instanceId())
                .setClientId(member.clientId())
                .setMemberEpoch(member.epoch())
                .setConnected(member.isConnected())
                .setStandby(member.isStandby())
                .setSubscription(subscription(member.subscription()))
                .setHost(member.host())
                .build();
    }

    private static Member fromMessage(GroupMember member) {
        return new Member(
                member.getMemberId(),
                member.getInstanceId(),
                member.getClientId(),
                member.getMemberEpoch(),
                member.getConnected(),
                member.getStandby(),
                fromMessage(member.getSubscription()),
                member.getHost());
    }

    static Subscription subscription(GroupSubscription subscription) {
        return Subscription.newBuilder()
                .addAllTopics(subscription.topics())
                .setTopicPattern(subscription.pattern())
                .setAssignorValue(subscription.assignor().number())
                .setRack(subscription.rack())
                .build();
    }

    static GroupSubscription fromMessage(Subscription subscription) {
        return new GroupSubscription(
                new TreeSet<>(subscription.getTopicsList()),
                subscription.getTopicPattern(),
                AssignmentStrategy.of(subscription.getAssignorValue()),
                subscription.getRack());
    }

    private static GroupPartition partition(PartitionProgress progress) {
        var partition =
                GroupPartition.newBuilder()
                        .setTopic(progress.topic())
                        .setPartition(progress.partition())
                        .setOwner(progress.owner())
                        .setMetadata(progress.metadata());
        progress.committedOffset().ifPresent(partition::setCommittedOffset);
        progress.highWatermark().ifPresent(partition::setHighWatermark);
        progress.lag().ifPresent(partition::setLag);
        return partition.build();
    }

    private static PartitionProgress fromMessage(GroupPartition partition) {
        return new PartitionProgress(
                partition.getTopic(),
                partition.getPartition(),
                partition.getOwner(),
                optional(partition.hasCommittedOffset(), partition.getCommittedOffset()),
                partition.getMetadata(),
                optional(partition.hasHighWatermark(), partition.getHighWatermark()),
                optional(partition.hasLag(), partition.getLag()));
    }

    private static OptionalLong optional(boolean isPresent, long value) {
        return isPresent ? OptionalLong.of(value) : OptionalLong.empty();
    }
}
