// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogException;
import dev.weir.log.segment.SegmentFileName;
import dev.weir.replica.shell.LocalPartition;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;

/// Looks at what lies still on a node, and mends what is damaged there, by the partitions' own
/// means: what the scrubber's threads do, as events.
final class Mending {

    private static final int LOOK_MS = 1_000;
    private static final int MENDING_MS = 100;
    private static final int RETRY_MS = 1_000;

    private final Simulation simulation;
    private final Engine engine;
    private final SimNode node;
    private final Collection<LocalPartition> partitions;
    private final SimCopies copies;
    private final Consumer<LogException> onLogFailure;
    private final Map<TopicIdPartition, Long> notBeforeMs = new HashMap<>();
    private boolean isDue;

    /// @param partitions that are open, always as they are now
    Mending(
            Simulation simulation,
            SimNode node,
            Collection<LocalPartition> partitions,
            SimCopies copies,
            Consumer<LogException> onLogFailure) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.node = node;
        this.partitions = partitions;
        this.copies = copies;
        this.onLogFailure = onLogFailure;
        copies.onCopy(
                () -> {
                    notBeforeMs.clear();
                    wake(1);
                });
        engine.on(node, engine.below(LOOK_MS), "scrub", this::look);
    }

    /// Somebody met damage.
    void wake() {
        wake(MENDING_MS);
    }

    private void wake(int delayMs) {
        if (!isDue) {
            isDue = true;
            engine.on(node, delayMs, "mending", this::mend);
        }
    }

    private void mend() {
        isDue = false;
        for (var partition : partitions) {
            var base = partition.log().scrub().firstDamaged();
            if (base.isEmpty()) {
                continue;
            }
            if (notBeforeMs.getOrDefault(partition.id(), 0L) <= engine.nowMs()) {
                look(partition, base.getAsLong());
                if (partition.log().scrub().firstDamaged().equals(base)) {
                    notBeforeMs.put(partition.id(), engine.nowMs() + RETRY_MS);
                }
            }
            if (partition.log().scrub().isDamaged()) {
                wake();
            }
        }
    }

    /// Of each partition one segment, and what is changed: during the faults late, so that others
    /// meet it first.
    private void look() {
        engine.on(node, LOOK_MS / 2 + engine.below(LOOK_MS), "scrub", this::look);
        var isLate = simulation.net().isFaulty() && engine.below(4) > 0;
        var rotten = simulation.rot().rottenFiles(node);
        for (var partition : partitions) {
            var still = partition.log().scrub().still();
            if (still.isEmpty()) {
                continue;
            }
            look(partition, still.get(engine.below(still.size())));
            for (var path : rotten) {
                var name = path.getFileName().toString();
                var base = SegmentFileName.offsetIn(name, SegmentFileName.LOG).orElse(-1);
                if (!isLate
                        && path.getParent().endsWith(partition.id().directoryName())
                        && still.contains(base)) {
                    look(partition, base);
                }
            }
        }
    }

    private void look(LocalPartition partition, long baseOffset) {
        copies.mending(
                () -> {
                    try {
                        var found = partition.scrub(baseOffset, _ -> {});
                        simulation.counters().mendedPlaces += found.mendedParts();
                        if (found.damagedParts() > 0 && engine.isTracing()) {
                            engine.trace(
                                    "node %d p%d from %d: %s"
                                            .formatted(
                                                    node.id(),
                                                    partition.id().partition(),
                                                    baseOffset,
                                                    found));
                        }
                        if (found.damagedParts() > found.mendedParts()) {
                            wake();
                        }
                    } catch (LogException.LogClosedException
                            | LogException.MissingFileException _) {
                        // It went away meanwhile.
                    } catch (LogException e) {
                        onLogFailure.accept(e);
                    }
                });
    }
}
