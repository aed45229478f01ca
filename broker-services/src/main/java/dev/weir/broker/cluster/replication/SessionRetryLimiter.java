// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.replication.ReplicationSessionId;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Limits how often followers retry the request that opens a replication session, with which a
/// follower asks its leader to start replicating one partition. An instance covers all partitions
/// on one stream between two nodes.
///
/// A follower repeats its request at least every two seconds, in case the leader has dropped it.
/// After a failover or a restart, thousands of requests are waiting, and a busy leader needs longer
/// than two seconds to work through them. The retries would then arrive faster than it responds.
/// The interval between retries therefore grows with the number of requests that have no response.
/// The first request for a session is never delayed.
///
/// Thread-safe. Holds at most one entry for each partition of the stream.
final class SessionRetryLimiter {

    /// The average number of retries that are sent per [ReplicationStream#TICK_MS] at most. It can
    /// be low, because a leader keeps a request that it cannot handle yet.
    static final int RETRIES_PER_TICK = 5;

    /// The number of ticks without an attempt after which a follower has given up its request, for
    /// example because the leader has changed.
    static final int EXPIRY_TICKS = 25;

    private record PendingRequest(
            ReplicationSessionId session, long sentAtTick, long attemptedAtTick) {}

    private final Map<TopicIdPartition, PendingRequest> pending = new ConcurrentHashMap<>();
    private final AtomicLong ticks = new AtomicLong();

    /// Returns whether to send a request. If not, the caller drops it, and the follower repeats it
    /// later.
    boolean tryAdmit(TopicIdPartition partition, ReplicationSessionId session) {
        long tick = ticks.get();
        var previous = pending.get(partition);
        if (previous != null
                && previous.session.equals(session)
                && tick - previous.sentAtTick < pending.size() / RETRIES_PER_TICK) {
            pending.replace(
                    partition, previous, new PendingRequest(session, previous.sentAtTick, tick));
            return false;
        }
        pending.put(partition, new PendingRequest(session, tick, tick));
        return true;
    }

    /// Records any message from the leader of a partition.
    void onResponse(TopicIdPartition partition, ReplicationSessionId session) {
        var request = pending.isEmpty() ? null : pending.get(partition);
        if (request != null && request.session.equals(session)) {
            pending.remove(partition, request);
        }
    }

    void tick() {
        long tick = ticks.incrementAndGet();
        if (tick % EXPIRY_TICKS == 0) {
            pending.values().removeIf(request -> tick - request.attemptedAtTick >= EXPIRY_TICKS);
        }
    }
}
