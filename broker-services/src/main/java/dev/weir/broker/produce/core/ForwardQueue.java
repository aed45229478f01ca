// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.routing.core.Leadership;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// Queues one producer's forwarded batches for one partition and releases them to the leader in
/// arrival order.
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
final class ForwardQueue<P, T> {

    final P partition;
    private final List<ForwardedBatch<P, T>> batches = new ArrayList<>();

    /// The leader that batches were last sent to.
    private Leadership.@Nullable Leader target;

    /// Finds the leader for the first batch. Later batches go to the same leader.
    private final LeaderRetryPolicy retryPolicy;

    /// Whether the caller is sending a batch and has not reported the result yet.
    boolean isSending;

    private int inFlight;

    /// Whether a batch was requeued, so that nothing is sent until no batch is in flight.
    private boolean isDraining;

    /// Whether the target has accepted a batch, which shows that it has applied its leadership.
    private boolean isLeaderConfirmed;

    ForwardQueue(P partition, long nowMs) {
        this.partition = partition;
        this.retryPolicy = new LeaderRetryPolicy(nowMs);
    }

    boolean isEmpty() {
        return batches.isEmpty();
    }

    /// Returns whether batches are queued but none is in flight, so that only new metadata or a
    /// timer can cause progress.
    boolean isWaiting() {
        return inFlight == 0 && !isSending && !batches.isEmpty();
    }

    void add(ForwardedBatch<P, T> batch) {
        var index = batches.size();
        while (batch.options.isReturned()
                && index > 0
                && !batches.get(index - 1).options.isReturned()) {
            index--;
        }
        batches.add(index, batch);
    }

    /// Returns a copy of the uncompleted batches, in order.
    List<ForwardedBatch<P, T>> batches() {
        return List.copyOf(batches);
    }

    boolean isSentTo(int nodeId) {
        return target != null && target.nodeId() == nodeId;
    }

    /// Returns whether batches were sent to a leader that has since been replaced.
    boolean isTargetReplaced(Leadership leadership) {
        return target != null
                && leadership instanceof Leadership.Leader leader
                && leader.epoch() > target.epoch();
    }

    /// Returns the leader that batches were last sent to or will be sent to next, or null if there
    /// is none yet.
    Leadership.@Nullable Leader target() {
        return target;
    }

    /// Returns the batch to send to the [#target] now, or null if none can be sent.
    ///
    /// @param leadership the partition's leader in the latest metadata image
    @Nullable ForwardedBatch<P, T> next(Leadership leadership, long nowMs) {
        boolean canSend =
                inFlight == 0 ? resolveLeader(leadership, nowMs) : canPipeline(leadership);
        if (!canSend) {
            return null;
        }
        for (var batch : batches) {
            if (!batch.isInFlight) {
                return batch;
            }
        }
        return null;
    }

    /// Returns whether another batch may be sent behind those in flight.
    private boolean canPipeline(Leadership leadership) {
        return isLeaderConfirmed && !isDraining && leadership.equals(target);
    }

    /// Returns whether there is a leader to send the first batch to. Each batch has its own
    /// deadline, so the retry policy is restarted and never gives up.
    private boolean resolveLeader(Leadership leadership, long nowMs) {
        isDraining = false;
        retryPolicy.restart(nowMs);
        if (!(retryPolicy.next(leadership, nowMs)
                instanceof LeaderRetryPolicy.Step.Send(var leader))) {
            return false;
        }
        isLeaderConfirmed &= leader.equals(target);
        target = leader;
        return true;
    }

    void onSent(ForwardedBatch<P, T> batch, long nowMs) {
        isSending = false;
        batch.isInFlight = true;
        batch.sentAtMs = nowMs;
        inFlight++;
    }

    /// Removes a batch that has its final outcome.
    void complete(ForwardedBatch<P, T> batch) {
        clearInFlight(batch);
        batches.remove(batch);
    }

    /// Records that the target acted as the leader: it accepted a batch, or rejected it with an
    /// error that only a leader returns.
    void confirmLeader() {
        isLeaderConfirmed = true;
        retryPolicy.onServed();
    }

    /// Marks a batch to be sent again.
    ///
    /// @param epoch the latest leader epoch in the response, or -1 if there is none
    void requeue(ForwardedBatch<P, T> batch, int epoch, long nowMs) {
        clearInFlight(batch);
        isDraining = true;
        isLeaderConfirmed = false;
        retryPolicy.onRejected(epoch, nowMs);
    }

    /// Records that the leader is unreachable.
    void onConnectionFailed(long nowMs) {
        retryPolicy.onFailed(nowMs);
    }

    /// Returns whether an earlier batch of the same producer id is still queued. If so, a sequence
    /// gap before this batch is expected.
    boolean hasEarlierBatchOfProducer(ForwardedBatch<P, T> batch) {
        for (var other : batches) {
            if (other == batch) {
                return false;
            }
            if (other.options.producerId() == batch.options.producerId()) {
                return true;
            }
        }
        return false;
    }

    private void clearInFlight(ForwardedBatch<P, T> batch) {
        if (batch.isInFlight) {
            batch.isInFlight = false;
            inFlight--;
        }
    }
}
