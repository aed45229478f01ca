// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

/// Tracks when a leader next looks for garbage and for missing objects.
///
/// A request can take effect long after its sender has given up or was deposed. After an election
/// or a failure, collections therefore repeat at growing intervals, up to a day. Not thread-safe.
///
/// These collections add to the cost of a bucket. While a partition changes, its [GracePeriod]
/// takes about three listings, one PUT and one DELETE, four times in each period. With a period of
/// 0, listings follow each upload.
final class CleanupSchedule {

    static final long MAX_INTERVAL_MS = 24 * 60 * 60 * 1_000L;
    private static final int INTERVAL_FACTOR = 8;

    /// A collection waits one more unit of delay for this many objects, which cost it two requests.
    private static final int OBJECTS_PER_DELAY = 1_000;

    private final RemoteLogLimits limits;
    private long minIntervalMs;
    private long intervalMs;
    private long collectionMs = Long.MAX_VALUE;

    /// When known garbage needs a collection. That collection does not lengthen the interval.
    private long garbageMs = Long.MAX_VALUE;

    CleanupSchedule(RemoteLogLimits limits, long nowMs) {
        this.limits = limits;
        minIntervalMs = limits.delayMs();
        suspectOrphans(nowMs);
    }

    void suspectOrphans(long nowMs) {
        intervalMs = minIntervalMs;
        collectSoon(nowMs);
    }

    void collectSoon(long nowMs) {
        collectBy(nowMs + minIntervalMs);
    }

    void collectBy(long deadlineMs) {
        collectionMs = Math.min(collectionMs, deadlineMs);
    }

    /// Records garbage that needs a collection after `waitMs`.
    void onGarbage(long waitMs, long nowMs) {
        garbageMs = Math.min(garbageMs, nowMs + Math.max(waitMs, minIntervalMs));
    }

    /// @param awaitsRepair whether objects are missing, so that their return should be noticed soon
    void onCollected(int objectCount, boolean awaitsRepair, long nowMs) {
        garbageMs = Long.MAX_VALUE;
        minIntervalMs = limits.delayMs() * (1 + objectCount / OBJECTS_PER_DELAY);
        if (nowMs < collectionMs && !awaitsRepair) {
            return;
        }
        intervalMs =
                Math.min(
                        MAX_INTERVAL_MS,
                        INTERVAL_FACTOR
                                * (awaitsRepair
                                        ? minIntervalMs
                                        : Math.max(intervalMs, minIntervalMs)));
        collectionMs = nowMs + intervalMs;
    }

    long collectionMs() {
        return Math.min(collectionMs, garbageMs);
    }
}
