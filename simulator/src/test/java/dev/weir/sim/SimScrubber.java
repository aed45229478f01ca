// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.replica.shell.LocalPartition;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/// Stands in for the scrubber's threads on a simulated node: periodically scrubs segments and
/// repairs corruption through the real partition code, as simulation events.
final class SimScrubber {

    private static final int SCAN_INTERVAL_MS = 1_000;
    private static final int REPAIR_DELAY_MS = 100;
    private static final int RETRY_MS = 1_000;

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SimNode node;
    private final Collection<LocalPartition> partitions;
    private final SimRepairFetcher fetcher;
    private final Consumer<LogException> onLogFailure;
    private final Map<TopicIdPartition, Long> notBeforeMs = new HashMap<>();
    private boolean isDue;

    /// Starts scrubbing.
    ///
    /// @param partitions a live view of the open partitions
    SimScrubber(
            ClusterSimulation simulation,
            SimNode node,
            Collection<LocalPartition> partitions,
            SimRepairFetcher fetcher,
            Consumer<LogException> onLogFailure) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.node = node;
        this.partitions = partitions;
        this.fetcher = fetcher;
        this.onLogFailure = onLogFailure;
        fetcher.onResponse(
                () -> {
                    notBeforeMs.clear();
                    wake(1);
                });
        engine.scheduleOn(node, engine.nextInt(SCAN_INTERVAL_MS), "scrub", this::scrub);
    }

    /// Schedules a repair because corruption was detected.
    void wake() {
        wake(REPAIR_DELAY_MS);
    }

    private void wake(int delayMs) {
        if (!isDue) {
            isDue = true;
            engine.scheduleOn(node, delayMs, "repair", this::repair);
        }
    }

    private void repair() {
        isDue = false;
        for (var partition : partitions) {
            var base = partition.log().scrub().firstCorruptSegment();
            if (base.isEmpty()) {
                continue;
            }
            if (notBeforeMs.getOrDefault(partition.id(), 0L) <= engine.nowMs()) {
                scrub(partition, base.getAsLong());
                if (partition.log().scrub().firstCorruptSegment().equals(base)) {
                    notBeforeMs.put(partition.id(), engine.nowMs() + RETRY_MS);
                }
            }
            if (partition.log().scrub().isCorrupt()) {
                wake();
            }
        }
    }

    /// Scrubs one random segment of each partition, and the segments with injected corruption.
    /// During the faults the latter are usually skipped, so that readers and followers find the
    /// corruption first.
    private void scrub() {
        engine.scheduleOn(
                node,
                SCAN_INTERVAL_MS / 2 + engine.nextInt(SCAN_INTERVAL_MS),
                "scrub",
                this::scrub);
        var isLate = simulation.net().isFaulty() && engine.nextInt(4) > 0;
        var corruptFiles = simulation.corruptionInjector().corruptFiles(node);
        for (var partition : partitions) {
            var sealed = partition.log().scrub().settledSegments();
            if (sealed.isEmpty()) {
                continue;
            }
            scrub(partition, sealed.get(engine.nextInt(sealed.size())));
            for (var path : corruptFiles) {
                var name = path.getFileName().toString();
                var base = SegmentFileNames.offsetIn(name, SegmentFileNames.LOG).orElse(-1);
                if (!isLate
                        && path.getParent().endsWith(partition.id().directoryName())
                        && sealed.contains(base)) {
                    scrub(partition, base);
                }
            }
        }
    }

    private void scrub(LocalPartition partition, long baseOffset) {
        fetcher.runRepair(
                () -> {
                    try {
                        var result = partition.scrub(baseOffset, _ -> {});
                        simulation.counters().repairedRanges += result.repairedRanges();
                        if (result.corruptRanges() > 0 && engine.isTracing()) {
                            engine.trace(
                                    "node %d p%d from %d: %s"
                                            .formatted(
                                                    node.id(),
                                                    partition.id().partition(),
                                                    baseOffset,
                                                    result));
                        }
                        if (result.corruptRanges() > result.repairedRanges()) {
                            wake();
                        }
                    } catch (LogException.LogClosedException
                            | LogException.MissingFileException _) {
                        // The log was closed or the segment deleted in the meantime.
                    } catch (LogException e) {
                        onLogFailure.accept(e);
                    }
                });
    }
}
