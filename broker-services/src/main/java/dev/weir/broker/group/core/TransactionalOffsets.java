// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group.core;

import dev.weir.broker.group.classic.core.ClassicGroup;
import dev.weir.broker.group.classic.core.ClassicGroupError;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/// The rules for the pending offsets of one group: which member may add them, which requests wait
/// for them, and which of them have lost their member. [GroupTransactions] learns the outcomes.
///
/// **Invariant:** a partition has at most one pending offset, so the transactions that commit a
/// partition's offset end in the order in which they sent it.
///
/// Not thread-safe: a view of its [Group].
record TransactionalOffsets(
        String group,
        PersistentGroupState contents,
        ConsumerGroup consumers,
        ClassicGroup classic,
        ClusterImage image) {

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
                            commit.producer(), entry.getValue(), memberId, isStreamMember);
            var committed = Optional.ofNullable(contents.offsets().get(partition));
            result.write(
                    new GroupStateRecord.PendingOffsetSaved(group, partition, committed, pending),
                    contents);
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
        if (!contents.members().isEmpty()) {
            return consumers.validateTransactionalCommit(identity, commit.offsets().keySet());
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

    /// Commits or discards a producer's pending offsets. They replace any offset that was committed
    /// in the meantime, and their retention starts now.
    void end(long producerId, boolean isCommit, long wallMs, CoordinatorResult result) {
        var ended = new TreeMap<>(contents.pendingOffsets());
        ended.values().removeIf(pending -> pending.producerId() != producerId);
        ended.forEach(
                (partition, pending) -> {
                    var offset =
                            isCommit
                                    ? pending.offset().committedAt(wallMs)
                                    : contents.offsets().get(partition);
                    result.write(
                            offset == null
                                    ? new GroupStateRecord.OffsetRemoved(group, partition)
                                    : new GroupStateRecord.OffsetSaved(group, partition, offset),
                            contents);
                });
        consumers.onTransactionEnded(ended.keySet(), image);
    }

    /// Returns the pending offsets.
    Collection<PendingOffset> all() {
        return contents.pendingOffsets().values();
    }

    /// Returns the pending offsets whose outcome an event should wait for. Their transactions may
    /// have ended already, and the event must then take effect after them.
    List<PendingOffset> blocking(GroupEvent event) {
        return switch (event) {
            case GroupEvent.TransactionalCommit commit when validateMember(commit).isEmpty() ->
                    select(commit.offsets().keySet()).stream()
                            .filter(
                                    pending ->
                                            pending.producerId() != commit.producer().producerId())
                            .toList();
            case GroupEvent.StableOffsetFetch(_, var partitions) -> select(partitions);
            case GroupEvent.Committed commit -> select(commit.offsets().keySet());
            case GroupEvent.OffsetCommit commit -> select(commit.offsets().keySet());
            case GroupEvent.AlterOffsets(_, var offsets, var removed) ->
                    select(each -> offsets.containsKey(each) || removed.contains(each));
            case GroupEvent.DeleteGroup _ when !hasMembers() -> select(_ -> true);
            default -> List.of();
        };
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
                                selected.add(pending);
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
