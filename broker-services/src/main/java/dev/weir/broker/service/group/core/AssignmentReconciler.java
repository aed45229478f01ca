// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// Moves each group member's current assignment toward the target assignment, as in KIP-848. A
/// partition is assigned to its new owner only after the old owner has acknowledged its revocation,
/// and only while it has no pending offset (KIP-447).
final class AssignmentReconciler {

    /// The interval at which a group asks again for the memory for partitions that it has left
    /// unassigned.
    static final long MEMORY_RETRY_MS = 10_000;

    private final String group;
    private final Supplier<GroupConfig> config;
    private final PersistentGroupState contents;
    private final MemberSessions sessions;
    private final ClassicOwnership classicOwnership;
    private final PatternPermissions permissions;
    private Map<String, SortedSet<TopicIdPartition>> target = Map.of();
    private boolean isTargetStale = true;
    private boolean isPending = true;

    /// The earliest time of the next target assignment, monotonic; empty if there is no limit.
    private OptionalLong nextTargetMs = OptionalLong.empty();

    /// The number of subscribed partitions if the target lacks some of them, and otherwise 0.
    private int refusedCount;

    /// When to ask for the memory for [#refusedCount] partitions again, monotonic.
    private long memoryRetryAtMs = MemberSession.NEVER;

    AssignmentReconciler(
            String group,
            Supplier<GroupConfig> config,
            PersistentGroupState contents,
            MemberSessions sessions,
            ClassicOwnership classicOwnership) {
        this.classicOwnership = classicOwnership;
        this.config = config;
        this.group = group;
        this.contents = contents;
        this.sessions = sessions;
        this.permissions = new PatternPermissions(sessions);
    }

    /// Records the permissions that arrived with a member's request.
    void setMayDescribe(MemberState member, Predicate<String> mayDescribe) {
        if (sessions.of(member.memberId()).setMayDescribe(mayDescribe)
                && !member.subscription().pattern().isEmpty()) {
            isTargetStale = isTargetStale || !permissions.verify(member);
            isPending = true;
        }
    }

    /// Marks the target assignment as stale because members, subscriptions or topics have changed.
    void invalidateTarget() {
        isTargetStale = true;
        isPending = true;
    }

    /// Requests a reconciliation because partitions were released or a new stream needs its
    /// assignment.
    void markPending() {
        isPending = true;
    }

    /// Returns whether [#reconcile] has work to do.
    boolean isPending() {
        return isPending;
    }

    /// Returns whether a new target assignment is due or postponed.
    boolean isTargetStale() {
        return isTargetStale;
    }

    /// Returns whether no member of any protocol may be reading a partition.
    boolean isUnowned(TopicIdPartition partition) {
        return contents.owner(partition).isEmpty() && !classicOwnership.mayOwn(partition);
    }

    /// Returns all partitions in the target assignment.
    SortedSet<TopicIdPartition> subscribed() {
        var subscribed = new TreeSet<TopicIdPartition>();
        target.values().forEach(subscribed::addAll);
        return subscribed;
    }

    /// Computes the target assignment if members, subscriptions or topics have changed, at most
    /// once per `consumer.assignment.interval.ms`.
    ///
    /// @param tryReserve reserves the memory for a number of partitions. If it refuses, partitions
    ///   that the group has not consumed so far stay unassigned until there is memory
    void updateTarget(ClusterImage image, long nowMs, IntPredicate tryReserve) {
        if (nowMs >= memoryRetryAtMs) {
            boolean isReserved = tryReserve.test(refusedCount);
            setRefusedCount(isReserved ? 0 : refusedCount, nowMs);
            isTargetStale = isTargetStale || isReserved;
        }
        if (isTargetStale && nowMs >= nextTargetMs.orElse(nowMs)) {
            permissions.update(image, contents.members());
            var members = classicOwnership.membersToAssign();
            var next = TargetAssignmentBuilder.build(image, members, permissions::of);
            int count = next.values().stream().mapToInt(Set::size).sum();
            boolean isReserved = tryReserve.test(count);
            if (!isReserved) {
                removeNewPartitions(next, members);
            }
            setRefusedCount(isReserved ? 0 : count, nowMs);
            target = next;
            isTargetStale = false;
            isPending = true;
            int intervalMs = config.get().assignmentIntervalMs();
            boolean isLimited = intervalMs > 0 && !contents.members().isEmpty();
            nextTargetMs = isLimited ? OptionalLong.of(nowMs + intervalMs) : OptionalLong.empty();
        }
    }

    private void removeNewPartitions(
            Map<String, SortedSet<TopicIdPartition>> next, List<MemberState> members) {
        var before = subscribed();
        members.forEach(member -> before.addAll(member.ownership().keySet()));
        for (var partitions : next.values()) {
            // After a failover, only its offset shows a partition that is between two owners.
            partitions.removeIf(
                    partition ->
                            !before.contains(partition)
                                    && !contents.offsets().containsKey(partition));
        }
    }

    private void setRefusedCount(int count, long nowMs) {
        refusedCount = count;
        // A multiple of the interval, so that one tick serves all groups of a shard.
        memoryRetryAtMs =
                count == 0
                        ? MemberSession.NEVER
                        : (Math.floorDiv(nowMs, MEMORY_RETRY_MS) + 1) * MEMORY_RETRY_MS;
    }

    /// Returns when a postponed target assignment is due, monotonic; [MemberSession#NEVER] if none
    /// is.
    long deadlineMs() {
        long staleAtMs =
                isTargetStale ? nextTargetMs.orElse(MemberSession.NEVER) : MemberSession.NEVER;
        return Math.min(staleAtMs, memoryRetryAtMs);
    }

    /// Assigns free partitions to the members with a stream, and revokes those that the target
    /// gives to others. Only members whose assignment changes are notified. Heartbeat members are
    /// reconciled by [HeartbeatMembers] when they send a heartbeat.
    void reconcile(ClusterImage image, CoordinatorResult result) {
        isPending = false;
        for (var member : List.copyOf(contents.members())) {
            if (inheritsPendingOffset(member)) {
                continue;
            }
            var session = sessions.of(member.memberId());
            var updated =
                    member.client().usesHeartbeats()
                            ? Optional.<MemberState>empty()
                            : nextAssignment(member);
            updated.ifPresent(
                    next ->
                            result.writeAssignment(
                                    new GroupStateRecord.MemberSaved(group, next), contents));
            var current = updated.orElse(member);
            startRevocationTimeout(current, session, result);
            boolean shouldNotify = session.takeNeedsAssignment() || updated.isPresent();
            if (shouldNotify && session.isConnected()) {
                result.addEffect(assignment(current, session.stream(), image));
            }
        }
    }

    /// Returns whether a static member has taken over a partition with a pending offset and has no
    /// assignment yet. That assignment must wait, because it carries the offset to resume at.
    private boolean inheritsPendingOffset(MemberState member) {
        return member.epoch() == 0
                && member.ownership().keySet().stream().anyMatch(contents::isPending);
    }

    /// Starts the rebalance timeout of a member with revoked partitions, unless it is running.
    static void startRevocationTimeout(
            MemberState member, MemberSession session, CoordinatorResult result) {
        if (member.hasPendingRevocation()) {
            session.beginRevocation(member.rebalanceTimeoutMs())
                    .ifPresent(timer -> result.afterCommit(timer::start));
        }
    }

    /// Returns the member's next state, in which partitions outside its target are revoked and
    /// unowned target partitions are assigned, or empty if nothing changes.
    Optional<MemberState> nextAssignment(MemberState member) {
        var memberTarget = targetOf(member);
        if (member.epoch() > 0 && member.assigned().equals(memberTarget)) {
            return Optional.empty();
        }
        long epoch = member.epoch() + 1;
        SortedMap<TopicIdPartition, OwnershipEpochs> ownership = new TreeMap<>(member.ownership());
        ownership.replaceAll(
                (partition, entry) ->
                        entry.isAssigned() && !memberTarget.contains(partition)
                                ? entry.revokedAt(epoch)
                                : entry);
        for (var partition : memberTarget) {
            if (isUnowned(partition)
                    && !contents.isPending(partition)
                    && !permissions.isUnverified(member)) {
                ownership.put(partition, OwnershipEpochs.assignedAt(epoch));
            }
        }
        boolean isSame = member.epoch() > 0 && ownership.equals(member.ownership());
        return isSame ? Optional.empty() : Optional.of(member.withAssignment(epoch, ownership));
    }

    /// Returns the member's target assignment. A member that joined after it was computed keeps its
    /// current partitions.
    SortedSet<TopicIdPartition> targetOf(MemberState member) {
        var memberTarget = target.get(member.memberId());
        if (memberTarget != null) {
            return memberTarget;
        }
        return isTargetStale ? member.assigned() : Collections.emptySortedSet();
    }

    /// Returns the target assignment of a classic member.
    SortedSet<TopicIdPartition> targetOfClassic(String memberId) {
        return target.getOrDefault(memberId, Collections.emptySortedSet());
    }

    /// Returns whether the member may still be assigned more partitions.
    boolean hasPendingPartitions(MemberState member) {
        return isTargetStale || !member.assigned().containsAll(targetOf(member));
    }

    private GroupEffect assignment(MemberState member, long stream, ClusterImage image) {
        var assigned = assignedPartitions(member, permissions.of(member), image);
        boolean isStandby = assigned.isEmpty() && targetOf(member).isEmpty();
        return new GroupEffect.Assigned(
                stream, member.memberId(), member.epoch(), assigned, isStandby);
    }

    /// Returns the member's assigned partitions with their committed offsets, omitting deleted
    /// topics.
    ///
    /// @param mayDescribe the permission of the recipient, who may have taken over the member's id
    ///   or instance id from a client with other permissions
    List<GroupEffect.AssignedPartition> assignedPartitions(
            MemberState member, Predicate<String> mayDescribe, ClusterImage image) {
        var assigned = new ArrayList<GroupEffect.AssignedPartition>();
        for (var partition : member.assigned()) {
            image.topics()
                    .topic(partition.topicId())
                    .filter(topic -> mayDescribe.test(topic.name()))
                    .ifPresent(topic -> assigned.add(assignedPartitions(topic.name(), partition)));
        }
        return assigned;
    }

    private GroupEffect.AssignedPartition assignedPartitions(
            String topic, TopicIdPartition partition) {
        var committed = contents.offsets().get(partition);
        return new GroupEffect.AssignedPartition(
                topic,
                partition,
                committed == null || !committed.isPosition()
                        ? OptionalLong.empty()
                        : OptionalLong.of(committed.offset()),
                committed == null ? OptionalInt.empty() : committed.leaderEpoch(),
                contents.isCreatedAfterSubscription(topic, partition));
    }
}
