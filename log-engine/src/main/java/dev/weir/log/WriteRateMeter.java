// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import java.util.OptionalLong;

/// How much a log was given in the last minute, and when the last of it came.
///
/// **Threading:** one writer; read by any thread, which may miss what is added at that moment.
final class WriteRateMeter {

    private static final int SLOTS = 6;
    private static final long SLOT_MS = 10_000;

    /// Ten seconds each, counted since 1970, and the bytes that came in them. Published by
    /// [#lastWriteMs].
    private final long[] slots = new long[SLOTS];

    private final long[] bytes = new long[SLOTS];

    private volatile long lastWriteMs;

    void add(int sizeBytes, long nowMs) {
        var slot = nowMs / SLOT_MS;
        var index = (int) (slot % SLOTS);
        if (slots[index] != slot) {
            slots[index] = slot;
            bytes[index] = 0;
        }
        bytes[index] += sizeBytes;
        lastWriteMs = nowMs;
    }

    /// Bytes a second in the last minute.
    long bytesPerSecond(long nowMs) {
        var slot = nowMs / SLOT_MS;
        var sum = 0L;
        for (var index = 0; lastWriteMs > 0 && index < SLOTS; index++) {
            if (slots[index] > slot - SLOTS && slots[index] <= slot) {
                sum += bytes[index];
            }
        }
        return sum * 1_000 / (SLOTS * SLOT_MS);
    }

    /// When the last write came, in wall time.
    OptionalLong lastWriteMs() {
        return lastWriteMs == 0 ? OptionalLong.empty() : OptionalLong.of(lastWriteMs);
    }
}
