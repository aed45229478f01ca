// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.PreferredReadReplica;
import dev.weir.api.v1.Subscribe;
import dev.weir.client.internal.core.RetryBackoff;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/// Tracks whether a partition is fetched from its leader or from the preferred read replica that
/// the leader selected in the reader's rack (as in KIP-392).
///
/// If that replica fails, the reader falls back to the leader and omits its rack for a backoff
/// period. This prevents the two nodes from redirecting the reader back and forth.
///
/// Not thread-safe: used by the polling thread. Times are `System.nanoTime()` values.
final class PreferredReadReplicaState {

    private final String rack;

    /// The backoff can be long, because fetching from the leader costs little and nodes with
    /// different metadata soon converge.
    private final RetryBackoff backoff =
            new RetryBackoff(1_000, 300_000, ThreadLocalRandom.current().nextLong());

    private @Nullable PreferredReadReplica preferred;

    /// The earliest time at which a subscription may include the rack.
    private long requestAtNs;

    /// Whether the current subscription included the rack.
    private boolean isRequested;

    /// @param rack the reader's rack, or empty to always fetch from the leader
    PreferredReadReplicaState(String rack, long nowNs) {
        this.rack = rack;
        this.requestAtNs = nowNs;
    }

    /// Returns the address of the preferred read replica, or an empty string to fetch from the
    /// leader.
    String address() {
        return preferred == null ? "" : preferred.getAddress();
    }

    /// Switches to the replica that the leader selected.
    void setPreferred(PreferredReadReplica replica) {
        preferred = replica;
    }

    /// Resets the backoff after a successful response from the preferred replica.
    void onSuccess() {
        if (preferred != null) {
            backoff.reset();
        }
    }

    /// Falls back to the leader and starts the backoff, if a preferred replica was in use.
    void clear(long nowNs) {
        if (preferred != null) {
            preferred = null;
            requestAtNs = nowNs + TimeUnit.MILLISECONDS.toNanos(backoff.nextDelayMs());
        }
    }

    /// Returns whether to resubscribe with the rack: the current subscription to the leader omitted
    /// it, and the backoff has expired.
    boolean shouldRequest(long nowNs) {
        return !rack.isEmpty() && preferred == null && !isRequested && nowNs - requestAtNs >= 0;
    }

    /// Sets the `rack` and `from_follower` fields of a subscription.
    void addTo(Subscribe.Builder subscribe, long nowNs) {
        isRequested = !rack.isEmpty() && preferred == null && nowNs - requestAtNs >= 0;
        if (isRequested) {
            subscribe.setRack(rack);
        }
        subscribe.setFromFollower(preferred != null);
    }

    /// Returns whether the preferred replica has left the ISR.
    boolean isOutOfSync(PartitionDescription partition) {
        return preferred != null && !partition.getIsrList().contains(preferred.getNodeId());
    }
}
