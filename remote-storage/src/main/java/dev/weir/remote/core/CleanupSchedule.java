// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import dev.weir.remote.format.ObjectName;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/// Tracks which objects a leader's commits have dropped, and when it next looks for orphans.
///
/// A request can take effect long after its sender has given up or was deposed. After an election
/// or a failure, collections therefore repeat at growing intervals, up to a day. Not thread-safe.
final class CleanupSchedule {

    static final long MAX_INTERVAL_MS = 24 * 60 * 60 * 1_000L;
    private static final int INTERVAL_FACTOR = 8;

    /// Further objects are left to a collection.
    private static final int MAX_DROPPED_OBJECTS = 128;

    /// A collection waits one more unit of delay for this many objects, which cost it two requests.
    private static final int OBJECTS_PER_DELAY = 1_000;

    private record Dropped(ObjectName name, long dueMs) {}

    private final RemoteLogLimits limits;
    private final Deque<Dropped> dropped = new ArrayDeque<>(0);
    private long minIntervalMs;
    private long intervalMs;
    private long collectionMs = Long.MAX_VALUE;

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

    void onDropped(List<ObjectName> names, long nowMs) {
        if (dropped.size() + names.size() > MAX_DROPPED_OBJECTS) {
            collectSoon(nowMs);
        } else {
            names.forEach(name -> dropped.add(new Dropped(name, nowMs + limits.readerGraceMs())));
        }
    }

    List<ObjectName> takeDue(long nowMs) {
        var names = new ArrayList<ObjectName>();
        while (deletionMs() <= nowMs) {
            names.add(dropped.removeFirst().name());
        }
        return names;
    }

    /// @param awaitsRepair whether objects are missing, so that their return should be noticed soon
    void onCollected(int objectCount, boolean awaitsRepair, long nowMs) {
        dropped.clear();
        minIntervalMs = limits.delayMs() * (1 + objectCount / OBJECTS_PER_DELAY);
        intervalMs =
                Math.min(
                        MAX_INTERVAL_MS,
                        INTERVAL_FACTOR
                                * (awaitsRepair
                                        ? minIntervalMs
                                        : Math.max(intervalMs, minIntervalMs)));
        collectionMs = nowMs + intervalMs;
    }

    long deletionMs() {
        return dropped.isEmpty() ? Long.MAX_VALUE : dropped.getFirst().dueMs();
    }

    long collectionMs() {
        return collectionMs;
    }
}
