// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/// Chooses random target replicas for the partition reassignments in a simulation.
final class ReassignmentTargets {

    private static final int MAX_REPLICATION_FACTOR = 4;

    private final SplittableRandom random;

    ReassignmentTargets(SplittableRandom random) {
        this.random = random;
    }

    /// Returns a random target for a partition. It may equal the current one.
    ///
    /// @param assignable the nodes that can receive replicas
    List<Integer> draw(PartitionState state, List<Integer> assignable) {
        var current = state.finalReplicas();
        var spare = spareNodes(current, assignable);
        // Most existing faults need three replicas, so partitions soon return to that number.
        if (current.size() != ClusterSimulationPlan.REPLICATION_FACTOR && random.nextInt(3) > 0) {
            return resize(current, spare, ClusterSimulationPlan.REPLICATION_FACTOR);
        }
        return switch (random.nextInt(spare.isEmpty() ? 3 : 10)) {
            case 0 -> shuffled(current);
            case 1, 2 ->
                    resize(shuffled(current), spare, 1 + random.nextInt(MAX_REPLICATION_FACTOR));
            case 3 -> resize(current, spare, Math.min(current.size() + 1, MAX_REPLICATION_FACTOR));
            case 4, 5 -> replace(current, current.get(random.nextInt(current.size())), spare);
            case 6, 7 -> replace(current, state.leader().orElse(current.getFirst()), spare);
            default -> resize(spare, shuffled(current), current.size());
        };
    }

    /// Returns the assignable nodes that are not in `replicas`, in random order.
    List<Integer> spareNodes(List<Integer> replicas, List<Integer> assignable) {
        return shuffled(assignable.stream().filter(node -> !replicas.contains(node)).toList());
    }

    /// Replaces a node with the first spare node, or removes it if there is none.
    static List<Integer> replace(List<Integer> replicas, int removed, List<Integer> spare) {
        return replicas.stream()
                .flatMap(node -> node == removed ? spare.stream().limit(1) : Stream.of(node))
                .toList();
    }

    /// Returns the first `size` nodes of `replicas` followed by `spare`.
    static List<Integer> resize(List<Integer> replicas, List<Integer> spare, int size) {
        return Stream.concat(replicas.stream(), spare.stream()).limit(size).toList();
    }

    private List<Integer> shuffled(List<Integer> nodes) {
        var shuffled = new ArrayList<>(nodes);
        Collections.shuffle(shuffled, random);
        return List.copyOf(shuffled);
    }
}
