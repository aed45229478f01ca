// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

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

/// Hands batches to a handler: those of a partition one after the other, those of several at the
/// same time.
///
/// The thread that polls fills a lane for each partition; a virtual thread empties it while there
/// is something in it. A lane that is full pauses its partition.
final class PartitionDispatcher implements ProcessingProgress, AutoCloseable {

    /// So many that a handler seldom waits for the thread that polls.
    private static final int MAX_QUEUED_BATCHES = 4;

    /// One partition. Its monitor guards what changes.
    private static final class Lane {
        final TopicPartition partition;
        final Queue<FetchedBatch> queue = new ArrayDeque<>();

        /// **Invariant:** all records below `processed` are, and `processed <= handed`.
        long processedOffset;

        /// End of the last batch that came.
        long dispatchedOffset;

        boolean isRunning;
        boolean isPaused;

        Lane(TopicPartition partition, long fromOffset) {
            this.partition = partition;
            this.processedOffset = fromOffset;
        }
    }

    private final Reader reader;
    private final RecordHandler handler;
    private final Duration drainTimeout;
    private final Semaphore permits;
    private final Map<TopicPartition, Lane> lanes = new HashMap<>();
    private final Queue<Lane> lanesToResume = new ConcurrentLinkedQueue<>();
    private final ExecutorService threads =
            Executors.newThreadPerTaskExecutor(
                    Thread.ofVirtual().name("weir-handler-", 0).factory());
    private volatile @Nullable Throwable failure;

    /// @param concurrency most calls of the handler at a time
    /// @param drainTimeout how long a partition that goes to others waits for the handler
    PartitionDispatcher(
            Reader reader, RecordHandler handler, int concurrency, Duration drainTimeout) {
        if (concurrency < 1) {
            throw new IllegalArgumentException("concurrency " + concurrency + " < 1");
        }
        this.reader = reader;
        this.handler = handler;
        this.drainTimeout = drainTimeout;
        this.permits = new Semaphore(concurrency, true);
    }

    /// Has partitions read on whose lanes have room.
    ///
    /// @return `false`: the handler failed, and nothing more is handled
    boolean resumeDrainedLanes() {
        for (var lane = lanesToResume.poll(); lane != null; lane = lanesToResume.poll()) {
            if (lanes.get(lane.partition) == lane) {
                reader.resume(lane.partition);
            }
        }
        return failure == null;
    }

    void add(FetchedBatch batch) {
        var lane =
                lanes.computeIfAbsent(
                        batch.partition(), name -> new Lane(name, batch.fromOffset()));
        boolean isFull;
        synchronized (lane) {
            lane.queue.add(batch);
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
        if (lane != null) {
            synchronized (lane) {
                if (lane.processedOffset < lane.dispatchedOffset) {
                    return OptionalLong.of(lane.processedOffset);
                }
            }
        }
        return reader.position(partition);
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

    /// Waits for the handler to return; interrupts it if this thread is interrupted. Reading goes
    /// on after the last record that was processed.
    @Override
    public void close() {
        for (var lane : lanes.values()) {
            synchronized (lane) {
                lane.queue.clear();
            }
        }
        threads.close();
        for (var lane : lanes.values()) {
            reader.resume(lane.partition);
            if (lane.processedOffset < lane.dispatchedOffset) {
                reader.assign(lane.partition, StartPosition.at(lane.processedOffset));
            }
        }
    }

    /// Throws what the handler threw, if it did.
    void rethrowFailure() {
        if (failure instanceof RuntimeException e) {
            throw e;
        }
        if (failure instanceof Error e) {
            throw e;
        }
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
                return; // The run is over.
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
        }
        var corruption = decoded.corruption();
        if (corruption != null) {
            throw corruption;
        }
    }

    /// @return `null`: there is nothing to do, and the thread ends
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
