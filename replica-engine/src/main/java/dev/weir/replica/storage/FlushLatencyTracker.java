// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;

/// Measures the duration of log flushes and the age of the oldest running flush. The broker's
/// heartbeat uses that age to report a stalled disk.
///
/// Thread-safe.
public final class FlushLatencyTracker {

    private final Set<Flush> inFlight = ConcurrentHashMap.newKeySet();
    private volatile LongConsumer observer = _ -> {};

    private record Flush(long startedNs, Object identity) {}

    /// Sets the observer that receives the duration of every flush, in nanoseconds, replacing the
    /// previous one. It must not block.
    public void observe(LongConsumer newObserver) {
        observer = newObserver;
    }

    /// Returns the age of the oldest running flush in milliseconds, or 0 if there is none.
    public long oldestMs() {
        long now = System.nanoTime();
        long oldestNs = 0;
        for (var flush : inFlight) {
            oldestNs = Math.max(oldestNs, now - flush.startedNs);
        }
        return oldestNs / 1_000_000;
    }

    /// Runs a flush and measures it.
    void run(Runnable task) {
        var flush = new Flush(System.nanoTime(), new Object());
        inFlight.add(flush);
        try {
            task.run();
        } finally {
            inFlight.remove(flush);
            observer.accept(System.nanoTime() - flush.startedNs);
        }
    }
}
