// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.consumer;

import dev.weir.client.Consumer;
import dev.weir.client.FetchedBatch;
import dev.weir.client.ProducerRecord;
import dev.weir.client.RecordTransformer;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.reader.FetchedBatchDecoder;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/// Queues the batches that [Consumer#transform] has fetched, and passes their records to the
/// application's [RecordTransformer].
///
/// Each call of [#runRound] processes batches until the queue is empty or a time limit is reached.
/// The batches of one partition are processed in order, and different partitions concurrently. All
/// transformer calls have finished when the method returns.
///
/// Not thread-safe.
final class TransformQueue {

    /// The stored size of the queued batches above which no more are added.
    private static final long MAX_QUEUED_BYTES = 4 << 20;

    /// The time after which a round starts no further batch. It bounds the size of a transaction
    /// and the delay of a rebalance.
    private static final long ROUND_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /// The work of one round in one partition.
    ///
    /// @param fromOffset the first offset of the input, inclusive
    /// @param failure the exception that stopped the partition, or `null` if there was none. The
    ///   records that caused it are still queued.
    record Result(
            TopicPartition partition,
            long fromOffset,
            List<ProducerRecord> outputs,
            @Nullable Throwable failure) {}

    private final FetchedBatchDecoder decoder;
    private final RecordTransformer transformer;
    private final int concurrency;

    /// The non-empty queues, starting with the partition that has waited longest.
    private final Map<TopicPartition, Deque<FetchedBatch>> queues = new LinkedHashMap<>();

    private final AtomicLong queuedBytes = new AtomicLong();

    /// @param concurrency the maximum number of concurrent transformer calls
    TransformQueue(FetchedBatchDecoder decoder, RecordTransformer transformer, int concurrency) {
        if (concurrency < 1) {
            throw new IllegalArgumentException(
                    "concurrency must be at least 1, but is " + concurrency);
        }
        this.decoder = decoder;
        this.transformer = transformer;
        this.concurrency = concurrency;
    }

    boolean isEmpty() {
        return queues.isEmpty();
    }

    boolean isFull() {
        return queuedBytes.get() >= MAX_QUEUED_BYTES;
    }

    void add(FetchedBatch batch) {
        queues.computeIfAbsent(batch.partition(), ignored -> new ArrayDeque<>()).add(batch);
        queuedBytes.addAndGet(batch.batch().sizeBytes());
    }

    /// Returns the lowest offset of a partition's queued records, or empty if it has none.
    OptionalLong firstOffset(TopicPartition partition) {
        var queue = queues.get(partition);
        return queue == null ? OptionalLong.empty() : OptionalLong.of(lowestOffset(queue));
    }

    /// The first batch has the lowest offset unless the log has lost records since it was read.
    private static long lowestOffset(Deque<FetchedBatch> queue) {
        return queue.stream().mapToLong(FetchedBatch::fromOffset).min().orElseThrow();
    }

    /// Discards the batches of a partition.
    void remove(TopicPartition partition) {
        var queue = queues.remove(partition);
        if (queue != null) {
            queue.forEach(batch -> queuedBytes.addAndGet(-batch.batch().sizeBytes()));
        }
    }

    /// Transforms and removes queued batches until none is left or the round's time is up. An
    /// interrupt is passed on to the transformer calls, which are still awaited.
    List<Result> runRound() {
        long deadlineNs = System.nanoTime() + ROUND_NS;
        var waiting = new ConcurrentLinkedQueue<>(queues.values());
        var results = new ConcurrentLinkedQueue<Result>();
        Runnable worker =
                () -> {
                    for (var queue = waiting.poll(); queue != null; queue = waiting.poll()) {
                        results.add(transform(queue, deadlineNs));
                        if (System.nanoTime() - deadlineNs >= 0) {
                            return;
                        }
                    }
                };
        try (var threads =
                Executors.newThreadPerTaskExecutor(
                        Thread.ofVirtual().name("weir-transformer-", 0).factory())) {
            for (int i = Math.min(concurrency, queues.size()); i > 0; i--) {
                threads.execute(worker);
            }
        }
        for (var result : results) {
            var queue = queues.remove(result.partition());
            if (queue != null && !queue.isEmpty()) {
                queues.put(result.partition(), queue);
            }
        }
        return List.copyOf(results);
    }

    /// Transforms at least one batch of a partition.
    private Result transform(Deque<FetchedBatch> queue, long deadlineNs) {
        var partition = queue.getFirst().partition();
        long fromOffset = lowestOffset(queue);
        var outputs = new ArrayList<ProducerRecord>();
        Throwable failure = null;
        try {
            do {
                transformFirst(queue, outputs);
            } while (!queue.isEmpty() && System.nanoTime() - deadlineNs < 0);
        } catch (Throwable e) {
            failure = e;
        }
        return new Result(partition, fromOffset, outputs, failure);
    }

    private void transformFirst(Deque<FetchedBatch> queue, List<ProducerRecord> outputs) {
        var batch = queue.getFirst();
        var decoded = decoder.decode(batch);
        if (!decoded.records().isEmpty()) {
            outputs.addAll(List.copyOf(transformer.transform(decoded.records())));
        }
        queue.removeFirst();
        var corruption = decoded.corruption();
        if (corruption != null) {
            queue.addFirst(FetchedBatch.of(batch.partition(), decoded.nextOffset(), batch.batch()));
            throw corruption;
        }
        queuedBytes.addAndGet(-batch.batch().sizeBytes());
    }
}
