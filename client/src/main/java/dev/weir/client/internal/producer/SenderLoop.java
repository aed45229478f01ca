// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import dev.weir.client.ClientException;
import dev.weir.client.SendCallback;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.core.BatchFailure;
import dev.weir.client.internal.core.ProduceAck;
import dev.weir.client.internal.core.ProducerBatch;
import dev.weir.client.internal.core.ProducerCore;
import dev.weir.client.internal.core.ProducerEffect;
import dev.weir.client.internal.stats.ProducerStats;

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

/// The event loop of a producer, like Kafka's `Sender`. It drains ready batches from the
/// accumulators into the [ProducerCore], passes network events to the core, and performs the
/// effects that the core returns. No other code accesses the core.
///
/// The loop and the application's callbacks run on a single thread, the sender thread. If the
/// producer has dedicated connections, this is also their I/O thread, because handing batches and
/// responses between threads would take a sixth of the total cost of producing.
///
/// [#post] and [#wake] are thread-safe. The event queue is bounded by the number of requests in
/// flight, which is in turn bounded by the producer's buffer memory and the nodes' flow-control
/// credit.
public final class SenderLoop {

    /// An input to the core, applied on the sender thread.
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
    private final SendResults results = new SendResults();
    private final Queue<Event> events = new ConcurrentLinkedQueue<>();
    private final Queue<ProducerTopicState.Partition> activated = new ConcurrentLinkedQueue<>();
    private final Set<ProducerTopicState.Partition> active = new LinkedHashSet<>();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final ScheduledExecutorService executor;
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private volatile @Nullable RuntimeException lastFailure;
    private volatile @Nullable ClientException closeCause;
    private volatile @Nullable Thread senderThread;

    // The following fields are accessed only by the sender thread.
    private boolean hasEnded;
    private long lastTickNs = System.nanoTime();
    private @Nullable ScheduledFuture<?> timer;
    private long timerAtNs;

    /// Performs the effects that need network I/O.
    interface Transport {
        /// Sends a batch. With `acks=none`, the transport must later call
        /// [SenderLoop#onUnackedBatchReceived] for it.
        void send(SenderLoop loop, ProducerEffect.Send<SendCallback> send);

        void openStream(SenderLoop loop, String node, long streamId);

        void endStream(long streamId);

        void initProducerId(SenderLoop loop, ProducerEffect.InitProducerId<SendCallback> effect);

        void findLeaders(SenderLoop loop, String topic);

        void probeNode(String node);

        /// Resends the records of a batch whose partition no longer exists, or fails their
        /// callbacks.
        void resendDisplaced(ProducerEffect.Displaced<SendCallback> displaced);
    }

    /// @param executor the single-threaded executor that runs the loop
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

    SendResults results() {
        return results;
    }

    ProducerStats stats() {
        return stats;
    }

    /// Returns the last error of the batches that are being retried, as of the last tick, or `null`
    /// if there is none. Thread-safe.
    @Nullable ClientException lastFailure() {
        return switch (lastFailure) {
            case null -> null;
            case ClientException known -> known;
            case RuntimeException other ->
                    new ClientException.Unreachable(String.valueOf(other.getMessage()), other);
        };
    }

    /// Returns whether the caller is on the sender thread, where waiting for the producer would
    /// deadlock.
    boolean isSenderThread() {
        return Thread.currentThread().equals(senderThread);
    }

    /// Registers a partition that has received its first record since the loop last found it empty.
    void activate(ProducerTopicState.Partition partition) {
        activated.add(partition);
        wake();
    }

    void post(Event event) {
        events.add(event);
        wake();
    }

    /// Schedules an iteration of the loop, unless one is already scheduled.
    void wake() {
        if (isScheduled.compareAndSet(false, true)) {
            try {
                executor.execute(this::run);
            } catch (RejectedExecutionException ignored) {
                // The executor is shut down only after the loop has terminated.
            }
        }
    }

    /// Makes the loop fail all pending records with `cause` and terminate. Does not wait.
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
            // The state may be inconsistent, so stop and fail the pending records instead of
            // leaving them incomplete.
            LOG.error("The producer stopped because of an internal error", e);
            cause =
                    new ClientException.Closed(
                            "the producer stopped because of an internal error: " + e);
            closeCause = cause;
        }
        terminate(cause);
    }

    /// Schedules an iteration at `atNs`, unless an earlier one is scheduled, which will compute the
    /// wakeup time again.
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

    /// Runs one iteration and returns the `System.nanoTime()` at which the next one is due if no
    /// event arrives earlier.
    private long runOnce(long nowNs) {
        applyEvents(nowNs);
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

    private void applyEvents(long nowNs) {
        for (var event = events.poll(); event != null; event = events.poll()) {
            perform(event.on(core, nowNs));
        }
    }

    /// Passes the partition's ready batches to the core and fails its expired ones.
    ///
    /// @return the time at which the next batch is ready, or `Long.MAX_VALUE` if that depends on
    ///   another event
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
                // The batch may belong to a transaction that began during this iteration.
                applyEvents(nowNs);
                perform(core.onBatch(partition.id, batch, nowNs));
            }
        }
    }

    /// Tries to take a partition's lock without blocking, because this thread also does network
    /// I/O. If the lock is held, its holder wakes the loop afterwards. A partition whose lock is
    /// always held still makes progress, because full batches are taken without the lock.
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

    /// Reports that a node has received an `acks=none` batch, or never will, so that a flush no
    /// longer waits for it. Thread-safe.
    void onUnackedBatchReceived(long flushEpoch) {
        flushBarrier.onBatchCompleted(flushEpoch);
    }

    /// Reports the serialized size of a request, so that the core can release the excess credit
    /// that it reserved.
    void onSent(long streamId, TopicPartition partition, int batchBytes, int requestBytes) {
        core.onSent(streamId, partition, batchBytes, requestBytes);
    }

    private void deliver(
            TopicPartition id, ProducerBatch<SendCallback> batch, ProduceAck acknowledgement) {
        for (int i = 0; i < batch.recordCount(); i++) {
            results.complete(batch.callback(i), ReceiptImpl.of(id, acknowledgement, i), null);
        }
        stats.recordDelivery(batch.recordCount(), batch.sizeBytes(), batch.createdNs());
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
            results.complete(batch.callback(i), null, exception);
        }
        stats.failedRecords.add(batch.recordCount());
        flushBarrier.onBatchCompleted(batch.flushEpoch());
        bufferPool.discard(batch.buffer());
    }

    private static ClientException toException(TopicPartition id, BatchFailure failure) {
        return switch (failure) {
            case BatchFailure.Rejected(RuntimeException cause) ->
                    GrpcErrorMapper.toException(cause);
            case BatchFailure.TimedOut(boolean isOutcomeUnknown, RuntimeException last) ->
                    new ClientException.DeliveryTimeout(
                            "batch for "
                                    + id.topic()
                                    + "-"
                                    + id.partition()
                                    + " was not acknowledged within the delivery timeout"
                                    + (isOutcomeUnknown
                                            ? " and may have been stored"
                                            : " and was not stored")
                                    + describeLastAttempt(last),
                            isOutcomeUnknown,
                            last);
            case BatchFailure.OutcomeUnknown(ClientException.Closed closeCause) -> closeCause;
            case BatchFailure.OutcomeUnknown(RuntimeException cause) ->
                    new ClientException.OutcomeUnknown(
                            "batch for "
                                    + id.topic()
                                    + "-"
                                    + id.partition()
                                    + " may have been stored: an attempt got no response and can no"
                                    + " longer be retried: "
                                    + cause.getMessage(),
                            cause);
        };
    }

    /// Returns a message suffix that describes the error of the last attempt, or an empty string if
    /// `failure` is `null`.
    public static String describeLastAttempt(@Nullable RuntimeException failure) {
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

    /// Fails the batches that remain in a partition's accumulator after the loop has terminated.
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
