// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;

/// What a member of a consumer group decides: when to join again, what its program may read, when
/// an assignment can be acknowledged, and which offsets to send.
///
/// Two sides bring events: the group's stream, at any time, and the program that reads, when it
/// polls. The program learns of an assignment by [#pollChange]; until then it may read on as
/// before, so what it held before counts. An assignment that takes nothing away from it is
/// acknowledged at once, whatever the program does meanwhile.
///
/// @param <C> what is told of a commit
public final class GroupMemberCore<C> {

    /// A node that does not take a member in within this is left for another.
    private static final long JOIN_TIMEOUT_NS = 5_000_000_000L;

    /// The join timeout doubles with each consecutive expiry up to this value, because a
    /// coordinator with a slow disk needs as long for every attempt.
    private static final long MAX_JOIN_TIMEOUT_NS = 4 * JOIN_TIMEOUT_NS;

    /// Silence after which a node may hang: far below what a group waits for a member.
    private static final long IDLE_PROBE_NS = 2_000_000_000L;

    /// How often to look for commits that are out of time, and for silence.
    private static final long CHECK_INTERVAL_NS = 1_000_000_000L;

    /// How long an attempt that was given up can still count as a live member: as long as groups
    /// wait for silent ones, and some more.
    private static final long ABANDONED_JOIN_TTL_NS = 30_000_000_000L;

    private final long commitTimeoutNs;
    private final List<GroupMemberEffect<C>> effects = new ArrayList<>();
    private final RetryBackoff backoff;
    private final OffsetCommitManager<C> commits;

    /// What the program reads, or read and still commits. **Invariant:** an epoch is acknowledged
    /// only if its assignment lists all of them.
    private final Set<GroupTopicPartition> owned = new LinkedHashSet<>();

    /// What the program was told to let go and has not yet: part of `held`.
    private List<GroupTopicPartition> revoking = List.of();

    private String memberId = "";

    /// The newest assignment of this membership; `null` until there is one.
    private @Nullable MemberAssignment latestAssignment;

    private boolean isAcknowledged;

    /// Why `held` is no longer this member's, which the program does not know yet.
    private @Nullable RuntimeException lostCause;

    private @Nullable RuntimeException rejection;
    private long streamId;
    private boolean isOpen;

    /// Whether the newest stream has brought an assignment: nothing is sent before.
    private boolean isJoined;

    private boolean isLeaving;

    /// When a stream without a member id, of which nothing came back, was given up or broke; empty:
    /// there is none.
    private OptionalLong abandonedJoinAtNs = OptionalLong.empty();

    /// When the node of the newest stream said something last.
    private long lastReceivedNs;

    private boolean isProbeInFlight;

    /// When to open a stream, or to give up the one that has not brought an assignment.
    private long joinDeadlineNs;

    private long joinTimeoutNs = JOIN_TIMEOUT_NS;

    /// A member that has not joined yet; it does with the first [#onTick].
    ///
    /// @param commitTimeoutNs how long a commit is tried
    /// @param seed for the spread of delays
    public GroupMemberCore(long commitTimeoutNs, long seed, long nowNs) {
        this.commitTimeoutNs = commitTimeoutNs;
        this.backoff = RetryBackoff.forStreams(seed);
        this.commits = new OffsetCommitManager<>(effects, RetryBackoff.forLeaders(~seed), nowNs);
        this.joinDeadlineNs = nowNs;
    }

    /// Time passed.
    public List<GroupMemberEffect<C>> onTick(long nowNs) {
        commits.expire(nowNs);
        boolean isDue = !isJoined && canJoin() && nowNs - joinDeadlineNs >= 0;
        if (isDue && isOpen) {
            isOpen = false;
            joinTimeoutNs = Math.min(MAX_JOIN_TIMEOUT_NS, 2 * joinTimeoutNs);
            recordAbandonedJoin(nowNs);
            effects.add(new GroupMemberEffect.AbandonStream<>());
        }
        if (isDue) {
            isOpen = true;
            joinDeadlineNs = nowNs + joinTimeoutNs;
            effects.add(new GroupMemberEffect.OpenStream<>(++streamId, memberId));
        }
        if (isJoined && !isProbeInFlight && nowNs - lastReceivedNs >= IDLE_PROBE_NS) {
            isProbeInFlight = true;
            effects.add(new GroupMemberEffect.ProbeNode<>(streamId));
        }
        return advance(nowNs);
    }

    /// When [#onTick] is due at the latest.
    public long tickAtNs(long nowNs) {
        long checkAtNs = nowNs + CHECK_INTERVAL_NS;
        if (isJoined) {
            return commits.tickAtNs(checkAtNs);
        }
        return canJoin() && joinDeadlineNs - checkAtNs < 0 ? joinDeadlineNs : checkAtNs;
    }

    /// The coordinator says what to read.
    public List<GroupMemberEffect<C>> onAssignment(
            long eventStreamId, MemberAssignment next, long nowNs) {
        if (!isOpen || eventStreamId != streamId) {
            return List.of();
        }
        isJoined = true;
        abandonedJoinAtNs = OptionalLong.empty();
        isProbeInFlight = false;
        lastReceivedNs = nowNs;
        backoff.reset();
        joinTimeoutNs = JOIN_TIMEOUT_NS;
        memberId = next.memberId();
        latestAssignment = next;
        isAcknowledged = false;
        commits.updateCommitted(next.partitions());
        if (!owned.equals(next.partitions().keySet())) {
            effects.add(new GroupMemberEffect.AssignmentChanged<>());
        }
        return advance(nowNs);
    }

    /// The coordinator answered a commit.
    public List<GroupMemberEffect<C>> onCommitResponse(
            long eventStreamId, long requestId, CommitOutcome outcome, long nowNs) {
        if (isOpen && eventStreamId == streamId) {
            lastReceivedNs = nowNs;
            commits.onResponse(requestId, outcome, nowNs);
        }
        return advance(nowNs);
    }

    /// The node of a stream was asked whether it is there.
    public List<GroupMemberEffect<C>> onProbeResult(
            long eventStreamId, boolean isAlive, long nowNs) {
        if (!isJoined || eventStreamId != streamId) {
            return List.of();
        }
        isProbeInFlight = false;
        lastReceivedNs = nowNs;
        if (isAlive) {
            return List.of();
        }
        effects.add(new GroupMemberEffect.AbandonStream<>());
        return onStreamEnded(streamId, new MembershipEndReason.Disconnected(0), nowNs);
    }

    /// The stream is over.
    public List<GroupMemberEffect<C>> onStreamEnded(
            long eventStreamId, MembershipEndReason end, long nowNs) {
        if (!isOpen || eventStreamId != streamId) {
            return List.of();
        }
        isOpen = false;
        isJoined = false;
        long delayMs = backoff.nextDelayMs();
        switch (end) {
            case MembershipEndReason.Disconnected(long requestedDelayMs) -> {
                delayMs = Math.max(delayMs, requestedDelayMs);
                recordAbandonedJoin(nowNs);
                commits.requeueInFlight();
            }
            case MembershipEndReason.InstanceIdInUse(RuntimeException cause) -> {
                boolean isOwnAbandonedJoin =
                        abandonedJoinAtNs.isPresent()
                                && nowNs - abandonedJoinAtNs.getAsLong() < ABANDONED_JOIN_TTL_NS;
                if (!isOwnAbandonedJoin) {
                    return onRejected(cause);
                }
            }
            case MembershipEndReason.Removed(RuntimeException cause) -> loseAssignment(cause);
            case MembershipEndReason.Rejected(RuntimeException cause) -> {
                return onRejected(cause);
            }
        }
        joinDeadlineNs = nowNs + delayMs * 1_000_000;
        return advance(nowNs);
    }

    /// The membership is over for good.
    public List<GroupMemberEffect<C>> onRejected(RuntimeException cause) {
        rejection = cause;
        isOpen = false;
        isJoined = false;
        loseAssignment(cause);
        return drain();
    }

    /// Why the group does not take this member; `null`: it does, as far as is known.
    public @Nullable RuntimeException rejection() {
        return rejection;
    }

    /// The program asks what changed, and obeys. After a change that revokes,
    /// [#onPartitionsReleased] is due.
    public AssignmentChange pollChange() {
        List<GroupTopicPartition> lostPartitions = List.of();
        if (lostCause != null) {
            lostPartitions = List.copyOf(owned);
            owned.clear();
            lostCause = null;
        }
        Map<GroupTopicPartition, OptionalLong> assigned =
                latestAssignment == null ? Map.of() : latestAssignment.partitions();
        revoking = owned.stream().filter(partition -> !assigned.containsKey(partition)).toList();
        var added = new LinkedHashMap<GroupTopicPartition, OptionalLong>();
        assigned.forEach(
                (partition, offset) -> {
                    if (owned.add(partition)) {
                        var known = commits.offsetOf(partition);
                        added.put(partition, known.isPresent() ? known : offset);
                    }
                });
        Set<GroupTopicPartition> createdAfterSubscription =
                latestAssignment == null ? Set.of() : latestAssignment.createdAfterSubscription();
        return new AssignmentChange(lostPartitions, revoking, added, createdAfterSubscription);
    }

    /// The program stopped reading what the last [#pollChange] revoked, and committed what it
    /// wanted to.
    public List<GroupMemberEffect<C>> onPartitionsReleased(long nowNs) {
        revoking.forEach(owned::remove);
        revoking = List.of();
        return advance(nowNs);
    }

    /// The program commits offsets of partitions that it holds.
    ///
    /// @param offsets of the next record to read; none: whatever was committed before is waited for
    /// @param commit told once
    public List<GroupMemberEffect<C>> commit(
            Map<GroupTopicPartition, Long> offsets, C commit, long nowNs) {
        var cause = lostCause == null ? rejection : lostCause;
        if (cause != null) {
            return List.of(new GroupMemberEffect.CommitFailed<>(commit, cause));
        }
        commits.add(offsets, commit, nowNs + commitTimeoutNs);
        return advance(nowNs);
    }

    /// The program is done: no other stream is opened.
    ///
    /// @param isPermanent whether others may have the partitions at once
    public List<GroupMemberEffect<C>> leave(boolean isPermanent) {
        isLeaving = true;
        if (isJoined && isPermanent) {
            effects.add(new GroupMemberEffect.Leave<>());
        }
        return drain();
    }

    /// A coordinator may have taken a member in that has not heard of it.
    private void recordAbandonedJoin(long nowNs) {
        if (memberId.isEmpty()) {
            abandonedJoinAtNs = OptionalLong.of(nowNs);
        }
    }

    private boolean canJoin() {
        return !isLeaving && rejection == null;
    }

    private void loseAssignment(RuntimeException cause) {
        if (!owned.isEmpty()) {
            lostCause = cause;
        }
        memberId = "";
        latestAssignment = null;
        commits.fail(cause);
        effects.add(new GroupMemberEffect.AssignmentChanged<>());
    }

    /// Sends what can be sent: offsets first, for an acknowledgement gives partitions away.
    private List<GroupMemberEffect<C>> advance(long nowNs) {
        var assignment = isJoined ? latestAssignment : null;
        commits.send(assignment == null ? -1 : assignment.epoch(), nowNs);
        if (assignment != null && !isAcknowledged) {
            var assigned = assignment.partitions().keySet();
            if (assigned.containsAll(owned) && assigned.containsAll(commits.pending())) {
                isAcknowledged = true;
                commits.retainOnly(assigned);
                effects.add(new GroupMemberEffect.Acknowledge<>(assignment.epoch()));
            }
        }
        return drain();
    }

    private List<GroupMemberEffect<C>> drain() {
        var drained = List.copyOf(effects);
        effects.clear();
        return drained;
    }
}
