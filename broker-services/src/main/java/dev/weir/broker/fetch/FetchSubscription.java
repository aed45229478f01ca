// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.fetch;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.routing.LeaderErrors;
import dev.weir.broker.routing.ReadStartPosition;
import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchParams;
import dev.weir.replica.Partition;
import dev.weir.replica.PendingFetch;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;

/// The state of one partition's subscription in a fetch stream: its read position and the replica
/// that serves it.
///
/// It is served either by a local replica, with at most one fetch in flight, or by another node
/// through [FetchForwarder]. While the leader is being looked up, it is not served.
///
/// Not thread-safe: accessed only in the stream's mailbox.
public final class FetchSubscription {

    private final int id;
    private final Target target;
    private final ReadStartPosition start;
    private final Source source;
    private final int maxBytes;
    private final LeaderRetryPolicy retryPolicy = new LeaderRetryPolicy(StreamTimer.nowMs());
    private @Nullable ApiError lastRejection;
    private int lastSeenEpoch;
    private long nextOffset;
    private boolean started;
    private boolean ended;
    private @Nullable Partition replica;
    private @Nullable PendingFetch pending;

    /// The partition to read.
    ///
    /// @param topic the topic name, for error messages
    public record Target(String topic, TopicIdPartition partition) {}

    /// The consumer's preferences about which replica serves the subscription.
    ///
    /// @param rack the consumer's rack, which lets a leader in another rack name a preferred read
    ///   replica; empty to read from the leader
    /// @param isFollower whether to read from this node's replica even if it is a follower
    public record Source(String rack, boolean isFollower) {}

    /// Creates a subscription that is not served yet.
    ///
    /// @param id the subscription id, chosen by the consumer
    /// @param leaderEpoch the highest leader epoch that the consumer has seen, if any
    /// @param maxBytes the size limit of one push
    public FetchSubscription(
            int id,
            Target target,
            ReadStartPosition start,
            Source source,
            OptionalInt leaderEpoch,
            int maxBytes) {
        this.id = id;
        this.target = target;
        this.start = start;
        this.source = source;
        this.lastSeenEpoch = leaderEpoch.orElse(-1);
        this.maxBytes = maxBytes;
    }

    public int id() {
        return id;
    }

    public String topic() {
        return target.topic;
    }

    public TopicIdPartition partition() {
        return target.partition;
    }

    /// Returns where to resume reading: the current offset once the subscription has started,
    /// otherwise the requested start.
    ReadStartPosition start() {
        return started ? new ReadStartPosition.At(nextOffset) : start;
    }

    public Source source() {
        return source;
    }

    public int maxBytes() {
        return maxBytes;
    }

    /// Returns the local replica that serves this subscription.
    ///
    /// @throws IllegalStateException if there is none
    Partition replica() {
        if (replica == null) {
            throw new IllegalStateException("the subscription is not served by a local replica");
        }
        return replica;
    }

    LeaderRetryPolicy retryPolicy() {
        return retryPolicy;
    }

    /// Records that the node that served the subscription, or was asked to, does not serve it, so
    /// the leader must be looked up again.
    ///
    /// @param rejection the node's error, or null if it sent none
    void onSourceLost(@Nullable ApiError rejection) {
        replica = null;
        pending = null;
        if (rejection != null) {
            lastRejection = rejection;
        }
        retryPolicy.onRejected(
                rejection == null ? -1 : LeaderErrors.epoch(rejection), StreamTimer.nowMs());
    }

    /// Returns the error to report if no leader is found: the last rejection, or a no-leader error.
    ApiError rejection() {
        return lastRejection == null ? errors().noLeader() : lastRejection;
    }

    /// Sets the local replica that serves this subscription from now on.
    public void setReplica(Partition newReplica) {
        replica = newReplica;
    }

    /// Returns the highest leader epoch that the consumer has reported or been sent, if any.
    public OptionalInt leaderEpoch() {
        return lastSeenEpoch < 0 ? OptionalInt.empty() : OptionalInt.of(lastSeenEpoch);
    }

    /// Records that the chosen node serves the subscription in `leaderEpoch`.
    public void onServed(int leaderEpoch) {
        lastSeenEpoch = Math.max(lastSeenEpoch, leaderEpoch);
        lastRejection = null;
        retryPolicy.onServed();
    }

    public PartitionErrors errors() {
        return new PartitionErrors(target.topic, target.partition.partition(), leaderEpoch());
    }

    public long nextOffset() {
        return nextOffset;
    }

    /// Sets the offset of the next record to read.
    public void seek(long offset) {
        nextOffset = offset;
    }

    /// Returns whether the consumer has been sent its start offset.
    public boolean isStarted() {
        return started;
    }

    public void start(long offset) {
        started = true;
        nextOffset = offset;
    }

    public boolean isEnded() {
        return ended;
    }

    /// Starts a fetch from the local replica at [#nextOffset].
    ///
    /// @param creditBytes the stream's remaining flow-control credit
    /// @param wait whether the fetch waits until records are available
    public void fetch(long creditBytes, boolean wait, FetchListener listener) {
        int bytes = (int) Math.max(1, Math.min(maxBytes, creditBytes));
        var command = new FetchParams(nextOffset, bytes, leaderEpoch(), wait, source.isFollower());
        pending = replica().fetch(command, listener);
    }

    /// Records that the in-flight fetch has completed.
    public void onFetchCompleted() {
        pending = null;
    }

    /// Ends the subscription and cancels the in-flight fetch, if any.
    public void end() {
        ended = true;
        if (pending != null) {
            pending.cancel();
            pending = null;
        }
    }
}
