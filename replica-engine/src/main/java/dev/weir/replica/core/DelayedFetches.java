// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.fetch.FetchTicket;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BiConsumer;

/// Holds the fetch requests that are waiting for the high watermark or the last stable offset to
/// pass their offset, in arrival order.
///
/// Not thread-safe: owned by the replica's state machine. The number of fetches is bounded; see
/// [#park].
final class DelayedFetches {

    private record Position(long offset, IsolationLevel isolation) {}

    private final int maxCount;
    private final LinkedHashMap<FetchTicket, Position> offsets = new LinkedHashMap<>();

    DelayedFetches(int maxCount) {
        this.maxCount = maxCount;
    }

    boolean isEmpty() {
        return offsets.isEmpty();
    }

    /// Adds a fetch that waits for `offset` to become readable.
    ///
    /// @return `false` if the limit of delayed fetches is reached
    boolean park(FetchTicket ticket, long offset, IsolationLevel isolation) {
        if (offsets.size() >= maxCount) {
            return false;
        }
        offsets.put(ticket, new Position(offset, isolation));
        return true;
    }

    void unpark(FetchTicket ticket) {
        offsets.remove(ticket);
    }

    /// Removes the fetches whose offset has become readable, and passes each to `wake`.
    void wakeReadable(
            long highWatermark,
            long lastStableOffset,
            BiConsumer<FetchTicket, FetchDecision> wake) {
        if (offsets.isEmpty()) {
            return;
        }
        for (var parked = offsets.entrySet().iterator(); parked.hasNext(); ) {
            var next = parked.next();
            var endOffset = next.getValue().isolation().endOffset(highWatermark, lastStableOffset);
            if (next.getValue().offset() < endOffset) {
                wake.accept(next.getKey(), new FetchDecision.Read(endOffset));
                parked.remove();
            }
        }
    }

    /// Removes and returns all fetches.
    List<FetchTicket> takeAll() {
        var all = List.copyOf(offsets.keySet());
        offsets.clear();
        return all;
    }
}
