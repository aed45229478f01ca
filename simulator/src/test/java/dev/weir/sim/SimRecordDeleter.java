// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

import java.util.Map;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Deletes records at random in a third of the seeds, following the steps of `DeleteRecords`: it
/// gets the high watermark from a leader, has the controller commit the new log start offset, and
/// waits until a leader has applied it.
final class SimRecordDeleter {

    private static final int POLL_MS = 100;

    private final ClusterSimulation simulation;
    private final SimulationEngine engine;
    private final SplittableRandom random;

    SimRecordDeleter(ClusterSimulation simulation) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.random = engine.independentRandom(3);
    }

    void start() {
        if (random.nextInt(3) == 0) {
            engine.schedule(3_000, "delete records", this::begin);
        }
    }

    private void begin() {
        if (!simulation.net().isFaulty()) {
            return;
        }
        engine.schedule(200 + random.nextInt(3_000), "delete records", this::begin);
        int partition = random.nextInt(simulation.plan().partitions());
        listOffsets(
                partition,
                new OffsetQuery.Latest(IsolationLevel.READ_COMMITTED),
                found -> {
                    long start = found.logStartOffset();
                    long end = start + random.nextLong(found.highWatermark() - start + 1);
                    if (end > start) {
                        delete(partition, new DeletionBoundary(end, found.leaderEpoch()));
                    }
                });
    }

    private void delete(int partition, DeletionBoundary deletion) {
        var id = new TopicIdPartition(simulation.topicId(), partition);
        simulation
                .operator()
                .submit(
                        new ControllerCommand.DeleteRecords(new TreeMap<>(Map.of(id, deletion))),
                        outcome -> {
                            if (outcome instanceof CommandOutcome.Committed(var result, _)
                                    && result instanceof CommandResult.Deleted(var deleted, _)
                                    && deleted.contains(id)) {
                                simulation.counters().deletions++;
                                awaitLeader(partition, deletion);
                            }
                        });
    }

    private void awaitLeader(int partition, DeletionBoundary deleted) {
        var isApplied = new boolean[1];
        listOffsets(
                partition,
                new OffsetQuery.Earliest(),
                found -> {
                    isApplied[0] =
                            found.logStartOffset() >= deleted.endOffset()
                                    || found.leaderEpoch() > deleted.leaderEpoch();
                    if (isApplied[0]) {
                        simulation
                                .checker()
                                .onRecordsDeleted(
                                        partition, deleted.endOffset(), found.leaderEpoch());
                    }
                });
        engine.schedule(
                POLL_MS,
                "await deletion",
                () -> {
                    if (!isApplied[0]) {
                        awaitLeader(partition, deleted);
                    }
                });
    }

    private void listOffsets(
            int partition, OffsetQuery query, Consumer<ListOffsetsOutcome.Found> callback) {
        var node = simulation.node(simulation.anyLeader(partition, 1));
        simulation.sendRequest(
                node,
                "list offsets",
                broker ->
                        broker.storage()
                                .local(simulation.partition(partition))
                                .ifPresent(
                                        local ->
                                                local.listOffsets(
                                                        query,
                                                        OptionalInt.empty(),
                                                        outcome -> {
                                                            if (outcome
                                                                    instanceof
                                                                    ListOffsetsOutcome.Found
                                                                            found) {
                                                                simulation.sendResponse(
                                                                        node,
                                                                        "offsets",
                                                                        () ->
                                                                                callback.accept(
                                                                                        found));
                                                            }
                                                        })));
    }
}
