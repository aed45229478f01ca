// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.TopicIdPartition;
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
/// Not thread-safe.
final class ShareMembers {

    /// @param assignment the last one returned; null if an earlier coordinator returned it
    private record Member(
            ShareRecord.Member stored,
            @Nullable List<ShareResult.AssignedTopic> assignment,
            List<TopicIdPartition> focus,
            ShareTimers.Timer session) {}

    private final ShareContext context;
    private final AssignmentFocus focuses;
    private final SortedMap<String, Member> members = new TreeMap<>();
    private int groupEpoch;

    ShareMembers(ShareContext context, AssignmentFocus focuses) {
        this.context = context;
        this.focuses = focuses;
    }

    boolean isEmpty() {
        return members.isEmpty();
    }

    int groupEpoch() {
        return groupEpoch;
    }

    void restoreGroup(ShareRecord.GroupEpoch stored) {
        groupEpoch = Math.max(groupEpoch, stored.epoch());
    }

    void restore(ShareRecord.Member stored) {
        groupEpoch = Math.max(groupEpoch, stored.epoch());
        put(stored, null, List.of());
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
        var after = updated(heartbeat, before == null ? 0 : before.epoch());
        return after.equals(before)
                ? OptionalLong.empty()
                : OptionalLong.of(ShareSizes.onHeap(after) - ShareSizes.onHeap(before));
    }

    /// Applies a valid heartbeat that joins or stays.
    ShareResult.Membership onHeartbeat(ShareEvent.Heartbeat heartbeat) {
        var before = members.get(heartbeat.memberId());
        var stored = updated(heartbeat, before == null ? 0 : before.stored.epoch());
        var assignment =
                stored.topics().stream()
                        .flatMap(name -> context.host.image().topics().topic(name).stream())
                        .map(ShareMembers::toAssignment)
                        .toList();
        var focus = List.copyOf(focuses.of(heartbeat.memberId(), assignment));
        if (before == null
                || !assignment.equals(before.assignment)
                || !focus.equals(before.focus)) {
            groupEpoch++;
            context.host.write(new ShareRecord.GroupEpoch(groupEpoch));
            stored = updated(heartbeat, groupEpoch);
        }
        if (before == null || !stored.equals(before.stored)) {
            context.host.write(stored);
        }
        put(stored, assignment, focus);
        int intervalMs = context.config.heartbeatIntervalMs();
        if (!focus.isEmpty()) {
            intervalMs = Math.min(intervalMs, AssignmentFocus.HEARTBEAT_INTERVAL_MS);
        }
        return new ShareResult.Membership(stored.epoch(), intervalMs, assignment, focus);
    }

    private static ShareResult.AssignedTopic toAssignment(TopicImage topic) {
        return new ShareResult.AssignedTopic(
                topic.name(), topic.topicId(), topic.partitions().size());
    }

    private ShareRecord.Member updated(ShareEvent.Heartbeat heartbeat, int epoch) {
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
                heartbeat.topics().isPresent() ? List.copyOf(heartbeat.topics().get()) : topics);
    }

    private void put(
            ShareRecord.Member stored,
            @Nullable List<ShareResult.AssignedTopic> assignment,
            List<TopicIdPartition> focus) {
        var memberId = stored.memberId();
        var before = members.get(memberId);
        var session =
                before == null ? context.timers.create(() -> remove(memberId)) : before.session;
        session.set(context.nowMs() + context.config.sessionTimeoutMs());
        members.put(memberId, new Member(stored, assignment, focus, session));
        context.host.chargeState(
                ShareSizes.onHeap(stored)
                        - (before == null ? 0 : ShareSizes.onHeap(before.stored)));
    }

    /// Removes a member if it exists. Its sessions keep their locks.
    void remove(String memberId) {
        var member = members.remove(memberId);
        if (member != null) {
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
