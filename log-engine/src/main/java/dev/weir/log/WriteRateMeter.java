// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import java.util.OptionalLong;

/// Measures a log's append rate during the last minute, and the time of its last append.
///
/// There must be a single writer. Any thread may read, but may miss a concurrent update.
final class WriteRateMeter {

    private static final long WINDOW_MS = 60_000;
    private static final long SLOT_MS = 10_000;

    /// The window begins within one slot and ends within another.
    private static final int SLOTS = (int) (WINDOW_MS / SLOT_MS) + 1;

    /// For each slot, its 10-second interval since the Unix epoch and the bytes appended in that
    /// interval. Published by the write to [#lastAppendMs].
    private final long[] slots = new long[SLOTS];

    private final long[] bytes = new long[SLOTS];

    private volatile long lastAppendMs;
    private volatile boolean isLastAppendCopy;

    void add(int sizeBytes, long nowMs) {
        var slot = nowMs / SLOT_MS;
        var index = (int) (slot % SLOTS);
        if (slots[index] != slot) {
            slots[index] = slot;
            bytes[index] = 0;
        }
        bytes[index] += sizeBytes;
        isLastAppendCopy = false;
        lastAppendMs = nowMs;
    }

    /// Notes an append of records that were written to the partition earlier.
    void onCopied(long nowMs) {
        isLastAppendCopy = true;
        lastAppendMs = nowMs;
    }

    /// Returns the average number of bytes per second during the last minute. The oldest slot
    /// counts in proportion to its part of that minute.
    long bytesPerSecond(long nowMs) {
        var slot = nowMs / SLOT_MS;
        var oldest = slot - SLOTS + 1;
        var sum = 0L;
        for (var index = 0; lastAppendMs > 0 && index < SLOTS; index++) {
            if (slots[index] == oldest) {
                sum += bytes[index] * (SLOT_MS - nowMs % SLOT_MS) / SLOT_MS;
            } else if (slots[index] > oldest && slots[index] <= slot) {
                sum += bytes[index];
            }
        }
        return sum * 1_000 / WINDOW_MS;
    }

    /// Returns the wall-clock time of the last append, or empty if there has been none.
    OptionalLong lastAppendMs() {
        return lastAppendMs == 0 ? OptionalLong.empty() : OptionalLong.of(lastAppendMs);
    }

    /// Like [#lastAppendMs], but also empty if that append was a copy.
    OptionalLong lastWriteMs() {
        return isLastAppendCopy ? OptionalLong.empty() : lastAppendMs();
    }
}
