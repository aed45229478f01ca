// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.timing;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.metadata.timing.core.PauseHistory;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// Detects periods in which this process could not run, such as garbage collection pauses, so that
/// timeouts can exclude them. A daemon thread wakes twice per second and passes the time to a
/// [PauseHistory]. Pauses affect the whole JVM, so there is one instance.
///
/// A CPU limit stops a process for less than 100 ms at a time, which that thread does not notice,
/// while a busy thread falls seconds behind. The lateness of [watched][#watch] event loops
/// therefore extends timeouts too. It does not count as a pause.
///
/// The thread must never log or do other I/O: if it blocked, the process would appear to be paused
/// and no stall would be detected. Thread-safe.
public final class PauseDetector {

    private static final long TICK_MS = 500;
    private static final PauseDetector INSTANCE = start();

    private final PauseHistory history = new PauseHistory(TICK_MS, nowMs());

    @GuardedBy("this")
    private final Map<ScheduledExecutorService, PauseHistory> eventLoops = new HashMap<>();

    PauseDetector() {}

    /// Returns the detector of this JVM. The first call starts it.
    public static PauseDetector instance() {
        return INSTANCE;
    }

    private static PauseDetector start() {
        var detector = new PauseDetector();
        var _ = Thread.ofPlatform().daemon().name("weir-pause-detector").start(detector::run);
        return detector;
    }

    /// Returns a monotonic time in milliseconds that does not advance during pauses. Its values
    /// must not be compared with those of another clock.
    public synchronized long runningMs() {
        return history.runningMs(nowMs());
    }

    /// Returns how much of the last `ageMs` the process was running.
    public synchronized long withoutPauses(long ageMs) {
        return ageMs - history.pausedWithinMs(ageMs, nowMs());
    }

    /// See [PauseHistory#recentPausesMs].
    public synchronized long recentPausesMs(long periodMs) {
        return history.recentPausesMs(periodMs, nowMs());
    }

    /// Returns the longest [PauseHistory#timeoutExtensionMs] of the process and its watched event
    /// loops.
    public synchronized long timeoutExtensionMs() {
        long extensionMs = history.timeoutExtensionMs();
        for (var loop : eventLoops.values()) {
            extensionMs = Math.max(extensionMs, loop.timeoutExtensionMs());
        }
        return extensionMs;
    }

    /// Measures the lateness of a single-threaded event loop until it is shut down.
    public void watch(ScheduledExecutorService loop) {
        var lateness = new PauseHistory(TICK_MS, nowMs());
        synchronized (this) {
            eventLoops.put(loop, lateness);
        }
        var _ =
                loop.scheduleWithFixedDelay(
                        () -> tick(lateness), TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
    }

    private void run() {
        while (true) {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(TICK_MS));
            try {
                tick();
            } catch (OutOfMemoryError _) {
                // The thread must survive. The pause is counted, but not kept in the history.
            }
        }
    }

    private synchronized void tick() {
        history.tick(nowMs());
        eventLoops.keySet().removeIf(ScheduledExecutorService::isShutdown);
    }

    private synchronized void tick(PauseHistory lateness) {
        lateness.tick(nowMs());
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
