// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.RecoveredLeaderEpochs;
import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.FetchTicket;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.partition.ReplicaIdentity;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.partition.ReplicaRole;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceTicket;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationSessionId;
import dev.weir.replica.core.status.ReplicaDiagnostics;
import dev.weir.replica.core.status.ReplicaStateSnapshot;
import dev.weir.replica.core.transaction.TransactionMessage;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/// The deterministic state machine of one partition replica. It makes all decisions about
/// appending, replicating and committing records and completing requests, but performs no I/O.
///
/// [#step] takes one event and returns the effects for the caller to execute. A batch goes through
/// `Produce` → `Append` → (written) `Appended` → `RequestFlush` → (flushed) `FlushDone` on the
/// leader, and `Received(Push)` → `AppendReplicated` → `Appended` → `RequestFlush` → `FlushDone` →
/// `Send(Ack)` on every follower. On the leader, `Received(Ack)` then advances the high watermark,
/// which leads to `CompleteProduce`. With durability `fsync`, only `FlushDone` advances the offsets
/// that determine the high watermark.
///
/// [ProduceProcessor] handles produce requests, [PartitionTransactions] handles transactions, and
/// [LeaderState] and [FollowerState] handle replication. This class handles leadership changes,
/// delayed fetches, failures and shutdown.
///
/// `highWatermark <= appendedEnd <= assignedEnd` and `durableEnd <= appendedEnd` always hold, and
/// none of these offsets decreases unless an append is rejected or the log is truncated.
/// [ReplicaInvariants] has the other invariants. A violation throws `IllegalStateException`, after
/// which the caller delivers `Failed`.
///
/// Not thread-safe: one thread uses it at a time. The same events always produce the same effects.
public final class ReplicaStateMachine {

    /// The flush interval for topics with durability `replicated`.
    private static final long FLUSH_MS = 250;

    /// Bounds the session requests that are kept from nodes that are not known as replicas.
    private static final int MAX_EARLY_OPENS = 16;

    private final ReplicaContext context;
    private final LogEndOffsets ends;
    private final CommittedPartitionState committed;
    private final ProduceConditionChecker conditions;
    private final ProduceProcessor produceProcessor;
    private final DelayedFetches delayedFetches;
    private final ReplicaInvariants invariants;

    private ReplicaRole role = new ReplicaRole.Follower(PartitionAssignment.NO_LEADER, -1);
    private EpochState epochState;

    /// Null unless this replica is the leader and has seen a transaction in its epoch.
    private @Nullable PartitionTransactions transactions;

    /// The last session request of each follower that has newer metadata than this replica.
    private final TreeMap<Integer, ReplicaMessage.OpenSession> earlyOpens = new TreeMap<>();

    /// The newest metadata change that arrived during a truncation.
    private ReplicaEvent.@Nullable ImageChanged deferredImage;

    /// The error of the last flush if it failed for lack of space. Produce requests are rejected
    /// with it until a flush succeeds.
    private @Nullable ProduceOutcome flushRejection;

    /// Whether the last append was rejected. The next append is still attempted.
    private boolean appendRejected;

    /// The last stable offset for the current high watermark. It is kept here because the log
    /// cannot be asked while another thread truncates it.
    private long lastStableOffset;

    private long flushAtMs = Long.MIN_VALUE;
    private boolean draining;
    private boolean closed;

    /// @param log the state of the log after recovery
    /// @param query a live view of the log, including all appended batches
    public ReplicaStateMachine(
            ReplicaIdentity identity,
            RecoveredLogState log,
            ReplicaLogView query,
            ReplicaLimits limits) {
        this.context = new ReplicaContext(identity, log, query, limits);
        this.ends = context.ends();
        this.committed = context.committed();
        this.conditions = new ProduceConditionChecker(context, this::isLeaderMatchedByAllElectable);
        this.produceProcessor = new ProduceProcessor(context, conditions);
        this.delayedFetches = new DelayedFetches(limits.maxDelayedFetches());
        this.invariants = new ReplicaInvariants(context);
        this.epochState = new InactiveState(context, false);
        this.lastStableOffset = query.lastStableOffset(context.highWatermark().offset());
    }

    /// Processes one event.
    ///
    /// @param nowMs the monotonic time, in milliseconds
    /// @return the effects to execute, in order
    /// @throws IllegalStateException if an invariant is violated
    public List<ReplicaEffect> step(ReplicaEvent event, long nowMs) {
        var unfinished = context.begin(nowMs);
        var highWatermark = context.highWatermark().offset();
        switch (event) {
            case ReplicaEvent.ImageChanged image -> onImage(image);
            case ReplicaEvent.Produce produce -> onProduce(produce);
            case ReplicaEvent.FromCoordinator(var message) -> onCoordinatorMessage(message);
            case ReplicaEvent.Appended(long endOffset) -> onAppended(endOffset);
            case ReplicaEvent.AppendRejected(var outcome) -> onAppendRejected(outcome);
            case ReplicaEvent.FlushDone(long durableEndOffset) -> onFlushDone(durableEndOffset);
            case ReplicaEvent.FlushRejected(var outcome) -> flushRejection = outcome;
            case ReplicaEvent.ParkFetch park -> onPark(park);
            case ReplicaEvent.UnparkFetch(FetchTicket ticket) -> delayedFetches.unpark(ticket);
            case ReplicaEvent.Tick tick -> onTick(tick);
            case ReplicaEvent.Failed failed -> onFailed(failed, unfinished);
            case ReplicaEvent.Drain _ -> onDrain();
            case ReplicaEvent.Close _ -> onClose();
            case ReplicaEvent.Truncated(long logEnd) -> onTruncated(logEnd);
            case ReplicaEvent.TruncationRejected(var outcome) -> onTruncationRejected(outcome);
            case ReplicaEvent.ResetDone(long logStart) -> onResetDone(logStart);
            case ReplicaEvent.ReplicationEvent replication -> onReplication(replication);
        }
        completeReached(highWatermark);
        rejectUnservableFetches();
        checkInvariants(event);
        return context.finish();
    }

    /// A replica that a violation has stopped is not checked again. The same violation would
    /// otherwise abort the `Failed` event, and the pending requests would get no response.
    private void checkInvariants(ReplicaEvent event) {
        if (role instanceof ReplicaRole.Offline offline && !offline.readable()) {
            return;
        }
        ends.check(context.highWatermark().offset());
        invariants.checkAfter(
                event, epochState instanceof LeaderState, !isDrained(), lastStableOffset);
    }

    /// Returns [PartitionAssignment#uncleanEpoch] of the applied metadata.
    public int uncleanEpoch() {
        return committed.uncleanEpoch();
    }

    /// Returns [PartitionAssignment#reopenedEpoch] of the applied metadata.
    public int reopenedEpoch() {
        return committed.reopenedEpoch();
    }

    /// Returns the epoch from which every leader is known to have had all committed records. A
    /// quorum recovery limits it like an unclean election, because the recovered ISR may be
    /// outdated.
    public int firstCompleteEpoch() {
        return Math.max(
                committed.uncleanEpoch(),
                RecoveredLeaderEpochs.firstSinceRecovery(committed.leaderEpoch()));
    }

    /// Returns the epoch for [dev.weir.log.PartitionLog#markReconciled] while this replica matches
    /// its leader. A quorum recovery can elect an outdated replica, so a leader counts as
    /// reconciled since then only once the other electable replicas have matched it.
    public int matchedEpoch() {
        int sinceRecovery = RecoveredLeaderEpochs.reconciledSinceRecovery(committed.leaderEpoch());
        if (sinceRecovery <= committed.uncleanEpoch()
                || (epochState instanceof LeaderState leader
                        && !leader.isMatchedByAllElectable())) {
            return committed.uncleanEpoch();
        }
        return sinceRecovery;
    }

    /// Returns whether the log has a batch of the current leader epoch, and reaches the high
    /// watermark that the leader has last reported.
    public boolean isCaughtUpInCurrentEpoch() {
        return context.log().latestEpoch() == committed.leaderEpoch()
                && (epochState instanceof LeaderState
                        || (epochState instanceof FollowerState follower && follower.isCaughtUp()));
    }

    /// Returns whether the applied metadata has this replica in the ISR or the ELR.
    public boolean isElectable() {
        return committed.isElectable(context.nodeId());
    }

    /// Returns whether the log is the current leader's, or is known to be a prefix of it.
    public boolean matchesLeader() {
        return epochState instanceof LeaderState
                || (epochState instanceof FollowerState follower && follower.isAccepted());
    }

    /// Returns an immutable snapshot of the state, for use by other threads.
    public ReplicaStateSnapshot view() {
        return new ReplicaStateSnapshot(
                context.nodeId(),
                role,
                committed.partitionEpoch(),
                committed.replicaIds(),
                committed.isr(),
                context.highWatermark().offset(),
                lastStableOffset,
                deletedEnd(),
                committed.remote(),
                divergesFromRemote(),
                committed.uncleanEpoch(),
                ends.durable(),
                ends.appended(),
                followsInSync(),
                epochState instanceof FollowerState follower && follower.isAheadOfLeader(),
                transactions == null || transactions.isRecovered(),
                wantsTicks(),
                closed);
    }

    /// Returns a diagnostic report of the current state.
    ///
    /// @param nowMs the monotonic time, as in [#step]
    public ReplicaDiagnostics report(long nowMs) {
        return new ReplicaDiagnostics(
                role,
                view().startOffset(context.log().logStartOffset()),
                context.log().logStartOffset(),
                context.highWatermark().offset(),
                lastStableOffset,
                ends.appended(),
                context.durability(),
                flushRejection != null || appendRejected,
                epochState instanceof LeaderState leader ? leader.progress(nowMs) : List.of(),
                transactions == null
                        ? Optional.empty()
                        : transactions.blockingTransaction(lastStableOffset, nowMs));
    }

    private long deletedEnd() {
        return Math.min(
                CommittedPartitionState.deletedEndOffset(
                        committed.deletion(), context.log().epochs(), ends.appended()),
                RemoteLogPolicy.deletionLimit(committed.remote(), committed.deletion()));
    }

    private boolean divergesFromRemote() {
        return RemoteLogPolicy.diverges(committed.remote(), context.log(), ends.appended());
    }

    private boolean mustResetToRemoteEnd() {
        return committed.leaderId() == context.nodeId()
                && RemoteLogPolicy.requiresReset(
                        committed.remote(),
                        context.log(),
                        ends.appended(),
                        committed.leaderEpoch());
    }

    /// Returns whether the log contains the leader epoch of the last deletion, which proves that it
    /// matches that leader's log up to [#deletedEnd]. Any other log, such as one restored from an
    /// old copy, may have records below the boundary that were never committed.
    private boolean hasDeletionEpoch() {
        var epoch = committed.deletion().leaderEpoch();
        return context.log().epochs().entries().stream()
                .anyMatch(entry -> entry.leaderEpoch() == epoch);
    }

    /// Returns the offset, exclusive, up to which records may be deleted from the start of the log:
    /// they are committed and flushed on every replica that is or may be in the ISR. Returns 0
    /// unless this replica is the leader.
    public long removableEnd() {
        return epochState instanceof LeaderState leader
                ? Math.min(context.highWatermark().offset(), leader.minDurableOffset())
                : 0;
    }

    /// Returns whether the applied metadata has fewer in-sync replicas than a commit needs.
    public boolean isBelowMinIsr() {
        return committed.isr().size() < committed.minIsr(context.config());
    }

    /// Returns whether this replica leads, but can commit nothing, not even a marker, until its
    /// followers have disk space.
    public boolean isBlockedByFullFollowers() {
        return epochState instanceof LeaderState leader && leader.checkFullDisks() != null;
    }

    /// Returns whether this replica is a follower whose current replication session is `session`.
    public boolean isFollowingIn(ReplicationSessionId session) {
        return epochState instanceof FollowerState follower && follower.isCurrent(session);
    }

    private boolean isLeaderMatchedByAllElectable() {
        return epochState instanceof LeaderState leader && leader.isMatchedByAllElectable();
    }

    private boolean followsInSync() {
        return epochState instanceof FollowerState follower && follower.isInSync();
    }

    /// Returns whether no produce request is pending.
    public boolean isDrained() {
        return produceProcessor.isEmpty();
    }

    private boolean wantsTicks() {
        return produceProcessor.wantsTicks()
                || epochState.wantsTicks()
                || (transactions != null && transactions.wantsTicks())
                || (needsFlush() && !isOffline());
    }

    /// A rejected flush is retried even if all batches are durable, because it may have failed to
    /// write the log's metadata.
    private boolean needsFlush() {
        return flushRejection != null || !ends.isFlushed();
    }

    private boolean isOffline() {
        return role instanceof ReplicaRole.Offline;
    }

    // ---- leadership

    private void onImage(ReplicaEvent.ImageChanged image) {
        checkNoAppendInFlight("a metadata change");
        if (epochState.isTruncating()) {
            deferredImage = image;
            return;
        }
        var configBefore = context.config();
        context.configure(image.config());
        var assignment = image.assignment();
        if (committed.isStale(assignment)) {
            return;
        }
        var isNewEpoch = assignment.leaderEpoch() > committed.leaderEpoch();
        var advanced = committed.apply(assignment);
        if (isNewEpoch) {
            changeRole();
        } else {
            epochState.onImage(configBefore, advanced);
        }
        if (role instanceof ReplicaRole.Leader && committed.elr().isEmpty() && hasDeletionEpoch()) {
            // Deleted records were committed, even if this replica's high watermark never reached
            // them. This does not apply while the ELR is non-empty: an ELR member may have more of
            // the log, and this leader may have different records at those offsets.
            context.highWatermark().raiseTo(deletedEnd());
        }
        if (!isOffline()) {
            context.requestFlush(draining);
        }
        processEarlyOpens();
    }

    private void changeRole() {
        var wasLeader = role instanceof ReplicaRole.Leader;
        var leaderId = committed.leaderId();
        var leaderEpoch = committed.leaderEpoch();
        closeEpoch();
        appendRejected = false;
        if (role instanceof ReplicaRole.Offline offline) {
            role = offline.withLeader(leaderId, leaderEpoch);
        } else if (mustResetToRemoteEnd()) {
            role = new ReplicaRole.Follower(PartitionAssignment.NO_LEADER, leaderEpoch);
        } else if (leaderId == context.nodeId()) {
            role = new ReplicaRole.Leader(leaderId, leaderEpoch, ends.appended());
        } else {
            role = new ReplicaRole.Follower(leaderId, leaderEpoch);
        }
        if (wasLeader && !(role instanceof ReplicaRole.Leader)) {
            completeAll(
                    new ProduceOutcome.Rejected(leaderHint(), true),
                    new FetchDecision.Rejected(leaderHint()));
        }
        closeTransactions(new ProduceOutcome.Rejected(leaderHint(), false));
        epochState = newEpochState();
        if (epochState instanceof LeaderState && !context.log().openTransactions().isEmpty()) {
            transactions().recover();
        }
    }

    private void closeEpoch() {
        epochState.close();
        conditions.clear();
    }

    private EpochState newEpochState() {
        if (closed || isOffline()) {
            return new InactiveState(context, true);
        }
        if (role instanceof ReplicaRole.Leader) {
            var latestEpoch = context.log().latestEpoch();
            LogEndOffsets.check(
                    latestEpoch <= role.leaderEpoch(),
                    "the log has a later leader epoch than this new leader",
                    latestEpoch);
            context.comparisonWindow().onElected(context.nowMs());
            var leader = new LeaderState(context);
            leader.onImage(context.config(), false);
            return leader;
        }
        if (committed.leaderId() == context.nodeId()) {
            return new RemoteResetState(context);
        }
        var follows =
                role.leaderId() != PartitionAssignment.NO_LEADER
                        && committed.replica(context.nodeId()).isPresent();
        return follows
                ? new FollowerState(context, delayedFetches)
                : new InactiveState(context, false);
    }

    private NotLeaderHint leaderHint() {
        return new NotLeaderHint(role.leaderId(), role.leaderEpoch());
    }

    // ---- replication

    private void onReplication(ReplicaEvent.ReplicationEvent event) {
        checkNoAppendInFlight("a replication event");
        if (event instanceof ReplicaEvent.Received(int fromNode, ReplicaMessage message)
                && message instanceof ReplicaMessage.OpenSession open
                && isEarly(fromNode, open)) {
            // The follower received the new metadata first. Respond once it has arrived here too.
            if (earlyOpens.size() < MAX_EARLY_OPENS || committed.replica(fromNode).isPresent()) {
                earlyOpens.put(fromNode, open);
            }
            return;
        }
        epochState.onEvent(event);
    }

    /// A reassignment adds a replica without raising the leader epoch.
    private boolean isEarly(int fromNode, ReplicaMessage.OpenSession open) {
        return open.leaderEpoch() > role.leaderEpoch()
                || epochState instanceof RemoteResetState
                || (open.leaderEpoch() == role.leaderEpoch()
                        && committed.replica(fromNode).isEmpty());
    }

    private void processEarlyOpens() {
        for (var fromNode : List.copyOf(earlyOpens.keySet())) {
            var open = earlyOpens.get(fromNode);
            if (open != null && !isEarly(fromNode, open)) {
                earlyOpens.remove(fromNode);
                epochState.onEvent(new ReplicaEvent.Received(fromNode, open));
            }
        }
    }

    private void onTruncated(long logEnd) {
        ends.onTruncated(logEnd);
        context.onTruncated(logEnd);
        context.highWatermark().truncateTo(logEnd);
        onLogTruncated();
    }

    private void onResetDone(long logStart) {
        ends.reset(logStart);
        context.onTruncated(logStart);
        context.highWatermark().reset(logStart);
        onLogTruncated();
    }

    private void onLogTruncated() {
        // The data that did not fit is gone, and the truncation itself was able to write.
        flushRejection = null;
        context.setDiskFull(false);
        epochState.onTruncated();
        resumeAfterTruncation();
    }

    private void onTruncationRejected(ProduceOutcome rejection) {
        context.setDiskFull(rejection instanceof ProduceOutcome.LogDirFull);
        context.setRecopying(false);
        // The replica may have been closed meanwhile.
        if (epochState instanceof FollowerState follower) {
            follower.onTruncationRejected();
        } else if (epochState instanceof RemoteResetState reset) {
            reset.onTruncationRejected();
        }
        resumeAfterTruncation();
    }

    private void maybeFinishRemoteReset() {
        if (epochState instanceof RemoteResetState reset && reset.isFinished()) {
            changeRole();
            processEarlyOpens();
        }
    }

    private void resumeAfterTruncation() {
        updateLastStableOffset();
        var image = deferredImage;
        deferredImage = null;
        if (image != null) {
            onImage(image);
        }
        maybeFinishRemoteReset();
        if (!isOffline()) {
            context.requestFlush(draining);
        }
        epochState.onTick();
    }

    // ---- produce and commit

    private void onProduce(ReplicaEvent.Produce produce) {
        var rejection = rejectionFor(produce);
        if (rejection != null) {
            produceProcessor.respond(produce.ticket(), rejection);
        } else if (produce.transactionalId().isEmpty()) {
            produceProcessor.onProduce(produce);
        } else {
            transactions().onProduce(produce);
        }
    }

    private void onCoordinatorMessage(TransactionMessage.ToParticipant message) {
        if (epochState instanceof LeaderState && !draining && flushRejection == null) {
            transactions().onMessage(message);
        }
    }

    private PartitionTransactions transactions() {
        if (transactions == null) {
            transactions = new PartitionTransactions(context, produceProcessor);
        }
        return transactions;
    }

    /// @param outcome the error for the batches that are waiting for a coordinator
    private void closeTransactions(ProduceOutcome outcome) {
        if (transactions != null) {
            transactions.rejectWaiting(outcome);
            transactions = null;
        }
    }

    private @Nullable ProduceOutcome rejectionFor(ReplicaEvent.Produce produce) {
        if (role instanceof ReplicaRole.Offline offline) {
            return new ProduceOutcome.LogDirOffline(offline.reason(), false);
        }
        var requestEpoch = produce.leaderEpoch();
        var isEpochMismatch =
                requestEpoch.isPresent() && requestEpoch.getAsInt() != role.leaderEpoch();
        if (role instanceof ReplicaRole.Follower || isEpochMismatch) {
            return new ProduceOutcome.Rejected(leaderHint(), false);
        }
        if (draining) {
            return new ProduceOutcome.Closed(false);
        }
        if (flushRejection == null
                && produce.acks() == Acks.ALL
                && epochState instanceof LeaderState leader) {
            return leader.checkFullDisks();
        }
        return flushRejection;
    }

    private void onAppended(long endOffset) {
        context.setDiskFull(false);
        appendRejected = false;
        epochState.onAppended(endOffset);
        produceProcessor.onAppended();
        context.requestFlush(draining);
    }

    private void onAppendRejected(ProduceOutcome rejection) {
        context.setDiskFull(rejection instanceof ProduceOutcome.LogDirFull);
        appendRejected = true;
        ends.onAppendRejected();
        produceProcessor.onAppendRejected(rejection);
        epochState.onAppendRejected();
        if (transactions != null) {
            transactions.onAppendRejected(rejection);
        }
        // Complete batches of the rejected append may be in the file. Until a flush persists the
        // log end offset, recovery after a process crash would treat them as accepted.
        context.emit(new ReplicaEffect.RequestFlush());
    }

    private void onFlushDone(long durableEndOffset) {
        var advanced = ends.onFlushed(durableEndOffset);
        flushRejection = null;
        if (isOffline()) {
            return;
        }
        if (advanced) {
            epochState.onFlushed();
        }
        context.requestFlush(draining);
    }

    /// Completes the fetches and produce requests whose offsets have been reached.
    ///
    /// @param highWatermark the high watermark before the current event
    private void completeReached(long highWatermark) {
        var readable = context.highWatermark().offset();
        if (readable > highWatermark) {
            updateLastStableOffset();
            delayedFetches.wakeReadable(readable, lastStableOffset, this::wake);
        }
        if (epochState instanceof LeaderState leader) {
            produceProcessor.completeReached(leader::endsOf);
        }
        if (transactions != null) {
            transactions.sendCommittedAcknowledgements();
        }
    }

    /// The last stable offset depends only on the log below the high watermark, so it changes only
    /// with the high watermark or a truncation.
    private void updateLastStableOffset() {
        var highWatermark = context.highWatermark().offset();
        // A replica that failed or was closed no longer tracks whether a truncation is running.
        var mayReadLog = !closed && !isOffline() && !epochState.isTruncating();
        lastStableOffset =
                mayReadLog
                        ? context.log().lastStableOffset(highWatermark)
                        : Math.min(lastStableOffset, highWatermark);
    }

    /// Rejects the fetches delayed on a follower that may no longer serve them.
    private void rejectUnservableFetches() {
        if (!delayedFetches.isEmpty() && role instanceof ReplicaRole.Follower && !followsInSync()) {
            var decision = new FetchDecision.Rejected(leaderHint());
            delayedFetches.takeAll().forEach(ticket -> wake(ticket, decision));
        }
    }

    // ---- fetch

    private void onPark(ReplicaEvent.ParkFetch park) {
        // The fetch offset was checked against a snapshot that may be stale by now. The log start
        // offset is checked again by the read.
        var checked =
                view().checkFetch(
                                park.offset(),
                                park.leaderEpoch(),
                                park.allowFollower(),
                                0,
                                park.isolation());
        switch (checked) {
            case FetchDecision.Wait _ -> {
                if (!delayedFetches.park(park.ticket(), park.offset(), park.isolation())) {
                    wake(park.ticket(), new FetchDecision.Overloaded());
                } else if (epochState instanceof FollowerState follower) {
                    follower.onFetchParked();
                }
            }
            case FetchDecision decision -> wake(park.ticket(), decision);
        }
    }

    // ---- ticks, failure and shutdown

    private void onTick(ReplicaEvent.Tick tick) {
        context.setTimeoutExtensionMs(tick.timeoutExtensionMs());
        produceProcessor.onTick();
        if (transactions != null) {
            transactions.onTick();
        }
        if (isOffline()) {
            return;
        }
        maybeFinishRemoteReset();
        if (context.nowMs() >= flushAtMs) {
            flushAtMs = context.nowMs() + FLUSH_MS;
            if (needsFlush()) {
                context.emit(new ReplicaEffect.RequestFlush());
            }
        }
        epochState.onTick();
    }

    /// Takes the replica offline and fails all pending requests.
    ///
    /// @param unfinished the effects of the event that violated an invariant; the requests that
    ///   they would have completed are no longer queued, but still need a response
    private void onFailed(ReplicaEvent.Failed failed, List<ReplicaEffect> unfinished) {
        var outcome = new ProduceOutcome.LogDirOffline(failed.reason(), true);
        var decision = new FetchDecision.Offline(failed.reason());
        failUnfinishedEffects(unfinished, outcome, decision);
        if (role instanceof ReplicaRole.Offline offline
                && (failed.readable() || !offline.readable())) {
            return;
        }
        produceProcessor.clearUnappended();
        closeTransactions(new ProduceOutcome.LogDirOffline(failed.reason(), false));
        ends.onAppendRejected();
        closeEpoch();
        role =
                new ReplicaRole.Offline(
                        role.leaderId(),
                        role.leaderEpoch(),
                        failed.reason(),
                        failed.readable(),
                        !(role instanceof ReplicaRole.Follower) && view().isHighWatermarkCurrent());
        epochState = newEpochState();
        completeAll(outcome, decision);
    }

    private void onDrain() {
        checkNoAppendInFlight("a drain event");
        draining = true;
        if (transactions != null) {
            transactions.rejectWaiting(new ProduceOutcome.Closed(false));
        }
        if (!isOffline()) {
            context.requestFlush(true);
        }
    }

    private void onClose() {
        draining = true;
        closed = true;
        closeTransactions(new ProduceOutcome.Closed(false));
        closeEpoch();
        epochState = newEpochState();
        completeAll(new ProduceOutcome.Closed(true), new FetchDecision.Closed());
    }

    private void completeAll(ProduceOutcome outcome, FetchDecision decision) {
        produceProcessor.completeAll(outcome);
        delayedFetches.takeAll().forEach(ticket -> wake(ticket, decision));
    }

    /// Fails the requests that an aborted event was about to complete and releases its buffers.
    /// Other effects are dropped; the request of a dropped `Append` is still queued and is failed
    /// separately.
    private void failUnfinishedEffects(
            List<ReplicaEffect> unfinished, ProduceOutcome outcome, FetchDecision decision) {
        for (var effect : unfinished) {
            if (effect instanceof ReplicaEffect.CompleteProduce(ProduceTicket ticket, _)) {
                produceProcessor.respond(ticket, outcome);
            } else if (effect instanceof ReplicaEffect.CompleteFetch(FetchTicket ticket, _)) {
                wake(ticket, decision);
            } else if (effect instanceof ReplicaEffect.AppendReplicated(PushedBatches batches, _)) {
                context.emit(new ReplicaEffect.ReleasePushed(batches));
            } else if (effect instanceof ReplicaEffect.ReleasePushed) {
                context.emit(effect);
            }
        }
    }

    private void wake(FetchTicket ticket, FetchDecision decision) {
        context.emit(new ReplicaEffect.CompleteFetch(ticket, decision));
    }

    private void checkNoAppendInFlight(String eventName) {
        LogEndOffsets.check(
                !ends.isAppendInFlight(),
                eventName + " arrived while an append was in progress",
                0);
    }
}
