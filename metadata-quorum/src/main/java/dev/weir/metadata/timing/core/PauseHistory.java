// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.timing.core;

import java.util.ArrayDeque;
import java.util.Comparator;

/// Derives the pauses of a process from the lateness of a periodic tick. A pause is time in which
/// the process could not run: CPU starvation, garbage collection, swapping or a suspended VM. An
/// overdue tick counts as a pause in progress, so a pause is visible as soon as the process
/// resumes, even before the tick has run.
///
/// Not thread-safe. Times are monotonic milliseconds. Keeps at most [#MAX_PAUSES] pauses.
public final class PauseHistory {

    /// Lateness up to this value is normal scheduling jitter.
    static final long JITTER_MS = 100;

    /// The period over which pauses determine [#timeoutExtensionMs].
    static final long WINDOW_MS = 30_000;

    /// The number of pauses in the window from which timeouts are extended. Fewer are isolated
    /// events and no evidence that the peers are slow.
    static final int REPEATED_PAUSES = 3;

    /// The ratio of the extension to the pause length. A message passes through several threads on
    /// both nodes, and each can be delayed.
    static final int EXTENSION_FACTOR = 4;

    static final long MAX_EXTENSION_MS = 8_000;
    private static final int MAX_PAUSES = 128;

    private record Pause(long startMs, long endMs) {
        long durationMs() {
            return endMs - startMs;
        }
    }

    private final long tickMs;
    private final ArrayDeque<Pause> pauses = new ArrayDeque<>();
    private long lastTickMs;
    private long pausedMs;
    private long extensionMs;

    /// Creates an empty history that expects a tick every `tickMs` milliseconds.
    public PauseHistory(long tickMs, long nowMs) {
        this.tickMs = tickMs;
        this.lastTickMs = nowMs;
    }

    /// Records a tick.
    public void tick(long nowMs) {
        long overdueMs = overdueMs(nowMs);
        lastTickMs = nowMs;
        if (overdueMs > 0) {
            pausedMs += overdueMs;
            pauses.add(new Pause(nowMs - overdueMs, nowMs));
            if (pauses.size() > MAX_PAUSES) {
                pauses.remove();
            }
        }
        if (overdueMs > 0 || extensionMs > 0) {
            extensionMs = Math.min(MAX_EXTENSION_MS, EXTENSION_FACTOR * repeatedPauseMs(nowMs));
        }
    }

    /// Returns a monotonic time that does not advance during pauses.
    public long runningMs(long nowMs) {
        return nowMs - pausedMs - overdueMs(nowMs);
    }

    /// Returns how much of the last `periodMs` the process was paused.
    public long pausedWithinMs(long periodMs, long nowMs) {
        long totalMs = Math.min(periodMs, overdueMs(nowMs));
        for (var pause : pauses) {
            totalMs += Math.max(0, pause.endMs - Math.max(pause.startMs, nowMs - periodMs));
        }
        return totalMs;
    }

    /// Returns the full duration of the pauses that are in progress or ended in the last
    /// `periodMs`.
    public long recentPausesMs(long periodMs, long nowMs) {
        long totalMs = overdueMs(nowMs);
        for (var pause : pauses) {
            totalMs += nowMs - pause.endMs <= periodMs ? pause.durationMs() : 0;
        }
        return totalMs;
    }

    /// Returns the time to add to a timeout for a peer, as of the last tick: 0 on a healthy machine
    /// and at most [#MAX_EXTENSION_MS]. A process that is paused repeatedly assumes that its peers
    /// are as slow, like the local health multiplier of Lifeguard (Dadgar et al., 2018).
    public long timeoutExtensionMs() {
        return extensionMs;
    }

    private long repeatedPauseMs(long nowMs) {
        return pauses.stream()
                .filter(pause -> nowMs - pause.endMs <= WINDOW_MS)
                .map(Pause::durationMs)
                .sorted(Comparator.reverseOrder())
                .skip(REPEATED_PAUSES - 1)
                .findFirst()
                .orElse(0L);
    }

    private long overdueMs(long nowMs) {
        return Math.max(0, nowMs - lastTickMs - tickMs - JITTER_MS);
    }
}
