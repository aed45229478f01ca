// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;

/// Readers that wait for the high watermark to pass an offset, in the order they came.
///
/// Owned by the replica; not thread-safe. Bounded: [#park] refuses.
final class DelayedFetches {

    private final int maxCount;
    private final LinkedHashMap<FetchTicket, Long> offsets = new LinkedHashMap<>();

    DelayedFetches(int maxCount) {
        this.maxCount = maxCount;
    }

    boolean isEmpty() {
        return offsets.isEmpty();
    }

    /// Lets a reader wait.
    ///
    /// @param offset first offset wanted
    /// @return `false` if there is no room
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

    /// Takes out those that find something below the high watermark.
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

    /// Takes out all.
    List<FetchTicket> takeAll() {
        return takeBelow(Long.MAX_VALUE);
    }
}
