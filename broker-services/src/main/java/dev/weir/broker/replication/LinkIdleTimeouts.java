// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/// Decides when to close a replication stream that has received nothing for too long (ADR 0028).
///
/// The timeout doubles if streams to the same peer keep expiring, because a peer that is slower
/// than the timeout could otherwise never replicate. Handshakes back off separately, so the failed
/// attempts to reach a hung node do not delay the detection of its next failure.
///
/// Thread-safe. Keeps two entries per peer and lane.
final class LinkIdleTimeouts {

    static final long BASE_MS = (long) ReplicationStream.MAX_IDLE_TICKS * ReplicationStream.TICK_MS;
    static final int MAX_DOUBLINGS = 3;

    /// The backoff ends after this time without an expiry.
    static final long BACKOFF_RESET_MS = 30_000;

    private record Key(ReplicationStream.Peer peer, boolean isEstablished) {}

    private record Backoff(int doublings, long expiredAtMs) {}

    private final LongSupplier extensionMs;
    private final LongSupplier nowMs;
    private final Map<Key, Backoff> backoffs = new HashMap<>();

    /// @param extensionMs the time to add because this process is starved
    /// @param nowMs monotonic time
    LinkIdleTimeouts(LongSupplier extensionMs, LongSupplier nowMs) {
        this.extensionMs = extensionMs;
        this.nowMs = nowMs;
    }

    /// Returns whether a stream that has been idle for `idleMs` must be closed, and if so counts
    /// the expiry.
    ///
    /// @param isEstablished whether the handshake is complete
    synchronized boolean checkExpired(
            ReplicationStream.Peer peer, boolean isEstablished, long idleMs) {
        var key = new Key(peer, isEstablished);
        long atMs = nowMs.getAsLong();
        var last = backoffs.get(key);
        boolean isRepeated = last != null && atMs - last.expiredAtMs < BACKOFF_RESET_MS;
        int doublings = last != null && isRepeated ? last.doublings : 0;
        if (idleMs < (BASE_MS << doublings) + extensionMs.getAsLong()) {
            return false;
        }
        backoffs.put(
                key, new Backoff(isRepeated ? Math.min(MAX_DOUBLINGS, doublings + 1) : 0, atMs));
        return true;
    }
}
