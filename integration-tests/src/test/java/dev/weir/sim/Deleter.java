// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.OffsetQuestion;

import java.util.Map;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Has records deleted, in a third of the seeds, in the steps of `DeleteRecords`: a leader says
/// what is committed, a controller writes down what goes, and a leader shows no more of it.
final class Deleter {

    private static final int POLL_MS = 100;

    private final Simulation simulation;
    private final Engine engine;
    private final SplittableRandom random;

    Deleter(Simulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.random = engine.aside(3);
    }

    void start() {
        if (random.nextInt(3) == 0) {
            engine.at(3_000, "delete records", this::begin);
        }
    }

    private void begin() {
        if (!simulation.net().isFaulty()) {
            return;
        }
        engine.at(200 + random.nextInt(3_000), "delete records", this::begin);
        int partition = random.nextInt(simulation.plan().partitions());
        ask(
                partition,
                new OffsetQuestion.Latest(),
                found -> {
                    long start = found.logStartOffset();
                    long end = start + random.nextLong(found.highWatermark() - start + 1);
                    if (end > start) {
                        delete(partition, new DeletionBoundary(end, found.leaderEpoch()));
                    }
                });
    }

    private void delete(int partition, DeletionBoundary wanted) {
        var id = new TopicIdPartition(simulation.topicId(), partition);
        simulation
                .operator()
                .submit(
                        new ControllerCommand.DeleteRecords(new TreeMap<>(Map.of(id, wanted))),
                        outcome -> {
                            if (outcome instanceof CommandOutcome.Committed(var result, _)
                                    && result instanceof CommandResult.Deleted(var deleted)
                                    && deleted.contains(id)) {
                                simulation.counters().deletions++;
                                awaitLeader(partition, wanted);
                            }
                        });
    }

    private void awaitLeader(int partition, DeletionBoundary deleted) {
        var hasHeard = new boolean[1];
        ask(
                partition,
                new OffsetQuestion.Earliest(),
                found -> {
                    hasHeard[0] =
                            found.logStartOffset() >= deleted.endOffset()
                                    || found.leaderEpoch() > deleted.leaderEpoch();
                    if (hasHeard[0]) {
                        simulation
                                .checker()
                                .deleted(partition, deleted.endOffset(), found.leaderEpoch());
                    }
                });
        engine.at(
                POLL_MS,
                "await deletion",
                () -> {
                    if (!hasHeard[0]) {
                        awaitLeader(partition, deleted);
                    }
                });
    }

    private void ask(
            int partition, OffsetQuestion question, Consumer<ListOffsetsOutcome.Found> then) {
        var node = simulation.node(simulation.anyLeader(partition, 1));
        simulation.ask(
                node,
                "list offsets",
                broker ->
                        broker.storage()
                                .local(simulation.partition(partition))
                                .ifPresent(
                                        local ->
                                                local.listOffsets(
                                                        question,
                                                        OptionalInt.empty(),
                                                        outcome -> {
                                                            if (outcome
                                                                    instanceof
                                                                    ListOffsetsOutcome.Found
                                                                            found) {
                                                                simulation.answer(
                                                                        node,
                                                                        "offsets",
                                                                        () -> then.accept(found));
                                                            }
                                                        })));
    }
}
