// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import dev.weir.client.TopicPartition;
import dev.weir.record.ProducerSequences;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;

/// Holds a producer's batches for one partition from when they leave the accumulator until they are
/// acknowledged. It assigns their sequence numbers and preserves their order across retries.
///
/// **Ordering.** A batch is sent only when all earlier batches are in flight or complete. After a
/// retriable failure, nothing is sent until all in-flight requests have finished. The batches are
/// then resent in order with their original sequence numbers.
///
/// **Sequence numbers.** They are assigned when a batch is first sent. Removing an unstored batch
/// (rejected or expired) leaves a gap, so the later batches get new sequence numbers under a new
/// producer epoch. That is safe only for a batch that is known not to be stored: it was never sent,
/// its response said so, or it was rejected because of the gap. A batch that may be stored keeps
/// its sequence number until a response determines its outcome.
///
/// **Window.** A node detects duplicates only among a producer's last five batches. At most four
/// batches may therefore follow an unacknowledged one, even if they are acknowledged, so a
/// completed batch stays in the queue until all earlier ones are complete.
final class PartitionSendQueue<C> {

    /// A batch and its send state.
    static final class Entry<C> {
        final ProducerBatch<C> batch;
        @Nullable ProducerIdAndEpoch identity;
        int baseSequence = -1;
        boolean isSent;
        boolean isInFlight;

        /// Whether an attempt ended without a response that shows whether the batch was stored.
        boolean isMaybeStored;

        /// Whether the batch is complete but still occupies the window, because an earlier batch is
        /// not.
        boolean isDone;

        /// Whether the batch's callbacks have already been failed, so that it matters only for the
        /// sequence.
        boolean isAbandoned;

        @Nullable RuntimeException lastCause;

        Entry(ProducerBatch<C> batch) {
            this.batch = batch;
        }
    }

    final TopicPartition id;
    private final int maxInFlight;
    private final RetryBackoff backoff;
    private final Deque<Entry<C>> unresolved = new ArrayDeque<>();
    private @Nullable String node;
    private @Nullable ProducerIdAndEpoch identity;
    private int nextSequence;
    private int inFlight;
    private boolean isDraining;

    /// Whether a removed batch may have left a gap in the sequence numbers, which later batches
    /// cannot follow.
    private boolean hasGap;

    private boolean needsIdentity;

    /// The last error since the last acknowledgement, or `null`.
    private @Nullable RuntimeException lastFailure;

    private boolean isBackingOff;
    private long retryAtNs;

    PartitionSendQueue(TopicPartition id, int maxInFlight, RetryBackoff backoff) {
        this.id = id;
        this.maxInFlight = maxInFlight;
        this.backoff = backoff;
    }

    @Nullable String node() {
        return node;
    }

    /// Returns the last error since the last acknowledgement, or `null` if there is none.
    @Nullable RuntimeException lastFailure() {
        return lastFailure;
    }

    /// Records an error that currently prevents the partition from sending.
    void recordFailure(RuntimeException cause) {
        lastFailure = cause;
    }

    /// Sets the node to send to. Requests in flight to the previous node must finish first, or
    /// later batches could overtake them.
    void setLeader(@Nullable String newNode) {
        isDraining |= inFlight > 0 && !Objects.equals(newNode, node);
        node = newNode;
    }

    boolean isEmpty() {
        return unresolved.isEmpty();
    }

    /// Returns whether another batch may be added: the window is not full, all batches have been
    /// sent, and the queue is not recovering from a failure.
    boolean hasCapacity() {
        return unresolved.size() < maxInFlight && nextUnsent() == null && !isDraining && !hasGap;
    }

    void add(ProducerBatch<C> batch) {
        unresolved.add(new Entry<>(batch));
    }

    /// Returns the next batch to send, or `null` if none may be sent now.
    @Nullable Entry<C> nextToSend(long nowNs) {
        if (isDraining || needsIdentity || (isBackingOff && nowNs - retryAtNs < 0)) {
            return null;
        }
        return nextUnsent();
    }

    private @Nullable Entry<C> nextUnsent() {
        for (var entry : unresolved) {
            if (!entry.isInFlight && !entry.isDone) {
                return entry;
            }
        }
        return null;
    }

    /// Returns whether sending is blocked by a backoff, by draining requests, or by the need for a
    /// new producer epoch.
    boolean isWaiting() {
        return isBackingOff || isDraining || needsIdentity;
    }

    /// Assigns a sequence number to a batch that has none, and marks the batch as in flight.
    ///
    /// @param current the producer's ID and epoch, or `null` if the producer is not idempotent
    void send(Entry<C> entry, @Nullable ProducerIdAndEpoch current) {
        isBackingOff = false;
        if (current != null && entry.identity == null) {
            if (identity == null || (unresolvedBefore(entry) == 0 && !identity.equals(current))) {
                identity = current;
                nextSequence = 0;
            }
            entry.identity = identity;
            entry.baseSequence = nextSequence;
            nextSequence = ProducerSequences.plus(nextSequence, entry.batch.recordCount());
        }
        entry.batch.setProducerState(entry.identity, entry.baseSequence);
        entry.isSent = true;
        entry.isInFlight = true;
        inFlight++;
    }

    /// Marks a batch as delivered.
    void complete(Entry<C> entry) {
        clearInFlight(entry);
        lastFailure = null;
        entry.isDone = true;
        entry.isMaybeStored = false;
        removeCompleted();
        backoff.reset();
        checkGap();
    }

    /// Removes a batch that was not, or may not have been, stored. If it has a sequence number,
    /// this leaves a gap.
    void drop(Entry<C> entry) {
        clearInFlight(entry);
        unresolved.remove(entry);
        removeCompleted();
        hasGap |= entry.identity != null;
        checkGap();
    }

    /// Requeues a batch for a retry after a backoff.
    void retry(
            Entry<C> entry,
            boolean isMaybeStored,
            long delayMs,
            RuntimeException cause,
            long nowNs) {
        clearInFlight(entry);
        entry.lastCause = cause;
        lastFailure = cause;
        entry.isMaybeStored |= isMaybeStored;
        if (entry.isAbandoned) {
            drop(entry);
        }
        backOff(Math.max(delayMs, isBackingOff ? 0 : backoff.nextDelayMs()), nowNs);
        checkGap();
    }

    /// Handles a batch that was rejected for an out-of-order sequence number.
    ///
    /// @return the batches whose outcome can no longer be determined; they have been removed
    List<Entry<C>> onOutOfSequence(Entry<C> entry, RuntimeException cause, long nowNs) {
        clearInFlight(entry);
        entry.lastCause = cause;
        var lost = new ArrayList<Entry<C>>();
        boolean isFirst = unresolved.peekFirst() == entry;
        hasGap |= isFirst;
        if (hasGap) {
            // The rejection proves nothing about earlier attempts. They may be stored on a replica
            // that the rejecting leader has not heard from, and that becomes the leader later.
            for (Iterator<Entry<C>> entries = unresolved.iterator(); entries.hasNext(); ) {
                var each = entries.next();
                boolean isAffected = isFirst || each == entry;
                if (isAffected && each.isMaybeStored && !each.isInFlight) {
                    entries.remove();
                    lost.add(each);
                }
            }
        }
        if (entry.isAbandoned) {
            unresolved.remove(entry);
        }
        removeCompleted();
        backOff(0, nowNs);
        checkGap();
        return lost;
    }

    /// Removes a batch whose callbacks have been failed. If it is in flight, it keeps its position
    /// in the sequence until its request finishes.
    void abandon(Entry<C> entry) {
        if (entry.isInFlight) {
            entry.isAbandoned = true;
        } else {
            drop(entry);
        }
    }

    /// Returns the batches whose delivery deadline has passed and whose callbacks have not been
    /// completed.
    List<Entry<C>> expired(long nowNs) {
        var expired = new ArrayList<Entry<C>>();
        for (var entry : unresolved) {
            if (nowNs - entry.batch.deadlineNs() < 0) {
                break;
            }
            if (!entry.isAbandoned && !entry.isDone) {
                expired.add(entry);
            }
        }
        return expired;
    }

    List<Entry<C>> all() {
        return unresolved.stream().filter(entry -> !entry.isDone).toList();
    }

    /// Returns whether the partition needs a newer producer ID or epoch than [#identity] before it
    /// can continue.
    boolean needsIdentity() {
        return needsIdentity;
    }

    @Nullable ProducerIdAndEpoch identity() {
        return identity;
    }

    /// Restarts at sequence number 0 with a new producer ID or epoch.
    void resetSequence(ProducerIdAndEpoch newIdentity) {
        identity = newIdentity;
        nextSequence = 0;
        needsIdentity = false;
        hasGap = false;
        unresolved.removeIf(entry -> entry.isDone);
        for (var entry : unresolved) {
            entry.identity = null;
        }
    }

    /// Returns the error for the batches that cannot be sent without a new identity.
    RuntimeException gapCause() {
        var first = unresolved.peek();
        return first != null && first.lastCause != null
                ? first.lastCause
                : new IllegalStateException("an earlier batch for " + id + " failed");
    }

    /// Forgets all batches, including those in flight, and the sequence. The caller must ignore
    /// their responses and continue with a new identity.
    void clear() {
        unresolved.clear();
        identity = null;
        inFlight = 0;
        isDraining = false;
        hasGap = false;
        needsIdentity = false;
        isBackingOff = false;
    }

    private void removeCompleted() {
        for (var first = unresolved.peek();
                first != null && first.isDone;
                first = unresolved.peek()) {
            unresolved.remove();
        }
    }

    private void clearInFlight(Entry<C> entry) {
        if (entry.isInFlight) {
            entry.isInFlight = false;
            inFlight--;
        }
        if (inFlight == 0) {
            isDraining = false;
        }
    }

    private void backOff(long delayMs, long nowNs) {
        long candidateNs = nowNs + delayMs * 1_000_000;
        if (!isBackingOff || candidateNs - retryAtNs > 0) {
            retryAtNs = candidateNs;
        }
        isBackingOff = true;
        isDraining = inFlight > 0;
    }

    private void checkGap() {
        needsIdentity |=
                hasGap
                        && inFlight == 0
                        && unresolved.stream().noneMatch(each -> each.isMaybeStored);
    }

    private int unresolvedBefore(Entry<C> entry) {
        int before = 0;
        for (var each : unresolved) {
            if (each == entry) {
                return before;
            }
            before++;
        }
        return before;
    }
}
