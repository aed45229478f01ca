// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.DescribeGroupResponse;
import dev.weir.api.v1.GroupKind;
import dev.weir.api.v1.GroupListing;
import dev.weir.api.v1.GroupMember;
import dev.weir.api.v1.GroupPartition;
import dev.weir.api.v1.GroupState;
import dev.weir.api.v1.Subscription;
import dev.weir.broker.group.GroupDescription;
import dev.weir.broker.group.GroupDescription.Member;
import dev.weir.broker.group.GroupDescription.Progress;
import dev.weir.broker.group.Sharing;
import dev.weir.broker.group.core.Assignor;
import dev.weir.broker.group.core.GroupSubscription;
import dev.weir.broker.group.core.GroupSummary;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;

/// Groups as answers, and answers of other nodes as groups. Stateless.
public final class GroupViews {

    private GroupViews() {}

    public static GroupListing listing(GroupSummary group) {
        return GroupListing.newBuilder()
                .setGroup(group.group())
                .setState(state(group.state()))
                .setMembers(group.members())
                .setKind(kind(group.isClassic()))
                .build();
    }

    public static GroupSummary read(GroupListing listing) {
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

    public static DescribeGroupResponse described(GroupDescription group) {
        return DescribeGroupResponse.newBuilder()
                .setGroup(group.group())
                .setState(state(group.state()))
                .setCoordinator(group.coordinator())
                .setAssignorValue(group.assignor().number())
                .addAllMembers(group.members().stream().map(GroupViews::member).toList())
                .addAllPartitions(group.partitions().stream().map(GroupViews::partition).toList())
                .setKind(kind(group.sharing().isClassic()))
                .setProtocolType(group.sharing().protocolType())
                .setProtocol(group.sharing().protocol())
                .build();
    }

    /// What a coordinator on another node knows: all but what the partitions' leaders do.
    static GroupDescription read(DescribeGroupResponse group) {
        return new GroupDescription(
                group.getGroup(),
                state(group.getState()),
                group.getCoordinator(),
                Assignor.of(group.getAssignorValue()),
                group.getMembersList().stream().map(GroupViews::read).toList(),
                group.getPartitionsList().stream().map(GroupViews::read).toList(),
                new Sharing(
                        group.getKind() == GroupKind.GROUP_KIND_CLASSIC,
                        group.getProtocolType(),
                        group.getProtocol()));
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

    private static Member read(GroupMember member) {
        return new Member(
                member.getMemberId(),
                member.getInstanceId(),
                member.getClientId(),
                member.getMemberEpoch(),
                member.getConnected(),
                member.getStandby(),
                read(member.getSubscription()),
                member.getHost());
    }

    private static Subscription subscription(GroupSubscription subscription) {
        return Subscription.newBuilder()
                .addAllTopics(subscription.topics())
                .setTopicPattern(subscription.pattern())
                .setAssignorValue(subscription.assignor().number())
                .setRack(subscription.rack())
                .build();
    }

    static GroupSubscription read(Subscription subscription) {
        return new GroupSubscription(
                new TreeSet<>(subscription.getTopicsList()),
                subscription.getTopicPattern(),
                Assignor.of(subscription.getAssignorValue()),
                subscription.getRack());
    }

    private static GroupPartition partition(Progress progress) {
        var partition =
                GroupPartition.newBuilder()
                        .setTopic(progress.topic())
                        .setPartition(progress.partition())
                        .setOwner(progress.owner())
                        .setMetadata(progress.metadata());
        progress.committedOffset().ifPresent(partition::setCommittedOffset);
        progress.bounds()
                .ifPresent(
                        known -> {
                            partition.setHighWatermark(known.highWatermark());
                            progress.committedOffset()
                                    .ifPresent(offset -> partition.setLag(known.lag(offset)));
                        });
        return partition.build();
    }

    private static Progress read(GroupPartition partition) {
        return new Progress(
                partition.getTopic(),
                partition.getPartition(),
                partition.getOwner(),
                partition.hasCommittedOffset()
                        ? OptionalLong.of(partition.getCommittedOffset())
                        : OptionalLong.empty(),
                partition.getMetadata(),
                Optional.empty());
    }
}
