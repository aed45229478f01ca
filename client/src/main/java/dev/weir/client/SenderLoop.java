// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.core.Acknowledgement;
import dev.weir.client.core.BatchFailure;
import dev.weir.client.core.ProducerBatch;
import dev.weir.client.core.ProducerCore;
import dev.weir.client.core.ProducerEffect;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/// A producer's turns: the only place that touches the core. Takes batches from the accumulators as
/// the core has room, hands answers to it, and carries out what it decides.
///
/// Turns follow one another on one thread, and users' callbacks run there too. It is the one that
/// serves the producer's connections, where it has its own: handing batches and answers from one
/// thread to another costs a sixth of all that producing does.
///
/// Any thread may [#post] and [#wake]; the number of posted events is bounded by the requests in
/// flight, which the producer's memory and the servers' credit bound.
final class SenderLoop {

    /// What happened, told to the core in a turn.
    @FunctionalInterface
    interface Event {
        List<ProducerEffect<SendCallback>> on(ProducerCore<SendCallback> core, long nowNs);
    }

    private static final Logger LOG = LoggerFactory.getLogger(SenderLoop.class);
    private static final long TICK_SOON_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long TICK_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private final ProducerCore<SendCallback> core;
    private final Wire wire;
    private final MemoryPool memory;
    private final FlushGate flushes;
    private final boolean isAnswered;
    private final ProducerCounts counts = new ProducerCounts();
    private final Queue<Event> events = new ConcurrentLinkedQueue<>();
    private final Queue<ProducerTopic.Partition> activated = new ConcurrentLinkedQueue<>();
    private final Set<ProducerTopic.Partition> active = new LinkedHashSet<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final ScheduledExecutorService turns;
    private final AtomicBoolean isDue = new AtomicBoolean();
    private volatile @Nullable RuntimeException lastFailure;
    private volatile @Nullable ClientException closed;
    private volatile @Nullable Thread turnThread;

    // Of the turns.
    private boolean hasEnded;
    private long lastTickNs = System.nanoTime();
    private @Nullable ScheduledFuture<?> timer;
    private long timerAtNs;

    /// Carries out the effects that need the network.
    interface Wire {
        /// Sends a batch. One that is not answered is to be reported to [SenderLoop#taken].
        void send(SenderLoop loop, ProducerEffect.Send<SendCallback> send);

        void openStream(SenderLoop loop, String node, long streamId);

        void endStream(long streamId);

        void takeIdentity(SenderLoop loop, ProducerEffect.TakeIdentity<SendCallback> take);

        void findLeaders(SenderLoop loop, String topic);

        void suspect(String node);

        /// Sends records anew whose partition is gone, or tells their senders.
        void move(ProducerEffect.Displaced<SendCallback> displaced);
    }

    /// @param turns where they run: one thread
    SenderLoop(
            ProducerCore<SendCallback> core,
            Wire wire,
            MemoryPool memory,
            FlushGate flushes,
            boolean isAnswered,
            ScheduledExecutorService turns) {
        this.core = core;
        this.wire = wire;
        this.memory = memory;
        this.flushes = flushes;
        this.isAnswered = isAnswered;
        this.turns = turns;
    }

    ProducerCounts counts() {
        return counts;
    }

    /// Why records wait, as of a moment ago; `null`: nothing failed. Any thread.
    @Nullable ClientException lastFailure() {
        return switch (lastFailure) {
            case null -> null;
            case ClientException known -> known;
            case RuntimeException other ->
                    new ClientException.Unreachable(String.valueOf(other.getMessage()), other);
        };
    }

    /// Whether the calling thread is the one of the turns, which must not wait for the producer.
    boolean isTurnThread() {
        return Thread.currentThread().equals(turnThread);
    }

    /// Says that a partition has its first record since the loop last saw it empty.
    void activate(ProducerTopic.Partition partition) {
        activated.add(partition);
        wake();
    }

    void post(Event event) {
        events.add(event);
        wake();
    }

    /// Has a turn come soon.
    void wake() {
        if (isDue.compareAndSet(false, true)) {
            try {
                turns.execute(this::run);
            } catch (RejectedExecutionException ignored) {
                // The thread ends after the last turn.
            }
        }
    }

    /// Fails everything that is left and ends the turns.
    void close(ClientException cause) {
        closed = cause;
        wake();
    }

    boolean awaitEnd(long timeoutNs) {
        try {
            return isTurnThread() || ended.await(timeoutNs, TimeUnit.NANOSECONDS);
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void run() {
        isDue.set(false);
        if (hasEnded) {
            return;
        }
        turnThread = Thread.currentThread();
        var cause = closed;
        try {
            if (cause == null) {
                long nowNs = System.nanoTime();
                lookAgain(turn(nowNs), nowNs);
                return;
            }
        } catch (Throwable e) {
            // Nothing that can go wrong here is a state to go on from; the records must not hang.
            LOG.error("the producer stopped on a defect", e);
            cause = new ClientException.Closed("the producer stopped on a defect: " + e);
            closed = cause;
        }
        end(cause);
    }

    /// Has a turn come at this time, unless one comes before: that one looks anew.
    private void lookAgain(long atNs, long nowNs) {
        var pending = timer;
        if (pending != null) {
            if (atNs - timerAtNs >= 0) {
                return;
            }
            pending.cancel(false);
        }
        timerAtNs = atNs;
        timer = turns.schedule(this::onTimer, Math.max(0, atNs - nowNs), TimeUnit.NANOSECONDS);
    }

    private void onTimer() {
        timer = null;
        run();
    }

    private void end(ClientException cause) {
        hasEnded = true;
        if (timer != null) {
            timer.cancel(false);
        }
        try {
            failEverything(cause);
        } finally {
            ended.countDown();
        }
    }

    /// @return monotonic time at which to look again, if nothing happens before
    private long turn(long nowNs) {
        for (var event = events.poll(); event != null; event = events.poll()) {
            perform(event.on(core, nowNs));
        }
        long tickNs = core.isWaiting() || memory.isShort() ? TICK_SOON_NS : TICK_NS;
        if (nowNs - lastTickNs >= tickNs) {
            lastTickNs = nowNs;
            memory.wakeWaiters();
            perform(core.onTick(nowNs));
            lastFailure = core.lastFailure();
        }
        for (var partition = activated.poll(); partition != null; partition = activated.poll()) {
            active.add(partition);
        }
        long wakeAtNs = nowNs + tickNs;
        boolean isHurried = flushes.isFlushing() || memory.isShort();
        for (var partition : List.copyOf(active)) {
            long readyAtNs = takeBatches(partition, nowNs, isHurried);
            if (readyAtNs != Long.MAX_VALUE && readyAtNs - wakeAtNs < 0) {
                wakeAtNs = readyAtNs;
            }
        }
        return wakeAtNs;
    }

    /// @return when the partition's next batch is ready; `Long.MAX_VALUE` if not before something
    ///   else happens
    private long takeBatches(ProducerTopic.Partition partition, long nowNs, boolean isHurried) {
        while (true) {
            boolean hasRoom = core.hasRoom(partition.id);
            var batch = partition.accumulator.pollFull(nowNs, !hasRoom);
            if (batch == null) {
                if (!mayLook(partition)) {
                    return Long.MAX_VALUE;
                }
                try {
                    partition.isAwaited = hasRoom;
                    batch = partition.accumulator.pollExpired(nowNs);
                    if (batch == null && hasRoom) {
                        batch = partition.accumulator.poll(nowNs, isHurried);
                    }
                    if (batch == null) {
                        if (partition.accumulator.isEmpty()) {
                            partition.isActive = false;
                            active.remove(partition);
                        }
                        return hasRoom ? partition.accumulator.readyAtNs(nowNs) : Long.MAX_VALUE;
                    }
                } finally {
                    partition.lock.unlock();
                }
            }
            if (batch.isExpired(nowNs)) {
                fail(
                        partition.id,
                        batch,
                        new BatchFailure.TimedOut(false, core.lastFailure(partition.id)));
            } else {
                perform(core.onBatch(partition.id, batch, nowNs));
            }
        }
    }

    /// Takes a partition's lock, but does not wait while a record is copied under it: the
    /// connections are served here too. Whoever copies wakes the turns afterwards. A partition that
    /// is never found free fills batches, and those need no lock.
    private static boolean mayLook(ProducerTopic.Partition partition) {
        if (partition.lock.tryLock()) {
            return true;
        }
        partition.isMissed = true;
        if (partition.lock.tryLock()) {
            partition.isMissed = false;
            return true;
        }
        return false;
    }

    private void perform(List<ProducerEffect<SendCallback>> effects) {
        for (var effect : effects) {
            switch (effect) {
                case ProducerEffect.Send<SendCallback> send -> wire.send(this, send);
                case ProducerEffect.OpenStream<SendCallback> open ->
                        wire.openStream(this, open.node(), open.streamId());
                case ProducerEffect.EndStream<SendCallback> end -> wire.endStream(end.streamId());
                case ProducerEffect.TakeIdentity<SendCallback> take ->
                        wire.takeIdentity(this, take);
                case ProducerEffect.FindLeaders<SendCallback> find ->
                        wire.findLeaders(this, find.topic());
                case ProducerEffect.Suspect<SendCallback> suspect -> wire.suspect(suspect.node());
                case ProducerEffect.Displaced<SendCallback> displaced -> wire.move(displaced);
                case ProducerEffect.Delivered<SendCallback> done ->
                        deliver(done.partition(), done.batch(), done.acknowledgement());
                case ProducerEffect.Failed<SendCallback> failed ->
                        fail(failed.partition(), failed.batch(), failed.failure());
            }
        }
    }

    /// A node has a batch that it does not answer, or never will have it: whoever flushes need not
    /// wait for it. Any thread.
    void taken(long flushEpoch) {
        flushes.leave(flushEpoch);
    }

    /// The bytes that a request had, for the core's credit.
    void sent(long streamId, TopicPartition partition, int batchBytes, int requestBytes) {
        core.onSent(streamId, partition, batchBytes, requestBytes);
    }

    private void deliver(
            TopicPartition id, ProducerBatch<SendCallback> batch, Acknowledgement acknowledgement) {
        var durability =
                switch (acknowledgement.durability()) {
                    case 3 -> Durability.FSYNC;
                    case 2 -> Durability.REPLICATED;
                    default -> Durability.LEADER;
                };
        for (int i = 0; i < batch.recordCount(); i++) {
            long offset =
                    acknowledgement.baseOffset() < 0
                            ? Receipt.NO_OFFSET
                            : acknowledgement.baseOffset() + i;
            tell(
                    batch.callback(i),
                    new Receipt(
                            id.topic(),
                            id.partition(),
                            offset,
                            acknowledgement.leaderEpoch(),
                            durability,
                            acknowledgement.replicas(),
                            acknowledgement.durableReplicas(),
                            acknowledgement.logAppendTimeMs()),
                    null);
        }
        counts.delivered(batch);
        if (isAnswered) {
            flushes.leave(batch.flushEpoch());
            memory.giveBack(batch.memory());
        } else {
            memory.forget(batch.memory());
        }
    }

    private void fail(TopicPartition id, ProducerBatch<SendCallback> batch, BatchFailure failure) {
        var exception = toException(id, failure);
        for (int i = 0; i < batch.recordCount(); i++) {
            tell(batch.callback(i), null, exception);
        }
        counts.failedRecords.add(batch.recordCount());
        flushes.leave(batch.flushEpoch());
        memory.forget(batch.memory());
    }

    private static void tell(
            SendCallback callback, @Nullable Receipt receipt, @Nullable ClientException failure) {
        try {
            callback.onCompletion(receipt, failure);
        } catch (RuntimeException e) {
            LOG.warn("a send callback threw", e);
        }
    }

    private static ClientException toException(TopicPartition id, BatchFailure failure) {
        return switch (failure) {
            case BatchFailure.Refused(RuntimeException cause) -> StatusMapping.toException(cause);
            case BatchFailure.TimedOut(boolean isOutcomeUnknown, RuntimeException last) ->
                    new ClientException.DeliveryTimeout(
                            id.topic()
                                    + "-"
                                    + id.partition()
                                    + ": not acknowledged within the delivery timeout"
                                    + (isOutcomeUnknown ? ", perhaps stored" : ", not sent")
                                    + lastAttempt(last),
                            isOutcomeUnknown,
                            last);
            case BatchFailure.OutcomeUnknown(ClientException.Closed closed) -> closed;
            case BatchFailure.OutcomeUnknown(RuntimeException cause) ->
                    new ClientException.OutcomeUnknown(
                            id.topic()
                                    + "-"
                                    + id.partition()
                                    + ": perhaps stored; an attempt went unanswered, and then: "
                                    + cause.getMessage(),
                            cause);
        };
    }

    /// The end of a message: what the last attempt failed with, if it did.
    static String lastAttempt(@Nullable RuntimeException failure) {
        return switch (failure) {
            case null -> "";
            case ClientException known ->
                    "; last attempt: " + known.getMessage() + " (" + known.reason() + ")";
            case RuntimeException other -> "; last attempt: " + other.getMessage();
        };
    }

    private void failEverything(ClientException reason) {
        perform(core.onClosed(reason));
        var partitions = new ArrayList<>(active);
        for (var partition = activated.poll(); partition != null; partition = activated.poll()) {
            partitions.add(partition);
        }
        partitions.forEach(partition -> failLeft(partition, reason));
    }

    /// Fails what is left in a partition after the last turn.
    void failLeft(ProducerTopic.Partition partition, ClientException reason) {
        while (true) {
            ProducerBatch<SendCallback> batch;
            partition.lock.lock();
            try {
                batch = partition.accumulator.poll(System.nanoTime(), true);
            } finally {
                partition.lock.unlock();
            }
            if (batch == null) {
                return;
            }
            fail(partition.id, batch, new BatchFailure.Refused(reason));
        }
    }
}
