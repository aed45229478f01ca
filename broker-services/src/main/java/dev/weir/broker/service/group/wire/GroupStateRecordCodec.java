// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import dev.weir.api.internal.v1.GrantValue;
import dev.weir.api.internal.v1.GroupKey;
import dev.weir.api.internal.v1.GroupPartitionKey;
import dev.weir.api.internal.v1.GroupValue;
import dev.weir.api.internal.v1.InitialPartitionCountValue;
import dev.weir.api.internal.v1.MemberValue;
import dev.weir.api.internal.v1.OffsetValue;
import dev.weir.api.internal.v1.PendingOffsetValue;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRecordCodec;
import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.broker.service.group.core.InitialPartitionCount;
import dev.weir.broker.service.group.core.MemberClientInfo;
import dev.weir.broker.service.group.core.MemberState;
import dev.weir.broker.service.group.core.OwnershipEpochs;
import dev.weir.broker.service.group.core.PendingOffset;
import dev.weir.broker.service.group.core.SkippedRange;
import dev.weir.broker.service.group.core.TopicSelector;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;

/// Encodes and decodes [GroupStateRecord]s as the keys and values of `__consumer_offsets`. The
/// schema is `weir/internal/v1/groups.proto`.
public final class GroupStateRecordCodec implements CoordinatorRecordCodec<GroupStateRecord> {

    @Override
    public byte[] key(GroupStateRecord record) {
        var key = GroupKey.newBuilder().setGroup(record.group());
        switch (record.key()) {
            case GroupStateRecord.Key.OfMember(_, var memberId) -> key.setMemberId(memberId);
            case GroupStateRecord.Key.OfOffset(_, var partition) ->
                    key.setPartition(
                            GroupPartitionKey.newBuilder()
                                    .setTopicId(bytes(partition.topicId()))
                                    .setPartition(partition.partition()));
            case GroupStateRecord.Key.OfSelector(_, var selector) when selector.isPattern() ->
                    key.setTopicPattern(selector.text());
            case GroupStateRecord.Key.OfSelector(_, var selector) -> key.setTopic(selector.text());
            case GroupStateRecord.Key.OfEmptiness _ -> key.setEmptyState(true);
            case GroupStateRecord.Key.OfClassicMember(_, var memberId) ->
                    key.setClassicMemberId(memberId);
            case GroupStateRecord.Key.OfGeneration _ -> key.setGeneration(true);
            case GroupStateRecord.Key.OfShare(_, var entry) ->
                    key.setShare(ShareRecordCodec.encodeKey(entry));
        }
        return key.build().toByteArray();
    }

    @Override
    public byte @Nullable [] value(GroupStateRecord record, long metadataOffset) {
        return encode(record, GroupValue.newBuilder().setMetadataOffset(metadataOffset));
    }

    private static byte @Nullable [] encode(GroupStateRecord record, GroupValue.Builder value) {
        switch (record) {
            case GroupStateRecord.Owned(var owner, var change) -> {
                return encode(change, value.setResourceOwner(owner.encode()));
            }
            case GroupStateRecord.Share(_, var change) -> {
                var encoded = ShareRecordCodec.encodeValue(change);
                if (encoded == null) {
                    return null;
                }
                value.setShare(encoded);
            }
            case GroupStateRecord.MemberSaved(_, var member) -> value.setMember(value(member));
            case GroupStateRecord.OffsetSaved(_, _, var offset) -> value.setOffset(value(offset));
            case GroupStateRecord.PendingOffsetSaved(_, _, var committed, var pending) ->
                    value.setPendingOffset(value(committed, pending));
            case GroupStateRecord.InitialCountSaved(_, _, var initialCount) ->
                    value.setInitialPartitionCount(value(initialCount));
            case GroupStateRecord.GroupEmptied(_, long sinceMs) -> value.setEmptySinceMs(sinceMs);
            case GroupStateRecord.ClassicMemberSaved(_, var member) ->
                    value.setClassicMember(ClassicRecordCodec.of(member));
            case GroupStateRecord.GenerationSaved(_, var generation) ->
                    value.setGeneration(ClassicRecordCodec.of(generation));
            case GroupStateRecord.ClassicMemberRemoved _,
                    GroupStateRecord.GenerationRemoved _,
                    GroupStateRecord.MemberRemoved _,
                    GroupStateRecord.OffsetRemoved _,
                    GroupStateRecord.InitialCountRemoved _,
                    GroupStateRecord.GroupRemoved _ -> {
                return null;
            }
        }
        return value.build().toByteArray();
    }

    @Override
    public Stored<GroupStateRecord> decode(ByteBuffer keyBytes, @Nullable ByteBuffer valueBytes)
            throws InvalidProtocolBufferException {
        var key = GroupKey.parseFrom(keyBytes.duplicate());
        var value =
                valueBytes == null
                        ? GroupValue.getDefaultInstance()
                        : GroupValue.parseFrom(valueBytes.duplicate());
        var group = key.getGroup();
        boolean isTombstone = valueBytes == null;
        var record =
                switch (key.getSubjectCase()) {
                    case MEMBER_ID ->
                            isTombstone
                                    ? new GroupStateRecord.MemberRemoved(group, key.getMemberId())
                                    : new GroupStateRecord.MemberSaved(
                                            group, member(key.getMemberId(), value.getMember()));
                    case PARTITION -> {
                        var partition =
                                partition(
                                        key.getPartition().getTopicId(),
                                        key.getPartition().getPartition());
                        yield isTombstone
                                ? new GroupStateRecord.OffsetRemoved(group, partition)
                                : offsetRecord(group, partition, value);
                    }
                    case TOPIC ->
                            initialCountRecord(
                                    group,
                                    new TopicSelector(key.getTopic(), false),
                                    isTombstone,
                                    value);
                    case TOPIC_PATTERN ->
                            initialCountRecord(
                                    group,
                                    new TopicSelector(key.getTopicPattern(), true),
                                    isTombstone,
                                    value);
                    case EMPTY_STATE ->
                            isTombstone
                                    ? new GroupStateRecord.GroupRemoved(group)
                                    : new GroupStateRecord.GroupEmptied(
                                            group, value.getEmptySinceMs());
                    case CLASSIC_MEMBER_ID ->
                            isTombstone
                                    ? new GroupStateRecord.ClassicMemberRemoved(
                                            group, key.getClassicMemberId())
                                    : new GroupStateRecord.ClassicMemberSaved(
                                            group,
                                            ClassicRecordCodec.member(
                                                    key.getClassicMemberId(),
                                                    value.getClassicMember()));
                    case GENERATION ->
                            isTombstone
                                    ? new GroupStateRecord.GenerationRemoved(group)
                                    : new GroupStateRecord.GenerationSaved(
                                            group,
                                            ClassicRecordCodec.generation(value.getGeneration()));
                    case SHARE ->
                            new GroupStateRecord.Share(
                                    group,
                                    ShareRecordCodec.decode(
                                            key.getShare(), isTombstone ? null : value.getShare()));
                    case SUBJECT_NOT_SET ->
                            throw new InvalidProtocolBufferException(
                                    "the key of the group record has no subject");
                };
        var owner = ResourceOwner.decode(value.getResourceOwner());
        return new Stored<>(GroupStateRecord.Owned.of(owner, record), value.getMetadataOffset());
    }

    private static GroupStateRecord offsetRecord(
            String group, TopicIdPartition partition, GroupValue value) {
        if (!value.hasPendingOffset()) {
            return new GroupStateRecord.OffsetSaved(group, partition, offset(value.getOffset()));
        }
        var pending = value.getPendingOffset();
        return new GroupStateRecord.PendingOffsetSaved(
                group,
                partition,
                pending.hasCommitted()
                        ? Optional.of(offset(pending.getCommitted()))
                        : Optional.empty(),
                Stream.concat(Stream.of(pending), pending.getLaterList().stream())
                        .map(GroupStateRecordCodec::pendingOffset)
                        .toList());
    }

    private static PendingOffset pendingOffset(PendingOffsetValue value) {
        return new PendingOffset(
                new ProducerIdentity(value.getProducerId(), (short) value.getProducerEpoch()),
                offset(value.hasSuperseded() ? value.getSuperseded() : value.getPending()),
                value.getMemberId(),
                value.getStreamMember(),
                value.hasSuperseded());
    }

    private static PendingOffsetValue value(
            Optional<CommittedOffset> committed, List<PendingOffset> pending) {
        var value = value(pending.getFirst());
        committed.ifPresent(offset -> value.setCommitted(value(offset)));
        pending.stream().skip(1).forEach(later -> value.addLater(value(later)));
        return value.build();
    }

    private static PendingOffsetValue.Builder value(PendingOffset pending) {
        var value =
                PendingOffsetValue.newBuilder()
                        .setProducerId(pending.producerId())
                        .setProducerEpoch(pending.producer().epoch())
                        .setMemberId(pending.memberId())
                        .setStreamMember(pending.isStreamMember());
        var offset = value(pending.offset());
        return pending.isSuperseded() ? value.setSuperseded(offset) : value.setPending(offset);
    }

    private static GroupStateRecord initialCountRecord(
            String group, TopicSelector selector, boolean isTombstone, GroupValue value)
            throws InvalidProtocolBufferException {
        if (isTombstone) {
            return new GroupStateRecord.InitialCountRemoved(group, selector);
        }
        var initialCount = value.getInitialPartitionCount();
        var topicId =
                initialCount.getTopicId().isEmpty()
                        ? Optional.<UUID>empty()
                        : Optional.of(id(initialCount.getTopicId()));
        return new GroupStateRecord.InitialCountSaved(
                group, selector, new InitialPartitionCount(topicId, initialCount.getPartitions()));
    }

    private static InitialPartitionCountValue value(InitialPartitionCount initialCount) {
        var value =
                InitialPartitionCountValue.newBuilder().setPartitions(initialCount.partitions());
        initialCount.topicId().ifPresent(id -> value.setTopicId(bytes(id)));
        return value.build();
    }

    private static MemberValue value(MemberState member) {
        var subscription = member.subscription();
        var value =
                MemberValue.newBuilder()
                        .setInstanceId(member.instanceId())
                        .setClientId(member.client().id())
                        .setHost(member.client().host())
                        .setUsesHeartbeats(member.client().usesHeartbeats())
                        .setSuspended(member.client().isSuspended())
                        .addAllTopics(subscription.topics())
                        .setTopicPattern(subscription.pattern())
                        .setAssignor(subscription.assignor().number())
                        .setRack(subscription.rack())
                        .setRebalanceTimeoutMs(member.rebalanceTimeoutMs())
                        .setEpoch(member.epoch());
        member.client().proxyIncarnation().ifPresent(process -> value.setProcess(bytes(process)));
        member.ownership()
                .forEach(
                        (partition, grant) ->
                                value.addGrants(
                                        GrantValue.newBuilder()
                                                .setTopicId(bytes(partition.topicId()))
                                                .setPartition(partition.partition())
                                                .setSinceEpoch(grant.assignedEpoch())
                                                .setUntilEpoch(grant.revokedEpoch())));
        return value.build();
    }

    private static MemberState member(String memberId, MemberValue value)
            throws InvalidProtocolBufferException {
        var grants = new TreeMap<TopicIdPartition, OwnershipEpochs>();
        for (var grant : value.getGrantsList()) {
            grants.put(
                    partition(grant.getTopicId(), grant.getPartition()),
                    new OwnershipEpochs(grant.getSinceEpoch(), grant.getUntilEpoch()));
        }
        return new MemberState(
                memberId,
                value.getInstanceId(),
                new MemberClientInfo(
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
                        AssignmentStrategy.of(value.getAssignor()),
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
        if (!offset.skipped().equals(SkippedRange.NONE)) {
            value.setSkipped(GroupOffsetMessages.toMessage(offset.skipped()));
        }
        return value.build();
    }

    private static CommittedOffset offset(OffsetValue value) {
        return new CommittedOffset(
                value.getOffset(),
                value.hasLeaderEpoch()
                        ? OptionalInt.of(value.getLeaderEpoch())
                        : OptionalInt.empty(),
                value.getMetadata(),
                value.getCommittedAtMs(),
                GroupOffsetMessages.fromMessage(value.getSkipped()));
    }

    private static TopicIdPartition partition(ByteString topicId, int partition)
            throws InvalidProtocolBufferException {
        return new TopicIdPartition(id(topicId), partition);
    }

    static UUID id(ByteString topicId) throws InvalidProtocolBufferException {
        if (topicId.size() != 2 * Long.BYTES) {
            throw new InvalidProtocolBufferException(
                    "a topic id must have 16 bytes, not " + topicId.size());
        }
        var buffer = topicId.asReadOnlyByteBuffer();
        return new UUID(buffer.getLong(), buffer.getLong());
    }

    static ByteString bytes(UUID id) {
        var buffer = ByteBuffer.allocate(2 * Long.BYTES);
        buffer.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        return ByteString.copyFrom(buffer.flip());
    }
}
