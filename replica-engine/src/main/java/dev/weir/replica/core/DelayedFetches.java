// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/// Holds the fetch requests that are waiting for the high watermark to pass their offset, in
/// arrival order.
///
/// Not thread-safe: owned by the replica's state machine. The number of fetches is bounded; see
/// [#park].
final class DelayedFetches {

    private final int maxCount;
    private final LinkedHashMap<FetchTicket, Long> offsets = new LinkedHashMap<>();

    DelayedFetches(int maxCount) {
        this.maxCount = maxCount;
    }

    boolean isEmpty() {
        return offsets.isEmpty();
    }

    /// Adds a fetch that waits for `offset` to be committed.
    ///
    /// @return `false` if the limit of delayed fetches is reached
    boolean park(FetchTicket ticket, long offset) {
        if (offsets.size() >= maxCount) {
            return false;
        }
        offsets.put(ticket, offset);
        return true;
    }

    void unpark(FetchTicket ticket) {
        offsets.remove(ticket);
    }

    /// Removes and returns the fetches whose offset is below the high watermark.
    List<FetchTicket> takeBelow(long highWatermark) {
        if (offsets.isEmpty()) {
            return List.of();
        }
        var ready = new ArrayList<FetchTicket>();
        offsets.entrySet()
                .removeIf(
                        parked -> {
                            var isReady = parked.getValue() < highWatermark;
                            if (isReady) {
                                ready.add(parked.getKey());
                            }
                            return isReady;
                        });
        return ready;
    }

    /// Removes and returns all fetches.
    List<FetchTicket> takeAll() {
        return takeBelow(Long.MAX_VALUE);
    }
}
