// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.fetch;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.routing.LeaderErrors;
import dev.weir.broker.routing.ReadStart;
import dev.weir.broker.routing.core.LeaderRetryPolicy;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.StreamTimer;
import dev.weir.replica.FetchListener;
import dev.weir.replica.FetchParams;
import dev.weir.replica.Partition;
import dev.weir.replica.PendingFetch;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;

/// One subscription of a fetch stream: a reading position, and who serves it. That is a replica
/// here, with at most one fetch under way, or another node's stream ([FetchForwarder]), or nobody
/// while the leader is looked for.
///
/// **Threading:** owned by the stream's turns.
public final class FetchSubscription {

    private final int id;
    private final Target target;
    private final ReadStart start;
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

    /// What is read.
    ///
    /// @param topic its name, for messages
    public record Target(String topic, TopicIdPartition partition) {}

    /// From which replica the reader wants it.
    ///
    /// @param rack where the reader runs: a leader elsewhere names a nearer replica; empty: it does
    ///   not
    /// @param isFollower whether this node's own is meant, also if it follows
    public record Source(String rack, boolean isFollower) {}

    /// @param id chosen by the reader
    /// @param start where the reader wants to begin
    /// @param source who is to serve
    /// @param leaderEpoch highest epoch that the reader has seen
    /// @param maxBytes upper bound of one push
    public FetchSubscription(
            int id,
            Target target,
            ReadStart start,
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

    /// Its topic's name.
    public String topic() {
        return target.topic;
    }

    public TopicIdPartition partition() {
        return target.partition;
    }

    /// Where the reader wants to go on: where reading stands, once it has begun.
    ReadStart start() {
        return started ? new ReadStart.At(nextOffset) : start;
    }

    public Source source() {
        return source;
    }

    public int maxBytes() {
        return maxBytes;
    }

    /// The replica here that serves it.
    ///
    /// @throws IllegalStateException if none does
    Partition replica() {
        if (replica == null) {
            throw new IllegalStateException("not served here");
        }
        return replica;
    }

    /// Who is to serve it next.
    LeaderRetryPolicy retryPolicy() {
        return retryPolicy;
    }

    /// The node that served it, or was asked to, does not: the leader is looked for again.
    ///
    /// @param rejection if there was one
    void onSourceLost(@Nullable ApiError rejection) {
        replica = null;
        pending = null;
        if (rejection != null) {
            lastRejection = rejection;
        }
        retryPolicy.onRejected(
                rejection == null ? -1 : LeaderErrors.epoch(rejection), StreamTimer.nowMs());
    }

    /// Why nobody serves it.
    ApiError rejection() {
        return lastRejection == null ? errors().noLeader() : lastRejection;
    }

    /// From now on a replica here serves it.
    public void setReplica(Partition newReplica) {
        replica = newReplica;
    }

    /// Highest epoch that the reader has seen, or was sent.
    public OptionalInt leaderEpoch() {
        return lastSeenEpoch < 0 ? OptionalInt.empty() : OptionalInt.of(lastSeenEpoch);
    }

    /// The node that was asked serves it, as leader of this epoch.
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

    /// Sets where to read on.
    public void seek(long offset) {
        nextOffset = offset;
    }

    /// Whether the reader was told where it begins.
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

    /// Starts a fetch at the position.
    ///
    /// @param creditBytes the stream's credit
    /// @param wait whether to be parked until there is something
    public void fetch(long creditBytes, boolean wait, FetchListener listener) {
        int bytes = (int) Math.max(1, Math.min(maxBytes, creditBytes));
        var command = new FetchParams(nextOffset, bytes, leaderEpoch(), wait, source.isFollower());
        pending = replica().fetch(command, listener);
    }

    /// The fetch under way was answered.
    public void onFetchCompleted() {
        pending = null;
    }

    /// Nothing more is read; a fetch under way is withdrawn.
    public void end() {
        ended = true;
        if (pending != null) {
            pending.cancel();
            pending = null;
        }
    }
}
