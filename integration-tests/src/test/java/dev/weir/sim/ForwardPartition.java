// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.routing.core.Leadership;
import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.record.PartitionState;
import dev.weir.record.RecordBatch;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.core.Durability;
import dev.weir.replica.core.NotLeader;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.Receipt;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.UUID;

/// A model of one partition: the log, and what each node has heard of its leaders. Who was elected
/// leads when he hears of it; who was replaced goes on until he hears of that, but what he takes
/// meanwhile is lost.
final class ForwardPartition {

    private static final int NOBODY = 0;

    /// Who leads by one decision.
    private record Leader(int node, int epoch) {}

    /// One batch of one record.
    ///
    /// @param number of the batch; rises with each that is sent
    /// @param producerId -1 without a sequence
    private record Entry(long number, long producerId, int sequence) {}

    /// A batch that a leader took and has not answered.
    ///
    /// @param offset -1 if it is lost already
    private record Taken(
            Leader leader, int offset, boolean isDuplicate, ProduceListener listener) {}

    private final ForwardSimulation simulation;
    private final Engine engine;
    private final TopicIdPartition id;
    private final List<Entry> log = new ArrayList<>();
    private final List<Taken> taken = new ArrayList<>();
    private final Leader[] heard = new Leader[ForwardSimulation.NODES + 1];

    /// The last committed batch of each connection: the next one must have come later.
    private final Map<Long, Long> lastNumbers = new HashMap<>();

    private Leader image = new Leader(NOBODY, 0);
    private Leader elected = image;
    private int activeEpoch = -1;
    private int committed;

    ForwardPartition(ForwardSimulation simulation, UUID topicId, int partition) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.id = new TopicIdPartition(topicId, partition);
        Arrays.fill(heard, image);
    }

    TopicIdPartition id() {
        return id;
    }

    // ------------------------------------------------------------------ who leads

    void elect() {
        int node = engine.below(8) == 0 ? NOBODY : 1 + engine.below(ForwardSimulation.NODES);
        elected = new Leader(node, elected.epoch + 1);
        simulation.tally().elections++;
        var decided = elected;
        engine.trace(id.partition() + " is led by " + decided);
        int lagMs = engine.pick(5, 50, 400);
        for (int each = 2; each <= ForwardSimulation.NODES; each++) {
            int other = each;
            engine.at(1 + engine.below(lagMs), "hear", () -> hear(other, decided));
        }
        engine.at(1 + engine.below(lagMs), "image", () -> gatewayHears(decided));
    }

    /// A node's image is there first, and its replicas follow.
    private void gatewayHears(Leader decided) {
        if (decided.epoch > image.epoch) {
            image = decided;
            simulation.imageChanged();
            engine.at(
                    engine.below(engine.pick(2, 50)),
                    "hear",
                    () -> hear(ForwardSimulation.GATEWAY, decided));
        }
    }

    void heal() {
        do {
            elect();
        } while (elected.node == NOBODY);
    }

    private void hear(int node, Leader decided) {
        if (decided.epoch <= heard[node].epoch) {
            return;
        }
        var hint = new NotLeader(decided.node == NOBODY ? -1 : decided.node, decided.epoch);
        heard[node] = decided;
        var lost = taken.stream().filter(each -> each.leader.node == node).toList();
        taken.removeAll(lost);
        lost.forEach(each -> each.listener.onOutcome(new ProduceOutcome.Refused(hint, true)));
        if (decided.node == node && decided.epoch == elected.epoch) {
            int kept = committed + engine.below(log.size() - committed + 1);
            if (kept < log.size()) {
                simulation.tally().lostTails++;
                log.subList(kept, log.size()).clear();
            }
            activeEpoch = decided.epoch;
            commitSoon(decided.epoch);
        }
    }

    /// By the gateway's image.
    Leadership leadership() {
        return image.node == NOBODY
                ? new Leadership.Nobody(image.epoch)
                : new Leadership.Led(image.node, image.epoch);
    }

    /// By the gateway's image.
    PartitionState image() {
        var nodes = List.of(1, 2, 3);
        return new PartitionState(
                nodes,
                List.of(new UUID(9, 1), new UUID(9, 2), new UUID(9, 3)),
                nodes,
                List.of(),
                List.of(),
                image.node == NOBODY ? OptionalInt.empty() : OptionalInt.of(image.node),
                image.epoch,
                image.epoch,
                false,
                DeletionBoundary.NONE);
    }

    /// Whether the replica of a node leads in this epoch, as far as it knows.
    boolean leadsIn(int node, int epoch) {
        return heard[node].equals(new Leader(node, epoch));
    }

    // ------------------------------------------------------------------ batches

    /// What the replica of a node does with a batch.
    void produce(int node, RecordBatch batch, int epoch, ProduceListener listener) {
        var known = heard[node];
        long number = batch.baseTimestampMs();
        engine.trace(
                "node " + node + " gets " + number + " in epoch " + epoch + ", knows " + known);
        if (!known.equals(new Leader(node, epoch))) {
            simulation.tally().notLeader++;
            var hint = new NotLeader(known.node == NOBODY ? -1 : known.node, known.epoch);
            refuse(listener, new ProduceOutcome.Refused(hint, false));
        } else if (simulation.isFaulty() && engine.below(200) == 0) {
            refuse(listener, new ProduceOutcome.Overloaded("model"));
        } else if (activeEpoch != epoch) {
            simulation.tally().takenByTheDeposed++;
            listener.onBatchReleased();
            taken.add(new Taken(known, -1, false, listener));
        } else {
            long producerId = batch.hasProducerId() ? batch.producerId() : -1;
            take(known, new Entry(number, producerId, batch.baseSequence()), listener);
        }
    }

    private static void refuse(ProduceListener listener, ProduceOutcome outcome) {
        listener.onOutcome(outcome);
        listener.onBatchReleased();
    }

    private void take(Leader leader, Entry entry, ProduceListener listener) {
        int expected = 0;
        for (int offset = log.size() - 1; offset >= 0 && entry.producerId >= 0; offset--) {
            var other = log.get(offset);
            if (other.producerId == entry.producerId) {
                if (other.sequence == entry.sequence) {
                    simulation.tally().duplicates++;
                    listener.onBatchReleased();
                    taken.add(new Taken(leader, offset, true, listener));
                    commitSoon(activeEpoch);
                    return;
                }
                expected = Math.max(expected, other.sequence + 1);
            }
        }
        if (entry.producerId >= 0 && entry.sequence != expected) {
            simulation.tally().gaps++;
            refuse(
                    listener,
                    new ProduceOutcome.OutOfOrderSequence(
                            entry.producerId, expected, entry.sequence));
            return;
        }
        log.add(entry);
        listener.onBatchReleased();
        taken.add(new Taken(leader, log.size() - 1, false, listener));
        commitSoon(activeEpoch);
    }

    private void commitSoon(int epoch) {
        engine.at(1 + engine.below(12), "commit", () -> commit(epoch));
    }

    private void commit(int epoch) {
        if (activeEpoch != epoch || elected.epoch != epoch) {
            return;
        }
        for (; committed < log.size(); committed++) {
            check(log.get(committed));
        }
        var done = taken.stream().filter(each -> each.leader.epoch == epoch).toList();
        taken.removeAll(done);
        for (var each : done) {
            var receipt =
                    new Receipt(
                            each.offset,
                            1,
                            epoch,
                            Durability.FSYNC,
                            List.of(1),
                            List.of(1),
                            each.isDuplicate,
                            Receipt.NO_TIME);
            each.listener.onOutcome(new ProduceOutcome.Accepted(receipt));
        }
    }

    private void check(Entry entry) {
        long connection = ForwardProducer.connection(entry.number);
        var last = lastNumbers.put(connection, entry.number);
        if (last != null && last.equals(entry.number)) {
            simulation.violated("F1", "batch " + entry.number + " is stored twice", null);
        } else if (last != null && last > entry.number) {
            simulation.violated("N", "batch " + entry.number + " is stored behind " + last, null);
        }
    }

    /// The number of the committed batch at an offset; -1 if there is none.
    long committedAt(long offset) {
        return offset < committed ? log.get((int) offset).number : -1;
    }

    boolean isCommitted(long number) {
        return log.subList(0, committed).stream().anyMatch(each -> each.number == number);
    }
}
