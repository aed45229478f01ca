// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;

/// A producer's memory: arrays that are in use and arrays kept for use, together never more than
/// the limit. Any thread.
final class BufferPool {

    /// Who waits is woken once this part of the limit is free, and has work for a while; woken for
    /// each array, it would cost two switches of threads a batch.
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

    /// Whether someone waits for memory.
    boolean hasWaiters() {
        return waiters > 0;
    }

    synchronized long usedBytes() {
        return usedBytes;
    }

    /// An array of exactly this size, if there is one within the limit.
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

    /// Waits for an array.
    ///
    /// @param deadlineNs monotonic time
    /// @return `null` if the deadline came first, or the thread was interrupted, which its flag
    ///   tells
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

    /// Takes an array back for use by others.
    synchronized void deallocate(byte[] buffer) {
        usedBytes -= buffer.length;
        free.computeIfAbsent(buffer.length, ignored -> new ArrayDeque<>()).push(buffer);
        freeBytes += buffer.length;
        onReleased();
    }

    /// Counts an array as no longer in use; somebody may still look at it, so it is not used again.
    synchronized void discard(byte[] buffer) {
        usedBytes -= buffer.length;
        onReleased();
    }

    /// Wakes who waits if memory came back since they were woken last. To be called now and then:
    /// less than what wakes them by itself may be all that comes.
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
        // Each large record has an array of its own size.
        free.values().removeIf(ArrayDeque::isEmpty);
        for (var pooled : free.values()) {
            var buffer = pooled.poll();
            if (buffer != null) {
                freeBytes -= buffer.length;
                return;
            }
        }
        throw new IllegalStateException("freeBytes " + freeBytes + " without free memory");
    }
}
