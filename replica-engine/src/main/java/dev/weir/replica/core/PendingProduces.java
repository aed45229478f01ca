// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.BatchSummary;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.replica.core.produce.ProduceTicket;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Consumer;

/// A queue of accepted produce requests that are waiting for the log end offset or the high
/// watermark to pass their batch, like Kafka's produce purgatory.
///
/// Not thread-safe: owned by the replica's state machine. Bounded: callers check [#isFull] before
/// they append.
final class PendingProduces {

    /// A produce request that is waiting for its response.
    ///
    /// @param baseOffset the offset of the batch's first record
    /// @param endOffset the end of the batch, exclusive; the request completes when this offset is
    ///   reached
    /// @param conflict if not null, the response. The batch was then not appended, and `endOffset`
    ///   is the end of the records that it conflicts with
    record PendingProduce(
            ProduceTicket ticket,
            Acks acks,
            long producerId,
            long baseOffset,
            long endOffset,
            boolean duplicate,
            long logAppendTimeMs,
            long deadlineMs,
            long sequenceNumber,
            ProduceOutcome.@Nullable Conflict conflict) {}

    /// Orders by end offset, then by arrival. Arrival order alone is not enough, because a
    /// duplicate waits for a lower offset than the batches that arrived before it.
    private static final Comparator<PendingProduce> BY_END =
            Comparator.comparingLong(PendingProduce::endOffset)
                    .thenComparingLong(PendingProduce::sequenceNumber);

    private final int maxCount;
    private final int maxCountPerProducer;
    // Both start small, because every partition has them and most have few producers.
    private final PriorityQueue<PendingProduce> queue = new PriorityQueue<>(1, BY_END);
    private final HashMap<Long, Integer> countByProducer = new HashMap<>(2);
    private long nextSequenceNumber;

    /// @param maxCount the maximum number of pending requests
    /// @param maxCountPerProducer the maximum per producer id, not counting duplicates; matches the
    ///   number of batches in the log's producer state, so that every retry is detected
    PendingProduces(int maxCount, int maxCountPerProducer) {
        this.maxCount = maxCount;
        this.maxCountPerProducer = maxCountPerProducer;
    }

    boolean isFull() {
        return queue.size() >= maxCount;
    }

    boolean isFullFor(long producerId) {
        return producerId != BatchSummary.NO_PRODUCER_ID
                && countByProducer.getOrDefault(producerId, 0) >= maxCountPerProducer;
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    /// Returns the lowest end offset that a request waits for, or [Long#MAX_VALUE] if the queue is
    /// empty.
    long nextEndOffset() {
        var next = queue.peek();
        return next == null ? Long.MAX_VALUE : next.endOffset();
    }

    void add(
            ReplicaEvent.Produce produce,
            long baseOffset,
            boolean duplicate,
            long logAppendTimeMs) {
        checkNotFull();
        var producerId = produce.batch().producerId();
        queue.add(
                new PendingProduce(
                        produce.ticket(),
                        produce.acks(),
                        producerId,
                        baseOffset,
                        baseOffset + produce.batch().recordCount(),
                        duplicate,
                        logAppendTimeMs,
                        produce.deadlineMs(),
                        nextSequenceNumber++,
                        null));
        if (producerId != BatchSummary.NO_PRODUCER_ID && !duplicate) {
            countByProducer.merge(producerId, 1, Integer::sum);
        }
    }

    /// Adds a rejected request, which waits for the records that it conflicts with.
    void addConflict(ReplicaEvent.Produce produce, ProduceOutcome.Conflict conflict) {
        checkNotFull();
        queue.add(
                new PendingProduce(
                        produce.ticket(),
                        produce.acks(),
                        BatchSummary.NO_PRODUCER_ID,
                        conflict.readTo(),
                        conflict.readTo(),
                        false,
                        ProduceReceipt.NO_TIMESTAMP,
                        produce.deadlineMs(),
                        nextSequenceNumber++,
                        conflict));
    }

    private void checkNotFull() {
        if (isFull()) {
            throw new IllegalStateException(
                    "more than " + maxCount + " produce requests are pending");
        }
    }

    /// Removes the requests whose end offset is at most `offset`, lowest first.
    void takeReached(long offset, Consumer<PendingProduce> callback) {
        while (nextEndOffset() <= offset) {
            callback.accept(untrack(queue.remove()));
        }
    }

    /// Removes the requests whose deadline has passed, lowest end offset first.
    void takeExpired(long nowMs, Consumer<PendingProduce> callback) {
        takeIf(queue.stream().filter(pending -> pending.deadlineMs() <= nowMs).toList(), callback);
    }

    /// Removes the requests that end above the log end offset, because their append was rejected.
    void takeAbove(long logEndOffset, Consumer<PendingProduce> callback) {
        takeIf(
                queue.stream().filter(pending -> pending.endOffset() > logEndOffset).toList(),
                callback);
    }

    /// Removes all requests, lowest end offset first.
    void takeAll(Consumer<PendingProduce> callback) {
        takeReached(Long.MAX_VALUE - 1, callback);
    }

    private void takeIf(List<PendingProduce> chosen, Consumer<PendingProduce> callback) {
        if (chosen.isEmpty()) {
            return;
        }
        var ordered = new ArrayList<>(chosen);
        ordered.sort(BY_END);
        queue.removeAll(ordered);
        for (var pending : ordered) {
            callback.accept(untrack(pending));
        }
    }

    private PendingProduce untrack(PendingProduce pending) {
        if (pending.producerId() != BatchSummary.NO_PRODUCER_ID && !pending.duplicate()) {
            countByProducer.computeIfPresent(
                    pending.producerId(), (_, count) -> count == 1 ? null : count - 1);
        }
        return pending;
    }
}
