// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.DescribeGroupResponse;
import dev.weir.api.v1.GroupKind;
import dev.weir.api.v1.GroupMember;
import dev.weir.api.v1.GroupPartition;

import java.util.List;
import java.util.OptionalLong;

/// Converts the gRPC responses for listing and describing consumer groups to [GroupListing] and
/// [GroupDescription].
final class GroupProtoConverter {

    private GroupProtoConverter() {}

    static GroupListing listing(dev.weir.api.v1.GroupListing group) {
        return new Results.GroupListingImpl(
                group.getGroup(),
                state(group.getState()),
                group.getMembers(),
                isClassic(group.getKind()));
    }

    static GroupDescription group(DescribeGroupResponse group) {
        return new Results.GroupDescriptionImpl(
                group.getGroup(),
                state(group.getState()),
                group.getCoordinator(),
                assignor(group.getAssignor()),
                group.getMembersList().stream().map(GroupProtoConverter::member).toList(),
                group.getPartitionsList().stream().map(GroupProtoConverter::partition).toList(),
                isClassic(group.getKind()),
                group.getProtocolType(),
                group.getProtocol());
    }

    private static boolean isClassic(GroupKind kind) {
        return kind == GroupKind.GROUP_KIND_CLASSIC;
    }

    private static GroupState state(dev.weir.api.v1.GroupState state) {
        return switch (state) {
            case GROUP_STATE_EMPTY -> GroupState.EMPTY;
            case GROUP_STATE_RECONCILING -> GroupState.RECONCILING;
            case GROUP_STATE_STABLE -> GroupState.STABLE;
            case GROUP_STATE_UNSPECIFIED, UNRECOGNIZED -> GroupState.UNKNOWN;
        };
    }

    private static Assignor assignor(dev.weir.api.v1.Assignor assignor) {
        return switch (assignor) {
            case ASSIGNOR_UNIFORM -> Assignor.UNIFORM;
            case ASSIGNOR_RANGE -> Assignor.RANGE;
            case ASSIGNOR_RACK -> Assignor.RACK;
            case ASSIGNOR_STICKY, ASSIGNOR_UNSPECIFIED, UNRECOGNIZED -> Assignor.STICKY;
        };
    }

    private static GroupDescription.Member member(GroupMember member) {
        var subscription = member.getSubscription();
        return new Results.MemberImpl(
                member.getMemberId(),
                member.getInstanceId(),
                member.getClientId(),
                member.getMemberEpoch(),
                member.getConnected(),
                member.getStandby(),
                List.copyOf(subscription.getTopicsList()),
                subscription.getTopicPattern(),
                member.getHost());
    }

    private static GroupDescription.Partition partition(GroupPartition partition) {
        return new Results.GroupPartitionImpl(
                new TopicPartition(partition.getTopic(), partition.getPartition()),
                partition.getOwner(),
                partition.hasCommittedOffset()
                        ? OptionalLong.of(partition.getCommittedOffset())
                        : OptionalLong.empty(),
                partition.getMetadata(),
                partition.hasHighWatermark()
                        ? OptionalLong.of(partition.getHighWatermark())
                        : OptionalLong.empty(),
                partition.hasLag() ? OptionalLong.of(partition.getLag()) : OptionalLong.empty());
    }
}
