// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.classic.core;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.BiPredicate;

/// The partitions that a classic consumer has owned without interruption since before its latest
/// assignment, each with the generation that assigned it. Immutable.
///
/// A cooperative consumer (KIP-429) keeps processing its partitions during a rebalance, so it may
/// commit transactional offsets with a generation that has just ended. That is safe for the
/// partitions that it has retained. A partition counts as retained only if the member reported it
/// as owned when it rejoined. An eager consumer reports none: it resumes at the committed offsets,
/// and would repeat the records of such a transaction.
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
