// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/// Records which partitions a member of a classic consumer group has kept across rebalances, and
/// since which generation. The coordinator uses this to decide whether to accept a transactional
/// offset commit that carries an old generation. Immutable.
///
/// A cooperative consumer (KIP-429) keeps processing during a rebalance, so its commit may carry a
/// generation that has just ended. The commit is safe if the member has owned the partitions ever
/// since that generation.
///
/// A partition counts as kept only if the member reported it as owned when it rejoined. An eager
/// consumer reports no partitions, so its late commit is rejected. This is necessary because it
/// restarts at the committed offsets after a rebalance, and so processes the same records again.
final class RetainedPartitions {
    static final RetainedPartitions NONE = new RetainedPartitions(Map.of());

    private final Map<String, Map<Integer, Integer>> generationsByTopic;

    private RetainedPartitions(Map<String, Map<Integer, Integer>> generationsByTopic) {
        this.generationsByTopic = generationsByTopic;
    }

    /// Returns the partitions that a member retains when it receives `nextAssignment`.
    ///
    /// @param member the member with its previous assignment, and the metadata of its latest join
    RetainedPartitions afterAssignment(
            ClassicMember member, String protocol, OpaqueBytes nextAssignment) {
        var owned = ConsumerProtocolParser.ownedPartitions(member.metadata(protocol));
        if (owned.isEmpty()) {
            return NONE;
        }
        var previous = assigned(member.assignment());
        var next = assigned(nextAssignment);
        var retained = new HashMap<String, Map<Integer, Integer>>();
        owned.forEach(
                (topic, partitions) -> {
                    for (int partition : partitions) {
                        if (contains(previous, topic, partition)
                                && contains(next, topic, partition)) {
                            retained.computeIfAbsent(topic, _ -> new HashMap<>())
                                    .put(partition, assignedIn(member, topic, partition));
                        }
                    }
                });
        return new RetainedPartitions(retained);
    }

    /// Returns a test of whether a member has owned a partition ever since `generation`. Its
    /// arguments are the topic and the partition index.
    BiPredicate<String, Integer> ownedSince(ClassicMember member, String protocol, int generation) {
        var assignment = assigned(member.assignment());
        var owned = ConsumerProtocolParser.ownedPartitions(member.metadata(protocol));
        return (topic, partition) ->
                contains(assignment, topic, partition)
                        && contains(owned, topic, partition)
                        && assignedIn(member, topic, partition) <= generation;
    }

    /// Returns the generation since which a member has owned a partition of its assignment.
    private int assignedIn(ClassicMember member, String topic, int partition) {
        return generationsByTopic
                .getOrDefault(topic, Map.of())
                .getOrDefault(partition, member.generation());
    }

    private static SortedMap<String, SortedSet<Integer>> assigned(OpaqueBytes assignment) {
        return ConsumerProtocolParser.partitions(assignment).orElseGet(TreeMap::new);
    }

    private static boolean contains(
            Map<String, SortedSet<Integer>> partitions, String topic, int partition) {
        return partitions.getOrDefault(topic, Collections.emptySortedSet()).contains(partition);
    }
}
