// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/// The client-side state machine of a consumer group member. It decides when to join or rejoin,
/// which partitions the consumer may read, when to acknowledge an assignment, and which offset
/// commits to send.
///
/// Events come from the group's stream at any time, and from the consumer when it polls. The
/// consumer learns of an assignment through [#pollChange], and owns its previous partitions until
/// then. An assignment that revokes nothing is acknowledged immediately, without waiting for a
/// poll.
///
/// Not thread-safe. Times are monotonic nanoseconds.
///
/// @param <C> the caller's handle for a commit, returned in the effect that reports its result
public final class GroupMemberCore<C> {

    /// A join that gets no assignment within this time is retried on another node.
    private static final long JOIN_TIMEOUT_NS = 5_000_000_000L;

    /// The join timeout doubles with each consecutive expiry up to this value, because a
    /// coordinator with a slow disk needs as long for every attempt.
    private static final long MAX_JOIN_TIMEOUT_NS = 4 * JOIN_TIMEOUT_NS;

    /// The idle time after which the node is probed. It is far below the group's session timeout.
    private static final long IDLE_PROBE_NS = 2_000_000_000L;

    /// How often to check for expired commits and an idle stream.
    private static final long CHECK_INTERVAL_NS = 1_000_000_000L;

    /// How long the coordinator may still count an abandoned join as a live member: the session
    /// timeout plus a margin.
    private static final long ABANDONED_JOIN_TTL_NS = 30_000_000_000L;

    private final long commitTimeoutNs;
    private final List<GroupMemberEffect<C>> effects = new ArrayList<>();
    private final RetryBackoff backoff;
    private final OffsetCommitManager<C> commits;

    /// The partitions that the consumer reads or still commits. Invariant: an epoch is acknowledged
    /// only if its assignment contains all of them.
    private final Set<GroupTopicPartition> owned = new LinkedHashSet<>();

    /// The subset of `owned` that the consumer was told to revoke and has not yet released.
    private List<GroupTopicPartition> revoking = List.of();

    private String memberId = "";

    /// The latest assignment of this membership, or `null` if there is none yet.
    private @Nullable MemberAssignment latestAssignment;

    private boolean isAcknowledged;

    /// The reason why `owned` was lost, until [#pollChange] has reported the loss.
    private @Nullable RuntimeException lostCause;

    private @Nullable RuntimeException rejection;
    private long streamId;
    private boolean isOpen;

    /// Whether the current stream has delivered an assignment. No commit or acknowledgement is sent
    /// before that.
    private boolean isJoined;

    private boolean isLeaving;

    /// The time at which a join without a member ID was last abandoned or disconnected before any
    /// response, or the member last gave up its ID, or empty.
    private OptionalLong abandonedJoinAtNs = OptionalLong.empty();

    /// The time of the last response from the current stream's node.
    private long lastReceivedNs;

    private boolean isProbeInFlight;

    /// The time at which to open a stream, or to abandon an open one that has not delivered an
    /// assignment.
    private long joinDeadlineNs;

    private long joinTimeoutNs = JOIN_TIMEOUT_NS;

    /// Creates a member that starts joining at the first [#onTick].
    ///
    /// @param commitTimeoutNs how long a commit is retried
    /// @param seed the seed for backoff jitter
    public GroupMemberCore(long commitTimeoutNs, long seed, long nowNs) {
        this.commitTimeoutNs = commitTimeoutNs;
        this.backoff = RetryBackoff.forStreams(seed);
        this.commits = new OffsetCommitManager<>(effects, RetryBackoff.forLeaders(~seed), nowNs);
        this.joinDeadlineNs = nowNs;
    }

    /// Runs the timers: expires commits, starts or retries a join, and probes an idle node.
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

    /// Returns the latest time at which [#onTick] must be called.
    public long tickAtNs(long nowNs) {
        long checkAtNs = nowNs + CHECK_INTERVAL_NS;
        if (isJoined) {
            return commits.tickAtNs(checkAtNs);
        }
        return canJoin() && joinDeadlineNs - checkAtNs < 0 ? joinDeadlineNs : checkAtNs;
    }

    /// Handles an assignment from the coordinator.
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

    /// Handles the coordinator's response to a commit.
    public List<GroupMemberEffect<C>> onCommitResponse(
            long eventStreamId, long requestId, CommitOutcome outcome, long nowNs) {
        if (isOpen && eventStreamId == streamId) {
            lastReceivedNs = nowNs;
            commits.onResponse(requestId, outcome, nowNs);
        }
        return advance(nowNs);
    }

    /// Handles the result of a liveness probe. Reconnects if the node is unresponsive.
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

    /// Handles the end of a stream. Schedules a rejoin unless the reason is fatal.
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
            case MembershipEndReason.Removed(RuntimeException cause) -> {
                loseAssignment(cause);
                // A deposed coordinator may report this while its successor still has the member.
                recordAbandonedJoin(nowNs);
            }
            case MembershipEndReason.Rejected(RuntimeException cause) -> {
                return onRejected(cause);
            }
        }
        joinDeadlineNs = nowNs + delayMs * 1_000_000;
        return advance(nowNs);
    }

    /// Ends the membership permanently with an error.
    public List<GroupMemberEffect<C>> onRejected(RuntimeException cause) {
        rejection = cause;
        isOpen = false;
        isJoined = false;
        loseAssignment(cause);
        return drain();
    }

    /// Returns the error that permanently ended or prevented the membership, or `null` if there is
    /// none.
    public @Nullable RuntimeException rejection() {
        return rejection;
    }

    /// Returns whether the member has no working stream, and is trying to resume its membership.
    public boolean isRejoining() {
        return !isJoined && !memberId.isEmpty() && canJoin();
    }

    /// Returns the assignment changes since the last call, which the consumer must apply. If
    /// partitions are revoked, it must then call [#onPartitionsReleased].
    public AssignmentChange pollChange() {
        List<GroupTopicPartition> lostPartitions = List.of();
        if (lostCause != null) {
            lostPartitions = List.copyOf(owned);
            owned.clear();
            lostCause = null;
        }
        Map<GroupTopicPartition, Optional<OffsetAndEpoch>> assigned =
                latestAssignment == null ? Map.of() : latestAssignment.partitions();
        revoking = owned.stream().filter(partition -> !assigned.containsKey(partition)).toList();
        var added = new LinkedHashMap<GroupTopicPartition, Optional<OffsetAndEpoch>>();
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

    /// Reports that the consumer has stopped reading the partitions that the last [#pollChange]
    /// revoked, and has submitted its final commits for them.
    public List<GroupMemberEffect<C>> onPartitionsReleased(long nowNs) {
        if (latestAssignment != null
                && revoking.stream().anyMatch(latestAssignment.partitions()::containsKey)) {
            // The partition returned while it was still owned, which did not look like a change.
            effects.add(new GroupMemberEffect.AssignmentChanged<>());
        }
        revoking.forEach(owned::remove);
        revoking = List.of();
        return advance(nowNs);
    }

    /// Commits offsets for partitions that the consumer owns.
    ///
    /// @param offsets the offset of the next record to read, by partition; if empty, the commit
    ///   only waits for earlier commits
    /// @param commit the handle that is returned in exactly one `CommitSucceeded` or `CommitFailed`
    ///   effect
    public List<GroupMemberEffect<C>> commit(
            Map<GroupTopicPartition, OffsetAndEpoch> offsets, C commit, long nowNs) {
        var cause = lostCause == null ? rejection : lostCause;
        if (cause != null) {
            return List.of(new GroupMemberEffect.CommitFailed<>(commit, cause));
        }
        commits.add(offsets, commit, nowNs + commitTimeoutNs);
        return advance(nowNs);
    }

    /// Prepares an offset commit that a transaction sends instead of this member.
    ///
    /// @return the assignment whose member ID and epoch the commit must name, or `null` if the
    ///   consumer has lost its partitions. A new membership must never vouch for records that were
    ///   read under the previous one.
    public @Nullable MemberAssignment prepareTransactionalCommit(
            Set<GroupTopicPartition> partitions) {
        commits.forget(partitions);
        return lostCause == null ? latestAssignment : null;
    }

    /// Gives up all partitions and joins as a new member, whose assignment has the committed
    /// offsets. Used when the consumer cannot tell whether a transaction has committed its offsets.
    public List<GroupMemberEffect<C>> rejoin(RuntimeException cause, long nowNs) {
        if (isJoined) {
            effects.add(new GroupMemberEffect.Leave<>());
        }
        if (isOpen) {
            return onStreamEnded(streamId, new MembershipEndReason.Removed(cause), nowNs);
        }
        loseAssignment(cause);
        recordAbandonedJoin(nowNs);
        return drain();
    }

    /// Stops the member from opening further streams.
    ///
    /// @param isPermanent whether to leave the group, so that the partitions are reassigned
    ///   immediately
    public List<GroupMemberEffect<C>> leave(boolean isPermanent) {
        isLeaving = true;
        if (isJoined && isPermanent) {
            effects.add(new GroupMemberEffect.Leave<>());
        }
        return drain();
    }

    /// Records that the coordinator may have a member of this client whose ID the client lacks.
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

    /// Sends pending commits and then, if possible, the acknowledgement. Commits go first, because
    /// the acknowledgement releases partitions to other members.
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
