// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.consumer;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.client.FetchedBatch;
import dev.weir.client.RecordHandler;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.reader.DefaultReader;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;

/// Dispatches fetched batches to a [RecordHandler], sequentially within each partition and
/// concurrently across partitions.
///
/// The polling thread adds batches to a per-partition queue (a lane), and a virtual thread runs
/// while the lane has batches. A full lane pauses its partition.
public final class RecordHandlerDispatcher implements ProcessingProgress, AutoCloseable {

    /// Large enough that a handler rarely has to wait for the polling thread.
    private static final int MAX_QUEUED_BATCHES = 4;

    /// The queue and progress of one partition.
    private static final class Lane {
        final TopicPartition partition;

        @GuardedBy("this")
        final Queue<FetchedBatch> queue = new ArrayDeque<>();

        /// All records below this offset have been processed. It exceeds `dispatchedOffset` only
        /// after the reader has moved back.
        @GuardedBy("this")
        long processedOffset;

        /// The end offset (exclusive) of the last batch that was added.
        @GuardedBy("this")
        long dispatchedOffset;

        /// The number of batches to process until the first one after the reader last moved back,
        /// because the log lost records, is done. Until then, [#rewoundOffset] is unprocessed.
        @GuardedBy("this")
        int batchesUntilRewound;

        @GuardedBy("this")
        long rewoundOffset;

        /// The number of batches that were added and not processed.
        @GuardedBy("this")
        int unprocessedBatches;

        @GuardedBy("this")
        boolean isRunning;

        @GuardedBy("this")
        boolean isPaused;

        Lane(TopicPartition partition, long fromOffset) {
            this.partition = partition;
            this.processedOffset = fromOffset;
        }

        /// Returns the offset of the first unprocessed record, or empty if there is none.
        synchronized OptionalLong firstUnprocessedOffset() {
            if (batchesUntilRewound > 0) {
                return OptionalLong.of(Math.min(processedOffset, rewoundOffset));
            }
            return processedOffset < dispatchedOffset
                    ? OptionalLong.of(processedOffset)
                    : OptionalLong.empty();
        }
    }

    private final DefaultReader reader;
    private final RecordHandler handler;
    private final Duration drainTimeout;
    private final Semaphore permits;
    private final Map<TopicPartition, Lane> lanes = new HashMap<>();
    private final Queue<Lane> lanesToResume = new ConcurrentLinkedQueue<>();
    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(
                    Thread.ofVirtual().name("weir-handler-", 0).factory());
    private volatile @Nullable Throwable failure;

    /// @param concurrency the maximum number of concurrent handler calls
    /// @param drainTimeout how long to wait for running handler calls when partitions are revoked
    public RecordHandlerDispatcher(
            DefaultReader reader, RecordHandler handler, int concurrency, Duration drainTimeout) {
        if (concurrency < 1) {
            throw new IllegalArgumentException(
                    "concurrency must be at least 1, but is " + concurrency);
        }
        this.reader = reader;
        this.handler = handler;
        this.drainTimeout = drainTimeout;
        this.permits = new Semaphore(concurrency, true);
    }

    /// Resumes the paused partitions whose lanes have free capacity again.
    ///
    /// @return `false` if the handler has failed, after which no more batches are handled
    boolean resumeDrainedLanes() {
        for (var lane = lanesToResume.poll(); lane != null; lane = lanesToResume.poll()) {
            if (lanes.get(lane.partition) == lane) {
                reader.resume(lane.partition);
            }
        }
        return failure == null;
    }

    public void add(FetchedBatch batch) {
        var lane =
                lanes.computeIfAbsent(
                        batch.partition(), name -> new Lane(name, batch.fromOffset()));
        boolean isFull;
        synchronized (lane) {
            lane.queue.add(batch);
            lane.unprocessedBatches++;
            if (batch.fromOffset() < lane.dispatchedOffset) {
                lane.rewoundOffset =
                        Math.min(
                                batch.fromOffset(),
                                lane.firstUnprocessedOffset().orElse(Long.MAX_VALUE));
                lane.batchesUntilRewound = lane.unprocessedBatches;
            }
            lane.dispatchedOffset = batch.batch().nextOffset();
            isFull = lane.queue.size() >= MAX_QUEUED_BATCHES;
            lane.isPaused = isFull;
            if (!lane.isRunning) {
                lane.isRunning = true;
                threads.execute(() -> runLane(lane));
            }
        }
        if (isFull) {
            reader.pause(lane.partition);
        }
    }

    @Override
    public OptionalLong processedOffset(TopicPartition partition) {
        var lane = lanes.get(partition);
        var offset = lane == null ? OptionalLong.empty() : lane.firstUnprocessedOffset();
        return ProcessingProgress.lowest(offset, reader.position(partition));
    }

    @Override
    public void drain(Set<TopicPartition> partitions) {
        long deadlineNs = System.nanoTime() + drainTimeout.toNanos();
        try {
            for (var partition : partitions) {
                var lane = lanes.get(partition);
                if (lane != null) {
                    drain(lane, deadlineNs);
                }
            }
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void remove(TopicPartition partition) {
        var lane = lanes.remove(partition);
        if (lane != null) {
            synchronized (lane) {
                lane.queue.clear();
            }
        }
    }

    /// Waits for running handler calls to return, interrupting them if this thread is interrupted.
    /// Then rewinds the reader to the first unprocessed record of each partition.
    @Override
    public void close() {
        for (var lane : lanes.values()) {
            synchronized (lane) {
                lane.queue.clear();
            }
        }
        finishQueued();
        for (var lane : lanes.values()) {
            reader.resume(lane.partition);
            if (lane.firstUnprocessedOffset().isPresent()) {
                long offset = processedOffset(lane.partition).orElseThrow();
                reader.rewind(lane.partition, offset);
            }
        }
    }

    /// Rethrows the handler's exception, if there was one.
    void rethrowFailure() {
        if (failure instanceof RuntimeException e) {
            throw e;
        }
        if (failure instanceof Error e) {
            throw e;
        }
    }

    /// Waits until the handler has processed the queued batches or has failed. No batch may be
    /// added afterwards.
    void finishQueued() {
        threads.close();
    }

    private static void drain(Lane lane, long deadlineNs) throws InterruptedException {
        synchronized (lane) {
            lane.queue.clear();
            long remainingMs = Duration.ofNanos(deadlineNs - System.nanoTime()).toMillis();
            while (lane.isRunning && remainingMs > 0) {
                lane.wait(remainingMs);
                remainingMs = Duration.ofNanos(deadlineNs - System.nanoTime()).toMillis();
            }
        }
    }

    private void runLane(Lane lane) {
        boolean isEmpty = false;
        while (!isEmpty) {
            try {
                permits.acquire();
            } catch (InterruptedException ignored) {
                return; // The dispatcher is closing.
            }
            try {
                var batch = next(lane);
                isEmpty = batch == null;
                if (batch != null) {
                    handle(lane, batch);
                }
            } catch (RuntimeException | Error e) {
                fail(e);
            } finally {
                permits.release();
            }
        }
    }

    private void handle(Lane lane, FetchedBatch batch) {
        var decoded = reader.decoder().decode(batch);
        if (!decoded.records().isEmpty()) {
            handler.handle(decoded.records());
        }
        synchronized (lane) {
            lane.processedOffset = decoded.nextOffset();
            lane.unprocessedBatches--;
            lane.batchesUntilRewound = Math.max(0, lane.batchesUntilRewound - 1);
        }
        var corruption = decoded.corruption();
        if (corruption != null) {
            throw corruption;
        }
    }

    /// Returns the lane's next batch, or `null` if the lane is empty or the handler has failed, in
    /// which case the lane's thread exits.
    private @Nullable FetchedBatch next(Lane lane) {
        boolean shouldResume;
        FetchedBatch batch;
        synchronized (lane) {
            batch = failure == null ? lane.queue.poll() : null;
            if (batch == null) {
                lane.isRunning = false;
                lane.notifyAll();
            }
            shouldResume = lane.isPaused && lane.queue.size() <= MAX_QUEUED_BATCHES / 2;
            if (shouldResume) {
                lane.isPaused = false;
            }
        }
        if (shouldResume) {
            lanesToResume.add(lane);
            reader.wakeup();
        }
        return batch;
    }

    private void fail(Throwable cause) {
        if (failure == null) {
            failure = cause;
        }
        reader.wakeup();
    }
}
