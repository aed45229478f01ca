// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.metadata.image.TopicImage;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/// The members of a share group and their epochs. Every member may read all partitions of its
/// topics, so there is no rebalance: an epoch only tells a member that its assignment has changed.
///
/// A member that was removed joins again like a new one, but may still hold lost records. A list of
/// such members could be filled with invented ids. While the group *expects a return*, it instead
/// gives every joining member an [unknown history][MemberHistories#UNKNOWN].
///
/// Not thread-safe.
final class ShareMembers {

    /// The least time for which the group expects a removed member to join again.
    private static final int MIN_RETURN_TIMEOUT_MS = 3_600_000;

    /// @param assignment the last one returned; null if an earlier coordinator returned it
    private record Member(
            ShareRecord.Member stored,
            @Nullable List<ShareResult.AssignedTopic> assignment,
            ShareTimers.Timer session,
            MemberHistories.History history) {}

    private final ShareContext context;
    private final SortedMap<String, Member> members = new TreeMap<>();
    private final ShareTimers.Timer returnTimeout;
    private int groupEpoch;

    ShareMembers(ShareContext context) {
        this.context = context;
        returnTimeout = context.timers.create(this::writeGroup);
        // A member that was removed earlier can join again without first being refused.
        context.histories.setLossListener(this::expectReturn);
    }

    boolean isEmpty() {
        return members.isEmpty();
    }

    int groupEpoch() {
        return groupEpoch;
    }

    void restoreGroup(ShareRecord.GroupEpoch stored) {
        groupEpoch = Math.max(groupEpoch, stored.epoch());
        if (stored.expectsReturn()) {
            restartReturnTimeout();
        }
    }

    void restore(ShareRecord.Member stored) {
        groupEpoch = Math.max(groupEpoch, stored.epoch());
        context.histories.restoreLossCount(stored.lossesAtJoin());
        put(stored, null, context.histories.retain(stored.memberId(), stored.lossesAtJoin()));
    }

    private void writeGroup() {
        context.host.write(new ShareRecord.GroupEpoch(groupEpoch, expectsReturn()));
    }

    private boolean expectsReturn() {
        return returnTimeout.dueMs() != ShareTimers.NEVER;
    }

    /// The timeout exceeds the time that a consumer may take for a record.
    private void restartReturnTimeout() {
        long timeoutMs = Math.max(MIN_RETURN_TIMEOUT_MS, 2L * context.config.lockDurationMs);
        returnTimeout.set(context.nowMs() + timeoutMs);
    }

    private void expectReturn() {
        boolean isStored = expectsReturn();
        restartReturnTimeout();
        if (!isStored) {
            writeGroup();
            context.host.keepOrder();
        }
    }

    /// Handles the refusal of a heartbeat. `UNKNOWN_MEMBER` makes its sender join again, and other
    /// errors, such as that of a full group, can delay its return.
    void onRefused(ShareGroupError error) {
        if (error == ShareGroupError.UNKNOWN_MEMBER || expectsReturn()) {
            expectReturn();
        }
    }

    /// Returns an error if the sender of a heartbeat may not join or stay.
    Optional<ShareGroupError> validate(ShareEvent.Heartbeat heartbeat) {
        var member = members.get(heartbeat.memberId());
        if (member != null) {
            return heartbeat.epoch() > member.stored.epoch()
                    ? Optional.of(ShareGroupError.FENCED_EPOCH)
                    : Optional.empty();
        }
        if (heartbeat.epoch() > 0) {
            return Optional.of(ShareGroupError.UNKNOWN_MEMBER);
        }
        return members.size() >= ShareLimits.MAX_MEMBERS
                ? Optional.of(ShareGroupError.GROUP_FULL)
                : Optional.empty();
    }

    /// Returns the heap that a heartbeat adds, or empty if it does not change its member.
    OptionalLong growthBytes(ShareEvent.Heartbeat heartbeat) {
        var member = members.get(heartbeat.memberId());
        var before = member == null ? null : member.stored;
        var after =
                before == null
                        ? updated(heartbeat, 0, 0)
                        : updated(heartbeat, before.epoch(), before.lossesAtJoin());
        return after.equals(before)
                ? OptionalLong.empty()
                : OptionalLong.of(ShareSizes.onHeap(after) - ShareSizes.onHeap(before));
    }

    /// Applies a valid heartbeat that joins or stays.
    ShareResult.Membership onHeartbeat(ShareEvent.Heartbeat heartbeat) {
        var before = members.get(heartbeat.memberId());
        var history = before == null ? retainAtJoin(heartbeat.memberId()) : before.history;
        var stored =
                updated(
                        heartbeat,
                        before == null ? 0 : before.stored.epoch(),
                        history.lossesAtJoin());
        var assignment =
                stored.topics().stream()
                        .flatMap(name -> context.host.image().topics().topic(name).stream())
                        .map(ShareMembers::toAssignment)
                        .toList();
        if (before == null || !assignment.equals(before.assignment)) {
            groupEpoch++;
            writeGroup();
            stored = updated(heartbeat, groupEpoch, history.lossesAtJoin());
        }
        if (before == null || !stored.equals(before.stored)) {
            context.host.write(stored);
        }
        put(stored, assignment, history);
        return new ShareResult.Membership(
                stored.epoch(), context.config.heartbeatIntervalMs(), assignment);
    }

    private MemberHistories.History retainAtJoin(String memberId) {
        long losses = expectsReturn() ? MemberHistories.UNKNOWN : context.histories.lossCount();
        return context.histories.retain(memberId, losses);
    }

    private static ShareResult.AssignedTopic toAssignment(TopicImage topic) {
        return new ShareResult.AssignedTopic(
                topic.name(), topic.topicId(), topic.partitions().size());
    }

    private ShareRecord.Member updated(
            ShareEvent.Heartbeat heartbeat, int epoch, long lossesAtJoin) {
        var before = members.get(heartbeat.memberId());
        List<String> topics = before == null ? List.of() : before.stored.topics();
        return new ShareRecord.Member(
                heartbeat.memberId(),
                epoch,
                heartbeat.clientId(),
                heartbeat.host(),
                before != null && heartbeat.rack().isEmpty()
                        ? before.stored.rack()
                        : heartbeat.rack(),
                heartbeat.topics().isPresent() ? List.copyOf(heartbeat.topics().get()) : topics,
                lossesAtJoin);
    }

    private void put(
            ShareRecord.Member stored,
            @Nullable List<ShareResult.AssignedTopic> assignment,
            MemberHistories.History history) {
        var memberId = stored.memberId();
        var before = members.get(memberId);
        var session =
                before == null ? context.timers.create(() -> remove(memberId)) : before.session;
        session.set(context.nowMs() + context.config.sessionTimeoutMs());
        members.put(memberId, new Member(stored, assignment, session, history));
        context.host.chargeState(
                ShareSizes.onHeap(stored)
                        - (before == null ? 0 : ShareSizes.onHeap(before.stored)));
    }

    /// Removes a member if it exists. Its sessions keep their locks.
    void remove(String memberId) {
        var member = members.remove(memberId);
        if (member != null) {
            if (member.history.precedesLastLoss()) {
                expectReturn();
            }
            member.history.release();
            member.session.cancel();
            context.writeTombstone(member.stored.key());
            context.host.chargeState(-ShareSizes.onHeap(member.stored));
        }
    }

    List<ShareGroupSnapshot.Member> snapshot(Map<String, Integer> acquiredByMember) {
        return members.values().stream()
                .map(Member::stored)
                .map(
                        member ->
                                new ShareGroupSnapshot.Member(
                                        member.memberId(),
                                        member.epoch(),
                                        member.clientId(),
                                        member.host(),
                                        member.rack(),
                                        member.topics(),
                                        acquiredByMember.getOrDefault(member.memberId(), 0)))
                .toList();
    }
}
