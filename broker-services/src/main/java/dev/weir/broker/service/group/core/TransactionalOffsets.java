// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.group.classic.core.ClassicGroup;
import dev.weir.broker.service.group.classic.core.ClassicGroupError;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Manages one consumer group's *pending offsets*: offsets that were committed within a transaction
/// that is still open. It checks whether a member may add pending offsets, and finds those added by
/// members that have since left. It also decides which requests, such as a fetch of stable offsets,
/// must wait until a transaction has ended.
///
/// [GroupTransactions] determines whether each transaction committed or aborted. If a partition has
/// received several offsets, [PartitionOffsets] decides which one takes effect.
///
/// Not thread-safe: it operates directly on the state of its [Group].
record TransactionalOffsets(
        String group,
        PersistentGroupState contents,
        ConsumerGroup consumers,
        ClassicGroup classic,
        ClusterImage image) {

    /// The number of open transactions that can have an offset for one partition. They share a
    /// record, which must fit a batch even if each has the longest metadata.
    static final int MAX_PER_PARTITION = 64;

    /// The total length of their member ids, which clients may choose, above which no further
    /// offset is added.
    private static final int MAX_MEMBER_IDS_LENGTH = MAX_PER_PARTITION * 256;

    /// Stores all offsets of a commit as pending, or none, and responds. Offsets of deleted topics
    /// are omitted. The producer must be allowed to write.
    void add(GroupEvent.TransactionalCommit commit, CoordinatorResult result) {
        var error = validateMember(commit);
        if (error.isEmpty() && !blocking(commit).isEmpty()) {
            error = Optional.of(GroupError.OFFSETS_PENDING);
        }
        if (error.isPresent()) {
            result.addEffect(new GroupEffect.StatusResponse(commit.callId(), error));
            return;
        }
        // A consumer that assigns its partitions itself may send a member id without being one.
        var identity = commit.identity();
        var memberId = hasMember(identity.memberId()) ? identity.memberId() : "";
        boolean isStreamMember =
                contents.member(memberId).filter(m -> !m.client().usesHeartbeats()).isPresent();
        var deleted = new ArrayList<TopicIdPartition>();
        for (var entry : commit.offsets().entrySet()) {
            var partition = entry.getKey();
            if (image.topics().topic(partition.topicId()).isEmpty()) {
                deleted.add(partition);
                continue;
            }
            var pending =
                    new PendingOffset(
                            commit.producer(), entry.getValue(), memberId, isStreamMember, false);
            // Checked now, because the application may delete the records as soon as its
            // transaction commits, which is before the group learns of that.
            var before =
                    result.skips()
                            .beforeCommit(
                                    group,
                                    partition,
                                    contents.offsetsOf(partition),
                                    pending.offset().offset());
            result.write(before.withPending(pending).toRecord(group, partition), contents);
        }
        result.addEffect(
                new GroupEffect.OffsetCommitResponse(commit.callId(), Optional.empty(), deleted));
    }

    private Optional<GroupError> validateMember(GroupEvent.TransactionalCommit commit) {
        var identity = commit.identity();
        boolean isAnonymous = identity.memberId().isEmpty() && identity.instanceId().isEmpty();
        if (identity.generation() < 0 && (isAnonymous || !hasMembers())) {
            return Optional.empty();
        }
        if (consumers.isReplaced(identity.memberId(), identity.instanceId())) {
            return Optional.of(GroupError.MEMBER_MOVED);
        }
        var partitions = commit.offsets().keySet();
        if (!contents.members().isEmpty() && !classic.hasMember(identity.memberId())) {
            return consumers.validateTransactionalCommit(identity, partitions);
        }
        if (partitions.stream().anyMatch(partition -> contents.owner(partition).isPresent())) {
            return Optional.of(GroupError.NOT_OWNER);
        }
        if (contents.hasNoState() && classic.hasNoState()) {
            return Optional.of(GroupError.FENCED_EPOCH);
        }
        // Unlike a plain commit, this is accepted while the group awaits its assignment, as in
        // Kafka: the next owner fetches stable offsets.
        return classic.validateGeneration(identity)
                .filter(
                        error ->
                                error != ClassicGroupError.ILLEGAL_GENERATION
                                        || !hasRetainedAll(commit))
                .map(
                        error ->
                                switch (error) {
                                    case FENCED_INSTANCE_ID -> GroupError.MEMBER_MOVED;
                                    case ILLEGAL_GENERATION -> GroupError.FENCED_EPOCH;
                                    default -> GroupError.UNKNOWN_MEMBER;
                                });
    }

    private boolean hasRetainedAll(GroupEvent.TransactionalCommit commit) {
        var isRetained = classic.retainedPartitions(commit.identity());
        return commit.offsets().keySet().stream()
                .allMatch(
                        partition ->
                                image.topics()
                                        .topic(partition.topicId())
                                        .filter(
                                                topic ->
                                                        isRetained.test(
                                                                topic.name(),
                                                                partition.partition()))
                                        .isPresent());
    }

    /// Commits or discards a producer's pending offsets.
    void end(long producerId, boolean isCommit, long wallMs, CoordinatorResult result) {
        var ended = new TreeSet<>(contents.pendingOffsets().keySet());
        ended.removeIf(partition -> !contents.offsetsOf(partition).hasPending(producerId));
        for (var partition : ended) {
            var offsets = contents.offsetsOf(partition).withOutcome(producerId, isCommit, wallMs);
            result.write(offsets.toRecord(group, partition), contents);
        }
        consumers.onTransactionEnded(ended, image);
    }

    /// Returns the pending offsets.
    Collection<PendingOffset> all() {
        return select(_ -> true);
    }

    /// Returns the pending offsets whose outcome an event should wait for. Their transactions may
    /// have ended already, and the event must then take effect after them.
    List<PendingOffset> blocking(GroupEvent event) {
        return switch (event) {
            case GroupEvent.TransactionalCommit commit when validateMember(commit).isEmpty() ->
                    select(
                            each ->
                                    commit.offsets().containsKey(each)
                                            && isFull(each, commit.producer().producerId()));
            case GroupEvent.StableOffsetFetch(_, var partitions) -> select(partitions);
            case GroupEvent.AlterOffsets(_, var offsets, var removed, _, _) ->
                    select(each -> offsets.containsKey(each) || removed.contains(each));
            case GroupEvent.DeleteGroup _ when !hasMembers() -> select(_ -> true);
            default -> List.of();
        };
    }

    private boolean isFull(TopicIdPartition partition, long producerId) {
        var others =
                contents.offsetsOf(partition).pending().stream()
                        .filter(each -> each.producerId() != producerId)
                        .toList();
        return others.size() >= MAX_PER_PARTITION
                || others.stream().mapToInt(each -> each.memberId().length()).sum()
                        > MAX_MEMBER_IDS_LENGTH;
    }

    /// Returns the pending offsets whose member is gone and whose partition a member is to be
    /// assigned.
    List<PendingOffset> blockingAssignment() {
        if (contents.members().isEmpty() || all().stream().noneMatch(this::isMemberGone)) {
            return List.of();
        }
        return select(consumers.subscribed()).stream().filter(this::isMemberGone).toList();
    }

    /// Returns whether the offset names a member that has since left the group or been removed.
    boolean isMemberGone(PendingOffset pending) {
        return !pending.memberId().isEmpty() && !hasMember(pending.memberId());
    }

    private List<PendingOffset> select(Set<TopicIdPartition> partitions) {
        return select(partitions::contains);
    }

    private List<PendingOffset> select(Predicate<TopicIdPartition> partitions) {
        var selected = new ArrayList<PendingOffset>();
        contents.pendingOffsets()
                .forEach(
                        (partition, pending) -> {
                            if (partitions.test(partition)) {
                                selected.addAll(pending);
                            }
                        });
        return selected;
    }

    private boolean hasMembers() {
        return !contents.members().isEmpty() || classic.hasMembers();
    }

    private boolean hasMember(String memberId) {
        return contents.member(memberId).isPresent() || classic.hasMember(memberId);
    }
}
