// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.overload;

import dev.weir.broker.cluster.overload.core.GcOverloadDetector;
import dev.weir.metadata.controller.core.GcPressure;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Monitors this JVM's garbage collection pauses with a [GcOverloadDetector], and logs when the
/// node becomes overloaded or recovers.
///
/// It has no thread or timer. Heartbeats query it, and it reads the collectors' counters about once
/// per second. Thread-safe.
public final class GcMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(GcMonitor.class);

    /// Excludes the "... Cycles" beans, in which ZGC and Shenandoah report concurrent work, not
    /// pauses.
    private final List<GarbageCollectorMXBean> collectors =
            ManagementFactory.getGarbageCollectorMXBeans().stream()
                    .filter(collector -> !collector.getName().endsWith("Cycles"))
                    .toList();

    private final GcOverloadDetector detector = new GcOverloadDetector(pausedMs(), nowMs());

    /// Returns the current state.
    public synchronized GcPressure pressure() {
        long nowMs = nowMs();
        if (detector.isSampleDue(nowMs)) {
            boolean wasOverloaded = detector.pressure() == GcPressure.OVERLOADED;
            detector.sample(pausedMs(), nowMs);
            if (wasOverloaded != (detector.pressure() == GcPressure.OVERLOADED)) {
                logChange(wasOverloaded);
            }
        }
        return detector.pressure();
    }

    /// Returns whether the node should not lead.
    public boolean isOverloaded() {
        return pressure() == GcPressure.OVERLOADED;
    }

    private void logChange(boolean hasRecovered) {
        if (hasRecovered) {
            LOG.info("Garbage collection is back to normal; this node can lead again");
            return;
        }
        LOG.warn(
                "Garbage collection pauses took {}% of the last {} s. The heap of {} MiB may be too"
                    + " small, or a lack of CPU or swapping may lengthen the pauses. This node"
                    + " gives up its leaderships where a healthy node can take them, until pauses"
                    + " have been normal for {} s. Check the machine's load. If it is normal,"
                    + " increase WEIR_HEAP or reduce the node's load.",
                detector.pausePercent(),
                GcOverloadDetector.WINDOW_MS / 1_000,
                Runtime.getRuntime().maxMemory() >> 20,
                detector.recoveryMs() / 1_000);
    }

    private long pausedMs() {
        long totalMs = 0;
        for (var collector : collectors) {
            totalMs += Math.max(0, collector.getCollectionTime());
        }
        return totalMs;
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
