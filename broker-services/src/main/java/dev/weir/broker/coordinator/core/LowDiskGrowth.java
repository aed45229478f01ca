// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.coordinator.core;

import dev.weir.common.ResourceOwner;

import java.util.HashMap;
import java.util.Map;

/// Limits the state that each user or address adds to one shard while the disk's reserve is low
/// (ADR 0047). Compaction cannot free the space of such state, and other owners need it.
///
/// Not thread-safe: used only on the coordinator thread.
public final class LowDiskGrowth {

    private static final int MAX_BYTES = 64 << 10;

    /// The positive growth of each user or address since the reserve became low, in bytes.
    private final Map<ResourceOwner, Long> growth = new HashMap<>();

    private boolean isReserveLow;

    /// Returns whether the limit applies.
    public boolean isReserveLow() {
        return isReserveLow;
    }

    /// Starts or ends the limit. Ending it forgets all growth.
    public void setReserveLow(boolean isLow) {
        isReserveLow = isLow;
        if (!isLow) {
            growth.clear();
        }
    }

    /// Counts a change of an owner's state.
    ///
    /// @param bytes negative if the state has shrunk
    public void add(ResourceOwner owner, long bytes) {
        if (isReserveLow && growth.merge(owner.withoutClientId(), bytes, Long::sum) <= 0) {
            growth.remove(owner.withoutClientId());
        }
    }

    /// Returns whether an owner may add this many bytes. It may always add none.
    public boolean admits(ResourceOwner owner, long bytes) {
        return !isReserveLow
                || bytes <= 0
                || growth.getOrDefault(owner.withoutClientId(), 0L) + bytes <= MAX_BYTES;
    }
}
