// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.PartitionState;
import dev.weir.record.RecordBatch;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.UUID;

/// Models one partition for [ForwardingSimulation]: its log, and each node's view of its leader.
///
/// A new leader takes over when it learns of its election. A deposed leader keeps accepting batches
/// until it learns of the change, and those batches are lost.
final class ForwardingPartitionModel {

    private static final int NO_LEADER = 0;

    /// The result of one election.
    private record Leader(int node, int epoch) {}

    /// A batch with a single record.
    ///
    /// @param number the batch's number, which increases with each batch of a connection
    /// @param producerId the producer ID, or -1 if the producer is not idempotent
    private record Entry(long number, long producerId, int sequence) {}

    /// A batch that a leader has accepted but not yet acknowledged.
    ///
    /// @param offset the batch's offset, or -1 if a deposed leader accepted it
    private record PendingBatch(
            Leader leader, int offset, boolean isDuplicate, ProduceListener listener) {}

    private final ForwardingSimulation simulation;
    private final SimulationEngine engine;
    private final TopicIdPartition id;
    private final List<Entry> log = new ArrayList<>();
    private final List<PendingBatch> pending = new ArrayList<>();
    private final Leader[] knownLeaders = new Leader[ForwardingSimulation.NODES + 1];

    /// The number of the last committed batch of each connection. The next one must be higher.
    private final Map<Long, Long> lastNumbers = new HashMap<>();

    private Leader image = new Leader(NO_LEADER, 0);
    private Leader elected = image;
    private int activeEpoch = -1;
    private int committed;

    ForwardingPartitionModel(ForwardingSimulation simulation, UUID topicId, int partition) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.id = new TopicIdPartition(topicId, partition);
        Arrays.fill(knownLeaders, image);
    }

    TopicIdPartition id() {
        return id;
    }

    // ------------------------------------------------------------------ leadership

    void elect() {
        int node =
                engine.nextInt(8) == 0 ? NO_LEADER : 1 + engine.nextInt(ForwardingSimulation.NODES);
        elected = new Leader(node, elected.epoch + 1);
        simulation.counters().elections++;
        var newLeader = elected;
        engine.trace(id.partition() + " is led by " + newLeader);
        int lagMs = engine.pick(5, 50, 400);
        for (int each = 2; each <= ForwardingSimulation.NODES; each++) {
            int other = each;
            engine.schedule(
                    1 + engine.nextInt(lagMs), "learn", () -> onLeaderKnown(other, newLeader));
        }
        engine.schedule(1 + engine.nextInt(lagMs), "image", () -> onGatewayImage(newLeader));
    }

    /// Updates the gateway's metadata image. Its replica learns of the change slightly later.
    private void onGatewayImage(Leader newLeader) {
        if (newLeader.epoch > image.epoch) {
            image = newLeader;
            simulation.onImageChanged();
            engine.schedule(
                    engine.nextInt(engine.pick(2, 50)),
                    "learn",
                    () -> onLeaderKnown(ForwardingSimulation.GATEWAY, newLeader));
        }
    }

    void heal() {
        do {
            elect();
        } while (elected.node == NO_LEADER);
    }

    private void onLeaderKnown(int node, Leader newLeader) {
        if (newLeader.epoch <= knownLeaders[node].epoch) {
            return;
        }
        var hint =
                new NotLeaderHint(
                        newLeader.node == NO_LEADER ? -1 : newLeader.node, newLeader.epoch);
        knownLeaders[node] = newLeader;
        var lost = pending.stream().filter(each -> each.leader.node == node).toList();
        pending.removeAll(lost);
        lost.forEach(each -> each.listener.onOutcome(new ProduceOutcome.Rejected(hint, true)));
        if (newLeader.node == node && newLeader.epoch == elected.epoch) {
            int survived = committed + engine.nextInt(log.size() - committed + 1);
            if (survived < log.size()) {
                simulation.counters().lostTails++;
                log.subList(survived, log.size()).clear();
            }
            activeEpoch = newLeader.epoch;
            commitSoon(newLeader.epoch);
        }
    }

    /// Returns the partition's state according to the gateway's image.
    PartitionState image() {
        var nodes = List.of(1, 2, 3);
        return PartitionState.builder(
                        nodes, List.of(new UUID(9, 1), new UUID(9, 2), new UUID(9, 3)))
                .leader(image.node == NO_LEADER ? OptionalInt.empty() : OptionalInt.of(image.node))
                .leaderEpoch(image.epoch)
                .partitionEpoch(image.epoch)
                .build();
    }

    /// Returns whether a node's replica considers itself the leader in `epoch`.
    boolean leadsIn(int node, int epoch) {
        return knownLeaders[node].equals(new Leader(node, epoch));
    }

    // ------------------------------------------------------------------ batches

    /// Handles a produce request on a node's replica.
    void produce(int node, RecordBatch batch, int epoch, ProduceListener listener) {
        var known = knownLeaders[node];
        long number = batch.baseTimestampMs();
        engine.trace(
                "node "
                        + node
                        + " receives batch "
                        + number
                        + " in epoch "
                        + epoch
                        + "; its view is "
                        + known);
        if (!known.equals(new Leader(node, epoch))) {
            simulation.counters().notLeader++;
            var hint = new NotLeaderHint(known.node == NO_LEADER ? -1 : known.node, known.epoch);
            reject(listener, new ProduceOutcome.Rejected(hint, false));
        } else if (simulation.isFaulty() && engine.nextInt(200) == 0) {
            reject(listener, new ProduceOutcome.Overloaded("model"));
        } else if (activeEpoch != epoch) {
            simulation.counters().acceptedByDeposedLeader++;
            listener.onBatchReleased();
            pending.add(new PendingBatch(known, -1, false, listener));
        } else {
            long producerId = batch.hasProducerId() ? batch.producerId() : -1;
            append(known, new Entry(number, producerId, batch.baseSequence()), listener);
        }
    }

    private static void reject(ProduceListener listener, ProduceOutcome outcome) {
        listener.onOutcome(outcome);
        listener.onBatchReleased();
    }

    private void append(Leader leader, Entry entry, ProduceListener listener) {
        int expected = 0;
        for (int offset = log.size() - 1; offset >= 0 && entry.producerId >= 0; offset--) {
            var other = log.get(offset);
            if (other.producerId == entry.producerId) {
                if (other.sequence == entry.sequence) {
                    simulation.counters().duplicates++;
                    listener.onBatchReleased();
                    pending.add(new PendingBatch(leader, offset, true, listener));
                    commitSoon(activeEpoch);
                    return;
                }
                expected = Math.max(expected, other.sequence + 1);
            }
        }
        if (entry.producerId >= 0 && entry.sequence != expected) {
            simulation.counters().gaps++;
            reject(
                    listener,
                    new ProduceOutcome.OutOfOrderSequence(
                            entry.producerId, expected, entry.sequence));
            return;
        }
        log.add(entry);
        listener.onBatchReleased();
        pending.add(new PendingBatch(leader, log.size() - 1, false, listener));
        commitSoon(activeEpoch);
    }

    private void commitSoon(int epoch) {
        engine.schedule(1 + engine.nextInt(12), "commit", () -> commit(epoch));
    }

    private void commit(int epoch) {
        if (activeEpoch != epoch || elected.epoch != epoch) {
            return;
        }
        for (; committed < log.size(); committed++) {
            check(log.get(committed));
        }
        var done = pending.stream().filter(each -> each.leader.epoch == epoch).toList();
        pending.removeAll(done);
        for (var each : done) {
            var receipt =
                    new ProduceReceipt(
                            each.offset,
                            1,
                            epoch,
                            Durability.FSYNC,
                            List.of(1),
                            List.of(1),
                            each.isDuplicate,
                            ProduceReceipt.NO_TIMESTAMP);
            each.listener.onOutcome(new ProduceOutcome.Accepted(receipt));
        }
    }

    private void check(Entry entry) {
        long connection = SimForwardingProducer.connection(entry.number);
        var last = lastNumbers.put(connection, entry.number);
        if (last != null && last.equals(entry.number)) {
            simulation.reportViolation("F1", "batch " + entry.number + " is stored twice", null);
        } else if (last != null && last > entry.number) {
            simulation.reportViolation(
                    "N",
                    "batch " + entry.number + " is stored after the later batch " + last,
                    null);
        }
    }

    /// Returns the number of the committed batch at `offset`, or -1 if there is none.
    long committedAt(long offset) {
        return offset < committed ? log.get((int) offset).number : -1;
    }

    boolean isCommitted(long number) {
        return log.subList(0, committed).stream().anyMatch(each -> each.number == number);
    }
}
