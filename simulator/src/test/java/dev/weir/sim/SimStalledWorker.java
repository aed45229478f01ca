// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.common.TopicIdPartition;

import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;

/// Models the worst timing of a Kafka consumer, which faults at random times would hardly produce.
/// The worker collects one or two deliveries of a record. The partition then loses that record, and
/// the group loses its state. Whenever the worker receives the replacement, it accepts one of the
/// old deliveries. It processes nothing else meanwhile.
final class SimStalledWorker {

    private final ShareSimulation simulation;
    private final SimSharePartition log;
    private final SimSharePartition.Item item;
    private final Queue<Acknowledgement> held = new ArrayDeque<>();
    private int missingCopies;

    /// Starts with the first delivery of the record at `offset`.
    SimStalledWorker(ShareSimulation simulation, SimSharePartition log, long offset) {
        this.simulation = simulation;
        this.log = log;
        item = Objects.requireNonNull(log.read(offset));
        missingCopies = simulation.engine().pick(1, 2);
        holdCopy();
    }

    boolean isActive() {
        return simulation.isFaulty() && !held.isEmpty();
    }

    /// Returns the partition to give up in the next poll, so that the record is delivered again.
    Optional<TopicIdPartition> partitionToAbandon() {
        return isActive() && missingCopies > 0 ? Optional.of(log.id()) : Optional.empty();
    }

    /// Handles a delivery, and returns the late acknowledgement to send, if any.
    Optional<Acknowledgement> onReceived(TopicIdPartition partition, AcquiredRange range) {
        if (partition.equals(log.id())
                && range.firstOffset() <= item.offset
                && item.offset <= range.lastOffset()) {
            if (item.isTruncated()) {
                return Optional.of(held.remove());
            }
            if (missingCopies > 0) {
                holdCopy();
            }
        }
        return Optional.empty();
    }

    private void holdCopy() {
        var accept =
                Acknowledgement.of(log.id(), item.offset, item.offset, Acknowledgement.Type.ACCEPT);
        simulation.history().addReadEpoch(accept, log.epoch());
        held.add(accept);
        missingCopies--;
        if (missingCopies == 0) {
            var engine = simulation.engine();
            // A group that starts again then begins at this offset.
            engine.schedule(0, "retention", () -> log.deleteBelow(item.offset));
            engine.schedule(0, "fault", simulation::loseState);
            engine.schedule(
                    engine.pick(0, 0, 0, 500),
                    "elect",
                    () -> log.electUncleanly((int) Math.max(0, log.endOffset() - item.offset)));
        }
    }
}
