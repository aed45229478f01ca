// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.CommittedOffset;
import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// What one process of a group reads, and how far it got. The checker sees all of it.
///
/// Offsets of a partition belong to a lineage: reading makes them rise in it, and whoever goes back
/// on purpose begins another one.
final class SimConsumerPositions {

    /// Where reading stands in a partition.
    ///
    /// @param memberId under which it was given
    /// @param offset of the next record
    record Position(String memberId, long offset, int lineage) {}

    private final GroupSimulation simulation;
    private final String group;
    private final SortedMap<TopicIdPartition, Position> current = new TreeMap<>();

    /// The lineage of each offset that the program has said, by partition.
    private final Map<TopicIdPartition, Map<Long, Integer>> reportedLineages = new HashMap<>();

    SimConsumerPositions(GroupSimulation simulation, String group) {
        this.simulation = simulation;
        this.group = group;
    }

    SortedSet<TopicIdPartition> partitions() {
        return new TreeSet<>(current.keySet());
    }

    Position position(TopicIdPartition partition) {
        return current.get(partition);
    }

    /// Where reading stands in some partitions.
    SortedMap<TopicIdPartition, Position> snapshot(Collection<TopicIdPartition> partitions) {
        var selected = new TreeMap<>(current);
        selected.keySet().retainAll(partitions);
        return selected;
    }

    /// Begins to read.
    ///
    /// @param start committed offset, as the group says it; empty: from the first record
    void startReading(String memberId, TopicIdPartition partition, OptionalLong start) {
        var lineages = reportedLineages.getOrDefault(partition, Map.of());
        int lineage =
                simulation.checker().onReadStarted(group, memberId, partition, start, lineages);
        current.put(partition, new Position(memberId, start.orElse(0), lineage));
        simulation.engine().trace(memberId + " reads " + partition + " from " + start.orElse(0));
        simulation.checker().addReader(group, partition, this);
    }

    void stopReading(Collection<TopicIdPartition> partitions) {
        for (var partition : List.copyOf(partitions)) {
            current.remove(partition);
            simulation.engine().trace("someone of " + group + " stops reading " + partition);
            simulation.checker().removeReader(group, partition, this);
        }
    }

    /// Some records of some partitions.
    void read() {
        var engine = simulation.engine();
        current.replaceAll(
                (_, position) ->
                        new Position(
                                position.memberId(),
                                position.offset() + engine.nextInt(4),
                                position.lineage()));
    }

    /// Goes back in some partition, for good reason.
    void seekBack() {
        var engine = simulation.engine();
        if (!current.isEmpty()) {
            var partition = new ArrayList<>(current.keySet()).get(engine.nextInt(current.size()));
            var position = current.get(partition);
            simulation.counters().seeksBack++;
            current.put(
                    partition,
                    new Position(
                            position.memberId(),
                            engine.nextInt((int) position.offset() + 1),
                            simulation.checker().newLineage()));
        }
    }

    /// How far the program got: what it commits.
    SortedMap<TopicIdPartition, Long> offsetsToCommit(Collection<TopicIdPartition> partitions) {
        var offsets = new TreeMap<TopicIdPartition, Long>();
        for (var partition : partitions) {
            var position = current.get(partition);
            offsets.put(partition, position.offset());
            reportedLineages
                    .computeIfAbsent(partition, _ -> new HashMap<>())
                    .put(position.offset(), position.lineage());
        }
        return offsets;
    }

    /// An offset on its way to the coordinator, marked so that it is known again in the log.
    ///
    /// @throws InvariantViolation the program has never said it
    CommittedOffset markedOffset(String memberId, TopicIdPartition partition, long offset) {
        var lineage = reportedLineages.getOrDefault(partition, Map.of()).get(offset);
        if (lineage == null) {
            throw new InvariantViolation(
                    "K", memberId + " commits " + offset + ", which nobody asked for");
        }
        return simulation.checker().mark(group, memberId, partition, offset, lineage);
    }
}
