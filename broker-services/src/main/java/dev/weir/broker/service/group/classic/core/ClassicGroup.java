// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/// The state machine of one group that uses Kafka's classic rebalance protocol, in which one of the
/// members computes the assignment. While the group also has members with server-side assignment,
/// there is no such leader, and the coordinator calls [#assign].
///
/// ```
/// EMPTY ─ join ─▶ PREPARING_REBALANCE ─ all joined ─▶ COMPLETING_REBALANCE ─ assigned ─▶ STABLE
///                         ▲                                    │                           │
///                         └──── a member joins, leaves or changes its metadata ────────────┘
/// ```
///
/// Every rebalance produces a new generation. Members learn of a rebalance from the response to
/// their next request, stop their work, and rejoin.
///
/// **Invariant:** only members of the current generation can commit offsets, and no member receives
/// its assignment before all assignments are persisted. A member's transaction may name an earlier
/// generation for its [RetainedPartitions].
///
/// Not thread-safe: driven by the group's shard.
public final class ClassicGroup {

    /// The limit on the total size of all members, because the leader receives them in one
    /// response.
    private static final long MAX_GROUP_BYTES = 64L * 1024 * 1024;

    private final ClassicGroupSettings settings;
    private final ClassicRebalance rebalance;
    private final ClassicMemberSessions sessions;
    private final PendingMemberIds pendingIds;

    /// @param isServerSide tells whether the coordinator assigns the next generation's partitions
    public ClassicGroup(ClassicGroupSettings settings, BooleanSupplier isServerSide) {
        this.settings = settings;
        this.rebalance = new ClassicRebalance(settings, isServerSide);
        this.sessions = rebalance.sessions();
        this.pendingIds = rebalance.pendingIds();
    }

    /// Restores a member from the log.
    public void replay(ClassicMember member) {
        rebalance.replay(member);
    }

    /// Replays the removal of a member.
    public void replayRemoved(String memberId) {
        rebalance.replayRemoved(memberId);
    }

    /// Restores the generation from the log.
    public void replay(Generation last) {
        rebalance.replay(last);
    }

    /// Starts coordinating the group after the log has been replayed.
    ///
    /// @param nowMs the monotonic time
    public void onLoaded(long nowMs) {
        rebalance.resume(nowMs);
    }

    /// Makes the loaded group empty if the log ends between the removal of all members and the next
    /// generation.
    ///
    /// @return whether it did
    public boolean completeInterruptedRemoval(ClassicGroupOutput output) {
        boolean isInterrupted = isEmpty() && rebalance.generation().members() > 0;
        if (isInterrupted) {
            rebalance.transitionToEmpty(output);
        }
        return isInterrupted;
    }

    /// Returns whether the group has neither members nor pending member ids.
    public boolean isEmpty() {
        return sessions.isEmpty() && pendingIds.isEmpty();
    }

    /// Returns the number of members and pending member ids.
    public int size() {
        return sessions.size() + pendingIds.size();
    }

    /// Returns whether the group has members. Clients that only received a member id do not count.
    public boolean hasMembers() {
        return !sessions.isEmpty();
    }

    /// Returns whether the group has a member with this id.
    public boolean hasMember(String memberId) {
        return sessions.find(memberId) != null;
    }

    /// Returns whether the group has a static member with this instance id.
    public boolean hasInstance(String instanceId) {
        return sessions.findByInstanceId(instanceId) != null;
    }

    /// Returns the phase of the rebalance protocol.
    public ClassicGroupState state() {
        return rebalance.state();
    }

    /// Returns whether a member computes the assignment of the current generation.
    public boolean hasLeader() {
        return !rebalance.generation().leaderId().isEmpty();
    }

    /// Returns whether the group is stable and has sent its members their assignments.
    public boolean isSynced() {
        return state() == ClassicGroupState.STABLE
                && sessions.allMatch(session -> !session.isSyncPending());
    }

    /// Returns whether the coordinator can replace the leader. As in Kafka, the members must be
    /// consumers, and no assignment may have user data, on which Kafka Streams depends, for
    /// example.
    public boolean allowsServerSideAssignment() {
        return sessions.isEmpty()
                || (rebalance.protocolType().equals(ConsumerProtocolParser.PROTOCOL_TYPE)
                        && sessions.allMatch(ClassicMemberSession::isPlainConsumer));
    }

    /// Parses the subscriptions and assignments of the members, which must be consumers.
    public List<ClassicConsumer> consumers() {
        return sessions.all().stream().map(ClassicMemberSession::toConsumer).toList();
    }

    /// Like [#consumers], but parses only the members that were added or changed after the given
    /// [#revision].
    public List<ClassicConsumer> consumersChangedAfter(long revision) {
        return sessions.all().stream()
                .filter(session -> session.revision() > revision)
                .map(ClassicMemberSession::toConsumer)
                .toList();
    }

    /// Returns a number that increases whenever a member is added, changed or removed.
    public long revision() {
        return sessions.revision();
    }

    /// Completes a rebalance with the coordinator's assignments, by member id. The state must be
    /// [ClassicGroupState#COMPLETING_REBALANCE].
    public void assign(
            Map<String, OpaqueBytes> assignments, long nowMs, ClassicGroupOutput output) {
        rebalance.removeLeader();
        rebalance.assign(assignments, nowMs, output);
    }

    /// Asks all members to rejoin.
    public void startRebalance(long nowMs, ClassicGroupOutput output) {
        rebalance.prepareRebalance(nowMs, output);
    }

    /// Removes the static member whose instance id a member of another protocol has taken.
    public void fence(String instanceId, long nowMs, ClassicGroupOutput output) {
        var session = sessions.findByInstanceId(instanceId);
        if (session != null) {
            rebalance.rejectPendingRequests(session, ClassicGroupError.FENCED_INSTANCE_ID, output);
            rebalance.remove(session, output);
            rebalance.prepareRebalance(nowMs, output);
        }
    }

    /// Returns whether the group is empty and has no generation to retain.
    public boolean hasNoState() {
        return isEmpty() && !hasGeneration();
    }

    /// Returns whether the group has completed a join since it was created.
    public boolean hasGeneration() {
        return !rebalance.generation().equals(Generation.NONE);
    }

    /// Deletes the generation. Must be called only while the group has no members.
    public void clearGeneration(ClassicGroupOutput output) {
        rebalance.clearGeneration(output);
    }

    /// Returns a snapshot of the group's current state.
    public ClassicGroupSnapshot snapshot() {
        return new ClassicGroupSnapshot(
                rebalance.state(),
                rebalance.protocolType(),
                rebalance.generation(),
                sessions.all().stream().map(rebalance::memberSnapshot).toList());
    }

    /// Returns the estimated heap size of the members and the generation, in bytes.
    public long heapBytes() {
        return sessions.heapBytes()
                + (long) pendingIds.size() * ClassicHeapSizes.PENDING_ID_BYTES
                + ClassicHeapSizes.ofText(rebalance.protocolType())
                + ClassicHeapSizes.ofText(rebalance.generation().protocol());
    }

    /// Estimates by how many bytes a join increases [#heapBytes].
    public long growthBytes(ClassicRequest.Join request) {
        var member = request.member();
        var existing =
                member.memberId().isEmpty()
                        ? sessions.findByInstanceId(member.instanceId())
                        : sessions.find(member.memberId());
        var assignment = existing == null ? OpaqueBytes.EMPTY : existing.member().assignment();
        return ClassicHeapSizes.ofMember(member.withAssignment(0, assignment))
                - (existing == null ? 0 : ClassicHeapSizes.ofMember(existing.member()))
                + ClassicHeapSizes.ofText(request.protocolType())
                - ClassicHeapSizes.ofText(rebalance.protocolType());
    }

    /// Estimates by how many bytes new assignments, by member id, increase [#heapBytes].
    public long growthBytes(Map<String, OpaqueBytes> assignments) {
        long bytes = 0;
        for (var assignment : assignments.entrySet()) {
            var session = sessions.find(assignment.getKey());
            if (session != null) {
                var next = session.member().withAssignment(0, assignment.getValue());
                bytes +=
                        ClassicHeapSizes.ofMember(next)
                                - ClassicHeapSizes.ofMember(session.member());
            }
        }
        return bytes;
    }

    /// Handles a request and passes the resulting records and responses to `output`.
    ///
    /// @param nowMs the monotonic time
    public void handle(ClassicRequest event, long nowMs, ClassicGroupOutput output) {
        switch (event) {
            case ClassicRequest.Join request -> join(request, nowMs, output);
            case ClassicRequest.Sync request -> sync(request, nowMs, output);
            case ClassicRequest.Heartbeat(long callId, var identity) ->
                    heartbeat(callId, identity, output);
            case ClassicRequest.Leave request -> leave(request, _ -> false, nowMs, output);
            case ClassicRequest.ConnectionClosed(long callId) ->
                    onConnectionClosed(callId, nowMs, output);
        }
    }

    /// Applies the session and rebalance timeouts that have expired.
    ///
    /// @param nowMs the monotonic time
    public void expire(long nowMs, ClassicGroupOutput output) {
        rebalance.expire(nowMs, output);
    }

    /// Returns the monotonic time at which [#expire] next has work to do, or [Long#MAX_VALUE] if
    /// never.
    public long deadlineMs() {
        return rebalance.deadlineMs();
    }

    /// Returns the error that prevents a member from committing offsets, or empty if it may commit.
    /// A valid commit also counts as a heartbeat.
    public Optional<ClassicGroupError> validateCommit(
            ClassicRequest.MemberIdentity identity, ClassicGroupOutput output) {
        var error = validateGeneration(identity);
        if (error.isEmpty() && rebalance.state() == ClassicGroupState.COMPLETING_REBALANCE) {
            return Optional.of(ClassicGroupError.REBALANCE_IN_PROGRESS);
        }
        var session = sessions.find(identity.memberId());
        if (error.isEmpty() && session != null) {
            session.confirmJoin();
            // The member's heartbeats wait behind the commit, however long its write takes.
            session.suspendSessionTimeout();
            output.afterCommit(session::resetSessionTimeout);
        }
        return error;
    }

    private void join(ClassicRequest.Join request, long nowMs, ClassicGroupOutput output) {
        var member = request.member();
        boolean isNew = member.memberId().isEmpty() || pendingIds.remove(member.memberId());
        var existing =
                member.memberId().isEmpty()
                        ? sessions.findByInstanceId(member.instanceId())
                        : sessions.find(member.memberId());
        var error =
                (isNew ? Optional.<ClassicGroupError>empty() : validateMember(request))
                        .or(() -> validateJoin(request, existing));
        if (error.isPresent()) {
            reject(request.callId(), error.get(), output);
        } else if (existing == null) {
            addMember(request, nowMs, output);
        } else if (isNew) {
            sessions.setMayDescribe(existing, request.mayDescribe());
            replaceStaticMember(existing, request, nowMs, output);
        } else {
            sessions.setMayDescribe(existing, request.mayDescribe());
            rejoin(existing, request, nowMs, output);
        }
    }

    private Optional<ClassicGroupError> validateMember(ClassicRequest.Join request) {
        var member = request.member();
        return validateMember(
                new ClassicRequest.MemberIdentity(member.memberId(), member.instanceId(), 0));
    }

    private Optional<ClassicGroupError> validateJoin(
            ClassicRequest.Join request, @Nullable ClassicMemberSession existing) {
        var member = request.member();
        if (!member.protocols().stream().allMatch(member::fitsInRecordWith)) {
            return Optional.of(ClassicGroupError.TOO_LARGE);
        }
        boolean isFull =
                size() >= settings.maxMembers()
                        || sessions.sizeBytes() + member.sizeBytes() > MAX_GROUP_BYTES;
        if (existing == null && isFull) {
            return Optional.of(ClassicGroupError.GROUP_FULL);
        }
        boolean isAlone = sessions.size() == (existing == null ? 0 : 1);
        boolean isCompatible =
                !request.protocolType().isEmpty()
                        && (isAlone || request.protocolType().equals(rebalance.protocolType()))
                        && sessions.hasCommonProtocol(member.protocols(), existing);
        return isCompatible
                ? Optional.empty()
                : Optional.of(ClassicGroupError.INCONSISTENT_GROUP_PROTOCOL);
    }

    private void addMember(ClassicRequest.Join request, long nowMs, ClassicGroupOutput output) {
        var member = request.member();
        if (member.memberId().isEmpty() && request.requiresKnownMemberId() && !member.isStatic()) {
            pendingIds.issue(request.newMemberId(), request.callId(), output);
            return;
        }
        var session =
                new ClassicMemberSession(
                        member.memberId().isEmpty()
                                ? member.withMemberId(request.newMemberId())
                                : member);
        sessions.add(session);
        sessions.setMayDescribe(session, request.mayDescribe());
        rebalance.extendInitialDelay(nowMs);
        rebalance.awaitJoin(session, request, nowMs, output);
    }

    private void rejoin(
            ClassicMemberSession session,
            ClassicRequest.Join request,
            long nowMs,
            ClassicGroupOutput output) {
        var before = session.member();
        boolean isSame = before.protocols().equals(request.member().protocols());
        boolean isRetry =
                switch (rebalance.state()) {
                    case COMPLETING_REBALANCE -> isSame;
                    // A leader rejoins to trigger a rebalance, because the work to assign has
                    // changed.
                    case STABLE -> isSame && !rebalance.isLeader(session);
                    case EMPTY, PREPARING_REBALANCE -> false;
                };
        if (isRetry) {
            // The previous response was lost, so send it again.
            rebalance.respond(session, request.callId(), rebalance.joinResponse(session), output);
            return;
        }
        sessions.update(
                session, request.member().withAssignment(before.generation(), before.assignment()));
        rebalance.awaitJoin(session, request, nowMs, output);
    }

    /// Replaces a static member that has restarted (KIP-345). It keeps its assignment without a
    /// rebalance if the group is stable and the selected protocol does not change.
    private void replaceStaticMember(
            ClassicMemberSession session,
            ClassicRequest.Join request,
            long nowMs,
            ClassicGroupOutput output) {
        var oldId = session.member().memberId();
        boolean isLeader = rebalance.isLeader(session);
        rebalance.replace(session, request.member().withMemberId(request.newMemberId()), output);
        boolean keepsAssignment =
                rebalance.state() == ClassicGroupState.STABLE
                        && sessions.selectProtocol().equals(rebalance.generation().protocol());
        if (!keepsAssignment) {
            rebalance.awaitJoin(session, request, nowMs, output);
            return;
        }
        var response = rebalance.joinResponse(session);
        if (isLeader) {
            // A client that cannot be told to skip the assignment must not believe that it is the
            // leader.
            response =
                    request.supportsSkipAssignment()
                            ? response.withSkipAssignment()
                            : response.withLeader(oldId);
        }
        rebalance.respond(session, request.callId(), response, output);
    }

    private void sync(ClassicRequest.Sync request, long nowMs, ClassicGroupOutput output) {
        var error = validateGeneration(request.identity());
        var session = sessions.find(request.identity().memberId());
        var generation = rebalance.generation();
        boolean isProtocolMismatch =
                differs(request.protocolType(), generation.protocolType())
                        || differs(request.protocol(), generation.protocol());
        if (error.isPresent() || session == null) {
            reject(request.callId(), error.orElse(ClassicGroupError.UNKNOWN_MEMBER), output);
            return;
        }
        if (isProtocolMismatch) {
            reject(request.callId(), ClassicGroupError.INCONSISTENT_GROUP_PROTOCOL, output);
            return;
        }
        session.confirmJoin();
        switch (rebalance.state()) {
            case EMPTY, PREPARING_REBALANCE ->
                    rebalance.respond(
                            session,
                            request.callId(),
                            rejected(ClassicGroupError.REBALANCE_IN_PROGRESS),
                            output);
            case COMPLETING_REBALANCE -> {
                rebalance.rejectPendingRequests(
                        session, ClassicGroupError.REBALANCE_IN_PROGRESS, output);
                session.awaitSync(request.callId());
                if (rebalance.isLeader(session)) {
                    rebalance.assign(request.assignments(), nowMs, output);
                }
            }
            case STABLE -> {
                session.markSynced();
                rebalance.respond(
                        session, request.callId(), rebalance.syncResponse(session), output);
            }
        }
    }

    private static boolean differs(String requested, String actual) {
        return !requested.isEmpty() && !requested.equals(actual);
    }

    private void heartbeat(
            long callId, ClassicRequest.MemberIdentity identity, ClassicGroupOutput output) {
        var error = validateGeneration(identity);
        var session = sessions.find(identity.memberId());
        if (error.isPresent() || session == null) {
            reject(callId, error.orElse(ClassicGroupError.UNKNOWN_MEMBER), output);
            return;
        }
        session.confirmJoin();
        boolean isRebalancing = rebalance.state() == ClassicGroupState.PREPARING_REBALANCE;
        var response =
                isRebalancing
                        ? rejected(ClassicGroupError.REBALANCE_IN_PROGRESS)
                        : new ClassicResponse.HeartbeatOk();
        rebalance.respond(session, callId, response, output);
    }

    /// Handles a LeaveGroup request.
    ///
    /// @param isRemoved tests for the members of another protocol that the request has removed
    public void leave(
            ClassicRequest.Leave request,
            Predicate<ClassicRequest.MemberIdentity> isRemoved,
            long nowMs,
            ClassicGroupOutput output) {
        int before = sessions.size();
        var errors = new ArrayList<Optional<ClassicGroupError>>();
        for (var identity : request.members()) {
            errors.add(isRemoved.test(identity) ? Optional.empty() : remove(identity, output));
        }
        output.respond(request.callId(), new ClassicResponse.Left(errors));
        advanceRebalance(sessions.size() < before, nowMs, output);
    }

    private Optional<ClassicGroupError> remove(
            ClassicRequest.MemberIdentity identity, ClassicGroupOutput output) {
        if (pendingIds.remove(identity.memberId())) {
            return Optional.empty();
        }
        boolean isByInstance = identity.memberId().isEmpty();
        var session =
                isByInstance
                        ? sessions.findByInstanceId(identity.instanceId())
                        : sessions.find(identity.memberId());
        var error = isByInstance ? Optional.<ClassicGroupError>empty() : validateMember(identity);
        if (error.isPresent() || session == null) {
            return Optional.of(error.orElse(ClassicGroupError.UNKNOWN_MEMBER));
        }
        rebalance.remove(session, output);
        return Optional.empty();
    }

    /// Removes a new member that cannot have received its join response, so that the group does not
    /// wait for it. As in Kafka, any other member stays until its session expires, because it may
    /// still work on its assignment and commit over its next connection.
    private void onConnectionClosed(long callId, long nowMs, ClassicGroupOutput output) {
        pendingIds.onConnectionClosed(callId);
        int before = sessions.size();
        for (var session : sessions.all()) {
            var member = session.member();
            if (session.hasUnconfirmedJoin(callId)
                    && !member.isStatic()
                    && member.generation() == 0) {
                rebalance.remove(session, output);
            }
        }
        advanceRebalance(sessions.size() < before, nowMs, output);
    }

    private void advanceRebalance(
            boolean hasRemovedMembers, long nowMs, ClassicGroupOutput output) {
        if (hasRemovedMembers) {
            rebalance.prepareRebalance(nowMs, output);
        } else {
            rebalance.maybeCompleteJoin(nowMs, output);
        }
    }

    /// Returns a test of whether a consumer has owned a partition without interruption since the
    /// earlier generation that `identity` names. Its arguments are the topic and the partition
    /// index. A new coordinator knows of no generation before the member's latest assignment.
    public BiPredicate<String, Integer> retainedPartitions(ClassicRequest.MemberIdentity identity) {
        var session = sessions.find(identity.memberId());
        var current = rebalance.generation();
        if (session == null
                || identity.generation() >= current.number()
                || !current.protocolType().equals(ConsumerProtocolParser.PROTOCOL_TYPE)) {
            return (_, _) -> false;
        }
        return session.retained()
                .ownedSince(session.member(), current.protocol(), identity.generation());
    }

    /// Returns an error unless `identity` is a member of the current generation.
    public Optional<ClassicGroupError> validateGeneration(ClassicRequest.MemberIdentity identity) {
        return validateMember(identity)
                .or(
                        () ->
                                identity.generation() == rebalance.generation().number()
                                        ? Optional.empty()
                                        : Optional.of(ClassicGroupError.ILLEGAL_GENERATION));
    }

    /// Returns an error if the member is unknown or another member holds its instance id.
    private Optional<ClassicGroupError> validateMember(ClassicRequest.MemberIdentity identity) {
        if (!identity.instanceId().isEmpty()) {
            var holder = sessions.findByInstanceId(identity.instanceId());
            if (holder == null) {
                return Optional.of(ClassicGroupError.UNKNOWN_MEMBER);
            }
            if (!holder.member().memberId().equals(identity.memberId())) {
                return Optional.of(ClassicGroupError.FENCED_INSTANCE_ID);
            }
        }
        return sessions.find(identity.memberId()) == null
                ? Optional.of(ClassicGroupError.UNKNOWN_MEMBER)
                : Optional.empty();
    }

    private static ClassicResponse rejected(ClassicGroupError error) {
        return new ClassicResponse.Rejected(error);
    }

    private static void reject(long callId, ClassicGroupError error, ClassicGroupOutput output) {
        output.respond(callId, rejected(error));
    }
}
