// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.DiskHeadroom;
import dev.weir.log.FlushResult;
import dev.weir.log.FlushTicket;
import dev.weir.log.LogConfig;
import dev.weir.log.PartitionLog;
import dev.weir.log.error.LogException;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.log.retention.RetentionScope;
import dev.weir.mailbox.Mailbox;
import dev.weir.mailbox.MailboxHandler;
import dev.weir.record.RecordBatch;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.ReplicaEvent;
import dev.weir.replica.core.ReplicaStateMachine;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.replication.CatchUpPriority;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.status.LookupsAwaitingFlush;
import dev.weir.replica.core.status.ReplicaStateSnapshot;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;

/// Processes the events in one partition's mailbox: passes each to the [ReplicaStateMachine] and
/// executes the resulting effects, such as appends, flushes and responses.
///
/// Consecutive produced batches in one turn (one run of the mailbox) are appended with a single
/// gathering write; any other event first writes the batches before it. At the end of the turn the
/// new state is published, and only then are requests completed, messages sent and batches pushed.
/// A recipient therefore always sees the state that it was notified of.
///
/// Confined to the thread that drains the mailbox. [#view] may be called on any thread.
final class PartitionEventProcessor implements MailboxHandler<PartitionMailboxMessage> {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionEventProcessor.class);

    private final PartitionLog log;
    private final ReplicaStateMachine replica;
    private final PartitionContext context;
    private final PartitionFlusher flusher;
    private final ReplacedLogMonitor replacedLogs;
    private final TruncationTask truncation;
    private final LogCleanupCoordinator cleanup;
    private final FollowerPushStreams pushStreams;
    private final CatchUpCreditIssuer credit;
    private final DiskHeadroomTracker disks;
    private final WriteBehindPolicy writeBehind;
    private final DeferredEffects deferredEffects;
    private final AppendRejectionTracker appendRejections;
    private final LookupsAwaitingFlush<Runnable> flushWaiters = new LookupsAwaitingFlush<>();

    // These start small, because every partition has them, even an idle one.
    private final ArrayList<QueuedProduce> appends = new ArrayList<>(1);
    private final ArrayDeque<QueuedProduce> written = new ArrayDeque<>(1);
    private @Nullable QueuedProduce currentProduce;
    private @Nullable PushedBatches currentPush;
    private long pushedHighWatermark;
    private int appendEpoch;
    private boolean draining;
    private boolean closed;

    // Held back while a truncation has exclusive use of the log.
    private final ArrayDeque<FlushTicket> pendingFlushResults = new ArrayDeque<>(1);
    private @Nullable LogConfig pendingConfig;
    // Valid only during the current turn. A truncation clears it, because it must match the log.
    private @Nullable JustAppendedBatches justAppended;

    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private final CompletableFuture<Void> idle = new CompletableFuture<>();

    private @Nullable Mailbox<PartitionMailboxMessage> ownMailbox;

    private final AtomicReference<@Nullable ReplicaEvent> deferredEvent = new AtomicReference<>();
    private volatile ReplicaStateSnapshot view;
    private volatile boolean wantsTicks;
    private volatile Runnable turnListener = () -> {};
    private volatile Optional<LogException> fatalCorruption = Optional.empty();
    private final AtomicBoolean isTickQueued = new AtomicBoolean();

    /// The last leader epoch for which a leader that lacks committed records was logged.
    private int lastReportedEpoch = -1;

    PartitionEventProcessor(
            PartitionLog log, ReplicaStateMachine replica, PartitionContext context) {
        this.log = log;
        this.replica = replica;
        this.context = context;
        this.flusher =
                new PartitionFlusher(context.flushScheduler(), this::post, this::onFlushEnded);
        this.replacedLogs = new ReplacedLogMonitor(log, context);
        this.truncation =
                new TruncationTask(log, replacedLogs, context.threads().blockingIo(), this::post);
        this.cleanup =
                new LogCleanupCoordinator(
                        log, context.threads(), this::post, context.onLogFailure());
        this.pushStreams = new FollowerPushStreams(log, context, this::post);
        this.credit =
                new CatchUpCreditIssuer(
                        context.ports().throttles().incoming(),
                        () -> post(new PartitionMailboxMessage.ThrottleGranted()));
        this.disks = new DiskHeadroomTracker(log::diskHeadroom);
        this.writeBehind = new WriteBehindPolicy(log);
        this.deferredEffects = new DeferredEffects(log.partition(), context.ports());
        this.appendRejections = new AppendRejectionTracker(log.partition());
        this.view = replica.view();
        this.wantsTicks = view.wantsTicks();
    }

    /// Sets the mailbox and reader, which themselves depend on this object. Must be called before
    /// the first event.
    void connect(Mailbox<PartitionMailboxMessage> mailbox, PartitionReader partitionReader) {
        ownMailbox = mailbox;
        deferredEffects.connect(partitionReader);
    }

    ReplicaStateSnapshot view() {
        return view;
    }

    /// See [LocalPartition#setTurnListener].
    void setTurnListener(Runnable listener) {
        turnListener = listener;
    }

    /// See [DiskHeadroomTracker#headroom]. Thread-safe.
    DiskHeadroom diskHeadroom() {
        return disks.headroom();
    }

    /// See [DiskHeadroomTracker#isRequiredFollowerLow]. Thread-safe.
    boolean isRequiredFollowerLow() {
        return disks.isRequiredFollowerLow();
    }

    /// Returns whether an append was recently rejected for lack of space. Thread-safe.
    boolean isOutOfSpace() {
        return appendRejections.wasRecentlyRejected(context.clocks().monotonicMs());
    }

    /// Thread-safe.
    boolean wantsTicks() {
        return wantsTicks;
    }

    /// Returns whether the partition needs a tick and has none queued; the caller must then queue
    /// one. This keeps ticks from piling up in a stalled mailbox. Thread-safe.
    boolean tryScheduleTick() {
        return wantsTicks && isTickQueued.compareAndSet(false, true);
    }

    /// Returns a future that completes when a drain has left no request pending.
    CompletableFuture<Void> drainedFuture() {
        return drained;
    }

    /// Returns a future that completes when the partition is closed and no longer accesses the log.
    CompletableFuture<Void> idleFuture() {
        return idle;
    }

    /// Keeps an event without scheduling a turn, and processes it before the next event of the
    /// mailbox. Thread-safe.
    ///
    /// @return `false` if a different event is being kept
    boolean tryDefer(ReplicaEvent event) {
        var kept = deferredEvent.compareAndExchange(null, event);
        return kept == null || kept.equals(event);
    }

    /// Thread-safe.
    boolean hasDeferredEvent() {
        return deferredEvent.get() != null;
    }

    private void processDeferredEvent() {
        var event = hasDeferredEvent() ? deferredEvent.getAndSet(null) : null;
        if (event != null) {
            writeAppends();
            step(event);
        }
    }

    @Override
    public void onEvent(PartitionMailboxMessage task) {
        processDeferredEvent();
        if (task instanceof PartitionMailboxMessage.Step(ReplicaEvent.Produce produce)) {
            currentProduce = (QueuedProduce) produce.ticket();
            step(produce);
            writeBehind.onProduce(produce.acks());
            currentProduce = null;
            return;
        }
        // Any other event must see a log that contains all batches accepted before it.
        writeAppends();
        switch (task) {
            case PartitionMailboxMessage.Step(ReplicaEvent event) -> onReplicaEvent(event);
            case PartitionMailboxMessage.QueryReport(var result) ->
                    result.complete(replica.report(context.clocks().monotonicMs()));
            case PartitionMailboxMessage.QueryProducers(var result) -> {
                if (truncation.isInProgress()) {
                    result.completeExceptionally(
                            new RejectedExecutionException("the log is being truncated"));
                } else {
                    long nowMs = context.clocks().wallMs();
                    result.complete(log.producers().active(nowMs));
                }
            }
            case PartitionMailboxMessage.ApplyImage(var config, var image) -> {
                pendingConfig = config;
                configure();
                var priority = CatchUpPriority.of(image.assignment(), image.config());
                pushStreams.setPriority(priority);
                credit.setPriority(priority);
                disks.onImage(image, config);
                writeBehind.onDurability(image.config().durability());
                step(image);
                if (!image.assignment().remote().equals(view.remote())
                        && replica.removableEnd() > 0) {
                    // At a high write rate, the disk could fill up before the periodic check.
                    clean();
                }
            }
            case PartitionMailboxMessage.Clean _ -> clean();
            case PartitionMailboxMessage.ProcessDeferred _ -> processDeferredEvent();
            case PartitionMailboxMessage.RequestAcks _ -> pushStreams.forcePushAll();
            case PartitionMailboxMessage.FreeSpace _ -> freeSpace();
            case PartitionMailboxMessage.LogStartCheckpointed(var written) -> {
                cleanup.onLogStartCheckpointed(written);
                resumeCleanup();
            }
            case PartitionMailboxMessage.CompactionStepDone _ -> {
                cleanup.onCompactionStepDone();
                resumeCleanup();
            }
            case PartitionMailboxMessage.CompactionSlot _ -> {
                cleanup.onCompactionSlot();
                clean();
                cleanup.releaseUnusedSlot();
            }
            case PartitionMailboxMessage.AwaitFlush(long endOffset, var lookup) -> {
                if (!flushWaiters.tryAdd(lookup, endOffset, context.clocks().monotonicMs())) {
                    resume(lookup);
                }
            }
            case PartitionMailboxMessage.FlushSlot _ -> beginFlush();
            case PartitionMailboxMessage.FlushCompleted(FlushTicket ticket) -> {
                pendingFlushResults.add(ticket);
                completeFlush();
            }
            case PartitionMailboxMessage.TruncationDone(var outcome) -> {
                truncation.onCompleted();
                log.evictProducers(wallMs());
                configure();
                step(outcome);
                completeFlush();
                resumeCleanup();
            }
            case PartitionMailboxMessage.TruncationFailed(var failure) ->
                    onTruncationFailed(failure);
            case PartitionMailboxMessage.PushResumed(var stream, boolean link) ->
                    stream.resume(link);
            case PartitionMailboxMessage.ThrottleGranted _ -> {
                // The end of the turn uses the grant.
            }
            case PartitionMailboxMessage.PushReadDone(var stream, var result) ->
                    stream.onRead(view, result);
            case PartitionMailboxMessage.PushReadFailed(var stream, var failure) ->
                    stream.onReadFailed(failure);
            case PartitionMailboxMessage.PushEnded(var stream) -> {
                if (pushStreams.remove(stream)) {
                    var start = stream.target();
                    step(new ReplicaEvent.PushFailed(start.follower(), start.session()));
                }
            }
        }
    }

    private void onReplicaEvent(ReplicaEvent event) {
        switch (event) {
            case ReplicaEvent.Drain _ -> draining = true;
            case ReplicaEvent.Close _ -> closed = true;
            case ReplicaEvent.Tick _ -> {
                isTickQueued.set(false);
                pushStreams.tick();
                truncation.tick(context.clocks().monotonicMs());
            }
            case ReplicaEvent.Received(_, ReplicaMessage.Push push) -> {
                currentPush = push.batches();
                pushedHighWatermark = push.highWatermark();
                credit.onPush(push);
            }
            case ReplicaEvent.Received(int follower, ReplicaMessage.Ack ack) -> {
                pushStreams.onAck(follower, ack);
                disks.onAck(follower, ack);
            }
            default -> {
                // Other events concern only the state machine.
            }
        }
        step(event);
        currentPush = null;
        if (!appends.isEmpty() && isOutOfSpace()) {
            // A marker would be rejected together with the batches that follow it in this turn.
            writeAppends();
        }
        if (closed) {
            pushStreams.stopAll();
            cleanup.cancel();
        }
    }

    @Override
    public void onTurnEnd() {
        writeAppends();
        view = replica.view();
        if (replica.matchesLeader()) {
            log.markReconciled(replica.matchedEpoch());
        }
        if (!closed && !truncation.isInProgress()) {
            if (log.isCopiedHighWatermarkUnknown() && replica.isCaughtUpInCurrentEpoch()) {
                log.boundCopiedHighWatermark();
            }
            replacedLogs.check(replica, view);
        }
        releaseWrittenBatches();
        credit.renew(replica, deferredEffects::add);
        deferredEffects.deliver(view);
        resumeLookups();
        pushStreams.pump(view, justAppended);
        justAppended = null;
        // Flush after pushing, because replication takes longer than the local flush.
        if (!closed && !truncation.isInProgress() && flusher.isDue()) {
            if (log.canJournalFlush()) {
                flusher.beginInJournal(log.beginFlush());
            } else if (flusher.tryAcquireSlot()) {
                beginFlush();
            }
        }
        wantsTicks =
                view.wantsTicks()
                        || truncation.isAwaitingRetry()
                        || pushStreams.isAwaitingRetry()
                        || (!closed && replacedLogs.wantsTicks());
        turnListener.run();
        if (draining && replica.isDrained()) {
            drained.complete(null);
        }
        var isLogIdle =
                flusher.isIdle()
                        && !cleanup.isRunning()
                        && (!truncation.isInProgress() || truncation.isAwaitingRetry());
        if (closed && isLogIdle) {
            drained.complete(null);
            idle.complete(null);
        }
    }

    @Override
    public void onFailure(Throwable failure) {
        LOG.atError()
                .addKeyValue("partition", log.partition())
                .setCause(failure)
                .log("Taking the replica offline after an internal error");
        try {
            var reason = "internal error: " + failure.getMessage();
            appends.clear();
            justAppended = null;
            pushStreams.stopAll();
            step(new ReplicaEvent.Failed(reason, false));
            releasePush();
            view = replica.view();
            releaseWrittenBatches();
            credit.renew(replica, deferredEffects::add);
            deferredEffects.deliver(view);
            resumeLookups();
            if (currentProduce != null && !currentProduce.isCompleted()) {
                currentProduce.complete(new ProduceOutcome.LogDirOffline(reason, false));
            }
            currentProduce = null;
            // Otherwise a flush that finished during the failed truncation would count as running
            // forever.
            completeFlush();
            cleanup.cancel();
        } catch (RuntimeException e) {
            LOG.atError()
                    .addKeyValue("partition", log.partition())
                    .setCause(e)
                    .log("Failed to take the replica offline cleanly");
        }
        turnListener.run();
    }

    private void resumeLookups() {
        if (!flushWaiters.isEmpty()) {
            flushWaiters.takeDue(view, context.clocks().monotonicMs()).forEach(this::resume);
        }
    }

    /// A listener that throws must not take the partition offline.
    private void resume(Runnable lookup) {
        try {
            lookup.run();
        } catch (RuntimeException e) {
            LOG.error(
                    "A list-offsets listener of partition {} threw an exception",
                    log.partition(),
                    e);
        }
    }

    private void step(ReplicaEvent event) {
        ReplicaEffect.@Nullable AppendReplicated pushed = null;
        for (var effect : replica.step(event, context.clocks().monotonicMs())) {
            switch (effect) {
                case ReplicaEffect.Append append -> {
                    var produce = (QueuedProduce) append.ticket();
                    produce.stampLogAppendTime(append.logAppendTimeMs());
                    appends.add(produce);
                    appendEpoch = append.leaderEpoch();
                }
                case ReplicaEffect.AppendMarker marker -> {
                    appends.add(QueuedProduce.ofMarker(marker, wallMs()));
                    appendEpoch = marker.leaderEpoch();
                }
                case ReplicaEffect.AppendReplicated append -> pushed = append;
                case ReplicaEffect.RequestFlush _ -> flusher.markNeeded();
                case ReplicaEffect.CompleteProduce _,
                        ReplicaEffect.CompleteFetch _,
                        ReplicaEffect.ProposeIsr _,
                        ReplicaEffect.SendToCoordinator _,
                        ReplicaEffect.ConfirmFsync _ ->
                        deferredEffects.add(effect);
                case ReplicaEffect.Send send ->
                        deferredEffects.add(
                                writeBehind.withoutBufferedRecords(
                                        credit.withCredit(disks.withHeadroom(send))));
                case ReplicaEffect.ReleasePushed _ -> releasePush();
                case ReplicaEffect.StartPush stream ->
                        pushStreams.start(stream, replica.view().role().leaderEpoch());
                case ReplicaEffect.AdvancePushWindow(int follower, long ackedEnd) ->
                        pushStreams.advance(follower, ackedEnd);
                case ReplicaEffect.ForcePush(int follower) -> pushStreams.forcePush(follower);
                case ReplicaEffect.StopPush(int follower) -> pushStreams.stop(follower);
                case ReplicaEffect.ReadFingerprint request ->
                        new LogFingerprintReader(log, context, this::post).start(request);
                case ReplicaEffect.TruncateTo(long offset) -> {
                    justAppended = null;
                    truncation.truncate(
                            offset,
                            replica.view().highWatermark(),
                            replica.firstCompleteEpoch(),
                            replica.reopenedEpoch(),
                            wallMs());
                }
                case ReplicaEffect.ResetTo(var reset) -> {
                    justAppended = null;
                    // After a quorum recovery, the leader may be the log that lacks records.
                    truncation.reset(
                            reset,
                            replica.view().highWatermark(),
                            replica.firstCompleteEpoch(),
                            replica.isElectable(),
                            wallMs());
                }
                case ReplicaEffect.ResetToRemoteEnd(var remote) -> {
                    justAppended = null;
                    truncation.resetToRemoteEnd(remote, wallMs());
                }
                case ReplicaEffect.ReportCommittedTruncation report ->
                        reportCommittedTruncation(report);
                case ReplicaEffect.ReportAbortAfterUncleanElection report -> reportAbort(report);
                case ReplicaEffect.ReportIncompleteLeader report -> reportIncompleteLeader(report);
                case ReplicaEffect.AdvanceLogStart(long offset) -> adoptLogStart(offset);
            }
        }
        if (pushed != null) {
            writeReplicated(pushed.batches());
        }
    }

    /// Runs retention and compaction. The leader decides how far the log start offset advances; a
    /// follower adopts the leader's offset and deletes the segments below it.
    private void clean() {
        if (closed || truncation.isInProgress()) {
            return;
        }
        log.installRebuiltAbortedIndex();
        log.evictProducers(wallMs());
        var state = replica.view();
        if (!state.remote().equals(view.remote())) {
            // Readers must find the remote records before the local ones disappear.
            view = state;
        }
        var committedEnd = Math.min(state.highWatermark(), state.durableEndOffset());
        var expiryMs =
                context.clocks().mayExpire().getAsBoolean()
                        ? OptionalLong.of(wallMs())
                        : OptionalLong.empty();
        if (expiryMs.isPresent() && log.sealForCompaction(expiryMs.getAsLong())) {
            flusher.markNeeded();
        }
        // An in-sync replica has every tombstone below the high watermark, and keeps it if it later
        // leaves the ISR.
        var allInSync = state.isr().containsAll(state.replicas());
        if (cleanup.maybeStart(
                retentionScope(state),
                replica.removableEnd(),
                !replica.isBlockedByFullFollowers(),
                committedEnd,
                expiryMs,
                allInSync,
                replica.firstCompleteEpoch(),
                replica.reopenedEpoch())) {
            pushStreams.forcePushAll();
        }
        if (log.isDeletionAwaitingFlush() || log.isCompactionAwaitingFlush()) {
            flusher.markNeeded();
        }
        resumeCleanup();
    }

    private RetentionScope retentionScope(ReplicaStateSnapshot state) {
        var remote = context.ports().remoteReader();
        return RetentionEnforcer.scopeOf(
                state, remote.allowsLocalRetention(log.partition(), state.role().leaderEpoch()));
    }

    /// A tiered log can receive more records between two periodic checks than its disk holds, so a
    /// follower deletes its segments when the leader does.
    private void adoptLogStart(long offset) {
        log.advanceLogStart(offset);
        if (!view.remote().isEmpty()) {
            mailbox().post(new PartitionMailboxMessage.Clean());
        }
    }

    private void freeSpace() {
        if (!closed && !truncation.isInProgress() && log.sealToFreeSpace()) {
            flusher.markNeeded();
        }
        clean();
    }

    private void resumeCleanup() {
        if (truncation.isInProgress()) {
            return;
        }
        try {
            cleanup.resume();
        } catch (LogException e) {
            step(toFailedEvent(e));
        }
    }

    private void reportIncompleteLeader(ReplicaEffect.ReportIncompleteLeader report) {
        if (!report.isLossUncertain() && report.leaderEpoch() != lastReportedEpoch) {
            lastReportedEpoch = report.leaderEpoch();
            LOG.atWarn()
                    .addKeyValue("partition", log.partition())
                    .log(
                            "Leader node {} lacks the committed records at offsets [{}, {}); its"
                                + " disk may have been restored from an older copy. This replica"
                                + " keeps the records and has stopped replicating from it",
                            report.leaderId(),
                            report.leaderEnd(),
                            report.highWatermark());
        }
        deferredEffects.add(report);
    }

    private void reportCommittedTruncation(ReplicaEffect.ReportCommittedTruncation report) {
        LOG.atError()
                .addKeyValue("partition", log.partition())
                .log(
                        "Truncated committed records at offsets [{}, {}) after an unclean leader"
                                + " election; they are in quarantine",
                        report.logEnd(),
                        report.highWatermark());
        context.onCommittedTruncation().run();
    }

    private void reportAbort(ReplicaEffect.ReportAbortAfterUncleanElection report) {
        LOG.atWarn()
                .addKeyValue("partition", log.partition())
                .addKeyValue("producer_id", report.producerId())
                .log(
                        "Aborting an open transaction after an unclean leader election; if it had"
                            + " been committed, its records from offset {} are now readable only"
                            + " with read_uncommitted",
                        report.firstOffset());
    }

    private void releasePush() {
        var batches = currentPush;
        currentPush = null;
        if (batches != null) {
            batches.release();
        }
    }

    private void writeAppends() {
        if (appends.isEmpty()) {
            return;
        }
        var batches = new ArrayList<ByteBuffer>(appends.size());
        var writers = new ArrayList<ProducerOwner>(appends.size());
        for (var append : appends) {
            batches.add(append.batch());
            writers.add(append.writer());
        }
        written.addAll(appends);
        appends.clear();
        var base = log.logEndOffset();
        var outcome = append(() -> log.append(batches, writers, appendEpoch, wallMs()).endOffset());
        justAppended =
                outcome instanceof ReplicaEvent.Appended(long end) && !pushStreams.isEmpty()
                        ? JustAppendedBatches.of(base, end, batches, context.ports().onBytesHeld())
                        : null;
        if (outcome instanceof ReplicaEvent.Appended) {
            pushStreams.onAppended(batches);
            // A marker may have used the reserve of a disk that is still full.
            var last = batches.getLast();
            if (!RecordBatch.at(last, last.position()).isControl()) {
                appendRejections.onAppended();
            }
        }
        step(outcome);
    }

    private void writeReplicated(PushedBatches batches) {
        // The session that accepted these batches may end before the turn does.
        log.markReconciled(replica.matchedEpoch());
        ReplicaEvent outcome;
        try {
            outcome =
                    append(
                            () ->
                                    log.appendReplicated(
                                                    batches.buffer(),
                                                    pushedHighWatermark,
                                                    replica.isBelowMinIsr(),
                                                    wallMs())
                                            .endOffset());
        } finally {
            releasePush();
        }
        if (outcome instanceof ReplicaEvent.Appended) {
            appendRejections.onAppended();
        }
        step(outcome);
    }

    private long wallMs() {
        return context.clocks().wallMs();
    }

    private ReplicaEvent append(LongSupplier appended) {
        writeBehind.beforeAppend();
        try {
            return new ReplicaEvent.Appended(appended.getAsLong());
        } catch (LogException.DiskFullException | LogException.ResourcesExhaustedException e) {
            return new ReplicaEvent.AppendRejected(
                    appendRejections.onRejected(e, context.clocks().monotonicMs()));
        } catch (LogException e) {
            return toFailedEvent(e);
        }
    }

    /// See [LocalPartition#fatalCorruption].
    Optional<LogException> fatalCorruption() {
        return fatalCorruption;
    }

    private ReplicaEvent toFailedEvent(LogException failure) {
        if (failure instanceof LogException.CorruptLogException) {
            fatalCorruption = Optional.of(failure);
        }
        // A disk failure has already been logged once for all partitions of the directory.
        LOG.atLevel(failure instanceof LogException.DiskFailedException ? Level.DEBUG : Level.ERROR)
                .addKeyValue("partition", log.partition())
                .log(
                        "The replica stops acknowledging writes because its log failed: {}",
                        failure.getMessage());
        context.onLogFailure().accept(failure);
        return new ReplicaEvent.Failed(failure.getMessage() + "", true);
    }

    private void beginFlush() {
        try {
            // A truncation has exclusive use of the log. The state machine requests the flush again
            // afterwards.
            flusher.begin(
                    () ->
                            closed || truncation.isInProgress()
                                    ? Optional.<FlushTicket>empty()
                                    : log.beginFlush());
        } catch (LogException e) {
            post(new PartitionMailboxMessage.Step(toFailedEvent(e)));
        }
    }

    private void completeFlush() {
        FlushTicket ticket;
        while (!truncation.isInProgress() && (ticket = pendingFlushResults.poll()) != null) {
            flusher.onCompleted();
            step(outcomeOf(ticket));
        }
    }

    private ReplicaEvent outcomeOf(FlushTicket ticket) {
        try {
            return switch (log.complete(ticket)) {
                case FlushResult.Durable(long durableEndOffset) ->
                        new ReplicaEvent.FlushDone(durableEndOffset);
                // A superseded flush does not advance the durable end offset.
                case FlushResult.Superseded _ -> new ReplicaEvent.FlushDone(log.durableEndOffset());
                case FlushResult.Rejected(var cause) ->
                        new ReplicaEvent.FlushRejected(
                                appendRejections.onRejected(cause, context.clocks().monotonicMs()));
                case FlushResult.Failed(var cause) -> toFailedEvent(cause);
            };
        } catch (LogException e) {
            return toFailedEvent(e);
        }
    }

    private void onTruncationFailed(RuntimeException failure) {
        if (!truncation.onFailed(failure, context.clocks().monotonicMs())) {
            return;
        }
        if (!(failure instanceof LogException reason)) {
            throw failure;
        }
        configure();
        step(
                TruncationTask.isShortage(reason)
                        ? new ReplicaEvent.TruncationRejected(
                                appendRejections.onRejected(reason, context.clocks().monotonicMs()))
                        : toFailedEvent(reason));
        completeFlush();
        resumeCleanup();
    }

    private void configure() {
        var config = pendingConfig;
        if (config != null && !truncation.isInProgress()) {
            pendingConfig = null;
            if (!closed) {
                log.configure(config);
            }
        }
    }

    private void releaseWrittenBatches() {
        QueuedProduce done;
        while ((done = written.poll()) != null) {
            done.release();
        }
    }

    private void post(PartitionMailboxMessage task) {
        mailbox().post(task);
    }

    /// Processes the result on the flush thread, without a handoff, because a producer is waiting
    /// for the acknowledgement.
    private void onFlushEnded(PartitionMailboxMessage task) {
        mailbox().postInline(task);
    }

    private Mailbox<PartitionMailboxMessage> mailbox() {
        if (ownMailbox == null) {
            throw new IllegalStateException("the mailbox has not been set");
        }
        return ownMailbox;
    }
}
