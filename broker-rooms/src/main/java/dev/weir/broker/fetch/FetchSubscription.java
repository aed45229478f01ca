// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.fetch;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.PartitionErrors;
import dev.weir.broker.routing.LeaderRefusals;
import dev.weir.broker.routing.ReadStart;
import dev.weir.broker.routing.core.LeaderSearch;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.FetchCommand;
import dev.weir.replica.FetchListener;
import dev.weir.replica.Partition;
import dev.weir.replica.PendingFetch;
import dev.weir.turns.StreamTimers;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;

/// One subscription of a fetch stream: a reading position, and who serves it. That is a replica
/// here, with at most one fetch under way, or another node's stream ([ForwardedFetches]), or nobody
/// while the leader is looked for.
///
/// **Threading:** owned by the stream's turns.
public final class FetchSubscription {

    private final int id;
    private final Place place;
    private final ReadStart start;
    private final Source source;
    private final int bytesMax;
    private final LeaderSearch search = new LeaderSearch(StreamTimers.nowMs());
    private @Nullable ApiError lastRefusal;
    private int epochSeen;
    private long nextOffset;
    private boolean started;
    private boolean ended;
    private @Nullable Partition replica;
    private @Nullable PendingFetch pending;

    /// What is read.
    ///
    /// @param topic its name, for messages
    public record Place(String topic, TopicIdPartition partition) {}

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
    /// @param bytesMax upper bound of one push
    public FetchSubscription(
            int id,
            Place place,
            ReadStart start,
            Source source,
            OptionalInt leaderEpoch,
            int bytesMax) {
        this.id = id;
        this.place = place;
        this.start = start;
        this.source = source;
        this.epochSeen = leaderEpoch.orElse(-1);
        this.bytesMax = bytesMax;
    }

    public int id() {
        return id;
    }

    /// Its topic's name.
    public String topic() {
        return place.topic;
    }

    public TopicIdPartition partition() {
        return place.partition;
    }

    /// Where the reader wants to go on: where reading stands, once it has begun.
    ReadStart start() {
        return started ? new ReadStart.At(nextOffset) : start;
    }

    public Source source() {
        return source;
    }

    public int bytesMax() {
        return bytesMax;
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
    LeaderSearch search() {
        return search;
    }

    /// The node that served it, or was asked to, does not: the leader is looked for again.
    ///
    /// @param refusal if there was one
    void lost(@Nullable ApiError refusal) {
        replica = null;
        pending = null;
        if (refusal != null) {
            lastRefusal = refusal;
        }
        search.refused(refusal == null ? -1 : LeaderRefusals.epoch(refusal), StreamTimers.nowMs());
    }

    /// Why nobody serves it.
    ApiError refusal() {
        return lastRefusal == null ? errors().noLeader() : lastRefusal;
    }

    /// From now on a replica here serves it.
    public void servedBy(Partition newReplica) {
        replica = newReplica;
    }

    /// Highest epoch that the reader has seen, or was sent.
    public OptionalInt leaderEpoch() {
        return epochSeen < 0 ? OptionalInt.empty() : OptionalInt.of(epochSeen);
    }

    /// The node that was asked serves it, as leader of this epoch.
    public void served(int leaderEpoch) {
        epochSeen = Math.max(epochSeen, leaderEpoch);
        lastRefusal = null;
        search.served();
    }

    public PartitionErrors errors() {
        return new PartitionErrors(place.topic, place.partition.partition(), leaderEpoch());
    }

    public long nextOffset() {
        return nextOffset;
    }

    /// Sets where to read on.
    public void moveTo(long offset) {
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
        int bytes = (int) Math.max(1, Math.min(bytesMax, creditBytes));
        var command = new FetchCommand(nextOffset, bytes, leaderEpoch(), wait, source.isFollower());
        pending = replica().fetch(command, listener);
    }

    /// The fetch under way was answered.
    public void answered() {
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
