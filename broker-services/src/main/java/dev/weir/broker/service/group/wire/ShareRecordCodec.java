// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.wire;

import static dev.weir.broker.service.group.wire.GroupStateRecordCodec.bytes;
import static dev.weir.broker.service.group.wire.GroupStateRecordCodec.id;

import com.google.protobuf.InvalidProtocolBufferException;

import dev.weir.api.internal.v1.GroupPartitionKey;
import dev.weir.api.internal.v1.ShareStateKey;
import dev.weir.api.internal.v1.ShareStateValue;
import dev.weir.broker.service.group.share.core.ResendPosition;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot.Totals;
import dev.weir.broker.service.group.share.core.ShareRecord;
import dev.weir.broker.service.group.share.core.ShareRecord.Status;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/// Converts the records of share groups to and from their messages in `__consumer_offsets`.
/// Stateless.
final class ShareRecordCodec {

    private ShareRecordCodec() {}

    static ShareStateKey encodeKey(ShareRecord.Key key) {
        var message = ShareStateKey.newBuilder();
        switch (key) {
            case ShareRecord.Key.OfGroup _ -> message.setGroup(true);
            case ShareRecord.Key.OfMember(var memberId) -> message.setMemberId(memberId);
            case ShareRecord.Key.OfTopic(var name) -> message.setTopic(name);
            case ShareRecord.Key.OfResendOffset(var id) ->
                    message.setResendOffset(encodePartition(id));
            case ShareRecord.Key.OfHeader(var id) -> message.setHeader(encodePartition(id));
            case ShareRecord.Key.OfPage(var id, int slot) ->
                    message.setPage(encodePartition(id)).setSlot(slot);
        }
        return message.build();
    }

    /// Returns null for a tombstone.
    static @Nullable ShareStateValue encodeValue(ShareRecord record) {
        var value = ShareStateValue.newBuilder();
        switch (record) {
            case ShareRecord.Removed _ -> {
                return null;
            }
            case ShareRecord.GroupEpoch(int epoch) -> value.setGroupEpoch(epoch);
            case ShareRecord.Member member ->
                    value.setMember(
                            ShareStateValue.Member.newBuilder()
                                    .setEpoch(member.epoch())
                                    .setClientId(member.clientId())
                                    .setHost(member.host())
                                    .setRack(member.rack())
                                    .addAllTopics(member.topics()));
            case ShareRecord.Topic topic -> {
                var message =
                        ShareStateValue.Topic.newBuilder()
                                .setInitialPartitions(topic.initialPartitions())
                                .setStarted(topic.isStarted())
                                .setKafkaDefaults(topic.hasKafkaDefaults());
                topic.initialId().ifPresent(id -> message.setInitialId(bytes(id)));
                value.setTopic(message);
            }
            case ShareRecord.ResendOffset(_, var position) -> {
                value.setResendOffset(position.offset());
                position.leaderEpoch().ifPresent(value::setResendLeaderEpoch);
                position.claim().map(ResendClaimCodec::encode).ifPresent(value::setResendClaim);
            }
            case ShareRecord.Header header ->
                    value.setHeader(
                            ShareStateValue.Header.newBuilder()
                                    .setStateEpoch(header.stateEpoch())
                                    .setNextOffset(header.nextOffset())
                                    .setLeaderEpoch(header.leaderEpoch())
                                    .setLog(LogVersionCodec.encode(header.log()))
                                    .setLossFoundInEpoch(header.lossFoundInEpoch())
                                    .setOrdered(header.isOrdered())
                                    .setAccepted(header.totals().accepted())
                                    .setRedelivered(header.totals().redelivered())
                                    .setDeadLettered(header.totals().deadLettered())
                                    .setDiscarded(header.totals().discarded())
                                    .setRemoved(header.totals().removed())
                                    .setLastRemovalMs(header.lastRemovalMs())
                                    .setLastDiscardMs(header.lastDiscardMs()));
            case ShareRecord.Page page -> value.setPage(encodePage(page));
        }
        return value.build();
    }

    private static ShareStateValue.Page.Builder encodePage(ShareRecord.Page page) {
        var message = ShareStateValue.Page.newBuilder().setStateEpoch(page.stateEpoch());
        var lockIndexes = new LinkedHashMap<Status.Acquired, Integer>();
        long endOffset = 0;
        for (var range : page.ranges()) {
            var run = range.run();
            var encoded =
                    ShareStateValue.Range.newBuilder()
                            .setGap(run.firstOffset() - endOffset)
                            .setCount(run.count())
                            .setRecordSize(run.recordBytes())
                            .setEndsBatch(run.endsBatch())
                            .setUndecided(run.isUndecided())
                            .addAllKeyHashes(run.keyHashes())
                            .setDeliveries(range.deliveryCount())
                            .setReturns(range.returns());
            switch (range.status()) {
                case Status.Waiting _ -> {}
                case Status.Acquired lock ->
                        encoded.setLock(lockIndexes.computeIfAbsent(lock, _ -> lockIndexes.size()));
                case Status.Delayed(long endWallMs, int lengthMs) ->
                        encoded.setDelayEndMs(endWallMs).setDelayMs(lengthMs);
                case Status.Archiving(var reason) -> encoded.setArchiveReason(reason);
            }
            message.addRanges(encoded);
            endOffset = run.firstOffset() + run.count();
        }
        for (var lock : lockIndexes.keySet()) {
            message.addLocks(
                    ShareStateValue.Lock.newBuilder()
                            .setIncarnation(bytes(lock.session().incarnation()))
                            .setSession(lock.session().number())
                            .setKafka(lock.session().isKafka())
                            .setMemberId(lock.memberId())
                            .setSequence(lock.sequence()));
        }
        return message;
    }

    /// @param value null for a tombstone
    static ShareRecord decode(ShareStateKey message, @Nullable ShareStateValue value)
            throws InvalidProtocolBufferException {
        var key = decodeKey(message);
        if (value == null) {
            return new ShareRecord.Removed(key);
        }
        return switch (key) {
            case ShareRecord.Key.OfGroup _ -> new ShareRecord.GroupEpoch(value.getGroupEpoch());
            case ShareRecord.Key.OfMember(var memberId) -> {
                var member = value.getMember();
                yield new ShareRecord.Member(
                        memberId,
                        member.getEpoch(),
                        member.getClientId(),
                        member.getHost(),
                        member.getRack(),
                        List.copyOf(member.getTopicsList()));
            }
            case ShareRecord.Key.OfTopic(var name) -> {
                var topic = value.getTopic();
                yield new ShareRecord.Topic(
                        name,
                        topic.getInitialId().isEmpty()
                                ? Optional.empty()
                                : Optional.of(id(topic.getInitialId())),
                        topic.getInitialPartitions(),
                        topic.getStarted(),
                        topic.getKafkaDefaults());
            }
            case ShareRecord.Key.OfResendOffset(var id) ->
                    new ShareRecord.ResendOffset(
                            id,
                            new ResendPosition(
                                    value.getResendOffset(),
                                    value.hasResendLeaderEpoch()
                                            ? OptionalInt.of(value.getResendLeaderEpoch())
                                            : OptionalInt.empty(),
                                    ResendClaimCodec.decode(value.getResendClaim())));
            case ShareRecord.Key.OfHeader(var id) -> decodeHeader(id, value.getHeader());
            case ShareRecord.Key.OfPage(var id, int slot) ->
                    new ShareRecord.Page(
                            id,
                            slot,
                            value.getPage().getStateEpoch(),
                            decodeRanges(value.getPage()));
        };
    }

    private static ShareRecord.Key decodeKey(ShareStateKey key)
            throws InvalidProtocolBufferException {
        return switch (key.getSubjectCase()) {
            case GROUP -> new ShareRecord.Key.OfGroup();
            case MEMBER_ID -> new ShareRecord.Key.OfMember(key.getMemberId());
            case TOPIC -> new ShareRecord.Key.OfTopic(key.getTopic());
            case RESEND_OFFSET ->
                    new ShareRecord.Key.OfResendOffset(decodePartition(key.getResendOffset()));
            case HEADER -> new ShareRecord.Key.OfHeader(decodePartition(key.getHeader()));
            case PAGE -> new ShareRecord.Key.OfPage(decodePartition(key.getPage()), key.getSlot());
            case SUBJECT_NOT_SET ->
                    throw new InvalidProtocolBufferException(
                            "the key of the share group record has no subject");
        };
    }

    private static ShareRecord.Header decodeHeader(
            TopicIdPartition id, ShareStateValue.Header header) {
        var totals =
                new Totals(
                        header.getAccepted(),
                        header.getRedelivered(),
                        header.getDeadLettered(),
                        header.getDiscarded(),
                        header.getRemoved());
        return new ShareRecord.Header(
                id,
                header.getStateEpoch(),
                header.getNextOffset(),
                header.getLeaderEpoch(),
                LogVersionCodec.decode(header.hasLog(), header.getLog(), header.getLeaderEpoch()),
                header.getLossFoundInEpoch(),
                header.getOrdered(),
                totals,
                header.getLastRemovalMs(),
                header.getLastDiscardMs());
    }

    private static List<ShareRecord.Range> decodeRanges(ShareStateValue.Page page)
            throws InvalidProtocolBufferException {
        var locks = new ArrayList<Status.Acquired>();
        for (var lock : page.getLocksList()) {
            var session =
                    new ShareSessionId(
                            id(lock.getIncarnation()), lock.getSession(), lock.getKafka());
            locks.add(new Status.Acquired(session, lock.getMemberId(), lock.getSequence()));
        }
        var ranges = new ArrayList<ShareRecord.Range>();
        long endOffset = 0;
        for (var range : page.getRangesList()) {
            var run =
                    new ScanOutcome.Run(
                            endOffset + range.getGap(),
                            range.getCount(),
                            range.getRecordSize(),
                            range.getEndsBatch(),
                            range.getKeyHashesList(),
                            range.getUndecided());
            Status status =
                    switch (range.getStatusCase()) {
                        case STATUS_NOT_SET -> new Status.Waiting();
                        case LOCK -> locks.get(range.getLock());
                        case DELAY_END_MS ->
                                new Status.Delayed(range.getDelayEndMs(), range.getDelayMs());
                        case ARCHIVE_REASON -> new Status.Archiving(range.getArchiveReason());
                    };
            ranges.add(
                    new ShareRecord.Range(run, range.getDeliveries(), range.getReturns(), status));
            endOffset = run.firstOffset() + run.count();
        }
        return ranges;
    }

    private static GroupPartitionKey encodePartition(TopicIdPartition id) {
        return GroupPartitionKey.newBuilder()
                .setTopicId(bytes(id.topicId()))
                .setPartition(id.partition())
                .build();
    }

    private static TopicIdPartition decodePartition(GroupPartitionKey key)
            throws InvalidProtocolBufferException {
        return new TopicIdPartition(id(key.getTopicId()), key.getPartition());
    }
}
