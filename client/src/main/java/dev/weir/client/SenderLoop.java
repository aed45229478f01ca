// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.core.BatchFailure;
import dev.weir.client.core.ProduceAck;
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
    private static final long FAST_TICK_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long TICK_NS = TimeUnit.MILLISECONDS.toNanos(200);

    private final ProducerCore<SendCallback> core;
    private final Transport transport;
    private final BufferPool bufferPool;
    private final FlushBarrier flushBarrier;
    private final boolean expectsResponse;
    private final ProducerStats stats = new ProducerStats();
    private final Queue<Event> events = new ConcurrentLinkedQueue<>();
    private final Queue<ProducerTopicState.Partition> activated = new ConcurrentLinkedQueue<>();
    private final Set<ProducerTopicState.Partition> active = new LinkedHashSet<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final ScheduledExecutorService executor;
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private volatile @Nullable RuntimeException lastFailure;
    private volatile @Nullable ClientException closeCause;
    private volatile @Nullable Thread senderThread;

    // Of the turns.
    private boolean hasEnded;
    private long lastTickNs = System.nanoTime();
    private @Nullable ScheduledFuture<?> timer;
    private long timerAtNs;

    /// Carries out the effects that need the network.
    interface Transport {
        /// Sends a batch. One that is not answered is to be reported to
        /// [SenderLoop#onUnackedBatchReceived].
        void send(SenderLoop loop, ProducerEffect.Send<SendCallback> send);

        void openStream(SenderLoop loop, String node, long streamId);

        void endStream(long streamId);

        void initProducerId(SenderLoop loop, ProducerEffect.InitProducerId<SendCallback> effect);

        void findLeaders(SenderLoop loop, String topic);

        void probeNode(String node);

        /// Sends records anew whose partition is gone, or tells their senders.
        void resendDisplaced(ProducerEffect.Displaced<SendCallback> displaced);
    }

    /// @param executor where they run: one thread
    SenderLoop(
            ProducerCore<SendCallback> core,
            Transport transport,
            BufferPool bufferPool,
            FlushBarrier flushBarrier,
            boolean expectsResponse,
            ScheduledExecutorService executor) {
        this.core = core;
        this.transport = transport;
        this.bufferPool = bufferPool;
        this.flushBarrier = flushBarrier;
        this.expectsResponse = expectsResponse;
        this.executor = executor;
    }

    ProducerStats stats() {
        return stats;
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
    boolean isSenderThread() {
        return Thread.currentThread().equals(senderThread);
    }

    /// Says that a partition has its first record since the loop last saw it empty.
    void activate(ProducerTopicState.Partition partition) {
        activated.add(partition);
        wake();
    }

    void post(Event event) {
        events.add(event);
        wake();
    }

    /// Has a turn come soon.
    void wake() {
        if (isScheduled.compareAndSet(false, true)) {
            try {
                executor.execute(this::run);
            } catch (RejectedExecutionException ignored) {
                // The thread ends after the last turn.
            }
        }
    }

    /// Fails everything that is left and ends the turns.
    void close(ClientException cause) {
        closeCause = cause;
        wake();
    }

    boolean awaitTermination(long timeoutNs) {
        try {
            return isSenderThread() || ended.await(timeoutNs, TimeUnit.NANOSECONDS);
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void run() {
        isScheduled.set(false);
        if (hasEnded) {
            return;
        }
        senderThread = Thread.currentThread();
        var cause = closeCause;
        try {
            if (cause == null) {
                long nowNs = System.nanoTime();
                scheduleWakeup(runOnce(nowNs), nowNs);
                return;
            }
        } catch (Throwable e) {
            // Nothing that can go wrong here is a state to go on from; the records must not hang.
            LOG.error("the producer stopped on a defect", e);
            cause = new ClientException.Closed("the producer stopped on a defect: " + e);
            closeCause = cause;
        }
        terminate(cause);
    }

    /// Has a turn come at this time, unless one comes before: that one looks anew.
    private void scheduleWakeup(long atNs, long nowNs) {
        var pending = timer;
        if (pending != null) {
            if (atNs - timerAtNs >= 0) {
                return;
            }
            pending.cancel(false);
        }
        timerAtNs = atNs;
        timer = executor.schedule(this::onTimer, Math.max(0, atNs - nowNs), TimeUnit.NANOSECONDS);
    }

    private void onTimer() {
        timer = null;
        run();
    }

    private void terminate(ClientException cause) {
        hasEnded = true;
        if (timer != null) {
            timer.cancel(false);
        }
        try {
            failAll(cause);
        } finally {
            ended.countDown();
        }
    }

    /// @return monotonic time at which to look again, if nothing happens before
    private long runOnce(long nowNs) {
        for (var event = events.poll(); event != null; event = events.poll()) {
            perform(event.on(core, nowNs));
        }
        long tickNs = core.isWaiting() || bufferPool.hasWaiters() ? FAST_TICK_NS : TICK_NS;
        if (nowNs - lastTickNs >= tickNs) {
            lastTickNs = nowNs;
            bufferPool.wakeWaiters();
            perform(core.onTick(nowNs));
            lastFailure = core.lastFailure();
        }
        for (var partition = activated.poll(); partition != null; partition = activated.poll()) {
            active.add(partition);
        }
        long wakeAtNs = nowNs + tickNs;
        boolean ignoreLinger = flushBarrier.isFlushing() || bufferPool.hasWaiters();
        for (var partition : List.copyOf(active)) {
            long readyAtNs = drainBatches(partition, nowNs, ignoreLinger);
            if (readyAtNs != Long.MAX_VALUE && readyAtNs - wakeAtNs < 0) {
                wakeAtNs = readyAtNs;
            }
        }
        return wakeAtNs;
    }

    /// @return when the partition's next batch is ready; `Long.MAX_VALUE` if not before something
    ///   else happens
    private long drainBatches(
            ProducerTopicState.Partition partition, long nowNs, boolean ignoreLinger) {
        while (true) {
            boolean hasCapacity = core.hasCapacity(partition.id);
            var batch = partition.accumulator.pollFull(nowNs, !hasCapacity);
            if (batch == null) {
                if (!tryLock(partition)) {
                    return Long.MAX_VALUE;
                }
                try {
                    partition.isAwaited = hasCapacity;
                    batch = partition.accumulator.pollExpired(nowNs);
                    if (batch == null && hasCapacity) {
                        batch = partition.accumulator.poll(nowNs, ignoreLinger);
                    }
                    if (batch == null) {
                        if (partition.accumulator.isEmpty()) {
                            partition.isActive = false;
                            active.remove(partition);
                        }
                        return hasCapacity
                                ? partition.accumulator.readyAtNs(nowNs)
                                : Long.MAX_VALUE;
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
    private static boolean tryLock(ProducerTopicState.Partition partition) {
        if (partition.lock.tryLock()) {
            return true;
        }
        partition.wasSkipped = true;
        if (partition.lock.tryLock()) {
            partition.wasSkipped = false;
            return true;
        }
        return false;
    }

    private void perform(List<ProducerEffect<SendCallback>> effects) {
        for (var effect : effects) {
            switch (effect) {
                case ProducerEffect.Send<SendCallback> send -> transport.send(this, send);
                case ProducerEffect.OpenStream<SendCallback> open ->
                        transport.openStream(this, open.node(), open.streamId());
                case ProducerEffect.CloseStream<SendCallback> end ->
                        transport.endStream(end.streamId());
                case ProducerEffect.InitProducerId<SendCallback> take ->
                        transport.initProducerId(this, take);
                case ProducerEffect.FindLeaders<SendCallback> find ->
                        transport.findLeaders(this, find.topic());
                case ProducerEffect.ProbeNode<SendCallback> suspect ->
                        transport.probeNode(suspect.node());
                case ProducerEffect.Displaced<SendCallback> displaced ->
                        transport.resendDisplaced(displaced);
                case ProducerEffect.Delivered<SendCallback> done ->
                        deliver(done.partition(), done.batch(), done.acknowledgement());
                case ProducerEffect.Failed<SendCallback> failed ->
                        fail(failed.partition(), failed.batch(), failed.failure());
            }
        }
    }

    /// A node has a batch that it does not answer, or never will have it: whoever flushes need not
    /// wait for it. Any thread.
    void onUnackedBatchReceived(long flushEpoch) {
        flushBarrier.onBatchCompleted(flushEpoch);
    }

    /// The bytes that a request had, for the core's credit.
    void onSent(long streamId, TopicPartition partition, int batchBytes, int requestBytes) {
        core.onSent(streamId, partition, batchBytes, requestBytes);
    }

    private void deliver(
            TopicPartition id, ProducerBatch<SendCallback> batch, ProduceAck acknowledgement) {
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
            invokeCallback(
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
        stats.recordDelivery(batch);
        if (expectsResponse) {
            flushBarrier.onBatchCompleted(batch.flushEpoch());
            bufferPool.deallocate(batch.buffer());
        } else {
            bufferPool.discard(batch.buffer());
        }
    }

    private void fail(TopicPartition id, ProducerBatch<SendCallback> batch, BatchFailure failure) {
        var exception = toException(id, failure);
        for (int i = 0; i < batch.recordCount(); i++) {
            invokeCallback(batch.callback(i), null, exception);
        }
        stats.failedRecords.add(batch.recordCount());
        flushBarrier.onBatchCompleted(batch.flushEpoch());
        bufferPool.discard(batch.buffer());
    }

    private static void invokeCallback(
            SendCallback callback, @Nullable Receipt receipt, @Nullable ClientException failure) {
        try {
            callback.onCompletion(receipt, failure);
        } catch (RuntimeException e) {
            LOG.warn("a send callback threw", e);
        }
    }

    private static ClientException toException(TopicPartition id, BatchFailure failure) {
        return switch (failure) {
            case BatchFailure.Rejected(RuntimeException cause) ->
                    GrpcErrorMapper.toException(cause);
            case BatchFailure.TimedOut(boolean isOutcomeUnknown, RuntimeException last) ->
                    new ClientException.DeliveryTimeout(
                            id.topic()
                                    + "-"
                                    + id.partition()
                                    + ": not acknowledged within the delivery timeout"
                                    + (isOutcomeUnknown ? ", perhaps stored" : ", not sent")
                                    + describeLastAttempt(last),
                            isOutcomeUnknown,
                            last);
            case BatchFailure.OutcomeUnknown(ClientException.Closed closeCause) -> closeCause;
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
    static String describeLastAttempt(@Nullable RuntimeException failure) {
        return switch (failure) {
            case null -> "";
            case ClientException known ->
                    "; last attempt: " + known.getMessage() + " (" + known.reason() + ")";
            case RuntimeException other -> "; last attempt: " + other.getMessage();
        };
    }

    private void failAll(ClientException reason) {
        perform(core.onClosed(reason));
        var partitions = new ArrayList<>(active);
        for (var partition = activated.poll(); partition != null; partition = activated.poll()) {
            partitions.add(partition);
        }
        partitions.forEach(partition -> failRemaining(partition, reason));
    }

    /// Fails what is left in a partition after the last turn.
    void failRemaining(ProducerTopicState.Partition partition, ClientException reason) {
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
            fail(partition.id, batch, new BatchFailure.Rejected(reason));
        }
    }
}
