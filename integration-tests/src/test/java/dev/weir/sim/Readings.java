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
final class Readings {

    /// Where reading stands in a partition.
    ///
    /// @param memberId under which it was given
    /// @param offset of the next record
    record Place(String memberId, long offset, int lineage) {}

    private final GroupSimulation simulation;
    private final String group;
    private final SortedMap<TopicIdPartition, Place> places = new TreeMap<>();

    /// The lineage of each offset that the program has said, by partition.
    private final Map<TopicIdPartition, Map<Long, Integer>> said = new HashMap<>();

    Readings(GroupSimulation simulation, String group) {
        this.simulation = simulation;
        this.group = group;
    }

    SortedSet<TopicIdPartition> partitions() {
        return new TreeSet<>(places.keySet());
    }

    Place place(TopicIdPartition partition) {
        return places.get(partition);
    }

    /// Where reading stands in some partitions.
    SortedMap<TopicIdPartition, Place> places(Collection<TopicIdPartition> partitions) {
        var some = new TreeMap<>(places);
        some.keySet().retainAll(partitions);
        return some;
    }

    /// Begins to read.
    ///
    /// @param start committed offset, as the group says it; empty: from the first record
    void begin(String memberId, TopicIdPartition partition, OptionalLong start) {
        var lineages = said.getOrDefault(partition, Map.of());
        int lineage = simulation.checker().begins(group, memberId, partition, start, lineages);
        places.put(partition, new Place(memberId, start.orElse(0), lineage));
        simulation.engine().trace(memberId + " reads " + partition + " from " + start.orElse(0));
        simulation.checker().reads(group, partition, this);
    }

    void end(Collection<TopicIdPartition> partitions) {
        for (var partition : List.copyOf(partitions)) {
            places.remove(partition);
            simulation.engine().trace("someone of " + group + " stops reading " + partition);
            simulation.checker().readsNoMore(group, partition, this);
        }
    }

    /// Some records of some partitions.
    void read() {
        var engine = simulation.engine();
        places.replaceAll(
                (_, place) ->
                        new Place(
                                place.memberId(),
                                place.offset() + engine.below(4),
                                place.lineage()));
    }

    /// Goes back in some partition, for good reason.
    void goBack() {
        var engine = simulation.engine();
        if (!places.isEmpty()) {
            var partition = new ArrayList<>(places.keySet()).get(engine.below(places.size()));
            var place = places.get(partition);
            simulation.tally().seeksBack++;
            places.put(
                    partition,
                    new Place(
                            place.memberId(),
                            engine.below((int) place.offset() + 1),
                            simulation.checker().newLineage()));
        }
    }

    /// How far the program got: what it commits.
    SortedMap<TopicIdPartition, Long> positions(Collection<TopicIdPartition> partitions) {
        var positions = new TreeMap<TopicIdPartition, Long>();
        for (var partition : partitions) {
            var place = places.get(partition);
            positions.put(partition, place.offset());
            said.computeIfAbsent(partition, _ -> new HashMap<>())
                    .put(place.offset(), place.lineage());
        }
        return positions;
    }

    /// An offset on its way to the coordinator, marked so that it is known again in the log.
    ///
    /// @throws Violation the program has never said it
    CommittedOffset marked(String memberId, TopicIdPartition partition, long offset) {
        var lineage = said.getOrDefault(partition, Map.of()).get(offset);
        if (lineage == null) {
            throw new Violation("K", memberId + " commits " + offset + ", which nobody asked for");
        }
        return simulation.checker().mark(group, memberId, partition, offset, lineage);
    }
}
