// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import java.util.TreeMap;

/// Lets a producer's `flush` wait for the batches that were started before it, but not for later
/// ones. Each flush starts a new epoch, and incomplete batches are counted per epoch. Thread-safe.
final class FlushBarrier {

    private final TreeMap<Long, Integer> incompleteByEpoch = new TreeMap<>();
    private long epoch;
    private volatile int waiters;

    /// Returns whether any thread is waiting in a flush.
    boolean isFlushing() {
        return waiters > 0;
    }

    /// Registers a new batch and returns its epoch.
    synchronized long onBatchStarted() {
        incompleteByEpoch.merge(epoch, 1, Integer::sum);
        return epoch;
    }

    /// Records the completion of a batch with the epoch that [#onBatchStarted] returned.
    synchronized void onBatchCompleted(long batchEpoch) {
        incompleteByEpoch.computeIfPresent(
                batchEpoch, (ignored, count) -> count == 1 ? null : count - 1);
        if (waiters > 0) {
            notifyAll();
        }
    }

    /// Blocks until all batches started before this call have completed.
    ///
    /// @param deadlineNs a `System.nanoTime()` value
    /// @param wake runs once the flush is registered, before blocking
    /// @return `false` on timeout or interruption; the interrupt flag is preserved
    boolean await(long deadlineNs, Runnable wake) {
        long flushEpoch;
        synchronized (this) {
            flushEpoch = epoch++;
            waiters++;
        }
        wake.run();
        synchronized (this) {
            try {
                while (!incompleteByEpoch.headMap(flushEpoch, true).isEmpty()) {
                    long remainingMs = (deadlineNs - System.nanoTime()) / 1_000_000;
                    if (remainingMs <= 0) {
                        return false;
                    }
                    wait(remainingMs);
                }
                return true;
            } catch (InterruptedException ignored) {
                Thread.currentThread().interrupt();
                return false;
            } finally {
                waiters--;
            }
        }
    }
}
