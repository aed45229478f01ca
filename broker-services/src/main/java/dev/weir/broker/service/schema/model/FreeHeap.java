// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.time.Clock;

import java.lang.ref.SoftReference;
import java.util.ArrayList;

/// Tests whether the heap has space for an allocation, without risking an `OutOfMemoryError`, which
/// would stop the node.
///
/// The JVM counts garbage and soft references as used memory, so its figure can only prove that
/// there is space. If it does not, this class allocates the amount in soft references. The JVM
/// clears those instead of failing, so the space exists if they all survive.
///
/// Thread-safe. A call can cause a garbage collection.
final class FreeHeap {

    /// Stays free for the requests that arrive while the caller uses its memory.
    private static final long MARGIN_BYTES =
            Math.min(16L << 20, Runtime.getRuntime().maxMemory() / 16);

    /// The maximum heap size includes a survivor space of up to this fraction, in which nothing can
    /// be allocated.
    private static final int SURVIVOR_DIVISOR = 8;

    private static final int CHUNK_BYTES = 128 << 10;

    /// A failed test causes several full garbage collections, so clients must not be able to repeat
    /// it at once.
    private static final long BACKOFF_MS = 10_000;

    /// Until `endMs` of the monotonic clock, amounts above `maxBytes` are refused without a test.
    private record Backoff(long endMs, long maxBytes) {}

    private static volatile Backoff backoff = new Backoff(Long.MIN_VALUE, 0);

    private FreeHeap() {}

    /// Returns whether `bytes` and a margin are known to be free now. Reserves nothing.
    static boolean has(long bytes) {
        long neededBytes = bytes + MARGIN_BYTES;
        if (neededBytes <= unusedBytes()) {
            return true;
        }
        var current = backoff;
        if (bytes > current.maxBytes && Clock.SYSTEM.monotonicMs() < current.endMs) {
            return false;
        }
        // A failed test also clears other soft references, such as those to evicted schemas.
        if (canAllocate(neededBytes) || neededBytes <= unusedBytes()) {
            return true;
        }
        backoff = new Backoff(Clock.SYSTEM.monotonicMs() + BACKOFF_MS, bytes / 4);
        return false;
    }

    private static long unusedBytes() {
        var runtime = Runtime.getRuntime();
        long usableBytes = runtime.maxMemory() - runtime.maxMemory() / SURVIVOR_DIVISOR;
        return usableBytes - (runtime.totalMemory() - runtime.freeMemory());
    }

    private static boolean canAllocate(long bytes) {
        var chunks = new ArrayList<SoftReference<byte[]>>();
        try {
            for (long allocated = 0; allocated < bytes; allocated += CHUNK_BYTES) {
                chunks.add(new SoftReference<>(new byte[CHUNK_BYTES]));
                if (chunks.getFirst().refersTo(null)) {
                    return false;
                }
            }
            return true;
        } finally {
            chunks.forEach(SoftReference::clear);
        }
    }
}
