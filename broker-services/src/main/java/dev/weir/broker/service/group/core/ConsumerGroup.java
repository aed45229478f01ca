// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.group.classic.core.ClassicGroup;
import dev.weir.broker.service.group.classic.core.ClassicRequest;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;

/// Manages the membership and partition ownership of a group that uses server-side assignment,
/// following the model of KIP-848.
///
/// ```
///   members, topics ─▶ target assignment ─▶ each member is assigned the target partitions
///                                           that it already owns or that are unowned
///   acknowledgement ─▶ revoked partitions are released ─▶ assigned to their next owner
/// ```
///
/// Members whose target does not change are not notified. A partition changes owner only after its
/// old owner has acknowledged the revocation, left, or been removed. A member either holds a stream
/// open or sends heartbeats ([HeartbeatMembers]). The target assignment also covers the group's
/// classic members, if it has any ([ClassicMemberReconciler]).
///
/// **Invariant:** a partition has one owner at a time, and commits from an earlier period of
/// ownership are rejected. See [PersistentGroupState] and [OwnershipEpochs].
///
/// A static member may restart with the other protocol, but a connected gRPC member is never
/// replaced.
///
/// Not thread-safe: driven by its [Group].
final class ConsumerGroup {

    private final String name;
    private final GroupCoordinatorSettings settings;
    private final PersistentGroupState contents;
    private final ClassicGroup classic;
    private final MemberSessions sessions = new MemberSessions();
    private final AssignmentReconciler reconciliation;
    private final InitialPartitionCountTracker initialCounts;
    private final HeartbeatMembers heartbeatMembers;
    private final ClassicOwnership classicOwnership;
    private final ClassicMemberReconciler classicMembers;

    ConsumerGroup(
            String name,
            GroupCoordinatorSettings settings,
            Supplier<GroupConfig> config,
            PersistentGroupState contents,
            ClassicGroup classic) {
        this.name = name;
        this.settings = settings;
        this.contents = contents;
        this.classic = classic;
        this.classicOwnership = new ClassicOwnership(contents, classic);
        this.reconciliation =
                new AssignmentReconciler(name, config, contents, sessions, classicOwnership);
        this.classicMembers =
                new ClassicMemberReconciler(
                        name, contents, classic, classicOwnership, reconciliation);
        this.initialCounts = new InitialPartitionCountTracker(name, contents);
        this.heartbeatMembers =
                new HeartbeatMembers(name, config, contents, sessions, reconciliation);
    }

    /// Starts coordinating after a replay. Every member gets one session timeout to reconnect.
    void onLoaded(CoordinatorTimestamp time) {
        contents.rebuildOwners();
        if (!contents.members().isEmpty()) {
            // The log may end between a member's record and the initial partition counts of its
            // subscription.
            initialCounts.markStale();
        }
        for (var member : contents.members()) {
            if (member.client().usesHeartbeats()) {
                heartbeatMembers.startSession(member, time.nowMs());
            } else {
                sessions.of(member.memberId())
                        .onDisconnected(time.nowMs() + settings.sessionTimeoutMs());
            }
        }
    }

    /// Expires the disconnected dynamic members that a fenced or restarted node held on behalf of a
    /// client. Only that node's process knew the member id, so the member cannot reconnect.
    ///
    /// If such a member is still connected, its node may be hung, or only slow or stopping. The
    /// member is then removed unless the node is unfenced within the session timeout.
    ///
    /// @param incarnations the incarnation ids of the unfenced nodes
    void onBrokersChanged(Set<UUID> incarnations, CoordinatorTimestamp time) {
        for (var member : contents.members()) {
            var deadIncarnation =
                    member.client()
                            .proxyIncarnation()
                            .filter(incarnation -> !incarnations.contains(incarnation));
            var session = sessions.of(member.memberId());
            if (session.isConnected() && deadIncarnation.isPresent()) {
                session.expireBy(time.nowMs() + settings.sessionTimeoutMs());
            } else if (session.isConnected()) {
                session.cancelExpiry();
            } else if (deadIncarnation.isPresent() && !member.isStatic() && !session.isLive()) {
                session.onDisconnected(time.nowMs());
            }
        }
    }

    /// Handles an event. [#reconcile] must follow, but one call covers any number of events.
    void handle(
            GroupEvent.ConsumerEvent event, CoordinatorTimestamp time, CoordinatorResult result) {
        switch (event) {
            case GroupEvent.Joined joined -> join(joined, result);
            case GroupEvent.Acknowledged(long stream, long epoch) ->
                    member(stream).ifPresent(member -> releaseAcknowledged(member, epoch, result));
            case GroupEvent.Committed committed ->
                    member(committed.stream())
                            .ifPresent(member -> commit(member, committed, result));
            case GroupEvent.Left(long stream) ->
                    member(stream)
                            .ifPresent(
                                    member -> {
                                        remove(member.memberId(), result);
                                        result.addEffect(new GroupEffect.MemberLeft(stream));
                                    });
            case GroupEvent.Disconnected(long stream) ->
                    member(stream)
                            .ifPresent(
                                    member ->
                                            sessions.disconnect(
                                                    stream,
                                                    time.nowMs() + reconnectTimeoutMs(member)));
            case GroupEvent.Heartbeat request -> {
                if (request.epoch() == 0
                        || checkInstance(
                                request.callId(),
                                request.memberId(),
                                request.instanceId(),
                                result)) {
                    heartbeat(request, result);
                }
            }
            case GroupEvent.LeaveGroup request -> {
                if (checkInstance(
                        request.callId(), request.memberId(), request.instanceId(), result)) {
                    leave(request, time, result);
                }
            }
        }
    }

    /// Rejects a request with an instance id that is unknown or belongs to another member
    /// (KIP-345).
    ///
    /// @return whether the request can proceed
    private boolean checkInstance(
            long callId, String memberId, String instanceId, CoordinatorResult result) {
        if (instanceId.isEmpty()
                || contents.member(memberId)
                        .filter(member -> member.instanceId().equals(instanceId))
                        .isPresent()) {
            return true;
        }
        var error = hasInstance(instanceId) ? GroupError.MEMBER_MOVED : GroupError.UNKNOWN_MEMBER;
        result.addEffect(new GroupEffect.StatusResponse(callId, Optional.of(error)));
        return false;
    }

    /// Returns whether a static member has this instance id.
    boolean hasInstance(String instanceId) {
        return !instanceId.isEmpty()
                && contents.members().stream()
                        .anyMatch(member -> member.instanceId().equals(instanceId));
    }

    /// Returns whether a new member fits the limit, which covers the members of both protocols. A
    /// static member that replaces another always fits.
    boolean hasRoomFor(String instanceId) {
        return contents.members().size() + classic.size() < settings.maxMembers()
                || classic.hasInstance(instanceId)
                || hasInstance(instanceId);
    }

    /// Returns whether a static member with an open stream has this instance id.
    boolean hasConnectedInstance(String instanceId) {
        return !instanceId.isEmpty()
                && contents.members().stream()
                        .filter(member -> member.instanceId().equals(instanceId))
                        .anyMatch(member -> sessions.of(member.memberId()).isConnected());
    }

    /// Returns whether a member id is unknown, and a member of either protocol has the instance id.
    /// The sender must be fenced: if it were told to rejoin, it would replace its successor.
    boolean isReplaced(String memberId, String instanceId) {
        return !memberId.isEmpty()
                && contents.member(memberId).isEmpty()
                && !classic.hasMember(memberId)
                && (classic.hasInstance(instanceId) || hasInstance(instanceId));
    }

    private void leave(
            GroupEvent.LeaveGroup request, CoordinatorTimestamp time, CoordinatorResult result) {
        var member = contents.member(request.memberId());
        if (member.isEmpty()) {
            result.addEffect(
                    new GroupEffect.StatusResponse(
                            request.callId(), Optional.of(GroupError.UNKNOWN_MEMBER)));
            return;
        }
        if (request.isTemporary() && member.get().isStatic()) {
            heartbeatMembers.suspend(member.get(), time.nowMs(), result);
        } else {
            remove(request.memberId(), result);
        }
        result.addEffect(new GroupEffect.StatusResponse(request.callId(), Optional.empty()));
    }

    /// Returns the member that a stream belongs to.
    Optional<MemberState> member(long stream) {
        return sessions.memberOf(stream).flatMap(contents::member);
    }

    private long reconnectTimeoutMs(MemberState member) {
        return member.isStatic() ? settings.sessionTimeoutMs() : settings.reconnectTimeoutMs();
    }

    private void join(GroupEvent.Joined joined, CoordinatorResult result) {
        var bound = member(joined.stream());
        if (bound.isPresent()) {
            resubscribe(bound.get(), joined.subscription(), result);
        } else if (joined.memberId().isEmpty()) {
            var newMember =
                    new MemberState(
                            joined.newMemberId(),
                            joined.instanceId(),
                            joined.client(),
                            joined.subscription(),
                            joined.rebalanceTimeoutMs(),
                            0,
                            new TreeMap<>());
            addMember(newMember, result)
                    .ifPresentOrElse(
                            error ->
                                    result.addEffect(
                                            new GroupEffect.StreamEnded(joined.stream(), error)),
                            () -> sessions.connect(newMember.memberId(), joined.stream()));
        } else {
            resume(joined, result);
        }
        member(joined.stream())
                .ifPresent(member -> reconciliation.setMayDescribe(member, joined.mayDescribe()));
    }

    private void resume(GroupEvent.Joined joined, CoordinatorResult result) {
        var known = contents.member(joined.memberId());
        if (known.isEmpty()) {
            // If it were told to rejoin, it would replace its classic successor.
            var error =
                    classic.hasInstance(joined.instanceId())
                            ? GroupError.INSTANCE_ID_IN_USE
                            : GroupError.UNKNOWN_MEMBER;
            result.addEffect(new GroupEffect.StreamEnded(joined.stream(), error));
            return;
        }
        var session = sessions.of(joined.memberId());
        if (session.isConnected()) {
            result.addEffect(
                    new GroupEffect.StreamEnded(session.stream(), GroupError.MEMBER_MOVED));
        }
        sessions.connect(joined.memberId(), joined.stream());
        // Persist the member even though it is unchanged. A deposed coordinator cannot commit the
        // record, so it never sends the member an assignment with partitions that the member has
        // since released.
        result.write(new GroupStateRecord.MemberSaved(name, known.get()), contents);
        reconciliation.markPending();
        resubscribe(known.get(), joined.subscription(), result);
    }

    private void resubscribe(
            MemberState member, GroupSubscription subscription, CoordinatorResult result) {
        if (!member.subscription().equals(subscription)) {
            result.write(
                    new GroupStateRecord.MemberSaved(name, member.withSubscription(subscription)),
                    contents);
            initialCounts.markStale();
            reconciliation.invalidateTarget();
        }
    }

    /// Adds a new member, or replaces the static member that has the same instance id.
    ///
    /// @return the reason for rejecting the member; empty if it was added
    private Optional<GroupError> addMember(MemberState newMember, CoordinatorResult result) {
        var predecessor =
                newMember.isStatic()
                        ? contents.members().stream()
                                .filter(
                                        member ->
                                                member.instanceId().equals(newMember.instanceId()))
                                .findFirst()
                        : Optional.<MemberState>empty();
        if (predecessor.isPresent() && sessions.of(predecessor.get().memberId()).isLive()) {
            return Optional.of(GroupError.INSTANCE_ID_IN_USE);
        }
        if (!hasRoomFor(newMember.instanceId())) {
            return Optional.of(GroupError.GROUP_FULL);
        }
        var ownership = new TreeMap<TopicIdPartition, OwnershipEpochs>();
        predecessor.ifPresent(
                before -> {
                    before.assigned()
                            .forEach(
                                    partition ->
                                            ownership.put(
                                                    partition, OwnershipEpochs.assignedAt(1)));
                    sessions.remove(before.memberId());
                    result.write(
                            new GroupStateRecord.MemberRemoved(name, before.memberId()), contents);
                });
        result.write(
                new GroupStateRecord.MemberSaved(name, newMember.withAssignment(0, ownership)),
                contents);
        initialCounts.markStale();
        reconciliation.invalidateTarget();
        return Optional.empty();
    }

    private void heartbeat(GroupEvent.Heartbeat request, CoordinatorResult result) {
        var known = contents.member(request.memberId());
        var active = known.filter(member -> !member.client().isSuspended());
        var error =
                request.epoch() > active.map(MemberState::epoch).orElse(0L)
                        ? Optional.of(
                                active.isPresent()
                                        ? GroupError.FENCED_EPOCH
                                        : GroupError.UNKNOWN_MEMBER)
                        : known.isEmpty()
                                ? addMember(HeartbeatMembers.newMember(request), result)
                                : Optional.<GroupError>empty();
        if (error.isPresent()) {
            result.addEffect(new GroupEffect.StatusResponse(request.callId(), error));
            return;
        }
        known.ifPresent(
                member -> {
                    resubscribe(member, request.changes().applyTo(member.subscription()), result);
                    var current = contents.member(request.memberId()).orElseThrow();
                    if (request.epoch() == 0) {
                        heartbeatMembers.rejoin(current, result);
                    } else {
                        heartbeatMembers.acknowledge(request, current, result);
                    }
                });
        reconciliation.setMayDescribe(
                contents.member(request.memberId()).orElseThrow(), request.mayDescribe());
        heartbeatMembers.onHeartbeat(request, result);
    }

    /// Releases the partitions that were revoked in or before the acknowledged epoch.
    private void releaseAcknowledged(MemberState member, long epoch, CoordinatorResult result) {
        var retained = new TreeMap<>(member.ownership());
        retained.values().removeIf(entry -> !entry.isAssigned() && entry.revokedEpoch() <= epoch);
        if (retained.size() < member.ownership().size()) {
            sessions.of(member.memberId()).completeRevocation();
            var updated = member.withAssignment(member.epoch(), retained);
            result.write(new GroupStateRecord.MemberSaved(name, updated), contents);
            reconciliation.markPending();
        }
    }

    private void remove(String memberId, CoordinatorResult result) {
        sessions.remove(memberId);
        result.write(new GroupStateRecord.MemberRemoved(name, memberId), contents);
        reconciliation.invalidateTarget();
    }

    /// Removes a member at an administrator's request, or because a classic member replaces it.
    ///
    /// @return whether the member existed
    boolean removeByIdentity(ClassicRequest.MemberIdentity identity, CoordinatorResult result) {
        var found =
                contents.members().stream()
                        .filter(
                                member ->
                                        identity.memberId().isEmpty()
                                                ? member.isStatic()
                                                        && member.instanceId()
                                                                .equals(identity.instanceId())
                                                : member.memberId().equals(identity.memberId()))
                        .findFirst();
        found.ifPresent(
                member -> {
                    var session = sessions.of(member.memberId());
                    if (session.isConnected()) {
                        var error = GroupError.UNKNOWN_MEMBER;
                        result.addEffect(new GroupEffect.StreamEnded(session.stream(), error));
                    }
                    remove(member.memberId(), result);
                });
        return found.isPresent();
    }

    private void commit(
            MemberState member, GroupEvent.Committed committed, CoordinatorResult result) {
        var rejected = commit(member, committed.memberEpoch(), committed.offsets(), result);
        result.addEffect(
                new GroupEffect.StreamCommitResponse(
                        committed.stream(), committed.requestId(), rejected));
    }

    /// Commits the offsets of the partitions that the member has owned since `memberEpoch` or
    /// earlier.
    ///
    /// @param memberEpoch the epoch of the latest assignment that the member has received
    /// @return the rejected partitions
    private List<TopicIdPartition> commit(
            MemberState member,
            long memberEpoch,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            CoordinatorResult result) {
        var rejected = new ArrayList<TopicIdPartition>();
        offsets.forEach(
                (partition, offset) -> {
                    var entry = member.ownership().get(partition);
                    if (entry != null && entry.assignedEpoch() <= memberEpoch) {
                        result.writeOffset(name, partition, offset, contents);
                    } else {
                        rejected.add(partition);
                    }
                });
        return rejected;
    }

    /// Commits the offsets of a heartbeat member. As in Kafka, a member with the current epoch may
    /// commit any partition, and one with an older epoch only those that it has owned since then.
    ///
    /// @return the partitions that were rejected; empty if there is no such member
    Optional<List<TopicIdPartition>> commitOffsets(
            ClassicRequest.MemberIdentity identity,
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            CoordinatorResult result) {
        var member = contents.member(identity.memberId()).orElse(null);
        if (member == null) {
            return Optional.empty();
        }
        if (identity.generation() > member.epoch()) {
            return Optional.of(List.copyOf(offsets.keySet()));
        }
        heartbeatMembers.renewSession(member.memberId(), result);
        if (identity.generation() < member.epoch() || !member.client().usesHeartbeats()) {
            return Optional.of(commit(member, identity.generation(), offsets, result));
        }
        offsets.forEach(
                (partition, offset) -> result.writeOffset(name, partition, offset, contents));
        return Optional.of(List.of());
    }

    /// Returns the reason why a member may not commit these partitions in a transaction, if there
    /// is one. The rules are those of [#commitOffsets], except that another member's partition is
    /// always refused: both would process the same records.
    Optional<GroupError> validateTransactionalCommit(
            ClassicRequest.MemberIdentity identity, Set<TopicIdPartition> partitions) {
        var member = contents.member(identity.memberId()).orElse(null);
        if (member == null) {
            return Optional.of(GroupError.UNKNOWN_MEMBER);
        }
        if (identity.generation() > member.epoch()) {
            return Optional.of(GroupError.FENCED_EPOCH);
        }
        boolean mayCommitUnowned =
                member.client().usesHeartbeats() && identity.generation() == member.epoch();
        for (var partition : partitions) {
            var owned = member.ownership().get(partition);
            boolean isAllowed =
                    owned == null
                            ? mayCommitUnowned && reconciliation.isUnowned(partition)
                            : owned.assignedEpoch() <= identity.generation();
            if (!isAllowed) {
                return Optional.of(GroupError.NOT_OWNER);
            }
        }
        return Optional.empty();
    }

    /// Called after pending offsets were committed or discarded. Reconciles only if an assignment
    /// or the removal of a deleted topic's offsets has waited for that, which is rare.
    void onTransactionEnded(Set<TopicIdPartition> partitions, ClusterImage image) {
        for (var partition : partitions) {
            boolean isAssigned =
                    contents.owner(partition)
                            .flatMap(contents::member)
                            .filter(owner -> owner.epoch() > 0)
                            .isPresent();
            boolean mayHaveWaited =
                    !isAssigned
                            && !contents.members().isEmpty()
                            && !classicOwnership.mayOwn(partition);
            if (mayHaveWaited || image.topics().topic(partition.topicId()).isEmpty()) {
                reconciliation.markPending();
            }
        }
    }

    /// Called after offsets were altered from outside the group.
    void onOffsetsAltered() {
        initialCounts.markStale();
    }

    List<GroupSnapshot.Member> memberSnapshots() {
        return contents.members().stream()
                .map(
                        member -> {
                            var session = sessions.of(member.memberId());
                            return new GroupSnapshot.Member(
                                    member,
                                    session.isLive(),
                                    session.removedAtMs(),
                                    reconciliation.targetOf(member));
                        })
                .toList();
    }

    /// Returns the snapshot of a classic member of a mixed group, with its target assignment.
    GroupSnapshot.Member withTarget(GroupSnapshot.Member member) {
        return new GroupSnapshot.Member(
                member.state(),
                member.isConnected(),
                member.removedAtMs(),
                reconciliation.targetOf(member.state()));
    }

    /// Returns all partitions that members subscribe to.
    SortedSet<TopicIdPartition> subscribed() {
        return reconciliation.subscribed();
    }

    /// Called when the topic metadata has changed.
    void onTopicsChanged() {
        reconciliation.invalidateTarget();
    }

    /// Removes members whose session or revocation timeout has expired.
    void expire(CoordinatorTimestamp time, CoordinatorResult result) {
        for (var member : List.copyOf(contents.members())) {
            var session = sessions.of(member.memberId());
            boolean isRevocationExpired = session.isRevocationExpired(time.nowMs());
            if (!isRevocationExpired && !session.isSessionExpired(time.nowMs())) {
                continue;
            }
            if (session.isConnected()) {
                var error =
                        isRevocationExpired
                                ? GroupError.REBALANCE_TIMED_OUT
                                : GroupError.UNKNOWN_MEMBER;
                result.addEffect(new GroupEffect.StreamEnded(session.stream(), error));
            }
            remove(member.memberId(), result);
        }
    }

    /// Returns the monotonic time at which a member expires or a postponed assignment is due, or
    /// [Long#MAX_VALUE] if never.
    long deadlineMs() {
        return Math.min(sessions.deadlineMs(), reconciliation.deadlineMs());
    }

    /// Updates the assignments and notifies the members whose assignment has changed.
    ///
    /// @param image must be at least as new as the group's records, so that a missing topic is
    ///   known to be deleted
    /// @param memory limits what the group adds without a request
    void reconcile(
            ClusterImage image,
            CoordinatorTimestamp time,
            GroupMemoryAccount memory,
            CoordinatorResult result) {
        initialCounts.update(image, memory::hasRoomFor, result);
        classicMembers.update(image);
        reconciliation.updateTarget(image, time.nowMs(), memory::tryReservePartitions);
        heartbeatMembers.releaseUnused(image, result);
        classicMembers.reconcile(image, time.nowMs(), memory, result);
        if (reconciliation.isPending()) {
            removeOffsetsOfDeletedTopics(image, result);
            reconciliation.reconcile(image, result);
        }
        heartbeatMembers.respond(image, time.nowMs(), result);
    }

    /// Runs on every reconciliation, not only when a topic is deleted, because its consumers commit
    /// once more before they release their partitions.
    private void removeOffsetsOfDeletedTopics(ClusterImage image, CoordinatorResult result) {
        for (var partition : List.copyOf(contents.offsets().keySet())) {
            if (image.topics().topic(partition.topicId()).isEmpty()
                    && !contents.isPending(partition)) {
                result.write(new GroupStateRecord.OffsetRemoved(name, partition), contents);
            }
        }
    }
}
