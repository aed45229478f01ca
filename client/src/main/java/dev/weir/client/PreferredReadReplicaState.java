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
final class PreferredReadReplicaState {

    private final String rack;

    /// Reading from farther away costs little, and two nodes that disagree agree soon.
    private final RetryBackoff backoff =
            new RetryBackoff(1_000, 300_000, ThreadLocalRandom.current().nextLong());

    private @Nullable PreferredReadReplica preferred;

    /// When the leader may be told the rack.
    private long requestAtNs;

    /// The subscription told it.
    private boolean isRequested;

    /// @param rack where the reader runs; empty: leaders serve
    PreferredReadReplicaState(String rack, long nowNs) {
        this.rack = rack;
        this.requestAtNs = nowNs;
    }

    /// Where the replica is that the leader named; empty: the leader is to serve.
    String address() {
        return preferred == null ? "" : preferred.getAddress();
    }

    /// The leader has named a replica.
    void setPreferred(PreferredReadReplica replica) {
        preferred = replica;
    }

    /// The replica answered as it should.
    void onSuccess() {
        if (preferred != null) {
            backoff.reset();
        }
    }

    /// Who served does so no more: the leader is next.
    void clear(long nowNs) {
        if (preferred != null) {
            preferred = null;
            requestAtNs = nowNs + TimeUnit.MILLISECONDS.toNanos(backoff.nextDelayMs());
        }
    }

    /// Whether the leader serves without knowing the rack, and has done so for long enough.
    boolean shouldRequest(long nowNs) {
        return !rack.isEmpty() && preferred == null && !isRequested && nowNs - requestAtNs >= 0;
    }

    /// Says in a subscription what is wanted of the node.
    void addTo(Subscribe.Builder subscribe, long nowNs) {
        isRequested = !rack.isEmpty() && preferred == null && nowNs - requestAtNs >= 0;
        if (isRequested) {
            subscribe.setRack(rack);
        }
        subscribe.setFromFollower(preferred != null);
    }

    /// Whether the replica that was named has fallen out of step since.
    boolean isOutOfSync(PartitionDescription partition) {
        return preferred != null && !partition.getIsrList().contains(preferred.getNodeId());
    }
}
