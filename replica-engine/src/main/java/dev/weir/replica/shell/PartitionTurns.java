// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.log.FlushResult;
import dev.weir.log.FlushTicket;
import dev.weir.log.LogConfig;
import dev.weir.log.LogException;
import dev.weir.log.PartitionLog;
import dev.weir.replica.core.FlushWaiters;
import dev.weir.replica.core.PartitionReplica;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.PushedBatches;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.ReplicaEvent;
import dev.weir.replica.core.ReplicaMessage;
import dev.weir.replica.core.ReplicaView;
import dev.weir.turns.Mailbox;
import dev.weir.turns.Turns;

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
final class PartitionTurns implements Turns<PartitionTask> {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionTurns.class);

    private final PartitionLog log;
    private final PartitionReplica replica;
    private final PartitionServices services;
    private final PartitionFlush flush;
    private final LogCut cut;
    private final LogCleaning cleaning;
    private final PushFeeds feeds;
    private final TurnEffects turnEffects;
    private final Room room;
    private final FlushWaiters<Runnable> flushWaiters = new FlushWaiters<>();

    // They begin small: there is one of each for every partition, used or not.
    private final ArrayList<QueuedProduce> appends = new ArrayList<>(1);
    private final ArrayDeque<QueuedProduce> written = new ArrayDeque<>(1);
    private @Nullable QueuedProduce inHand;
    private @Nullable PushedBatches pushInHand;
    private int appendEpoch;
    private boolean draining;
    private boolean closed;

    // Kept until a cut has left the log to the turn again.
    private final ArrayDeque<FlushTicket> ranDuringCut = new ArrayDeque<>(1);
    private @Nullable LogConfig configDuringCut;
    // Of this turn only, and as the log has it: a cut forgets it.
    private @Nullable FreshBatches fresh;

    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private final CompletableFuture<Void> idle = new CompletableFuture<>();

    private @Nullable Mailbox<PartitionTask> self;

    private volatile ReplicaView view;
    private volatile boolean wantsTicks;
    private final AtomicBoolean tickOnItsWay = new AtomicBoolean();

    /// The last leader epoch of which it was said that the leader lacks committed records.
    private int keptInEpoch = -1;

    PartitionTurns(PartitionLog log, PartitionReplica replica, PartitionServices services) {
        this.log = log;
        this.replica = replica;
        this.services = services;
        this.flush = new PartitionFlush(services.flushes(), this::post, this::flushEnded);
        this.cut = new LogCut(log, services.threads().syncs(), this::post);
        this.cleaning = new LogCleaning(log, services.threads(), this::post);
        this.feeds = new PushFeeds(log, services, this::post);
        this.turnEffects = new TurnEffects(log.partition(), services.ports());
        this.room = new Room(log.partition());
        this.view = replica.view();
        this.wantsTicks = view.wantsTicks();
    }

    /// Closes the circle, before the first event.
    void connect(Mailbox<PartitionTask> mailbox, PartitionReader partitionReader) {
        self = mailbox;
        turnEffects.connect(partitionReader);
    }

    ReplicaView view() {
        return view;
    }

    /// Whether records were refused just now for want of room. Any thread.
    boolean isOutOfRoom() {
        return room.isMissing(services.clocks().monotonicMs());
    }

    /// Whether something waits here that only time can move, and no tick is on its way to it: a
    /// partition that gets no turns is not buried in them. Any thread; after `true` a tick is due.
    boolean takesTick() {
        return wantsTicks && tickOnItsWay.compareAndSet(false, true);
    }

    /// Done when a drain has left nothing unanswered.
    CompletableFuture<Void> onDrained() {
        return drained;
    }

    /// Done when, after a close, the log is left alone.
    CompletableFuture<Void> onIdle() {
        return idle;
    }

    @Override
    public void onEvent(PartitionTask task) {
        if (task instanceof PartitionTask.Step(ReplicaEvent.Produce produce)) {
            inHand = (QueuedProduce) produce.ticket();
            step(produce);
            inHand = null;
            return;
        }
        // Everything else is decided on a log that holds what was decided before.
        writeAppends();
        switch (task) {
            case PartitionTask.Step(ReplicaEvent event) -> onReplicaEvent(event);
            case PartitionTask.Report(var answer) ->
                    answer.complete(replica.report(services.clocks().monotonicMs()));
            case PartitionTask.Producers(var answer) -> {
                if (cut.isUnderWay()) {
                    answer.completeExceptionally(new RejectedExecutionException("log cut"));
                } else {
                    long nowMs = services.clocks().wallMs().getAsLong();
                    answer.complete(log.producers().active(nowMs));
                }
            }
            case PartitionTask.Follow(var config, var image) -> {
                configDuringCut = config;
                configure();
                step(image);
            }
            case PartitionTask.Clean _ -> clean();
            case PartitionTask.StartWritten(var written) -> {
                cleaning.written(written);
                goOnCleaning();
            }
            case PartitionTask.Compacted _ -> {
                cleaning.ran();
                goOnCleaning();
            }
            case PartitionTask.CleanerFree _ -> {
                cleaning.cleanerFree();
                clean();
                cleaning.looked();
            }
            case PartitionTask.AwaitFlush(long endOffset, var lookup) -> {
                if (!flushWaiters.tryAdd(lookup, endOffset, services.clocks().monotonicMs())) {
                    resume(lookup);
                }
            }
            case PartitionTask.FlushSlot _ -> beginFlush();
            case PartitionTask.FlushRan(FlushTicket ticket) -> {
                ranDuringCut.add(ticket);
                completeFlush();
            }
            case PartitionTask.CutDone(var outcome) -> {
                cut.done();
                configure();
                step(outcome);
                completeFlush();
                goOnCleaning();
            }
            case PartitionTask.CutFailed(var failure) -> onCutFailed(failure);
            case PartitionTask.FeedResumed(var feed, boolean link) -> feed.resume(link);
            case PartitionTask.FeedRead(var feed, var result) -> feed.onRead(view, result);
            case PartitionTask.FeedReadFailed(var feed, var failure) -> feed.onReadFailed(failure);
            case PartitionTask.FeedOver(var feed) -> {
                if (feeds.remove(feed)) {
                    var of = feed.feed();
                    step(new ReplicaEvent.FeedBroken(of.follower(), of.session()));
                }
            }
        }
    }

    private void onReplicaEvent(ReplicaEvent event) {
        switch (event) {
            case ReplicaEvent.Drain _ -> draining = true;
            case ReplicaEvent.Close _ -> closed = true;
            case ReplicaEvent.Tick _ -> {
                tickOnItsWay.set(false);
                feeds.tick();
                cut.tick(services.clocks().monotonicMs());
            }
            case ReplicaEvent.Received(_, ReplicaMessage.Push push) -> pushInHand = push.batches();
            default -> {
                // Nothing that the shell has to know of.
            }
        }
        step(event);
        pushInHand = null;
        if (closed) {
            feeds.stopAll();
            cleaning.cancel();
        }
    }

    @Override
    public void endOfTurn() {
        writeAppends();
        view = replica.view();
        giveBack();
        turnEffects.deliver(view);
        resumeLookups();
        feeds.pump(view, fresh);
        fresh = null;
        // Behind the pushes: what a follower does with them takes longer than a flush here.
        if (!closed && !cut.isUnderWay() && flush.request()) {
            beginFlush();
        }
        wantsTicks = view.wantsTicks() || cut.waitsForTime() || feeds.waitForTime();
        if (draining && replica.isDrained()) {
            drained.complete(null);
        }
        var logIsLeftAlone =
                flush.isIdle()
                        && !cleaning.isUnderWay()
                        && (!cut.isUnderWay() || cut.waitsForTime());
        if (closed && logIsLeftAlone) {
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
            fresh = null;
            feeds.stopAll();
            step(new ReplicaEvent.Failed(reason, false));
            releasePush();
            view = replica.view();
            giveBack();
            turnEffects.deliver(view);
            resumeLookups();
            if (inHand != null && !inHand.isAnswered()) {
                inHand.answer(new ProduceOutcome.LogDirOffline(reason, false));
            }
            inHand = null;
            // A flush that ran during the cut that broke the rule would stay under way for ever.
            completeFlush();
            cleaning.cancel();
        } catch (RuntimeException e) {
            LOG.atError()
                    .addKeyValue("partition", log.partition())
                    .setCause(e)
                    .log("A partition could not be taken offline in order");
        }
    }

    private void resumeLookups() {
        if (!flushWaiters.isEmpty()) {
            flushWaiters.takeDue(view, services.clocks().monotonicMs()).forEach(this::resume);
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
        for (var effect : replica.step(event, services.clocks().monotonicMs())) {
            switch (effect) {
                case ReplicaEffect.Append append -> {
                    var produce = (QueuedProduce) append.ticket();
                    produce.stampLogAppendTime(append.logAppendTimeMs());
                    appends.add(produce);
                    appendEpoch = append.leaderEpoch();
                }
                case ReplicaEffect.AppendReplicated append -> pushed = append;
                case ReplicaEffect.RequestFlush _ -> flush.want();
                case ReplicaEffect.AnswerProduce _,
                        ReplicaEffect.WakeFetch _,
                        ReplicaEffect.Send _,
                        ReplicaEffect.ProposeIsr _,
                        ReplicaEffect.ConfirmFsync _ ->
                        turnEffects.add(effect);
                case ReplicaEffect.ReleasePushed _ -> releasePush();
                case ReplicaEffect.Feed feed ->
                        feeds.start(feed, replica.view().role().leaderEpoch());
                case ReplicaEffect.AdvanceFeed(int follower, long ackedEnd) ->
                        feeds.advance(follower, ackedEnd);
                case ReplicaEffect.NudgeFeed(int follower) -> feeds.nudge(follower);
                case ReplicaEffect.StopFeed(int follower) -> feeds.stop(follower);
                case ReplicaEffect.TruncateTo(long offset) -> {
                    fresh = null;
                    cut.truncate(offset);
                }
                case ReplicaEffect.ResetTo(var reset) -> {
                    fresh = null;
                    cut.reset(reset);
                }
                case ReplicaEffect.CommittedCut cutBelow -> committedCut(cutBelow);
                case ReplicaEffect.KeepCommitted kept -> keepCommitted(kept);
                case ReplicaEffect.RaiseLogStart(long offset) -> log.raiseLogStart(offset);
            }
        }
        if (pushed != null) {
            writeReplicated(pushed.batches());
        }
    }

    /// A leader decides what goes; a follower does away with what its leader no longer has.
    private void clean() {
        if (closed || cut.isUnderWay()) {
            return;
        }
        var now = replica.view();
        var committedEnd = Math.min(now.highWatermark(), now.durableEndOffset());
        var expiryMs =
                services.clocks().mayExpire().getAsBoolean()
                        ? OptionalLong.of(wallMs())
                        : OptionalLong.empty();
        if (expiryMs.isPresent() && log.sealForCompaction(expiryMs.getAsLong())) {
            flush.want();
        }
        // Who is in sync has every deletion below the high watermark, and keeps it while it is
        // away.
        var allInSync = now.isr().containsAll(now.replicas());
        if (cleaning.look(
                now.deletedEndOffset(),
                replica.removableEnd(),
                committedEnd,
                expiryMs,
                allInSync)) {
            feeds.nudgeAll();
        }
        goOnCleaning();
    }

    private void goOnCleaning() {
        if (cut.isUnderWay()) {
            return;
        }
        try {
            cleaning.goOn();
        } catch (LogException e) {
            step(failed(e));
        }
    }

    private void keepCommitted(ReplicaEffect.KeepCommitted kept) {
        if (kept.leaderEpoch() != keptInEpoch) {
            keptInEpoch = kept.leaderEpoch();
            LOG.atWarn()
                    .addKeyValue("partition", log.partition())
                    .log(
                            "Node {} leads and lacks the records from {} to {}, which were"
                                    + " committed: its disk may be an older copy. They are kept"
                                    + " here, and this replica follows it no further",
                            kept.leaderId(),
                            kept.leaderEnd(),
                            kept.highWatermark());
        }
        turnEffects.add(kept);
    }

    private void committedCut(ReplicaEffect.CommittedCut cutBelow) {
        LOG.atError()
                .addKeyValue("partition", log.partition())
                .log(
                        "Records {} to {} were committed and are gone here, after an election in"
                                + " which nobody was known to have them",
                        cutBelow.logEnd(),
                        cutBelow.highWatermark());
        services.onCommittedCut().run();
    }

    private void releasePush() {
        var batches = pushInHand;
        pushInHand = null;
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
        fresh =
                outcome instanceof ReplicaEvent.Appended(long end) && !feeds.isEmpty()
                        ? FreshBatches.of(base, end, batches, services.ports().held())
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
        return services.clocks().wallMs().getAsLong();
    }

    private ReplicaEvent append(LongSupplier appended) {
        try {
            var event = new ReplicaEvent.Appended(appended.getAsLong());
            room.found();
            return event;
        } catch (LogException.DiskFullException | LogException.ResourcesExhaustedException e) {
            return new ReplicaEvent.AppendRefused(room.refused(e, services.clocks().monotonicMs()));
        } catch (LogException e) {
            return failed(e);
        }
    }

    private ReplicaEvent failed(LogException failure) {
        // A failed disk has said so, once for all its partitions.
        LOG.atLevel(failure instanceof LogException.DiskFailedException ? Level.DEBUG : Level.ERROR)
                .addKeyValue("partition", log.partition())
                .log("Nothing more is acknowledged: {}", failure.getMessage());
        services.onLogFailure().accept(failure);
        return new ReplicaEvent.Failed(failure.getMessage() + "", true);
    }

    private void beginFlush() {
        try {
            // A log that is being cut is not the turn's; the replica asks again when it is done.
            flush.begin(
                    () ->
                            closed || cut.isUnderWay()
                                    ? Optional.<FlushTicket>empty()
                                    : log.beginFlush());
        } catch (LogException e) {
            post(new PartitionTask.Step(failed(e)));
        }
    }

    private void completeFlush() {
        FlushTicket ticket;
        while (!cut.isUnderWay() && (ticket = ranDuringCut.poll()) != null) {
            flush.ended();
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
                case FlushResult.Refused(var cause) -> {
                    yield new ReplicaEvent.FlushRefused(
                            room.refused(cause, services.clocks().monotonicMs()));
                }
                case FlushResult.Failed(var cause) -> failed(cause);
            };
        } catch (LogException e) {
            return failed(e);
        }
    }

    private void onCutFailed(RuntimeException failure) {
        if (!cut.failed(failure, services.clocks().monotonicMs())) {
            return;
        }
        if (!(failure instanceof LogException reason)) {
            throw failure;
        }
        step(failed(reason));
        configure();
        completeFlush();
        goOnCleaning();
    }

    private void configure() {
        var config = configDuringCut;
        if (config != null && !cut.isUnderWay()) {
            configDuringCut = null;
            if (!closed) {
                log.configure(config);
            }
        }
    }

    private void giveBack() {
        QueuedProduce done;
        while ((done = written.poll()) != null) {
            done.release();
        }
    }

    private void post(PartitionTask task) {
        self().post(task);
    }

    /// Somebody waits for this acknowledgement: the thread that waited for the disk goes on with
    /// it.
    private void flushEnded(PartitionTask task) {
        self().postInline(task);
    }

    private Mailbox<PartitionTask> self() {
        if (self == null) {
            throw new IllegalStateException("not connected");
        }
        return self;
    }
}
