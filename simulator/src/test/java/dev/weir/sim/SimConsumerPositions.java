// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.CommittedOffset;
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

/// Tracks the partitions that one simulated consumer process reads and its position in each, and
/// reports them to the [GroupInvariantChecker].
///
/// Every position belongs to a *lineage*, within which offsets only increase. A deliberate seek
/// back starts a new lineage, so that the checker can distinguish it from a commit that wrongly
/// goes backwards.
final class SimConsumerPositions {

    /// The position in one partition.
    ///
    /// @param memberId the member ID under which the partition was assigned
    /// @param offset the offset of the next record to read
    record Position(String memberId, long offset, int lineage) {}

    private final GroupSimulation simulation;
    private final String group;
    private final SortedMap<TopicIdPartition, Position> current = new TreeMap<>();

    /// The lineage of each offset that the application has asked to commit, by partition.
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

    /// Returns the current positions in the given partitions.
    SortedMap<TopicIdPartition, Position> snapshot(Collection<TopicIdPartition> partitions) {
        var selected = new TreeMap<>(current);
        selected.keySet().retainAll(partitions);
        return selected;
    }

    /// Starts reading a partition.
    ///
    /// @param start the committed offset that the group returned, or empty to start at offset 0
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
            simulation.engine().trace("a member of " + group + " stops reading " + partition);
            simulation.checker().removeReader(group, partition, this);
        }
    }

    /// Advances each position by up to three records.
    void read() {
        var engine = simulation.engine();
        current.replaceAll(
                (_, position) ->
                        new Position(
                                position.memberId(),
                                position.offset() + engine.nextInt(4),
                                position.lineage()));
    }

    /// Seeks back in a random partition, which starts a new lineage.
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

    /// Returns the current offsets in the given partitions and records that the application commits
    /// them.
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

    /// Returns an offset to send to the coordinator, marked so that the checker recognizes it in
    /// the log.
    ///
    /// @throws InvariantViolation if the application never asked to commit this offset
    CommittedOffset markedOffset(String memberId, TopicIdPartition partition, long offset) {
        var lineage = reportedLineages.getOrDefault(partition, Map.of()).get(offset);
        if (lineage == null) {
            throw new InvariantViolation(
                    "K",
                    memberId
                            + " commits offset "
                            + offset
                            + ", which its application did not request");
        }
        return simulation.checker().mark(group, memberId, partition, offset, lineage);
    }
}
