// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.GroupEvent;
import dev.weir.broker.group.core.GroupRecord;
import dev.weir.broker.group.core.GroupSettings;
import dev.weir.broker.group.core.GroupSnapshot;
import dev.weir.broker.group.core.MemberState;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/// Whom a coordinator may remove, judged by what it heard: who left, who was away or kept
/// partitions for too long, and who came back as another process.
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

    private final GroupSettings settings;
    private final Map<String, TrackedMember> members = new HashMap<>();
    private final Map<Long, TrackedMember> byStream = new HashMap<>();

    MemberRemovalChecker(GroupSettings settings) {
        this.settings = settings;
    }

    /// Everybody has the time of a session to come back.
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

    /// @param groups as the event left them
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
                    GroupEvent.DescribeGroup _,
                    GroupEvent.DeleteGroup _,
                    GroupEvent.OffsetFetch _,
                    GroupEvent.OffsetCommit _,
                    GroupEvent.Classic _ -> {}
        }
    }

    /// Time has passed for the coordinator.
    void onTick(List<GroupSnapshot> groups, long nowMs) {
        checkRemovals(groups, "", nowMs);
    }

    /// What the coordinator decided is committed: only now can members hear of it.
    void onCommitted(List<GroupRecord> records, long nowMs) {
        for (var record : records) {
            if (record instanceof GroupRecord.MemberSaved(_, var state)) {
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

    /// @param instanceId of whoever has just joined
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
                    "P", state.memberId() + " was removed, connected or not away for long");
        }
    }
}
