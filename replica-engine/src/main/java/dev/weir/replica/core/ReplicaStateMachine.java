// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.TreeMap;

/// One replica of one partition: every decision about appending, replicating, committing and
/// answering.
///
/// `step` takes one event and says what is to be done; it does nothing itself. The way of a batch:
/// `Produce` → `Append` → (written) `Appended` → `RequestFlush` → (flushed) `FlushDone`, and on
/// every follower `Received(Push)` → `AppendReplicated` → `Appended` → `RequestFlush` → `FlushDone`
/// → `Send(Ack)` → back at the leader `Received(Ack)` → the high watermark passes it →
/// `CompleteProduce`. With durability `fsync` nothing but `FlushDone` moves the ends that the high
/// watermark counts.
///
/// Who decides what: [ProduceProcessor] about batches, [LeaderState] and [FollowerState] about the
/// other replicas, this class about leadership, readers, failure and end.
///
/// **Threading:** none; one owner at a time. Same events, same effects.
///
/// **Invariant:** `highWatermark <= appendedEnd <= assignedEnd`, `durableEnd <= appendedEnd`; none
/// of them falls, but where an append was refused or the log was cut. A broken invariant throws
/// `IllegalStateException`: the shell then feeds `Failed`.
public final class ReplicaStateMachine {

    /// How often what topics of durability `replicated` appended is flushed.
    private static final long FLUSH_MS = 250;

    private final ReplicaContext context;
    private final LogEndOffsets ends;
    private final CommittedPartitionState committed;
    private final ProduceProcessor produceProcessor;
    private final DelayedFetches delayedFetches;

    private ReplicaRole role = new ReplicaRole.Follower(PartitionAssignment.NO_LEADER, -1);
    private EpochState epochState;

    /// What followers asked that have heard of a newer epoch than this replica, the last of each.
    private final TreeMap<Integer, ReplicaMessage.OpenSession> earlyOpens = new TreeMap<>();

    /// The newest image that came while the log was being cut.
    private ReplicaEvent.@Nullable ImageChanged deferredImage;

    /// Why the last flush found no room: nothing more is taken until one succeeds.
    private @Nullable ProduceOutcome flushRejection;

    /// The last append found no room. The next one is tried all the same.
    private boolean appendRejected;

    private long flushAtMs = Long.MIN_VALUE;
    private boolean draining;
    private boolean closed;

    /// @param log as recovery left it
    /// @param query what the log knows, all appended batches included
    public ReplicaStateMachine(
            ReplicaIdentity identity, RecoveredLogState log, LogQuery query, ReplicaLimits limits) {
        this.context = new ReplicaContext(identity, log, query, limits);
        this.ends = context.ends();
        this.committed = context.committed();
        this.produceProcessor = new ProduceProcessor(context);
        this.delayedFetches = new DelayedFetches(limits.maxDelayedFetches());
        this.epochState = new InactiveState(context, false);
    }

    /// Takes one event.
    ///
    /// @param nowMs monotonic time, in milliseconds
    /// @return what is to be done, in order
    /// @throws IllegalStateException if an invariant does not hold
    public List<ReplicaEffect> step(ReplicaEvent event, long nowMs) {
        var unfinished = context.begin(nowMs);
        var highWatermark = context.highWatermark().offset();
        switch (event) {
            case ReplicaEvent.ImageChanged image -> onImage(image);
            case ReplicaEvent.Produce produce -> onProduce(produce);
            case ReplicaEvent.Appended(long endOffset) -> onAppended(endOffset);
            case ReplicaEvent.AppendRejected(var outcome) -> onAppendRejected(outcome);
            case ReplicaEvent.FlushDone(long durableEndOffset) -> onFlushDone(durableEndOffset);
            case ReplicaEvent.FlushRejected(var outcome) -> flushRejection = outcome;
            case ReplicaEvent.ParkFetch park -> onPark(park);
            case ReplicaEvent.UnparkFetch(FetchTicket ticket) -> delayedFetches.unpark(ticket);
            case ReplicaEvent.Tick _ -> onTick();
            case ReplicaEvent.Failed failed -> onFailed(failed, unfinished);
            case ReplicaEvent.Drain _ -> onDrain();
            case ReplicaEvent.Close _ -> onClose();
            case ReplicaEvent.Truncated(long logEnd) -> onTruncated(logEnd);
            case ReplicaEvent.ResetDone(long logStart) -> onResetDone(logStart);
            case ReplicaEvent.ReplicationEvent replication -> onReplication(replication);
        }
        completeReached(highWatermark);
        rejectUnservableFetches();
        ends.check(context.highWatermark().offset());
        return context.finish();
    }

    /// The state for everyone else.
    public ReplicaStateSnapshot view() {
        return new ReplicaStateSnapshot(
                context.nodeId(),
                role,
                committed.partitionEpoch(),
                committed.replicaIds(),
                committed.isr(),
                context.highWatermark().offset(),
                deletedEnd(),
                ends.durable(),
                ends.appended(),
                followsInSync(),
                epochState instanceof FollowerState follower && follower.isAheadOfLeader(),
                wantsTicks(),
                closed);
    }

    /// What it knows now, for whoever asks why the partition is as it is.
    ///
    /// @param nowMs as in [#step]
    public ReplicaReport report(long nowMs) {
        return new ReplicaReport(
                role,
                view().startOffset(context.log().logStartOffset()),
                context.highWatermark().offset(),
                ends.appended(),
                context.durability(),
                flushRejection != null || appendRejected,
                epochState instanceof LeaderState leader ? leader.progress(nowMs) : List.of());
    }

    private long deletedEnd() {
        return CommittedPartitionState.deletedEndOffset(
                committed.deletion(), context.log().epochs(), ends.appended());
    }

    /// Exclusive end of what may be removed from the log's start: it is committed, and on the
    /// stable storage of every replica that is or may be in sync. 0 unless this one leads.
    public long removableEnd() {
        return epochState instanceof LeaderState leader
                ? Math.min(context.highWatermark().offset(), leader.minDurableOffset())
                : 0;
    }

    private boolean followsInSync() {
        return epochState instanceof FollowerState follower && follower.isInSync();
    }

    /// Whether nothing waits for an answer.
    public boolean isDrained() {
        return produceProcessor.isEmpty();
    }

    private boolean wantsTicks() {
        return produceProcessor.wantsTicks()
                || epochState.wantsTicks()
                || (needsFlush() && !isOffline());
    }

    /// Also one for space: what could not be made durable need not be batches.
    private boolean needsFlush() {
        return flushRejection != null || !ends.isFlushed();
    }

    private boolean isOffline() {
        return role instanceof ReplicaRole.Offline;
    }

    // ---- leadership

    private void onImage(ReplicaEvent.ImageChanged image) {
        checkNoAppendInFlight("an image");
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
        if (role instanceof ReplicaRole.Leader && committed.elr().isEmpty()) {
            // Deleted records had been committed, even if this replica never heard so. A replica
            // that leads while another eligible one may hold more can have other records there.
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
        epochState.close();
        appendRejected = false;
        if (role instanceof ReplicaRole.Offline offline) {
            role = offline.withLeader(leaderId, leaderEpoch);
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
        epochState = newEpochState();
    }

    private EpochState newEpochState() {
        if (closed || isOffline()) {
            return new InactiveState(context, true);
        }
        if (role instanceof ReplicaRole.Leader) {
            var latestEpoch = context.log().latestEpoch();
            LogEndOffsets.check(
                    latestEpoch <= role.leaderEpoch(), "log is of a later epoch", latestEpoch);
            var leader = new LeaderState(context);
            leader.onImage(context.config(), false);
            return leader;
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

    // ---- the other replicas

    private void onReplication(ReplicaEvent.ReplicationEvent event) {
        checkNoAppendInFlight("a message");
        if (event instanceof ReplicaEvent.Received(int fromNode, ReplicaMessage message)
                && message instanceof ReplicaMessage.OpenSession open
                && open.leaderEpoch() > role.leaderEpoch()) {
            // Its image came before ours. It is answered when ours has come.
            if (committed.replica(fromNode).isPresent()) {
                earlyOpens.put(fromNode, open);
            }
            return;
        }
        epochState.onEvent(event);
    }

    private void processEarlyOpens() {
        for (var fromNode : List.copyOf(earlyOpens.keySet())) {
            var open = earlyOpens.get(fromNode);
            if (open != null && open.leaderEpoch() <= role.leaderEpoch()) {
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
        // What had no room is gone, and the cut itself found some.
        flushRejection = null;
        epochState.onTruncated();
        var image = deferredImage;
        deferredImage = null;
        if (image != null) {
            onImage(image);
        }
        if (!isOffline()) {
            context.requestFlush(draining);
        }
        epochState.onTick();
    }

    // ---- produce and commit

    private void onProduce(ReplicaEvent.Produce produce) {
        var rejection = rejectionFor(produce);
        if (rejection == null) {
            produceProcessor.onProduce(produce);
        } else {
            produceProcessor.respond(produce.ticket(), rejection);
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
        // Whole batches of it may be in the file. Until the log's end is written down beside them,
        // a process that died would take them for what was answered.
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

    /// @param highWatermark before this event
    private void completeReached(long highWatermark) {
        var readable = context.highWatermark().offset();
        if (readable > highWatermark) {
            var decision = new FetchDecision.Read(readable);
            delayedFetches.takeBelow(readable).forEach(ticket -> wake(ticket, decision));
        }
        if (epochState instanceof LeaderState leader) {
            produceProcessor.completeReached(leader::endsOf);
        }
    }

    /// Readers that waited at a follower do not stay when it may serve them no more.
    private void rejectUnservableFetches() {
        if (!delayedFetches.isEmpty() && role instanceof ReplicaRole.Follower && !followsInSync()) {
            var decision = new FetchDecision.Rejected(leaderHint());
            delayedFetches.takeAll().forEach(ticket -> wake(ticket, decision));
        }
    }

    // ---- fetch

    private void onPark(ReplicaEvent.ParkFetch park) {
        // The reader's start offset was judged against a view that may be old by now. The log start
        // is judged again when it reads.
        switch (view().checkFetch(park.offset(), park.leaderEpoch(), park.allowFollower(), 0)) {
            case FetchDecision.Wait _ -> {
                if (!delayedFetches.park(park.ticket(), park.offset())) {
                    wake(park.ticket(), new FetchDecision.Overloaded());
                } else if (epochState instanceof FollowerState follower) {
                    follower.onFetchParked();
                }
            }
            case FetchDecision decision -> wake(park.ticket(), decision);
        }
    }

    // ---- time, failure, end

    private void onTick() {
        produceProcessor.onTick();
        if (isOffline()) {
            return;
        }
        if (context.nowMs() >= flushAtMs) {
            flushAtMs = context.nowMs() + FLUSH_MS;
            if (needsFlush()) {
                context.emit(new ReplicaEffect.RequestFlush());
            }
        }
        epochState.onTick();
    }

    /// @param unfinished effects of the event that broke an invariant: who was to be answered then
    ///   waits no more, and must still hear something
    private void onFailed(ReplicaEvent.Failed failed, List<ReplicaEffect> unfinished) {
        var outcome = new ProduceOutcome.LogDirOffline(failed.reason(), true);
        var decision = new FetchDecision.Offline(failed.reason());
        failUnfinishedEffects(unfinished, outcome, decision);
        if (role instanceof ReplicaRole.Offline offline
                && (failed.readable() || !offline.readable())) {
            return;
        }
        produceProcessor.clearUnappended();
        ends.onAppendRejected();
        epochState.close();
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
        checkNoAppendInFlight("a drain");
        draining = true;
        if (!isOffline()) {
            context.requestFlush(true);
        }
    }

    private void onClose() {
        draining = true;
        closed = true;
        epochState.close();
        epochState = newEpochState();
        completeAll(new ProduceOutcome.Closed(true), new FetchDecision.Closed());
    }

    private void completeAll(ProduceOutcome outcome, FetchDecision decision) {
        produceProcessor.completeAll(outcome);
        delayedFetches.takeAll().forEach(ticket -> wake(ticket, decision));
    }

    /// An append's produce waits still; but for what has to be given back, nothing else is wanted
    /// any more.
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
                !ends.isAppendInFlight(), eventName + " between an append and its end", 0);
    }
}
