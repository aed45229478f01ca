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
final class GroupPatience {

    private static final long NEVER = Long.MAX_VALUE / 2;
    private static final long NO_STREAM = -1;

    private static final class Known {
        MemberState state;
        long stream = NO_STREAM;
        long mayGoAtMs = NEVER;
        long owesSinceMs = NEVER;
        boolean hasLeft;

        Known(MemberState state) {
            this.state = state;
        }
    }

    private final GroupSettings settings;
    private final Map<String, Known> members = new HashMap<>();
    private final Map<Long, Known> byStream = new HashMap<>();

    GroupPatience(GroupSettings settings) {
        this.settings = settings;
    }

    /// Everybody has the time of a session to come back.
    void begin(List<GroupSnapshot> groups, long nowMs) {
        for (var group : groups) {
            for (var member : group.members()) {
                var known = new Known(member.state());
                known.mayGoAtMs =
                        nowMs
                                + (member.state().client().isBeating()
                                        ? settings.beatSessionMs()
                                        : settings.sessionMs());
                known.owesSinceMs = isLettingGo(member.state()) ? nowMs : NEVER;
                members.put(member.state().memberId(), known);
            }
        }
    }

    /// @param groups as the event left them
    void heard(GroupEvent event, Supplier<List<GroupSnapshot>> groups, long nowMs) {
        switch (event) {
            case GroupEvent.Joined joined -> {
                demandCauses(groups.get(), joined.instanceId(), nowMs);
                var known = members.get(joined.memberId());
                if (known == null) {
                    known = members.get(joined.newMemberId());
                }
                if (known != null && !byStream.containsKey(joined.stream())) {
                    byStream.remove(known.stream);
                    known.stream = joined.stream();
                    known.mayGoAtMs = NEVER;
                    byStream.put(joined.stream(), known);
                }
            }
            case GroupEvent.Left(long stream) -> {
                var known = byStream.get(stream);
                if (known != null) {
                    known.hasLeft = true;
                    demandCauses(groups.get(), "", nowMs);
                }
            }
            case GroupEvent.Disconnected(long stream) -> {
                var known = byStream.remove(stream);
                if (known != null) {
                    known.stream = NO_STREAM;
                    known.mayGoAtMs =
                            nowMs
                                    + (known.state.isStatic()
                                            ? settings.sessionMs()
                                            : settings.reconnectMs());
                }
            }
            case GroupEvent.Beat beat -> {
                demandCauses(groups.get(), beat.instanceId(), nowMs);
                var known = members.get(beat.memberId());
                // A deposed coordinator rejects the epochs of its successor.
                if (known != null && beat.epoch() <= known.state.epoch()) {
                    known.mayGoAtMs = nowMs + settings.beatSessionMs();
                }
            }
            case GroupEvent.Parted(_, var memberId, _, boolean isComingBack) -> {
                var known = members.get(memberId);
                if (known != null && !isComingBack) {
                    known.hasLeft = true;
                    demandCauses(groups.get(), "", nowMs);
                }
            }
            case GroupEvent.Acknowledged _,
                    GroupEvent.Committed _,
                    GroupEvent.OffsetsSet _,
                    GroupEvent.Asked _,
                    GroupEvent.Deleted _,
                    GroupEvent.OffsetsAsked _,
                    GroupEvent.Progressed _,
                    GroupEvent.Classic _ -> {}
        }
    }

    /// Time has passed for the coordinator.
    void ticked(List<GroupSnapshot> groups, long nowMs) {
        demandCauses(groups, "", nowMs);
    }

    /// What the coordinator decided is committed: only now can members hear of it.
    void committed(List<GroupRecord> records, long nowMs) {
        for (var record : records) {
            if (record instanceof GroupRecord.MemberSaved(_, var state)) {
                var known = members.get(state.memberId());
                if (known != null) {
                    if (!isLettingGo(state)) {
                        known.owesSinceMs = NEVER;
                    } else if (known.owesSinceMs == NEVER || hasLetGo(known.state, state)) {
                        known.owesSinceMs = nowMs;
                    }
                    known.state = state;
                }
            }
        }
    }

    private static boolean isLettingGo(MemberState state) {
        return state.grants().values().stream().anyMatch(grant -> !grant.isAssigned());
    }

    private static boolean hasLetGo(MemberState before, MemberState after) {
        return !after.grants().keySet().containsAll(before.grants().keySet());
    }

    /// @param instanceId of whoever has just joined
    private void demandCauses(List<GroupSnapshot> groups, String instanceId, long nowMs) {
        var there = new HashMap<String, MemberState>();
        for (var group : groups) {
            group.members().forEach(each -> there.put(each.state().memberId(), each.state()));
        }
        members.values()
                .removeIf(
                        known -> {
                            boolean isGone = !there.containsKey(known.state.memberId());
                            if (isGone) {
                                demandCause(known, instanceId, nowMs);
                                byStream.remove(known.stream);
                            }
                            return isGone;
                        });
        there.forEach((id, state) -> members.computeIfAbsent(id, _ -> new Known(state)));
    }

    private static void demandCause(Known known, String instanceId, long nowMs) {
        var state = known.state;
        boolean isAway = known.stream == NO_STREAM;
        boolean isReplaced = isAway && state.isStatic() && state.instanceId().equals(instanceId);
        boolean isTooSlow = nowMs - known.owesSinceMs >= state.rebalanceTimeoutMs();
        if (!known.hasLeft && !isReplaced && !isTooSlow && nowMs < known.mayGoAtMs) {
            throw new Violation(
                    "P", state.memberId() + " was removed, connected or not away for long");
        }
    }
}
