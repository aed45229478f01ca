// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.overload.core;

import dev.weir.metadata.controller.core.GcPressure;

import java.util.ArrayDeque;

/// Detects that a node is overloaded by garbage collection, from the share of wall-clock time spent
/// in pauses. Such a node still sends heartbeats between collections, so no timeout detects it.
///
/// The node is overloaded once pauses take [#OVERLOADED_PERCENT] of the last [#WINDOW_MS]. It
/// recovers when the share has stayed below [#ELEVATED_PERCENT] for the recovery time. Giving up
/// leaderships often removes the cause, and getting them back restores it, so the recovery time
/// doubles with each relapse.
///
/// Not thread-safe. Times are monotonic milliseconds.
public final class GcOverloadDetector {

    /// The period over which the share is measured.
    public static final long WINDOW_MS = 10_000;

    /// The shortest time between two samples; more frequent ones are ignored.
    public static final long SAMPLE_INTERVAL_MS = 900;

    static final int OVERLOADED_PERCENT = 50;
    static final int ELEVATED_PERCENT = 20;
    static final long MIN_RECOVERY_MS = 30_000;
    static final long MAX_RECOVERY_MS = 480_000;

    /// An overload within this time after a recovery is a relapse.
    static final long RELAPSE_MS = 600_000;

    private record Sample(long pausedMs, long atMs) {}

    private final ArrayDeque<Sample> samples = new ArrayDeque<>();
    private Sample windowStart;
    private Sample latest;
    private int pausePercent;
    private boolean isOverloaded;
    private long elevatedAtMs;
    private long relapseUntilMs;
    private long recoveryMs = MIN_RECOVERY_MS;

    /// @param pausedMs the total duration of all pauses so far
    public GcOverloadDetector(long pausedMs, long nowMs) {
        latest = new Sample(pausedMs, nowMs);
        windowStart = latest;
        relapseUntilMs = nowMs;
    }

    /// Returns whether [#sample] would use a sample taken now.
    public boolean isSampleDue(long nowMs) {
        return nowMs - latest.atMs >= SAMPLE_INTERVAL_MS;
    }

    /// Updates the state.
    ///
    /// @param pausedMs the total duration of all pauses so far
    public void sample(long pausedMs, long nowMs) {
        if (!isSampleDue(nowMs)) {
            return;
        }
        latest = new Sample(pausedMs, nowMs);
        samples.add(latest);
        while (nowMs - samples.element().atMs >= WINDOW_MS) {
            windowStart = samples.remove();
        }
        long elapsedMs = Math.max(WINDOW_MS, nowMs - windowStart.atMs);
        pausePercent = Math.clamp(100 * (pausedMs - windowStart.pausedMs) / elapsedMs, 0, 100);
        if (pausePercent >= ELEVATED_PERCENT) {
            elevatedAtMs = nowMs;
        }
        if (!isOverloaded && pausePercent >= OVERLOADED_PERCENT) {
            isOverloaded = true;
            recoveryMs =
                    nowMs < relapseUntilMs
                            ? Math.min(2 * recoveryMs, MAX_RECOVERY_MS)
                            : MIN_RECOVERY_MS;
        } else if (isOverloaded && nowMs - elevatedAtMs >= recoveryMs) {
            isOverloaded = false;
            relapseUntilMs = nowMs + RELAPSE_MS;
        }
    }

    /// Returns the state at the last sample.
    public GcPressure pressure() {
        if (isOverloaded) {
            return GcPressure.OVERLOADED;
        }
        return pausePercent >= ELEVATED_PERCENT ? GcPressure.ELEVATED : GcPressure.NORMAL;
    }

    /// Returns the share of the window that was spent in pauses, from 0 to 100.
    public int pausePercent() {
        return pausePercent;
    }

    /// Returns how long the share must stay low to end the current overload.
    public long recoveryMs() {
        return recoveryMs;
    }
}
