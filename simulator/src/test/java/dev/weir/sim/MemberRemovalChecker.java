// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.GroupCoordinatorSettings;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupSnapshot;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.core.MemberState;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// Checks that a group coordinator removes a member only for a valid reason (invariant `P`): the
/// member left, its session expired, it did not release revoked partitions in time, or another
/// process took over its instance ID. The check uses only events that the coordinator received.
final class MemberRemovalChecker {

    private static final long NEVER = Long.MAX_VALUE / 2;
    private static final long NO_STREAM = -1;

    private static final class TrackedMember {
        MemberState state;
        long stream = NO_STREAM;
        long removableAtMs = NEVER;
        long revokingSinceMs = NEVER;
        boolean hasLeft;

        TrackedMember(MemberState state) {
            this.state = state;
        }
    }

    private final GroupCoordinatorSettings settings;
    private final Map<String, TrackedMember> members = new HashMap<>();
    private final Map<Long, TrackedMember> byStream = new HashMap<>();

    MemberRemovalChecker(GroupCoordinatorSettings settings) {
        this.settings = settings;
    }

    /// Starts tracking the loaded members. Each has one session timeout to reconnect.
    void begin(List<GroupSnapshot> groups, long nowMs) {
        for (var group : groups) {
            for (var member : group.members()) {
                var tracked = new TrackedMember(member.state());
                tracked.removableAtMs =
                        nowMs
                                + (member.state().client().usesHeartbeats()
                                        ? settings.consumerSessionTimeoutMs()
                                        : settings.sessionTimeoutMs());
                tracked.revokingSinceMs = isRevoking(member.state()) ? nowMs : NEVER;
                members.put(member.state().memberId(), tracked);
            }
        }
    }

    /// Processes an event that the coordinator has handled.
    ///
    /// @param groups supplies the groups' state after the event
    void onEvent(GroupEvent event, Supplier<List<GroupSnapshot>> groups, long nowMs) {
        switch (event) {
            case GroupEvent.Joined joined -> {
                checkRemovals(groups.get(), joined.instanceId(), nowMs);
                var tracked = members.get(joined.memberId());
                if (tracked == null) {
                    tracked = members.get(joined.newMemberId());
                }
                if (tracked != null && !byStream.containsKey(joined.stream())) {
                    byStream.remove(tracked.stream);
                    tracked.stream = joined.stream();
                    tracked.removableAtMs = NEVER;
                    byStream.put(joined.stream(), tracked);
                }
            }
            case GroupEvent.Left(long stream) -> {
                var tracked = byStream.get(stream);
                if (tracked != null) {
                    tracked.hasLeft = true;
                    checkRemovals(groups.get(), "", nowMs);
                }
            }
            case GroupEvent.Disconnected(long stream) -> {
                var tracked = byStream.remove(stream);
                if (tracked != null) {
                    tracked.stream = NO_STREAM;
                    tracked.removableAtMs =
                            nowMs
                                    + (tracked.state.isStatic()
                                            ? settings.sessionTimeoutMs()
                                            : settings.reconnectTimeoutMs());
                }
            }
            case GroupEvent.Heartbeat beat -> {
                checkRemovals(groups.get(), beat.instanceId(), nowMs);
                var tracked = members.get(beat.memberId());
                // A deposed coordinator rejects the epochs of its successor.
                if (tracked != null && beat.epoch() <= tracked.state.epoch()) {
                    tracked.removableAtMs = nowMs + settings.consumerSessionTimeoutMs();
                }
            }
            case GroupEvent.LeaveGroup(_, var memberId, _, boolean isTemporary) -> {
                var tracked = members.get(memberId);
                if (tracked != null && !isTemporary) {
                    tracked.hasLeft = true;
                    checkRemovals(groups.get(), "", nowMs);
                }
            }
            case GroupEvent.Acknowledged _,
                    GroupEvent.Committed _,
                    GroupEvent.AlterOffsets _,
                    GroupEvent.RecordsSkipped _,
                    GroupEvent.AcknowledgeSkipped _,
                    GroupEvent.DescribeGroup _,
                    GroupEvent.DeleteGroup _,
                    GroupEvent.Share _,
                    GroupEvent.OffsetFetch _,
                    GroupEvent.StableOffsetFetch _,
                    GroupEvent.TransactionalCommit _,
                    GroupEvent.MessageReceived _,
                    GroupEvent.OffsetCommit _,
                    GroupEvent.Classic _ -> {}
        }
    }

    /// Checks the removals caused by a timer tick.
    void onTick(List<GroupSnapshot> groups, long nowMs) {
        checkRemovals(groups, "", nowMs);
    }

    /// Processes the coordinator's records once they are committed, which is the earliest time at
    /// which members can be notified.
    void onCommitted(List<GroupStateRecord> records, long nowMs) {
        for (var record : records) {
            if (record instanceof GroupStateRecord.MemberSaved(_, var state)) {
                var tracked = members.get(state.memberId());
                if (tracked != null) {
                    if (!isRevoking(state)) {
                        tracked.revokingSinceMs = NEVER;
                    } else if (tracked.revokingSinceMs == NEVER
                            || hasReleased(tracked.state, state)) {
                        tracked.revokingSinceMs = nowMs;
                    }
                    tracked.state = state;
                }
            }
        }
    }

    private static boolean isRevoking(MemberState state) {
        return state.ownership().values().stream().anyMatch(grant -> !grant.isAssigned());
    }

    private static boolean hasReleased(MemberState before, MemberState after) {
        return !after.ownership().keySet().containsAll(before.ownership().keySet());
    }

    /// Checks every tracked member that is no longer in `groups`.
    ///
    /// @param instanceId the instance ID of the member that has just joined, or empty
    private void checkRemovals(List<GroupSnapshot> groups, String instanceId, long nowMs) {
        var present = new HashMap<String, MemberState>();
        for (var group : groups) {
            group.members().forEach(each -> present.put(each.state().memberId(), each.state()));
        }
        members.values()
                .removeIf(
                        tracked -> {
                            boolean isGone = !present.containsKey(tracked.state.memberId());
                            if (isGone) {
                                checkRemoval(tracked, instanceId, nowMs);
                                byStream.remove(tracked.stream);
                            }
                            return isGone;
                        });
        present.forEach((id, state) -> members.computeIfAbsent(id, _ -> new TrackedMember(state)));
    }

    private static void checkRemoval(TrackedMember tracked, String instanceId, long nowMs) {
        var state = tracked.state;
        boolean isDisconnected = tracked.stream == NO_STREAM;
        boolean isReplaced =
                isDisconnected && state.isStatic() && state.instanceId().equals(instanceId);
        boolean isTooSlow = nowMs - tracked.revokingSinceMs >= state.rebalanceTimeoutMs();
        if (!tracked.hasLeft && !isReplaced && !isTooSlow && nowMs < tracked.removableAtMs) {
            throw new InvariantViolation(
                    "P",
                    state.memberId() + " was removed although it had neither left nor timed out");
        }
    }
}
