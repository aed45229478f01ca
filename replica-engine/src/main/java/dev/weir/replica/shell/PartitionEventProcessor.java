// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.FlushResult;
import dev.weir.log.FlushTicket;
import dev.weir.log.LogConfig;
import dev.weir.log.LogException;
import dev.weir.log.PartitionLog;
import dev.weir.mailbox.Mailbox;
import dev.weir.mailbox.MailboxHandler;
import dev.weir.replica.core.FlushWaiters;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.PushedBatches;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.ReplicaEvent;
import dev.weir.replica.core.ReplicaMessage;
import dev.weir.replica.core.ReplicaStateMachine;
import dev.weir.replica.core.ReplicaStateSnapshot;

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
import java.util.function.LongSupplier;

/// The turns of one partition: feeds the replica, carries out what it answers.
///
/// Batches that clients sent one after the other in a turn are written with one gathering write;
/// any other event writes what came before it. At the turn's end the new state is published, then
/// produces are answered, fetches woken, messages sent and followers fed: who is told sees what he
/// is told of.
///
/// **Threading:** owned by the thread that drains the mailbox; [#view] by any.
final class PartitionEventProcessor implements MailboxHandler<PartitionTask> {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionEventProcessor.class);

    private final PartitionLog log;
    private final ReplicaStateMachine replica;
    private final PartitionContext context;
    private final PartitionFlusher flusher;
    private final TruncationTask truncation;
    private final LogCleanupCoordinator cleanup;
    private final FollowerPushStreams pushStreams;
    private final DeferredEffects deferredEffects;
    private final AppendRejectionTracker appendRejections;
    private final FlushWaiters<Runnable> flushWaiters = new FlushWaiters<>();

    // They begin small: there is one of each for every partition, used or not.
    private final ArrayList<QueuedProduce> appends = new ArrayList<>(1);
    private final ArrayDeque<QueuedProduce> written = new ArrayDeque<>(1);
    private @Nullable QueuedProduce currentProduce;
    private @Nullable PushedBatches currentPush;
    private int appendEpoch;
    private boolean draining;
    private boolean closed;

    // Kept until a cut has left the log to the turn again.
    private final ArrayDeque<FlushTicket> pendingFlushResults = new ArrayDeque<>(1);
    private @Nullable LogConfig pendingConfig;
    // Of this turn only, and as the log has it: a cut forgets it.
    private @Nullable JustAppendedBatches justAppended;

    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private final CompletableFuture<Void> idle = new CompletableFuture<>();

    private @Nullable Mailbox<PartitionTask> ownMailbox;

    private volatile ReplicaStateSnapshot view;
    private volatile boolean wantsTicks;
    private final AtomicBoolean isTickQueued = new AtomicBoolean();

    /// The last leader epoch of which it was said that the leader lacks committed records.
    private int lastReportedEpoch = -1;

    PartitionEventProcessor(
            PartitionLog log, ReplicaStateMachine replica, PartitionContext context) {
        this.log = log;
        this.replica = replica;
        this.context = context;
        this.flusher =
                new PartitionFlusher(context.flushScheduler(), this::post, this::onFlushEnded);
        this.truncation = new TruncationTask(log, context.threads().blockingIo(), this::post);
        this.cleanup = new LogCleanupCoordinator(log, context.threads(), this::post);
        this.pushStreams = new FollowerPushStreams(log, context, this::post);
        this.deferredEffects = new DeferredEffects(log.partition(), context.ports());
        this.appendRejections = new AppendRejectionTracker(log.partition());
        this.view = replica.view();
        this.wantsTicks = view.wantsTicks();
    }

    /// Closes the circle, before the first event.
    void connect(Mailbox<PartitionTask> mailbox, PartitionReader partitionReader) {
        ownMailbox = mailbox;
        deferredEffects.connect(partitionReader);
    }

    ReplicaStateSnapshot view() {
        return view;
    }

    /// Whether records were refused just now for want of room. Any thread.
    boolean isOutOfSpace() {
        return appendRejections.wasRecentlyRejected(context.clocks().monotonicMs());
    }

    /// Whether something waits here that only time can move, and no tick is on its way to it: a
    /// partition that gets no turns is not buried in them. Any thread; after `true` a tick is due.
    boolean tryScheduleTick() {
        return wantsTicks && isTickQueued.compareAndSet(false, true);
    }

    /// Done when a drain has left nothing unanswered.
    CompletableFuture<Void> drainedFuture() {
        return drained;
    }

    /// Done when, after a close, the log is left alone.
    CompletableFuture<Void> idleFuture() {
        return idle;
    }

    @Override
    public void onEvent(PartitionTask task) {
        if (task instanceof PartitionTask.Step(ReplicaEvent.Produce produce)) {
            currentProduce = (QueuedProduce) produce.ticket();
            step(produce);
            currentProduce = null;
            return;
        }
        // Everything else is decided on a log that holds what was decided before.
        writeAppends();
        switch (task) {
            case PartitionTask.Step(ReplicaEvent event) -> onReplicaEvent(event);
            case PartitionTask.QueryReport(var result) ->
                    result.complete(replica.report(context.clocks().monotonicMs()));
            case PartitionTask.QueryProducers(var result) -> {
                if (truncation.isInProgress()) {
                    result.completeExceptionally(new RejectedExecutionException("log cut"));
                } else {
                    long nowMs = context.clocks().wallMs().getAsLong();
                    result.complete(log.producers().active(nowMs));
                }
            }
            case PartitionTask.ApplyImage(var config, var image) -> {
                pendingConfig = config;
                configure();
                step(image);
            }
            case PartitionTask.Clean _ -> clean();
            case PartitionTask.LogStartCheckpointed(var written) -> {
                cleanup.onLogStartCheckpointed(written);
                resumeCleanup();
            }
            case PartitionTask.CompactionStepDone _ -> {
                cleanup.onCompactionStepDone();
                resumeCleanup();
            }
            case PartitionTask.CompactionSlot _ -> {
                cleanup.onCompactionSlot();
                clean();
                cleanup.releaseUnusedSlot();
            }
            case PartitionTask.AwaitFlush(long endOffset, var lookup) -> {
                if (!flushWaiters.tryAdd(lookup, endOffset, context.clocks().monotonicMs())) {
                    resume(lookup);
                }
            }
            case PartitionTask.FlushSlot _ -> beginFlush();
            case PartitionTask.FlushCompleted(FlushTicket ticket) -> {
                pendingFlushResults.add(ticket);
                completeFlush();
            }
            case PartitionTask.TruncationDone(var outcome) -> {
                truncation.onCompleted();
                configure();
                step(outcome);
                completeFlush();
                resumeCleanup();
            }
            case PartitionTask.TruncationFailed(var failure) -> onTruncationFailed(failure);
            case PartitionTask.PushResumed(var stream, boolean link) -> stream.resume(link);
            case PartitionTask.PushReadDone(var stream, var result) -> stream.onRead(view, result);
            case PartitionTask.PushReadFailed(var stream, var failure) ->
                    stream.onReadFailed(failure);
            case PartitionTask.PushEnded(var stream) -> {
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
            case ReplicaEvent.Received(_, ReplicaMessage.Push push) -> currentPush = push.batches();
            default -> {
                // Nothing that the shell has to know of.
            }
        }
        step(event);
        currentPush = null;
        if (closed) {
            pushStreams.stopAll();
            cleanup.cancel();
        }
    }

    @Override
    public void onTurnEnd() {
        writeAppends();
        view = replica.view();
        releaseWrittenBatches();
        deferredEffects.deliver(view);
        resumeLookups();
        pushStreams.pump(view, justAppended);
        justAppended = null;
        // Behind the pushes: what a follower does with them takes longer than a flush here.
        if (!closed && !truncation.isInProgress() && flusher.tryAcquireSlot()) {
            beginFlush();
        }
        wantsTicks =
                view.wantsTicks() || truncation.isAwaitingRetry() || pushStreams.isAwaitingRetry();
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
                .log("A rule of the partition was broken; it goes offline");
        try {
            var reason = "internal error: " + failure.getMessage();
            appends.clear();
            justAppended = null;
            pushStreams.stopAll();
            step(new ReplicaEvent.Failed(reason, false));
            releasePush();
            view = replica.view();
            releaseWrittenBatches();
            deferredEffects.deliver(view);
            resumeLookups();
            if (currentProduce != null && !currentProduce.isCompleted()) {
                currentProduce.complete(new ProduceOutcome.LogDirOffline(reason, false));
            }
            currentProduce = null;
            // A flush that ran during the cut that broke the rule would stay under way for ever.
            completeFlush();
            cleanup.cancel();
        } catch (RuntimeException e) {
            LOG.atError()
                    .addKeyValue("partition", log.partition())
                    .setCause(e)
                    .log("A partition could not be taken offline in order");
        }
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
            LOG.error("An offset listener of {} failed", log.partition(), e);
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
                case ReplicaEffect.AppendReplicated append -> pushed = append;
                case ReplicaEffect.RequestFlush _ -> flusher.markNeeded();
                case ReplicaEffect.CompleteProduce _,
                        ReplicaEffect.CompleteFetch _,
                        ReplicaEffect.Send _,
                        ReplicaEffect.ProposeIsr _,
                        ReplicaEffect.ConfirmFsync _ ->
                        deferredEffects.add(effect);
                case ReplicaEffect.ReleasePushed _ -> releasePush();
                case ReplicaEffect.StartPush stream ->
                        pushStreams.start(stream, replica.view().role().leaderEpoch());
                case ReplicaEffect.AdvancePushWindow(int follower, long ackedEnd) ->
                        pushStreams.advance(follower, ackedEnd);
                case ReplicaEffect.ForcePush(int follower) -> pushStreams.forcePush(follower);
                case ReplicaEffect.StopPush(int follower) -> pushStreams.stop(follower);
                case ReplicaEffect.TruncateTo(long offset) -> {
                    justAppended = null;
                    truncation.truncate(offset);
                }
                case ReplicaEffect.ResetTo(var reset) -> {
                    justAppended = null;
                    truncation.reset(reset);
                }
                case ReplicaEffect.ReportCommittedTruncation report ->
                        reportCommittedTruncation(report);
                case ReplicaEffect.ReportIncompleteLeader report -> reportIncompleteLeader(report);
                case ReplicaEffect.AdvanceLogStart(long offset) -> log.advanceLogStart(offset);
            }
        }
        if (pushed != null) {
            writeReplicated(pushed.batches());
        }
    }

    /// A leader decides what goes; a follower does away with what its leader no longer has.
    private void clean() {
        if (closed || truncation.isInProgress()) {
            return;
        }
        var state = replica.view();
        var committedEnd = Math.min(state.highWatermark(), state.durableEndOffset());
        var expiryMs =
                context.clocks().mayExpire().getAsBoolean()
                        ? OptionalLong.of(wallMs())
                        : OptionalLong.empty();
        if (expiryMs.isPresent() && log.sealForCompaction(expiryMs.getAsLong())) {
            flusher.markNeeded();
        }
        // Who is in sync has every deletion below the high watermark, and keeps it while it is
        // away.
        var allInSync = state.isr().containsAll(state.replicas());
        if (cleanup.maybeStart(
                state.deletedEndOffset(),
                replica.removableEnd(),
                committedEnd,
                expiryMs,
                allInSync)) {
            pushStreams.forcePushAll();
        }
        resumeCleanup();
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
        if (report.leaderEpoch() != lastReportedEpoch) {
            lastReportedEpoch = report.leaderEpoch();
            LOG.atWarn()
                    .addKeyValue("partition", log.partition())
                    .log(
                            "Node {} leads and lacks the records from {} to {}, which were"
                                    + " committed: its disk may be an older copy. They are kept"
                                    + " here, and this replica follows it no further",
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
                        "Records {} to {} were committed and are gone here, after an election in"
                                + " which nobody was known to have them",
                        report.logEnd(),
                        report.highWatermark());
        context.onCommittedTruncation().run();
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
        for (var append : appends) {
            batches.add(append.batch());
        }
        written.addAll(appends);
        appends.clear();
        var base = log.logEndOffset();
        var outcome = append(() -> log.append(batches, appendEpoch, wallMs()).endOffset());
        justAppended =
                outcome instanceof ReplicaEvent.Appended(long end) && !pushStreams.isEmpty()
                        ? JustAppendedBatches.of(base, end, batches, context.ports().onBytesHeld())
                        : null;
        step(outcome);
    }

    private void writeReplicated(PushedBatches batches) {
        ReplicaEvent outcome;
        try {
            outcome = append(() -> log.appendReplicated(batches.buffer(), wallMs()).endOffset());
        } finally {
            releasePush();
        }
        step(outcome);
    }

    private long wallMs() {
        return context.clocks().wallMs().getAsLong();
    }

    private ReplicaEvent append(LongSupplier appended) {
        try {
            var event = new ReplicaEvent.Appended(appended.getAsLong());
            appendRejections.onAppended();
            return event;
        } catch (LogException.DiskFullException | LogException.ResourcesExhaustedException e) {
            return new ReplicaEvent.AppendRejected(
                    appendRejections.onRejected(e, context.clocks().monotonicMs()));
        } catch (LogException e) {
            return toFailedEvent(e);
        }
    }

    private ReplicaEvent toFailedEvent(LogException failure) {
        // A failed disk has said so, once for all its partitions.
        LOG.atLevel(failure instanceof LogException.DiskFailedException ? Level.DEBUG : Level.ERROR)
                .addKeyValue("partition", log.partition())
                .log("Nothing more is acknowledged: {}", failure.getMessage());
        context.onLogFailure().accept(failure);
        return new ReplicaEvent.Failed(failure.getMessage() + "", true);
    }

    private void beginFlush() {
        try {
            // A log that is being cut is not the turn's; the replica asks again when it is done.
            flusher.begin(
                    () ->
                            closed || truncation.isInProgress()
                                    ? Optional.<FlushTicket>empty()
                                    : log.beginFlush());
        } catch (LogException e) {
            post(new PartitionTask.Step(toFailedEvent(e)));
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
                // It proves no more than was proved before.
                case FlushResult.Superseded _ -> new ReplicaEvent.FlushDone(log.durableEndOffset());
                case FlushResult.Rejected(var cause) -> {
                    yield new ReplicaEvent.FlushRejected(
                            appendRejections.onRejected(cause, context.clocks().monotonicMs()));
                }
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
        step(toFailedEvent(reason));
        configure();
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

    private void post(PartitionTask task) {
        mailbox().post(task);
    }

    /// Somebody waits for this acknowledgement: the thread that waited for the disk goes on with
    /// it.
    private void onFlushEnded(PartitionTask task) {
        mailbox().postInline(task);
    }

    private Mailbox<PartitionTask> mailbox() {
        if (ownMailbox == null) {
            throw new IllegalStateException("not connected");
        }
        return ownMailbox;
    }
}
