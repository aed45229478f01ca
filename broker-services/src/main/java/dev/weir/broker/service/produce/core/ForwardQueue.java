// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.core;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// Queues one producer's forwarded batches for one partition, releases them to the leader in
/// arrival order, and decides which of them may be sent again. Its caller finds the leader.
///
/// These rules preserve the order:
///
/// - A batch is sent only when all earlier batches are in flight, and only to one leader in one
///   epoch at a time.
/// - When a batch must be retried, nothing is sent until all in-flight batches have returned. They
///   are then resent, starting with the first.
/// - The first batch to a leader is sent alone. A leader that has not applied its leadership yet
///   could otherwise reject it and accept the next one.
/// - Each attempt specifies the leader epoch, so all batches that a leader accepts in one sequence
///   belong to the same epoch.
///
/// A batch that was rejected because the node is not the leader is sent again. A batch with an
/// unknown outcome is sent again only if it is idempotent, so that the leader can deduplicate it.
///
/// Not thread-safe.
///
/// @param <B> the caller's batch type
public final class ForwardQueue<B extends ForwardedBatch> {

    /// How long to wait for a response from a leader once the metadata shows a newer one.
    static final long LEADER_TIMEOUT_MS = 300;

    /// The ways in which an attempt to store a batch can fail.
    public enum Rejection {
        /// Nothing was stored, because the node is not currently the leader.
        NOT_LEADER,
        /// Nothing was stored, because of a gap in the producer's sequence numbers.
        GAP,
        /// The batch's condition does not hold, and none of its attempts is stored.
        CONFLICT,
        /// The batch may or may not have been stored.
        UNKNOWN,
        /// Nothing was stored, and the batch is not retried.
        FINAL
    }

    private enum State {
        /// Nothing is sent until no batch is in flight.
        DRAINING,
        /// The leader has not responded yet.
        UNCONFIRMED,
        /// The leader has accepted a batch, or rejected one with an error that only a leader
        /// returns, which shows that it has applied its leadership.
        CONFIRMED
    }

    private final List<B> batches = new ArrayList<>();
    private State state = State.DRAINING;
    private int inFlight;

    public boolean isEmpty() {
        return batches.isEmpty();
    }

    public boolean hasInFlight() {
        return inFlight > 0;
    }

    /// Queues a batch behind the earlier ones.
    ///
    /// @param isReturned whether the local replica rejected it; it is then queued behind other
    ///   returned batches but ahead of all the rest
    public void add(B batch, boolean isReturned) {
        batch.isReturned = isReturned;
        var index = batches.size();
        while (isReturned && index > 0 && !batches.get(index - 1).isReturned) {
            index--;
        }
        batches.add(index, batch);
    }

    /// Returns the batch to send now, or null if none may be sent.
    public @Nullable B next() {
        if (inFlight > 0 && state != State.CONFIRMED) {
            return null;
        }
        for (var batch : batches) {
            if (!batch.isInFlight) {
                return batch;
            }
        }
        return null;
    }

    /// Reports that the batch returned by [#next] was sent.
    public void onSent(B batch, long nowMs) {
        if (state == State.DRAINING) {
            state = State.UNCONFIRMED;
        }
        batch.isInFlight = true;
        batch.isLeaderReplaced = false;
        batch.sentAtMs = nowMs;
        inFlight++;
    }

    /// Reports that later batches go to another leader, epoch or connection.
    ///
    /// @param isReplaced whether the epoch is newer than that of the batches in flight. They then
    ///   become overdue after [#LEADER_TIMEOUT_MS], because their leader may be hung
    public void onNewTarget(boolean isReplaced) {
        state = State.DRAINING;
        if (isReplaced) {
            batches.forEach(batch -> batch.isLeaderReplaced = true);
        }
    }

    /// Removes a batch in flight that the leader has stored.
    public void onStored(B batch) {
        endAttempt(batch);
        confirmLeader();
        batches.remove(batch);
    }

    /// Reports that the attempt in flight for a batch has failed.
    ///
    /// @return true if the batch will be sent again, false if it has failed and was removed
    public boolean onRejected(B batch, Rejection rejection) {
        endAttempt(batch);
        batch.isRejectedForGap = rejection == Rejection.GAP;
        batch.isMaybeStored |= rejection == Rejection.UNKNOWN;
        batch.isMaybeStored &= rejection != Rejection.CONFLICT;
        boolean isRetried =
                switch (rejection) {
                    case NOT_LEADER -> true;
                    case GAP -> hasEarlierBatchOfProducer(batch);
                    case UNKNOWN -> batch.producerId >= 0;
                    case CONFLICT, FINAL -> false;
                };
        if (isRetried) {
            state = State.DRAINING;
            return true;
        }
        if (rejection != Rejection.UNKNOWN) {
            confirmLeader();
        }
        batches.remove(batch);
        return false;
    }

    /// Removes and returns the batches that are not in flight and match `filter`, in order.
    public List<B> removeWaiting(Predicate<B> filter) {
        Predicate<B> isRemoved = batch -> !batch.isInFlight && filter.test(batch);
        var removed = batches.stream().filter(isRemoved).toList();
        batches.removeIf(isRemoved);
        return removed;
    }

    /// Removes and returns all batches, in order.
    public List<B> clear() {
        var removed = List.copyOf(batches);
        batches.clear();
        inFlight = 0;
        return removed;
    }

    private void endAttempt(B batch) {
        batch.isInFlight = false;
        inFlight--;
    }

    private void confirmLeader() {
        if (state == State.UNCONFIRMED) {
            state = State.CONFIRMED;
        }
    }

    /// Returns whether an earlier batch of the same producer id is still queued. If so, a sequence
    /// gap before this batch is expected.
    private boolean hasEarlierBatchOfProducer(B batch) {
        for (var other : batches) {
            if (other.equals(batch)) {
                return false;
            }
            if (other.producerId == batch.producerId) {
                return true;
            }
        }
        return false;
    }
}
