// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.IsrMember;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.replication.LogFingerprint;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicaOffsets;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.replication.ReplicationSessionId;
import dev.weir.replica.core.status.ReplicaProgress;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;

/// Manages a leader's replication sessions with its followers during one leader epoch. Opens and
/// ends sessions, records acknowledged offsets, and detects lagging followers.
///
/// What the leader knows about the end of a follower's log is discarded whenever it may be
/// outdated: when the follower opens a new session or restarts, and when the leader is elected.
///
/// On a slow link, a follower could time out while it opens a session, because the leader's first
/// response normally includes batches. The leader therefore leaves a large batch for a later push.
/// If the follower times out anyway, it repeats its request with the same session id, so that it
/// can accept a late response to the earlier request.
///
/// A follower that is receiving a large batch reports its progress. It may then lag for three times
/// `replica.lag.time.max.ms` before it is removed from the ISR.
///
/// Not thread-safe: owned by [LeaderState]. Holds at most one session per replica.
final class FollowerSessionManager {

    /// How long a follower whose log or high watermark is behind may be idle before the leader
    /// sends it a push, which may be empty.
    static final long IDLE_PUSH_MS = 200;

    /// The factor by which that interval grows, up to the lag time, while the follower reports no
    /// progress. Earlier pushes are seldom lost, and usually wait in a queue. A push to each
    /// partition at a fixed interval would lengthen that queue faster than a slow node empties it.
    static final int IDLE_PUSH_BACKOFF_FACTOR = 4;

    /// The interval at which a follower is notified again that its session has ended.
    static final long REJECT_INTERVAL_MS = 1_000;

    /// A member of the ISR that is receiving a large batch may be behind for this multiple of the
    /// lag time. The default comes to Kafka's 30 s, enough for 32 MiB at 10 Mbit/s. There is a
    /// limit because the high watermark waits for the member.
    static final int SLOW_TRANSFER_LAG_FACTOR = 3;

    /// The gap between ticks above which the leader assumes that it was paused itself, and gives
    /// followers the same time again to respond. A leader with a lagging follower normally gets a
    /// tick every 50 to 500 ms.
    static final long PAUSE_MS = 2_000;

    /// The lag time grows by this multiple of the node's timeout extension, up to
    /// [#SLOW_TRANSFER_LAG_FACTOR] times its value. An ISR change adds to an overload.
    static final int LAG_EXTENSION_FACTOR = 8;

    /// From this timeout extension on, the ISR shrinks only if records are waiting for a follower.
    static final long OVERLOAD_EXTENSION_MS = 500;

    /// A lag of the leader's own disk is forgotten over this multiple of its duration.
    private static final int OWN_LAG_DECAY_FACTOR = 10;

    private final ReplicaContext context;
    private final int leaderEpoch;
    private final TreeMap<Integer, FollowerSession> followers = new TreeMap<>();

    /// Measures how long the leader's own disk lags behind its log, in the same way as for a
    /// follower.
    private final FollowerSession ownDisk;

    /// The lag of the leader's own disk just before its last flush completed.
    private long lastOwnLagMs;

    /// The result of [#recentOwnLagMs] when the last flush completed, at `lastFlushMs`.
    private long peakOwnLagMs;

    private long lastFlushMs;

    private long checkedMs;
    private long graceUntilMs = Long.MIN_VALUE;

    FollowerSessionManager(ReplicaContext context) {
        this.ownDisk =
                new FollowerSession(context.nodeId(), context.ends().appended(), context.nowMs());
        this.checkedMs = context.nowMs();
        this.context = context;
        this.leaderEpoch = context.committed().leaderEpoch();
    }

    Optional<FollowerSession> follower(int nodeId) {
        return Optional.ofNullable(followers.get(nodeId));
    }

    /// Returns whether the log of every follower in the ISR or ELR was accepted as a prefix.
    boolean isMatchedByAllElectable() {
        return followers.values().stream()
                .filter(follower -> context.committed().isElectable(follower.nodeId()))
                .allMatch(FollowerSession::isAccepted);
    }

    /// Returns the known end offsets of a replica, which may be the leader.
    ReplicaOffsets endsOf(int member) {
        if (member == context.nodeId()) {
            var ends = context.ends();
            return new ReplicaOffsets(member, ends.appended(), ends.durable());
        }
        var follower = followers.get(member);
        return follower == null ? new ReplicaOffsets(member, 0, 0) : follower.ends();
    }

    /// Returns the durable end offset of a replica, which may be the leader, or
    /// [FollowerSession#UNKNOWN], which is below any offset.
    long durableEndOf(int member) {
        if (member == context.nodeId()) {
            return context.ends().durable();
        }
        var follower = followers.get(member);
        return follower == null ? FollowerSession.UNKNOWN : follower.durableEnd();
    }

    /// Returns the progress of all replicas, the leader first.
    ///
    /// @param awaited the replicas that the high watermark waits for
    List<ReplicaProgress> progress(Collection<Integer> awaited, long nowMs) {
        var ends = context.ends();
        var all = new ArrayList<ReplicaProgress>();
        all.add(
                new ReplicaProgress(
                        context.nodeId(),
                        true,
                        true,
                        OptionalLong.of(ends.appended()),
                        OptionalLong.of(ends.durable()),
                        0));
        for (var follower : followers.values()) {
            long lagMs = isBehind(follower) ? nowMs - follower.caughtUpMs() : 0;
            all.add(follower.progress(awaited.contains(follower.nodeId()), lagMs));
        }
        return all;
    }

    /// Returns a replica as a member of an ISR proposal, with the incarnation that acknowledged the
    /// offsets on which the proposal is based.
    IsrMember member(int nodeId) {
        if (nodeId == context.nodeId()) {
            return new IsrMember(nodeId, context.identity().incarnation());
        }
        var follower = followers.get(nodeId);
        var session = follower == null ? null : follower.id();
        return new IsrMember(
                nodeId, session == null ? registeredIncarnation(nodeId) : session.incarnation());
    }

    private UUID registeredIncarnation(int nodeId) {
        return context.committed()
                .replica(nodeId)
                .map(AssignedReplica::incarnation)
                .orElse(AssignedReplica.UNREGISTERED);
    }

    // ---- metadata changes

    /// Adds and removes followers to match the metadata, and ends the sessions of followers that
    /// restarted.
    void onImage() {
        var logEnd = context.ends().appended();
        for (var nodeId : context.committed().replicaIds()) {
            if (nodeId != context.nodeId()) {
                followers.computeIfAbsent(
                        nodeId, id -> new FollowerSession(id, logEnd, context.nowMs()));
            }
        }
        for (var follower : followers.values()) {
            var session = follower.id();
            var hasRestarted =
                    session != null
                            && !session.incarnation()
                                    .equals(registeredIncarnation(follower.nodeId()));
            if (hasRestarted) {
                updateLag(follower);
                stop(follower);
                follower.reset();
            }
        }
        followers.values().removeIf(f -> context.committed().replica(f.nodeId()).isEmpty());
    }

    /// Resets all lag timers, because the topic's durability determines which end offset measures
    /// lag.
    void onDurabilityChanged() {
        followers.values().forEach(follower -> follower.restartLag(context.nowMs()));
    }

    private void stop(FollowerSession follower) {
        if (follower.isPushing()) {
            context.emit(new ReplicaEffect.StopPush(follower.nodeId()));
            follower.onPushStopped();
        }
    }

    /// Stops pushing to all followers.
    void stopAll() {
        followers.values().forEach(this::stop);
    }

    // ---- messages from followers

    /// Handles a follower's request to open a session. Rejects a request for an earlier session,
    /// and one whose leader epoch, incarnation or directory does not match the metadata.
    ///
    /// A request with a fingerprint is handled a second time once this log's has been read. The
    /// session begins only then, so a repetition of the request during a slow read is not stale.
    ///
    /// @param own this log's fingerprint for the request, or `null` if it has not been read
    void onOpen(int fromNode, ReplicaMessage.OpenSession open, @Nullable LogFingerprint own) {
        var follower = followers.get(fromNode);
        var replica = context.committed().replica(fromNode);
        if (follower == null || replica.isEmpty()) {
            return;
        }
        if (follower.isStale(open.session())) {
            onStaleOpen(follower, open);
            return;
        }
        if (open.leaderEpoch() != leaderEpoch
                || !open.session().incarnation().equals(replica.get().incarnation())
                || !open.directoryId().equals(replica.get().directoryId())) {
            ReplicaMessageRejector.reject(fromNode, open, context);
            return;
        }
        var log = context.log();
        var logEnd = context.ends().appended();
        var divergence = LogDivergenceResult.of(log, logEnd, open.fetchOffset(), open.lastEpoch());
        if (divergence instanceof LogDivergenceResult.Matching
                && open.lastEpoch() >= 0
                && !open.fingerprint().equals(LogFingerprint.NONE)) {
            if (own == null) {
                context.emit(new ReplicaEffect.ReadFingerprint(fromNode, open));
                return;
            }
            if (own.differsFrom(open.fingerprint())) {
                divergence = LogDivergenceResult.atStartOf(open.lastEpoch(), log, logEnd);
            }
        }
        updateLag(follower);
        stop(follower);
        follower.begin(open.session(), open.lane());
        follower.setDiskFull(open.isDiskFull());
        respondToOpen(follower, open, divergence);
    }

    /// Pushes again if the request repeats the session that is being pushed to, and rejects it
    /// otherwise. The first response may have been lost. If it was only late, this one has no
    /// effect.
    private void onStaleOpen(FollowerSession follower, ReplicaMessage.OpenSession open) {
        if (follower.isPushing() && open.session().equals(follower.id())) {
            context.emit(new ReplicaEffect.ForcePush(follower.nodeId()));
        } else {
            ReplicaMessageRejector.reject(follower.nodeId(), open, context);
        }
    }

    private void respondToOpen(
            FollowerSession follower,
            ReplicaMessage.OpenSession open,
            LogDivergenceResult divergence) {
        var log = context.log();
        var session = open.session();
        long purgeOffset = log.purgeOffset();
        switch (divergence) {
            case LogDivergenceResult.Matching _
                    when RecopyPolicy.isRequired(open, purgeOffset, log.copiedHighWatermark()) ->
                    requestRecopy(follower, open);
            case LogDivergenceResult.Matching _ -> {
                follower.accept(context.nowMs());
                context.emit(
                        new ReplicaEffect.StartPush(
                                follower.nodeId(),
                                session,
                                open.lane(),
                                open.fetchOffset(),
                                purgeOffset));
            }
            case LogDivergenceResult.Diverged(int epoch, long endOffset) -> {
                recordMissingCommitted(follower, open, endOffset);
                boolean isLogEnd = endOffset == context.ends().assigned();
                send(
                        follower,
                        new ReplicaMessage.Diverged(
                                session, leaderEpoch, epoch, endOffset, isLogEnd));
            }
            case LogDivergenceResult.ResetRequired _ -> {
                recordMissingCommitted(follower, open, log.logStartOffset());
                sendReset(follower, session, false);
            }
        }
    }

    /// Resets a follower that may have missed a tombstone, once that endangers no record.
    ///
    /// Such a follower lacks committed records. It can be in the ISR only if its disk was restored
    /// unnoticed, and then leaves the ISR first, so that it is not elected with an empty log. The
    /// reset also waits while this log is corrupt, because the follower may have the intact copy.
    ///
    /// A follower that has become an eligible leader replica (ELR) by leaving the ISR is reset
    /// nevertheless, because it could not rejoin the ISR otherwise.
    private void requestRecopy(FollowerSession follower, ReplicaMessage.OpenSession open) {
        follower.markOutdated();
        boolean hasRecords = open.lastEpoch() >= 0;
        if (context.committed().isr().contains(follower.nodeId())
                || (hasRecords && context.log().isCorrupt())) {
            ReplicaMessageRejector.reject(follower.nodeId(), open, context);
        } else {
            sendReset(follower, open.session(), true);
        }
    }

    private void sendReset(
            FollowerSession follower, ReplicationSessionId session, boolean isRecopy) {
        var point = context.log().resetPoint();
        send(
                follower,
                new ReplicaMessage.Reset(
                        session,
                        leaderEpoch,
                        point.logStart(),
                        point.epochHistory(),
                        point.producerStates(),
                        context.log().purgeOffset(),
                        isRecopy));
    }

    private void recordMissingCommitted(
            FollowerSession follower, ReplicaMessage.OpenSession open, long end) {
        if (end < open.highWatermark()) {
            follower.setLeaderMissingOffset(
                    end, open.lastEpoch() < context.committed().uncleanEpoch());
        }
    }

    private void send(FollowerSession follower, ReplicaMessage message) {
        context.emit(new ReplicaEffect.Send(follower.nodeId(), follower.lane(), message));
    }

    /// Applies an acknowledgement if it belongs to the follower's current session.
    ///
    /// @return `true` if it was applied
    boolean onAck(int fromNode, ReplicaMessage.Ack ack) {
        var follower = followers.get(fromNode);
        if (follower == null || !ack.session().equals(follower.id())) {
            return false;
        }
        if (!follower.isAccepted()) {
            return false;
        }
        if (ack.appendedEnd() > context.ends().appended() || ack.durableEnd() > ack.appendedEnd()) {
            // A follower cannot be ahead of its leader or have flushed more than it appended, so
            // its offsets cannot be trusted.
            abortSession(follower);
            follower.reset();
            return false;
        }
        follower.onAck(ack, context.nowMs());
        updateLag(follower);
        if (follower.isPushing()) {
            context.emit(new ReplicaEffect.AdvancePushWindow(fromNode, ack.appendedEnd()));
        }
        return true;
    }

    /// Sends a new high watermark immediately to the followers that have delayed fetches.
    void onCommitted() {
        for (var follower : followers.values()) {
            if (follower.isPushing() && follower.hasReaders()) {
                context.emit(new ReplicaEffect.ForcePush(follower.nodeId()));
            }
        }
    }

    // ---- replication failures

    /// Stops pushing after a connection failure. Messages in flight may be lost, so the follower
    /// must open a new session.
    void onLinkBroken(int node, ReplicationLane lane) {
        var follower = followers.get(node);
        if (follower != null && follower.lane() == lane) {
            stop(follower);
        }
    }

    void onPushFailed(int node, ReplicationSessionId session) {
        var follower = followers.get(node);
        if (follower != null && session.equals(follower.id())) {
            abortSession(follower);
        }
    }

    private void abortSession(FollowerSession follower) {
        stop(follower);
        var session = follower.id();
        if (session != null) {
            ReplicaMessageRejector.reject(follower.nodeId(), follower.lane(), session, context);
            follower.recordContact(context.nowMs());
        }
    }

    // ---- lag and timeouts

    /// Marks the followers that have the whole log as caught up. Must be called before the log
    /// grows or a follower's offsets are discarded.
    void updateLags() {
        followers.values().forEach(this::updateLag);
        updateOwnLag();
    }

    /// Records that a flush of the leader's own log has completed.
    void onFlushed() {
        lastOwnLagMs = context.nowMs() - ownDisk.caughtUpMs();
        peakOwnLagMs =
                Math.min(context.limits().lagTimeMaxMs(), Math.max(lastOwnLagMs, recentOwnLagMs()));
        lastFlushMs = context.nowMs();
        updateOwnLag();
    }

    /// Returns the longest recent lag of the leader's own disk. The last flush is not enough,
    /// because equally slow disks are busy with their checkpoints at different times.
    private long recentOwnLagMs() {
        if (peakOwnLagMs == 0) {
            return 0;
        }
        return Math.max(0, peakOwnLagMs - (context.nowMs() - lastFlushMs) / OWN_LAG_DECAY_FACTOR);
    }

    private void updateOwnLag() {
        ownDisk.updateLag(context.ends().durable(), context.ends().appended(), context.nowMs());
    }

    /// Detects a pause of the leader since the last call. Call it before [#mustLeaveIsr].
    void checkForPause() {
        if (context.nowMs() - checkedMs > PAUSE_MS) {
            graceUntilMs = context.nowMs() + Math.min(PAUSE_MS, context.limits().lagTimeMaxMs());
        }
        checkedMs = context.nowMs();
    }

    /// Returns whether an ISR member must copy the log again, or is lagging for a reason other than
    /// the leader's own pause.
    boolean mustLeaveIsr(int nodeId) {
        var follower = followers.get(nodeId);
        return (follower != null && follower.isOutdated())
                || (context.nowMs() >= graceUntilMs && !isIdleAndOverloaded() && isLagging(nodeId));
    }

    /// Followers that are slow to open their sessions count as lagging. Removing them from the ISRs
    /// of many idle partitions would help no write, and delay the sessions further.
    private boolean isIdleAndOverloaded() {
        return context.timeoutExtensionMs() >= OVERLOAD_EXTENSION_MS
                && context.highWatermark().offset() == context.ends().appended();
    }

    /// Returns the extended lag time, or three times the lag of the leader's own disk if that is
    /// longer. Removing a follower that is no slower than its leader would not speed up any write.
    private long toleratedLagMs() {
        long configuredMs = context.limits().lagTimeMaxMs();
        long extendedMs = configuredMs + LAG_EXTENSION_FACTOR * context.timeoutExtensionMs();
        long maxMs =
                Math.max(
                        configuredMs,
                        Math.min(extendedMs, SLOW_TRANSFER_LAG_FACTOR * configuredMs));
        if (context.durability() != Durability.FSYNC) {
            return maxMs;
        }
        boolean isFlushing = context.ends().durable() < context.ends().appended();
        long ownLagMs = isFlushing ? context.nowMs() - ownDisk.caughtUpMs() : 0;
        return Math.max(maxMs, 3 * Math.max(ownLagMs, Math.max(lastOwnLagMs, recentOwnLagMs())));
    }

    private void updateLag(FollowerSession follower) {
        follower.updateLag(
                follower.end(context.durability()), context.ends().appended(), context.nowMs());
    }

    /// Restarts the lag time of an ISR member, within [#SLOW_TRANSFER_LAG_FACTOR].
    void onSlowTransfer(int node, ReplicationLane lane) {
        var follower = followers.get(node);
        if (follower != null
                && follower.isPushing()
                && follower.lane() == lane
                && context.committed().isr().contains(node)) {
            follower.onTransferProgress(context.nowMs());
        }
    }

    /// Returns whether a follower has been behind for longer than the lag limit allows.
    boolean isLagging(int nodeId) {
        var follower = followers.get(nodeId);
        if (follower == null || !isBehind(follower)) {
            return false;
        }
        long maxMs = context.limits().lagTimeMaxMs();
        if (context.nowMs() - follower.caughtUpMs() <= toleratedLagMs()) {
            return false;
        }
        return context.nowMs() - Math.max(follower.caughtUpMs(), follower.lastTransferProgressMs())
                        > maxMs
                || (context.nowMs() - follower.caughtUpMs()) / SLOW_TRANSFER_LAG_FACTOR > maxMs;
    }

    private boolean isBehind(FollowerSession follower) {
        return follower.end(context.durability()) < context.ends().appended();
    }

    void onTick() {
        for (var follower : followers.values()) {
            var idleMs = context.nowMs() - follower.lastContactMs();
            if (follower.isPushing()) {
                if (needsPush(follower) && idleMs >= idlePushIntervalMs(follower)) {
                    follower.onIdlePush(context.nowMs());
                    context.emit(new ReplicaEffect.ForcePush(follower.nodeId()));
                }
            } else if (needsRejection(follower) && idleMs >= REJECT_INTERVAL_MS) {
                abortSession(follower);
            }
        }
    }

    private long idlePushIntervalMs(FollowerSession follower) {
        double intervalMs =
                IDLE_PUSH_MS * Math.pow(IDLE_PUSH_BACKOFF_FACTOR, follower.idlePushCount());
        return Math.max(IDLE_PUSH_MS, Math.min((long) intervalMs, context.limits().lagTimeMaxMs()));
    }

    private boolean needsRejection(FollowerSession follower) {
        return follower.isBroken() && context.committed().isEligible(follower.nodeId());
    }

    boolean wantsTicks() {
        for (var follower : followers.values()) {
            if (follower.isPushing() ? needsPush(follower) : needsTickWithoutPush(follower)) {
                return true;
            }
        }
        return false;
    }

    private boolean needsPush(FollowerSession follower) {
        return isBehind(follower)
                || follower.reportedHighWatermark() < context.highWatermark().offset();
    }

    private boolean needsTickWithoutPush(FollowerSession follower) {
        return needsRejection(follower) || isInSyncAndBehind(follower);
    }

    private boolean isInSyncAndBehind(FollowerSession follower) {
        return context.committed().isr().contains(follower.nodeId()) && isBehind(follower);
    }
}
