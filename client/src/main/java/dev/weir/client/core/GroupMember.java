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
/// polls. The program learns of an assignment by [#take]; until then it may read on as before, so
/// what it held before counts. An assignment that takes nothing away from it is acknowledged at
/// once, whatever the program does meanwhile.
///
/// @param <C> what is told of a commit
public final class GroupMember<C> {

    /// A node that does not take a member in within this is left for another.
    private static final long JOIN_TIMEOUT_NS = 5_000_000_000L;

    /// The join timeout doubles with each consecutive expiry up to this value, because a
    /// coordinator with a slow disk needs as long for every attempt.
    private static final long JOIN_TIMEOUT_MAX_NS = 4 * JOIN_TIMEOUT_NS;

    /// Silence after which a node may hang: far below what a group waits for a member.
    private static final long SILENCE_NS = 2_000_000_000L;

    /// How often to look for commits that are out of time, and for silence.
    private static final long LOOK_NS = 1_000_000_000L;

    /// How long an attempt that was given up can still count as a live member: as long as groups
    /// wait for silent ones, and some more.
    private static final long GHOST_NS = 30_000_000_000L;

    private final long commitTimeoutNs;
    private final List<MemberEffect<C>> effects = new ArrayList<>();
    private final RetryBackoff backoff;
    private final GroupCommits<C> commits;

    /// What the program reads, or read and still commits. **Invariant:** an epoch is acknowledged
    /// only if its assignment lists all of them.
    private final Set<GroupPartition> held = new LinkedHashSet<>();

    /// What the program was told to let go and has not yet: part of `held`.
    private List<GroupPartition> releasing = List.of();

    private String memberId = "";

    /// The newest assignment of this membership; `null` until there is one.
    private @Nullable GroupAssignment newest;

    private boolean isAcknowledged;

    /// Why `held` is no longer this member's, which the program does not know yet.
    private @Nullable RuntimeException lost;

    private @Nullable RuntimeException refusal;
    private long streamId;
    private boolean isOpen;

    /// Whether the newest stream has brought an assignment: nothing is sent before.
    private boolean isJoined;

    private boolean isLeaving;

    /// When a stream without a member id, of which nothing came back, was given up or broke; empty:
    /// there is none.
    private OptionalLong ghostAtNs = OptionalLong.empty();

    /// When the node of the newest stream said something last.
    private long heardAtNs;

    private boolean isAsked;

    /// When to open a stream, or to give up the one that has not brought an assignment.
    private long actAtNs;

    private long joinTimeoutNs = JOIN_TIMEOUT_NS;

    /// A member that has not joined yet; it does with the first [#onTick].
    ///
    /// @param commitTimeoutNs how long a commit is tried
    /// @param seed for the spread of delays
    public GroupMember(long commitTimeoutNs, long seed, long nowNs) {
        this.commitTimeoutNs = commitTimeoutNs;
        this.backoff = RetryBackoff.forStreams(seed);
        this.commits = new GroupCommits<>(effects, RetryBackoff.forLeaders(~seed), nowNs);
        this.actAtNs = nowNs;
    }

    /// Time passed.
    public List<MemberEffect<C>> onTick(long nowNs) {
        commits.expire(nowNs);
        boolean isDue = !isJoined && mayJoin() && nowNs - actAtNs >= 0;
        if (isDue && isOpen) {
            isOpen = false;
            joinTimeoutNs = Math.min(JOIN_TIMEOUT_MAX_NS, 2 * joinTimeoutNs);
            leaveGhost(nowNs);
            effects.add(new MemberEffect.GiveUpStream<>());
        }
        if (isDue) {
            isOpen = true;
            actAtNs = nowNs + joinTimeoutNs;
            effects.add(new MemberEffect.OpenStream<>(++streamId, memberId));
        }
        if (isJoined && !isAsked && nowNs - heardAtNs >= SILENCE_NS) {
            isAsked = true;
            effects.add(new MemberEffect.AskNode<>(streamId));
        }
        return advance(nowNs);
    }

    /// When [#onTick] is due at the latest.
    public long tickAtNs(long nowNs) {
        long lookAtNs = nowNs + LOOK_NS;
        if (isJoined) {
            return commits.tickAtNs(lookAtNs);
        }
        return mayJoin() && actAtNs - lookAtNs < 0 ? actAtNs : lookAtNs;
    }

    /// The coordinator says what to read.
    public List<MemberEffect<C>> onAssignment(long ofStreamId, GroupAssignment next, long nowNs) {
        if (!isOpen || ofStreamId != streamId) {
            return List.of();
        }
        isJoined = true;
        ghostAtNs = OptionalLong.empty();
        isAsked = false;
        heardAtNs = nowNs;
        backoff.reset();
        joinTimeoutNs = JOIN_TIMEOUT_NS;
        memberId = next.memberId();
        newest = next;
        isAcknowledged = false;
        commits.learn(next.partitions());
        if (!held.equals(next.partitions().keySet())) {
            effects.add(new MemberEffect.Changed<>());
        }
        return advance(nowNs);
    }

    /// The coordinator answered a commit.
    public List<MemberEffect<C>> onCommitAnswer(
            long ofStreamId, long requestId, CommitOutcome outcome, long nowNs) {
        if (isOpen && ofStreamId == streamId) {
            heardAtNs = nowNs;
            commits.answered(requestId, outcome, nowNs);
        }
        return advance(nowNs);
    }

    /// The node of a stream was asked whether it is there.
    public List<MemberEffect<C>> onNodeAsked(long ofStreamId, boolean isThere, long nowNs) {
        if (!isJoined || ofStreamId != streamId) {
            return List.of();
        }
        isAsked = false;
        heardAtNs = nowNs;
        if (isThere) {
            return List.of();
        }
        effects.add(new MemberEffect.GiveUpStream<>());
        return onStreamEnded(streamId, new MembershipEnd.Broken(0), nowNs);
    }

    /// The stream is over.
    public List<MemberEffect<C>> onStreamEnded(long ofStreamId, MembershipEnd end, long nowNs) {
        if (!isOpen || ofStreamId != streamId) {
            return List.of();
        }
        isOpen = false;
        isJoined = false;
        long delayMs = backoff.nextDelayMs();
        switch (end) {
            case MembershipEnd.Broken(long askedMs) -> {
                delayMs = Math.max(delayMs, askedMs);
                leaveGhost(nowNs);
                commits.takeBack();
            }
            case MembershipEnd.Taken(RuntimeException cause) -> {
                boolean isByItself =
                        ghostAtNs.isPresent() && nowNs - ghostAtNs.getAsLong() < GHOST_NS;
                if (!isByItself) {
                    return onRefused(cause);
                }
            }
            case MembershipEnd.Removed(RuntimeException cause) -> lose(cause);
            case MembershipEnd.Refused(RuntimeException cause) -> {
                return onRefused(cause);
            }
        }
        actAtNs = nowNs + delayMs * 1_000_000;
        return advance(nowNs);
    }

    /// The membership is over for good.
    public List<MemberEffect<C>> onRefused(RuntimeException cause) {
        refusal = cause;
        isOpen = false;
        isJoined = false;
        lose(cause);
        return drain();
    }

    /// Why the group does not take this member; `null`: it does, as far as is known.
    public @Nullable RuntimeException refusal() {
        return refusal;
    }

    /// The program asks what changed, and obeys. After a change that revokes, [#released] is due.
    public GroupChange take() {
        List<GroupPartition> gone = List.of();
        if (lost != null) {
            gone = List.copyOf(held);
            held.clear();
            lost = null;
        }
        Map<GroupPartition, OptionalLong> listed = newest == null ? Map.of() : newest.partitions();
        releasing = held.stream().filter(partition -> !listed.containsKey(partition)).toList();
        var added = new LinkedHashMap<GroupPartition, OptionalLong>();
        listed.forEach(
                (partition, offset) -> {
                    if (held.add(partition)) {
                        var known = commits.offsetOf(partition);
                        added.put(partition, known.isPresent() ? known : offset);
                    }
                });
        Set<GroupPartition> younger = newest == null ? Set.of() : newest.younger();
        return new GroupChange(gone, releasing, added, younger);
    }

    /// The program stopped reading what the last [#take] revoked, and committed what it wanted to.
    public List<MemberEffect<C>> released(long nowNs) {
        releasing.forEach(held::remove);
        releasing = List.of();
        return advance(nowNs);
    }

    /// The program commits offsets of partitions that it holds.
    ///
    /// @param offsets of the next record to read; none: whatever was committed before is waited for
    /// @param commit told once
    public List<MemberEffect<C>> commit(Map<GroupPartition, Long> offsets, C commit, long nowNs) {
        var cause = lost == null ? refusal : lost;
        if (cause != null) {
            return List.of(new MemberEffect.NotCommitted<>(commit, cause));
        }
        commits.add(offsets, commit, nowNs + commitTimeoutNs);
        return advance(nowNs);
    }

    /// The program is done: no other stream is opened.
    ///
    /// @param isForGood whether others may have the partitions at once
    public List<MemberEffect<C>> leave(boolean isForGood) {
        isLeaving = true;
        if (isJoined && isForGood) {
            effects.add(new MemberEffect.Leave<>());
        }
        return drain();
    }

    /// A coordinator may have taken a member in that has not heard of it.
    private void leaveGhost(long nowNs) {
        if (memberId.isEmpty()) {
            ghostAtNs = OptionalLong.of(nowNs);
        }
    }

    private boolean mayJoin() {
        return !isLeaving && refusal == null;
    }

    private void lose(RuntimeException cause) {
        if (!held.isEmpty()) {
            lost = cause;
        }
        memberId = "";
        newest = null;
        commits.fail(cause);
        effects.add(new MemberEffect.Changed<>());
    }

    /// Sends what can be sent: offsets first, for an acknowledgement gives partitions away.
    private List<MemberEffect<C>> advance(long nowNs) {
        var assignment = isJoined ? newest : null;
        commits.send(assignment == null ? -1 : assignment.epoch(), nowNs);
        if (assignment != null && !isAcknowledged) {
            var listed = assignment.partitions().keySet();
            if (listed.containsAll(held) && listed.containsAll(commits.pending())) {
                isAcknowledged = true;
                commits.forgetAllBut(listed);
                effects.add(new MemberEffect.Acknowledge<>(assignment.epoch()));
            }
        }
        return drain();
    }

    private List<MemberEffect<C>> drain() {
        var drained = List.copyOf(effects);
        effects.clear();
        return drained;
    }
}
