// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.status;

import dev.weir.replica.core.partition.ReplicaRole;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/// Holds ListOffsets lookups on a partition leader until the records appended before them have been
/// flushed, so that the result includes records that were already acknowledged.
///
/// When the leader is the only in-sync replica, Kafka shows a record as soon as it is acknowledged
/// with `acks=1`. With `durability=fsync` the high watermark waits for the flush, so a lookup right
/// after the acknowledgement would miss the record. Delaying the lookup gives Kafka's result
/// without exposing records that a crash could lose.
///
/// Not thread-safe. Holds at most 1,024 lookups, each for at most one second.
///
/// @param <T> a suspended lookup
public final class LookupsAwaitingFlush<T> {

    private static final int MAX_WAITERS = 1_024;
    private static final long WAIT_MS = 1_000;

    private record Waiter<T>(T lookup, long endOffset, long deadlineMs) {}

    private final ArrayDeque<Waiter<T>> waiters = new ArrayDeque<>(0);

    /// Returns whether only the leader's own flush keeps the high watermark below the log end
    /// offset.
    public static boolean isFlushPending(ReplicaStateSnapshot view) {
        return view.highWatermark() < view.logEndOffset()
                && view.highWatermark() >= view.durableEndOffset()
                && view.role() instanceof ReplicaRole.Leader
                && view.isr().size() == 1
                && !view.closed();
    }

    /// Suspends a lookup until the high watermark reaches `endOffset`.
    ///
    /// @param nowMs monotonic time
    /// @return `false` if too many are waiting; the caller then answers at once
    public boolean tryAdd(T lookup, long endOffset, long nowMs) {
        return waiters.size() < MAX_WAITERS
                && waiters.add(new Waiter<>(lookup, endOffset, nowMs + WAIT_MS));
    }

    public boolean isEmpty() {
        return waiters.isEmpty();
    }

    /// Removes and returns, in arrival order, the lookups whose offset is reached or whose time is
    /// up. Returns all of them if a flush would no longer raise the high watermark.
    ///
    /// @param nowMs monotonic time
    public List<T> takeDue(ReplicaStateSnapshot view, long nowMs) {
        var due = new ArrayList<T>();
        while (!waiters.isEmpty() && isDue(waiters.getFirst(), view, nowMs)) {
            due.add(waiters.removeFirst().lookup());
        }
        return due;
    }

    private static boolean isDue(Waiter<?> waiter, ReplicaStateSnapshot view, long nowMs) {
        return waiter.endOffset() <= view.highWatermark()
                || waiter.deadlineMs() <= nowMs
                || !isFlushPending(view);
    }
}
