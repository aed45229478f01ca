// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import dev.weir.api.internal.v1.GrantValue;
import dev.weir.api.internal.v1.GroupKey;
import dev.weir.api.internal.v1.GroupPartitionKey;
import dev.weir.api.internal.v1.GroupValue;
import dev.weir.api.internal.v1.InitialPartitionCountValue;
import dev.weir.api.internal.v1.MemberValue;
import dev.weir.api.internal.v1.OffsetValue;
import dev.weir.broker.group.core.Assignor;
import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.broker.group.core.FirstSight;
import dev.weir.broker.group.core.Grant;
import dev.weir.broker.group.core.GroupRecord;
import dev.weir.broker.group.core.GroupSubscription;
import dev.weir.broker.group.core.MemberClient;
import dev.weir.broker.group.core.MemberState;
import dev.weir.broker.group.core.Wish;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// [GroupRecord]s as keys and values of `__consumer_offsets` (`weir/internal/v1/groups.proto`).
final class GroupRecordCodec {

    private GroupRecordCodec() {}

    /// A record of the log.
    ///
    /// @param metadataOffset of the coordinator's image when it wrote; 0 for a record that takes
    ///   something away
    record Stored(GroupRecord record, long metadataOffset) {}

    static byte[] key(GroupRecord record) {
        var key = GroupKey.newBuilder().setGroup(record.group());
        switch (record.key()) {
            case GroupRecord.Key.OfMember(_, var memberId) -> key.setMemberId(memberId);
            case GroupRecord.Key.OfOffset(_, var partition) ->
                    key.setPartition(
                            GroupPartitionKey.newBuilder()
                                    .setTopicId(bytes(partition.topicId()))
                                    .setPartition(partition.partition()));
            case GroupRecord.Key.OfWish(_, var wish) when wish.isPattern() ->
                    key.setTopicPattern(wish.text());
            case GroupRecord.Key.OfWish(_, var wish) -> key.setTopic(wish.text());
            case GroupRecord.Key.OfEmptiness _ -> key.setEmptyState(true);
            case GroupRecord.Key.OfClassicMember(_, var memberId) ->
                    key.setClassicMemberId(memberId);
            case GroupRecord.Key.OfGeneration _ -> key.setGeneration(true);
        }
        return key.build().toByteArray();
    }

    /// @param metadataOffset of the image on which the record was decided
    static byte @Nullable [] value(GroupRecord record, long metadataOffset) {
        var value = GroupValue.newBuilder().setMetadataOffset(metadataOffset);
        switch (record) {
            case GroupRecord.MemberSaved(_, var member) -> value.setMember(value(member));
            case GroupRecord.OffsetSaved(_, _, var offset) -> value.setOffset(value(offset));
            case GroupRecord.TopicSeen(_, _, var sight) ->
                    value.setInitialPartitionCount(value(sight));
            case GroupRecord.Emptied(_, long sinceMs) -> value.setEmptySinceMs(sinceMs);
            case GroupRecord.ClassicMemberSaved(_, var member) ->
                    value.setClassicMember(ClassicValues.of(member));
            case GroupRecord.GenerationSaved(_, var generation) ->
                    value.setGeneration(ClassicValues.of(generation));
            case GroupRecord.ClassicMemberRemoved _,
                    GroupRecord.GenerationRemoved _,
                    GroupRecord.MemberRemoved _,
                    GroupRecord.OffsetRemoved _,
                    GroupRecord.SightRemoved _,
                    GroupRecord.Forgotten _ -> {
                return null;
            }
        }
        return value.build().toByteArray();
    }

    /// @throws InvalidProtocolBufferException the bytes are no record of a group
    static Stored decode(ByteBuffer keyBytes, @Nullable ByteBuffer valueBytes)
            throws InvalidProtocolBufferException {
        var key = GroupKey.parseFrom(keyBytes.duplicate());
        var value =
                valueBytes == null
                        ? GroupValue.getDefaultInstance()
                        : GroupValue.parseFrom(valueBytes.duplicate());
        var group = key.getGroup();
        boolean isGone = valueBytes == null;
        var record =
                switch (key.getSubjectCase()) {
                    case MEMBER_ID ->
                            isGone
                                    ? new GroupRecord.MemberRemoved(group, key.getMemberId())
                                    : new GroupRecord.MemberSaved(
                                            group, member(key.getMemberId(), value.getMember()));
                    case PARTITION -> {
                        var partition =
                                partition(
                                        key.getPartition().getTopicId(),
                                        key.getPartition().getPartition());
                        yield isGone
                                ? new GroupRecord.OffsetRemoved(group, partition)
                                : new GroupRecord.OffsetSaved(
                                        group, partition, offset(value.getOffset()));
                    }
                    case TOPIC -> seen(group, new Wish(key.getTopic(), false), isGone, value);
                    case TOPIC_PATTERN ->
                            seen(group, new Wish(key.getTopicPattern(), true), isGone, value);
                    case EMPTY_STATE ->
                            isGone
                                    ? new GroupRecord.Forgotten(group)
                                    : new GroupRecord.Emptied(group, value.getEmptySinceMs());
                    case CLASSIC_MEMBER_ID ->
                            isGone
                                    ? new GroupRecord.ClassicMemberRemoved(
                                            group, key.getClassicMemberId())
                                    : new GroupRecord.ClassicMemberSaved(
                                            group,
                                            ClassicValues.member(
                                                    key.getClassicMemberId(),
                                                    value.getClassicMember()));
                    case GENERATION ->
                            isGone
                                    ? new GroupRecord.GenerationRemoved(group)
                                    : new GroupRecord.GenerationSaved(
                                            group, ClassicValues.generation(value.getGeneration()));
                    case SUBJECT_NOT_SET ->
                            throw new InvalidProtocolBufferException("a key about nothing");
                };
        return new Stored(record, value.getMetadataOffset());
    }

    private static GroupRecord seen(String group, Wish wish, boolean isGone, GroupValue value)
            throws InvalidProtocolBufferException {
        if (isGone) {
            return new GroupRecord.SightRemoved(group, wish);
        }
        var sight = value.getInitialPartitionCount();
        var topicId =
                sight.getTopicId().isEmpty()
                        ? Optional.<UUID>empty()
                        : Optional.of(id(sight.getTopicId()));
        return new GroupRecord.TopicSeen(
                group, wish, new FirstSight(topicId, sight.getPartitions()));
    }

    private static InitialPartitionCountValue value(FirstSight sight) {
        var value = InitialPartitionCountValue.newBuilder().setPartitions(sight.partitions());
        sight.topicId().ifPresent(id -> value.setTopicId(bytes(id)));
        return value.build();
    }

    private static MemberValue value(MemberState member) {
        var subscription = member.subscription();
        var value =
                MemberValue.newBuilder()
                        .setInstanceId(member.instanceId())
                        .setClientId(member.client().id())
                        .setHost(member.client().host())
                        .setUsesHeartbeats(member.client().isBeating())
                        .setSuspended(member.client().isSuspended())
                        .addAllTopics(subscription.topics())
                        .setTopicPattern(subscription.pattern())
                        .setAssignor(subscription.assignor().number())
                        .setRack(subscription.rack())
                        .setRebalanceTimeoutMs(member.rebalanceTimeoutMs())
                        .setEpoch(member.epoch());
        member.client().process().ifPresent(process -> value.setProcess(bytes(process)));
        member.grants()
                .forEach(
                        (partition, grant) ->
                                value.addGrants(
                                        GrantValue.newBuilder()
                                                .setTopicId(bytes(partition.topicId()))
                                                .setPartition(partition.partition())
                                                .setSinceEpoch(grant.sinceEpoch())
                                                .setUntilEpoch(grant.untilEpoch())));
        return value.build();
    }

    private static MemberState member(String memberId, MemberValue value)
            throws InvalidProtocolBufferException {
        var grants = new TreeMap<TopicIdPartition, Grant>();
        for (var grant : value.getGrantsList()) {
            grants.put(
                    partition(grant.getTopicId(), grant.getPartition()),
                    new Grant(grant.getSinceEpoch(), grant.getUntilEpoch()));
        }
        return new MemberState(
                memberId,
                value.getInstanceId(),
                new MemberClient(
                        value.getClientId(),
                        value.getHost(),
                        value.getUsesHeartbeats(),
                        value.getProcess().isEmpty()
                                ? Optional.empty()
                                : Optional.of(id(value.getProcess())),
                        value.getSuspended()),
                new GroupSubscription(
                        new TreeSet<>(value.getTopicsList()),
                        value.getTopicPattern(),
                        Assignor.of(value.getAssignor()),
                        value.getRack()),
                value.getRebalanceTimeoutMs(),
                value.getEpoch(),
                grants);
    }

    private static OffsetValue value(CommittedOffset offset) {
        var value =
                OffsetValue.newBuilder()
                        .setOffset(offset.offset())
                        .setMetadata(offset.metadata())
                        .setCommittedAtMs(offset.committedAtMs());
        offset.leaderEpoch().ifPresent(value::setLeaderEpoch);
        return value.build();
    }

    private static CommittedOffset offset(OffsetValue value) {
        return new CommittedOffset(
                value.getOffset(),
                value.hasLeaderEpoch()
                        ? OptionalInt.of(value.getLeaderEpoch())
                        : OptionalInt.empty(),
                value.getMetadata(),
                value.getCommittedAtMs());
    }

    private static TopicIdPartition partition(ByteString topicId, int partition)
            throws InvalidProtocolBufferException {
        return new TopicIdPartition(id(topicId), partition);
    }

    private static UUID id(ByteString topicId) throws InvalidProtocolBufferException {
        if (topicId.size() != 2 * Long.BYTES) {
            throw new InvalidProtocolBufferException("a topic id of " + topicId.size() + " bytes");
        }
        var buffer = topicId.asReadOnlyByteBuffer();
        return new UUID(buffer.getLong(), buffer.getLong());
    }

    private static ByteString bytes(UUID id) {
        var buffer = ByteBuffer.allocate(2 * Long.BYTES);
        buffer.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        return ByteString.copyFrom(buffer.flip());
    }
}
