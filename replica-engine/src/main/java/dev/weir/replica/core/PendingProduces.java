// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Consumer;

/// Produces whose batch is decided, and whose answer waits for an offset to be passed.
///
/// Owned by the replica; not thread-safe. Bounded: [#isFull] is asked before anything is appended.
final class PendingProduces {

    /// One that waits.
    ///
    /// @param baseOffset offset of the batch's first record
    /// @param endOffset the answer is due when this, exclusive, is reached
    record PendingProduce(
            ProduceTicket ticket,
            Acks acks,
            long producerId,
            long baseOffset,
            long endOffset,
            boolean duplicate,
            long logAppendTimeMs,
            long deadlineMs,
            long sequenceNumber) {}

    /// Duplicates wait for offsets that lie before those of the batches ahead of them; equal ends
    /// are answered in the order they came.
    private static final Comparator<PendingProduce> BY_END =
            Comparator.comparingLong(PendingProduce::endOffset)
                    .thenComparingLong(PendingProduce::sequenceNumber);

    private final int maxCount;
    private final int maxCountPerProducer;
    // Both begin small: each partition has them, and most have few producers.
    private final PriorityQueue<PendingProduce> queue = new PriorityQueue<>(1, BY_END);
    private final HashMap<Long, Integer> countByProducer = new HashMap<>(2);
    private long nextSequenceNumber;

    /// @param maxCount most that may wait
    /// @param maxCountPerProducer most of one producer id, duplicates not counted: as many as the
    ///   log remembers batches, so that every retry is recognised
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

    /// The end that the next answer waits for; [Long#MAX_VALUE] if nothing waits.
    long nextEndOffset() {
        var next = queue.peek();
        return next == null ? Long.MAX_VALUE : next.endOffset();
    }

    void add(
            ReplicaEvent.Produce produce,
            long baseOffset,
            boolean duplicate,
            long logAppendTimeMs) {
        if (isFull()) {
            throw new IllegalStateException("more than " + maxCount + " unanswered produces");
        }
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
                        nextSequenceNumber++));
        if (producerId != BatchSummary.NO_PRODUCER_ID && !duplicate) {
            countByProducer.merge(producerId, 1, Integer::sum);
        }
    }

    /// Takes out all whose end is reached, lowest end first.
    void takeReached(long offset, Consumer<PendingProduce> callback) {
        while (nextEndOffset() <= offset) {
            callback.accept(untrack(queue.remove()));
        }
    }

    /// Takes out all whose deadline has come, lowest end first.
    void takeExpired(long nowMs, Consumer<PendingProduce> callback) {
        takeIf(queue.stream().filter(pending -> pending.deadlineMs() <= nowMs).toList(), callback);
    }

    /// Takes out all that wait for more than the log holds: their append was refused.
    void takeAbove(long logEndOffset, Consumer<PendingProduce> callback) {
        takeIf(
                queue.stream().filter(pending -> pending.endOffset() > logEndOffset).toList(),
                callback);
    }

    /// Takes out all, lowest end first.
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
