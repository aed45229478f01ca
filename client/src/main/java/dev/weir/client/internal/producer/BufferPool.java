// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;

/// A bounded pool of byte arrays for a producer's record batches. Arrays in use and arrays cached
/// for reuse together never exceed the limit. Thread-safe.
final class BufferPool {

    /// Waiters are woken once this fraction (1/n) of the limit is free. Waking them for each array
    /// would cost two context switches per batch.
    private static final int WAKEUP_FREE_DIVISOR = 8;

    private final long limitBytes;
    private final Map<Integer, ArrayDeque<byte[]>> free = new HashMap<>();
    private long freeBytes;
    private long usedBytes;
    private boolean hasReleasedSinceWakeup;
    private volatile int waiters;

    BufferPool(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /// Returns whether any thread is waiting for memory.
    boolean hasWaiters() {
        return waiters > 0;
    }

    synchronized long usedBytes() {
        return usedBytes;
    }

    /// Returns an array of exactly `sizeBytes`, or `null` if that would exceed the limit.
    synchronized byte @Nullable [] tryAllocate(int sizeBytes) {
        if (usedBytes + sizeBytes > limitBytes) {
            return null;
        }
        usedBytes += sizeBytes;
        var pooled = free.get(sizeBytes);
        if (pooled != null && !pooled.isEmpty()) {
            freeBytes -= sizeBytes;
            return pooled.pop();
        }
        while (usedBytes + freeBytes > limitBytes) {
            evictOne();
        }
        return new byte[sizeBytes];
    }

    /// Returns an array of exactly `sizeBytes`, blocking until memory is available.
    ///
    /// @param deadlineNs a `System.nanoTime()` value
    /// @return `null` on timeout or interruption; the interrupt flag is preserved
    synchronized byte @Nullable [] allocate(int sizeBytes, long deadlineNs) {
        waiters++;
        try {
            while (true) {
                var buffer = tryAllocate(sizeBytes);
                long remainingMs = (deadlineNs - System.nanoTime()) / 1_000_000;
                if (buffer != null || remainingMs <= 0) {
                    return buffer;
                }
                wait(remainingMs);
            }
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
            return null;
        } finally {
            waiters--;
        }
    }

    /// Returns an array to the pool for reuse.
    synchronized void deallocate(byte[] buffer) {
        usedBytes -= buffer.length;
        free.computeIfAbsent(buffer.length, ignored -> new ArrayDeque<>()).push(buffer);
        freeBytes += buffer.length;
        onReleased();
    }

    /// Releases an array's memory without reusing it, because it may still be referenced.
    synchronized void discard(byte[] buffer) {
        usedBytes -= buffer.length;
        onReleased();
    }

    /// Wakes the waiters if any memory was released since the last wakeup. Must be called
    /// periodically, because the released memory may never reach the threshold for an automatic
    /// wakeup.
    synchronized void wakeWaiters() {
        if (hasReleasedSinceWakeup) {
            hasReleasedSinceWakeup = false;
            notifyAll();
        }
    }

    private void onReleased() {
        hasReleasedSinceWakeup = true;
        if (limitBytes - usedBytes >= limitBytes / WAKEUP_FREE_DIVISOR) {
            wakeWaiters();
        }
    }

    private void evictOne() {
        // Remove empty queues, which accumulate because each large record has its own array size.
        free.values().removeIf(ArrayDeque::isEmpty);
        for (var pooled : free.values()) {
            var buffer = pooled.poll();
            if (buffer != null) {
                freeBytes -= buffer.length;
                return;
            }
        }
        throw new IllegalStateException(
                "the buffer pool accounts for "
                        + freeBytes
                        + " free bytes but holds no free array");
    }
}
