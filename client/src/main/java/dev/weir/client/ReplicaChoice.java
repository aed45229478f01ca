// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.PreferredReadReplica;
import dev.weir.api.v1.Subscribe;
import dev.weir.client.core.RetryBackoff;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// From which replica a partition is read: the leader, or one in the reader's rack that the leader
/// has named. When that one does not serve, the leader does, for a while, whatever is nearer: so
/// the two never send a reader to and fro.
///
/// The reader's own. Times are monotonic, in nanoseconds.
final class ReplicaChoice {

    private final String rack;

    /// Reading from farther away costs little, and two nodes that disagree agree soon.
    private final RetryBackoff backoff =
            new RetryBackoff(1_000, 300_000, ThreadLocalRandom.current().nextLong());

    private @Nullable PreferredReadReplica named;

    /// When the leader may be told the rack.
    private long askAtNs;

    /// The subscription told it.
    private boolean isAsked;

    /// @param rack where the reader runs; empty: leaders serve
    ReplicaChoice(String rack, long nowNs) {
        this.rack = rack;
        this.askAtNs = nowNs;
    }

    /// Where the replica is that the leader named; empty: the leader is to serve.
    String address() {
        return named == null ? "" : named.getAddress();
    }

    /// The leader has named a replica.
    void follow(PreferredReadReplica replica) {
        named = replica;
    }

    /// The replica answered as it should.
    void succeeded() {
        if (named != null) {
            backoff.reset();
        }
    }

    /// Who served does so no more: the leader is next.
    void over(long nowNs) {
        if (named != null) {
            named = null;
            askAtNs = nowNs + TimeUnit.MILLISECONDS.toNanos(backoff.nextDelayMs());
        }
    }

    /// Whether the leader serves without knowing the rack, and has done so for long enough.
    boolean isToAsk(long nowNs) {
        return !rack.isEmpty() && named == null && !isAsked && nowNs - askAtNs >= 0;
    }

    /// Says in a subscription what is wanted of the node.
    void addTo(Subscribe.Builder subscribe, long nowNs) {
        isAsked = !rack.isEmpty() && named == null && nowNs - askAtNs >= 0;
        if (isAsked) {
            subscribe.setRack(rack);
        }
        subscribe.setFromFollower(named != null);
    }

    /// Whether the replica that was named has fallen out of step since.
    boolean isLeftBehind(PartitionDescription partition) {
        return named != null && !partition.getIsrList().contains(named.getNodeId());
    }
}
