// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/// Handles the members of a consumer group that use Kafka's `ConsumerGroupHeartbeat` protocol
/// (KIP-848). Weir's own gRPC consumers, which keep a stream open instead of sending heartbeats,
/// are handled elsewhere.
///
/// Such a member acknowledges an assignment only if it changes what the member owns. To never wait
/// for an acknowledgement that will not come, the coordinator follows these rules:
///
/// - An assignment changes only in the response to a heartbeat with the current member epoch. A
///   member with an older epoch lost a response and receives the current assignment again. It thus
///   receives every assignment, in order, and each one differs from the one before.
/// - Partitions that the member cannot be reading are released without an acknowledgement: those of
///   deleted topics, and all partitions of a member that is joining or temporarily gone.
/// - An assignment that equals the member's last report is postponed, or followed by a request for
///   a new report: see [OwnershipReportTracker].
final class HeartbeatMembers {

    private final String group;
    private final Supplier<GroupConfig> config;
    private final PersistentGroupState contents;
    private final MemberSessions sessions;
    private final AssignmentReconciler reconciliation;

    /// The heartbeats whose responses wait for the next reconciliation.
    private final ArrayList<GroupEvent.Heartbeat> pendingHeartbeats = new ArrayList<>();

    HeartbeatMembers(
            String group,
            Supplier<GroupConfig> config,
            PersistentGroupState contents,
            MemberSessions sessions,
            AssignmentReconciler reconciliation) {
        this.group = group;
        this.config = config;
        this.contents = contents;
        this.sessions = sessions;
        this.reconciliation = reconciliation;
    }

    static MemberState newMember(GroupEvent.Heartbeat heartbeat) {
        return new MemberState(
                heartbeat.memberId(),
                heartbeat.instanceId(),
                heartbeat.client(),
                heartbeat.changes().toSubscription(),
                heartbeat.rebalanceTimeoutMs(),
                0,
                new TreeMap<>());
    }

    /// Gives a member that was loaded from the log one session timeout to send a heartbeat.
    void startSession(MemberState member, long nowMs) {
        var session = sessions.of(member.memberId());
        if (member.client().isSuspended()) {
            session.onDisconnected(nowMs + config.get().sessionTimeoutMs());
        } else {
            sessions.useHeartbeats(member.memberId());
            session.renewUntil(nowMs + config.get().sessionTimeoutMs());
        }
    }

    /// Keeps a static member's partitions for one session after it has left. This is persisted, so
    /// that the next coordinator also admits a new process with the member's instance id.
    void suspend(MemberState member, long nowMs, CoordinatorResult result) {
        result.write(new GroupStateRecord.MemberSaved(group, member.withSuspended(true)), contents);
        sessions.of(member.memberId()).onDisconnected(nowMs + config.get().sessionTimeoutMs());
        reconciliation.markPending();
    }

    /// Handles a member that rejoins with no partitions. Its partitions are assigned again in a new
    /// epoch, which fences its earlier commits.
    void rejoin(MemberState member, CoordinatorResult result) {
        long epoch = member.epoch() + 1;
        var ownership = new TreeMap<>(member.ownership());
        ownership.values().removeIf(owned -> !owned.isAssigned());
        ownership.replaceAll((_, _) -> OwnershipEpochs.assignedAt(epoch));
        sessions.of(member.memberId()).completeRevocation();
        result.write(
                new GroupStateRecord.MemberSaved(
                        group, member.withAssignment(epoch, ownership).withSuspended(false)),
                contents);
        reconciliation.markPending();
    }

    /// Releases the revoked partitions that a heartbeat no longer reports as owned. The heartbeat's
    /// epoch must show that the member has received the revocation.
    void acknowledge(GroupEvent.Heartbeat heartbeat, MemberState member, CoordinatorResult result) {
        heartbeat
                .owned()
                .ifPresent(
                        owned ->
                                release(
                                        member,
                                        (partition, entry) ->
                                                !entry.isAssigned()
                                                        && entry.revokedEpoch() <= heartbeat.epoch()
                                                        && !owned.contains(partition),
                                        result));
    }

    /// Releases the partitions that need no acknowledgement. Must be called with an up-to-date
    /// target and before this reconciliation assigns any partition.
    void releaseUnused(ClusterImage image, CoordinatorResult result) {
        for (var heartbeat : pendingHeartbeats) {
            contents.member(heartbeat.memberId())
                    .ifPresent(
                            member -> releaseUnused(member, heartbeat.epoch() == 0, image, result));
        }
        if (reconciliation.isPending()) {
            for (var member : List.copyOf(contents.members())) {
                if (member.client().isSuspended()) {
                    releaseUnused(member, true, image, result);
                }
            }
        }
    }

    private void releaseUnused(
            MemberState member,
            boolean readsNothing,
            ClusterImage image,
            CoordinatorResult result) {
        var target = reconciliation.targetOf(member);
        release(
                member,
                (partition, owned) ->
                        readsNothing
                                ? !owned.isAssigned() || !target.contains(partition)
                                : !owned.isAssigned()
                                        && image.topics().topic(partition.topicId()).isEmpty(),
                result);
    }

    private void release(
            MemberState member,
            BiPredicate<TopicIdPartition, OwnershipEpochs> isReleased,
            CoordinatorResult result) {
        var retained = new TreeMap<>(member.ownership());
        if (retained.entrySet().removeIf(each -> isReleased.test(each.getKey(), each.getValue()))) {
            sessions.of(member.memberId()).completeRevocation();
            result.write(
                    new GroupStateRecord.MemberSaved(
                            group, member.withAssignment(member.epoch(), retained)),
                    contents);
            reconciliation.markPending();
        }
    }

    /// Renews the member's session and queues its heartbeat for the next [#respond].
    void onHeartbeat(GroupEvent.Heartbeat heartbeat, CoordinatorResult result) {
        sessions.useHeartbeats(heartbeat.memberId());
        renewSession(heartbeat.memberId(), result);
        var reports = sessions.of(heartbeat.memberId()).reports();
        if (heartbeat.epoch() == 0) {
            reports.recordReport(0, Set.of());
        } else {
            heartbeat.owned().ifPresent(owned -> reports.recordReport(heartbeat.epoch(), owned));
        }
        pendingHeartbeats.add(heartbeat);
    }

    /// Restarts the member's session timeout when its response is sent.
    void renewSession(String memberId, CoordinatorResult result) {
        var session = sessions.of(memberId);
        result.afterCommit(nowMs -> session.renewUntil(nowMs + config.get().sessionTimeoutMs()));
    }

    /// Responds to all queued heartbeats.
    void respond(ClusterImage image, long nowMs, CoordinatorResult result) {
        for (var heartbeat : pendingHeartbeats) {
            result.addEffect(
                    contents.member(heartbeat.memberId())
                            .map(member -> respond(heartbeat, member, image, nowMs, result))
                            .orElseGet(
                                    () ->
                                            new GroupEffect.StatusResponse(
                                                    heartbeat.callId(),
                                                    Optional.of(GroupError.UNKNOWN_MEMBER))));
        }
        pendingHeartbeats.clear();
        pendingHeartbeats.trimToSize();
    }

    private GroupEffect respond(
            GroupEvent.Heartbeat heartbeat,
            MemberState current,
            ClusterImage image,
            long nowMs,
            CoordinatorResult result) {
        var session = sessions.of(current.memberId());
        var reports = session.reports();
        boolean isUpToDate = heartbeat.epoch() == current.epoch();
        if (isUpToDate && heartbeat.owned().isEmpty() && reports.shouldRequestReport(current)) {
            return new GroupEffect.OwnershipRequested(heartbeat.callId());
        }
        long deadlineMs = nowMs + config.get().sessionTimeoutMs();
        var member =
                isUpToDate || heartbeat.epoch() == 0
                        ? reconciliation
                                .nextAssignment(current)
                                .filter(
                                        next ->
                                                !reports.shouldPostpone(
                                                        current, next, nowMs, deadlineMs))
                                .orElse(current)
                        : current;
        AssignmentReconciler.startRevocationTimeout(member, session, result);
        boolean isEpochChanged = heartbeat.epoch() != member.epoch();
        if (isEpochChanged) {
            // Persist the member even if it is unchanged. A deposed coordinator cannot commit the
            // record, so it never sends the member an assignment with partitions that the member
            // has since released.
            result.writeAssignment(new GroupStateRecord.MemberSaved(group, member), contents);
        }
        return new GroupEffect.HeartbeatResponse(
                heartbeat.callId(),
                member.memberId(),
                member.epoch(),
                reconciliation.hasPendingPartitions(member),
                config.get().heartbeatIntervalMs(),
                isEpochChanged
                        ? Optional.of(
                                reconciliation.assignedPartitions(
                                        member, heartbeat.mayDescribe(), image))
                        : Optional.empty());
    }
}
