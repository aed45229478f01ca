// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.common.TopicIdPartition;

import java.util.Objects;
import java.util.Optional;

/// Models the worst timing of a Kafka consumer, which faults at random times would hardly produce.
/// The worker holds a record. The partition then loses that record, and the group loses its state.
/// If the worker receives the replacement, it accepts the old delivery. It processes nothing else
/// meanwhile.
final class SimStalledWorker {

    private final ShareSimulation simulation;
    private final SimSharePartition.Item item;
    private final Acknowledgement accept;
    private boolean hasAccepted;

    /// Starts with the delivery of the record at `offset`.
    SimStalledWorker(ShareSimulation simulation, SimSharePartition log, long offset) {
        this.simulation = simulation;
        item = Objects.requireNonNull(log.read(offset));
        accept = Acknowledgement.of(log.id(), offset, offset, Acknowledgement.Type.ACCEPT);
        simulation.history().addReadEpoch(accept, log.epoch());
        var engine = simulation.engine();
        // A group that starts again then begins at this offset.
        engine.schedule(0, "retention", () -> log.deleteBelow(offset));
        engine.schedule(0, "fault", simulation::loseState);
        engine.schedule(
                engine.pick(0, 0, 0, 500),
                "elect",
                () -> log.electUncleanly((int) Math.max(0, log.endOffset() - offset)));
    }

    boolean isActive() {
        return simulation.isFaulty() && !hasAccepted;
    }

    /// Handles a delivery, and returns the late acknowledgement to send, if any.
    Optional<Acknowledgement> onReceived(TopicIdPartition partition, AcquiredRange range) {
        hasAccepted =
                item.isTruncated()
                        && partition.equals(item.partition)
                        && range.firstOffset() <= item.offset
                        && item.offset <= range.lastOffset();
        return hasAccepted ? Optional.of(accept) : Optional.empty();
    }
}
