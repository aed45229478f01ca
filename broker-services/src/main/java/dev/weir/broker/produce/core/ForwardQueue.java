// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.produce.core;

import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.broker.routing.core.Leadership;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// The forwarded batches of one sender for one partition, in the order in which they came.
///
/// **Order.** A batch is sent only when every one before it is on its way, and to one leader in one
/// epoch at a time. When one comes back, nothing is sent until all that are on their way have come
/// back too; then they go again, from the first. The first batch to a leader goes alone: a leader
/// that does not know yet that it leads would refuse it and take the one behind it. Each attempt
/// names the leader's epoch, so what a leader takes between its first answer and its last is all of
/// one time.
final class ForwardQueue<P, T> {

    final P partition;
    private final List<ForwardedBatch<P, T>> batches = new ArrayList<>();

    /// Where batches went last.
    private Leadership.@Nullable Leader target;

    /// Finds the leader for the first batch; those behind it go to the same one.
    private final LeaderRetryPolicy retryPolicy;

    /// The shell is sending a batch, and has not said yet how that went.
    boolean isSending;

    private int inFlight;

    /// A batch came back: none is sent before all have.
    private boolean isDraining;

    /// The target has taken a batch, so it knows that it leads.
    private boolean isLeaderConfirmed;

    ForwardQueue(P partition, long nowMs) {
        this.partition = partition;
        this.retryPolicy = new LeaderRetryPolicy(nowMs);
    }

    boolean isEmpty() {
        return batches.isEmpty();
    }

    /// Whether nothing but the image or time can make it go on.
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

    /// What is not answered, in order.
    List<ForwardedBatch<P, T>> batches() {
        return List.copyOf(batches);
    }

    boolean isSentTo(int nodeId) {
        return target != null && target.nodeId() == nodeId;
    }

    /// Whether batches went to a leader that has been replaced.
    boolean isTargetReplaced(Leadership leadership) {
        return target != null
                && leadership instanceof Leadership.Leader leader
                && leader.epoch() > target.epoch();
    }

    /// Where batches went last, or are to go now.
    Leadership.@Nullable Leader target() {
        return target;
    }

    /// The batch to send to the [#target] now; `null`: none yet.
    ///
    /// @param leadership who leads by the newest image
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

    /// Whether a batch may be sent behind those that are on their way.
    private boolean canPipeline(Leadership leadership) {
        return isLeaderConfirmed && !isDraining && leadership.equals(target);
    }

    /// Whether there is a leader to which the first batch may be sent. How long a batch waits for
    /// one is its own affair, so the search never ends.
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

    /// Answered for good.
    void complete(ForwardedBatch<P, T> batch) {
        clearInFlight(batch);
        batches.remove(batch);
    }

    /// The leader has taken a batch, or refused it as only a leader does.
    void confirmLeader() {
        isLeaderConfirmed = true;
        retryPolicy.onServed();
    }

    /// A batch comes back, to be sent again.
    ///
    /// @param epoch the newest leader epoch of which the answer tells; -1: none
    void requeue(ForwardedBatch<P, T> batch, int epoch, long nowMs) {
        clearInFlight(batch);
        isDraining = true;
        isLeaderConfirmed = false;
        retryPolicy.onRejected(epoch, nowMs);
    }

    /// There is no way to the leader, or not any more.
    void onConnectionFailed(long nowMs) {
        retryPolicy.onFailed(nowMs);
    }

    /// Whether an earlier batch of the same producer is unanswered: a gap before this one is then
    /// that one's absence, and no news.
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
