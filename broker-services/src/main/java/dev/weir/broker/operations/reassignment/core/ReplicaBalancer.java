// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/// Plans a balanced assignment of replicas to nodes. It makes one small change at a time to a model
/// of the assignment ([ReplicaLayout]). The goals are, from highest to lowest priority:
///
/// 1. The replicas of each partition are spread evenly over the racks.
/// 2. The nodes have equal numbers of replicas, of each topic and in total.
/// 3. The nodes store similar numbers of bytes ([ByteBalancer]).
/// 4. The nodes are the preferred leaders of equal numbers of partitions, of each topic and in
///    total.
///
/// Each change improves one goal without harming a goal of higher priority. As a result, the
/// algorithm terminates, plans no useless moves, and leaves a balanced assignment unchanged.
///
/// Replicas move only between nodes that can currently accept new replicas. Partitions that are
/// being reassigned or have no leader are not moved. Each plan uses a new instance.
///
/// Racks come before equal counts, so if the racks have different numbers of nodes, the nodes of a
/// small rack can get more replicas than the others.
final class ReplicaBalancer {
    /// A safety limit. A step for one goal can enable a step for another, but rarely more than
    /// twice.
    private static final int MAX_ROUNDS = 20;

    private final List<LayoutNode> nodes;
    private final List<LayoutPartition> movable;
    private final Map<Integer, List<LayoutPartition>> byTopic;

    private ReplicaBalancer(ReplicaLayout layout, Set<TopicIdPartition> fixed) {
        nodes = layout.eligibleNodes();
        movable =
                layout.partitions().stream()
                        .filter(partition -> !fixed.contains(partition.id()))
                        .filter(
                                partition ->
                                        !partition.state().isReassigning()
                                                && partition.state().leader().isPresent())
                        .toList();
        byTopic =
                movable.stream()
                        .collect(
                                Collectors.groupingBy(
                                        LayoutPartition::topic, TreeMap::new, Collectors.toList()));
    }

    /// @param fixed the partitions that must not change; they still count as load of their nodes
    static void balance(ReplicaLayout layout, Set<TopicIdPartition> fixed) {
        new ReplicaBalancer(layout, fixed).run();
    }

    private void run() {
        movable.forEach(this::spreadOverRacks);
        var bytes = new ByteBalancer(nodes, movable);
        int round = 0;
        while (round < MAX_ROUNDS && (balanceReplicas() || bytes.balance())) {
            round++;
        }
        round = 0;
        while (round < MAX_ROUNDS && balanceLeaders()) {
            round++;
        }
    }

    private void spreadOverRacks(LayoutPartition partition) {
        var byLoad =
                Comparator.comparingInt((LayoutNode node) -> node.replicas(partition.topic()))
                        .thenComparingInt(LayoutNode::replicas);
        while (true) {
            var from =
                    partition.replicas().stream()
                            .filter(node -> node.isEligible() && partition.rackNeighbors(node) > 0)
                            .max(
                                    Comparator.comparingInt(partition::rackNeighbors)
                                            .thenComparing(byLoad))
                            .orElse(null);
            if (from == null) {
                return;
            }
            var to =
                    nodes.stream()
                            .filter(node -> partition.canReplace(from, node))
                            .filter(node -> partition.rackGain(from, node) > 0)
                            .min(
                                    Comparator.comparingInt(partition::rackNeighbors)
                                            .thenComparing(byLoad))
                            .orElse(null);
            if (to == null) {
                return;
            }
            partition.replace(from, to);
        }
    }

    private boolean balanceReplicas() {
        boolean isChanged = false;
        for (var entry : byTopic.entrySet()) {
            int topic = entry.getKey();
            isChanged |=
                    equalize(
                            node -> node.replicas(topic),
                            LayoutNode::replicas,
                            replicaTransfers(entry.getValue()));
        }
        isChanged |=
                equalize(LayoutNode::replicas, LayoutNode::replicas, replicaTransfers(movable));
        return isChanged;
    }

    private boolean balanceLeaders() {
        boolean isChanged = false;
        for (var entry : byTopic.entrySet()) {
            int topic = entry.getKey();
            isChanged |=
                    equalize(
                            node -> node.leaders(topic),
                            LayoutNode::leaders,
                            leaderTransfers(entry.getValue()));
        }
        isChanged |= equalize(LayoutNode::leaders, LayoutNode::leaders, leaderTransfers(movable));
        return isChanged;
    }

    /// Transfers one unit at a time from the node with the highest count to the one with the
    /// lowest, until the counts differ by at most one or no transfer is possible.
    ///
    /// @param total decides between nodes with equal counts
    /// @param transfer returns whether it has transferred a unit
    /// @return whether anything was transferred
    private boolean equalize(
            ToIntFunction<LayoutNode> count,
            ToIntFunction<LayoutNode> total,
            BiPredicate<LayoutNode, LayoutNode> transfer) {
        var counts = nodes.stream().mapToInt(count).summaryStatistics();
        if (counts.getMax() - counts.getMin() <= 1) {
            // Most topics are balanced, and a search would first sort all nodes.
            return false;
        }
        var order =
                Comparator.comparingInt(count)
                        .thenComparingInt(total)
                        .thenComparingInt(LayoutNode::id);
        var search =
                new NodePairSearch(
                        nodes,
                        order,
                        (from, to) -> count.applyAsInt(from) - count.applyAsInt(to) > 1);
        return search.repeat(transfer);
    }

    private static BiPredicate<LayoutNode, LayoutNode> replicaTransfers(
            List<LayoutPartition> partitions) {
        var byNode = new PartitionIndex<>(partitions, LayoutPartition::replicas);
        return (from, to) -> transferReplica(byNode, from, to);
    }

    private static BiPredicate<LayoutNode, LayoutNode> leaderTransfers(
            List<LayoutPartition> partitions) {
        var byPair = new PartitionIndex<>(partitions, LeaderAndFollower::of);
        return (from, to) -> transferLeader(byPair, from, to);
    }

    private static boolean transferReplica(
            PartitionIndex<LayoutNode> byNode, LayoutNode from, LayoutNode to) {
        // Replicas of this size would equalize the bytes together with the counts.
        long idealBytes =
                Math.max(0, from.bytes() - to.bytes())
                        / Math.max(2, from.replicas() - to.replicas());
        boolean needsLeader = from.leaders() > to.leaders() + 1;
        var order =
                Comparator.<LayoutPartition>comparingInt(
                                each -> Boolean.compare(each.isNewOn(to), each.isNewOn(from)))
                        .thenComparingLong(each -> Math.abs(each.sizeBytes() - idealBytes))
                        .thenComparing(
                                each -> each.replicas().getFirst().equals(from) != needsLeader);
        var best =
                byNode.scanner(from)
                        .findBest(
                                partition ->
                                        from.replicas(partition.topic())
                                                        > to.replicas(partition.topic())
                                                && partition.canReplace(from, to),
                                order);
        best.ifPresent(partition -> byNode.update(partition, () -> partition.replace(from, to)));
        return best.isPresent();
    }

    private static boolean transferLeader(
            PartitionIndex<LeaderAndFollower> byPair, LayoutNode from, LayoutNode to) {
        var best =
                byPair.scanner(new LeaderAndFollower(from, to))
                        .findBest(
                                partition ->
                                        from.leaders(partition.topic())
                                                        > to.leaders(partition.topic())
                                                && partition.replicas().getFirst().equals(from)
                                                && partition.isOn(to),
                                Comparator.comparing(partition -> !partition.isChanged()));
        best.ifPresent(partition -> byPair.update(partition, () -> partition.prefer(to)));
        return best.isPresent();
    }

    /// A preferred leader, and another replica of the same partition.
    private record LeaderAndFollower(LayoutNode leader, LayoutNode follower) {
        static List<LeaderAndFollower> of(LayoutPartition partition) {
            var replicas = partition.replicas();
            var pairs = new ArrayList<LeaderAndFollower>();
            for (var follower : replicas.subList(1, replicas.size())) {
                pairs.add(new LeaderAndFollower(replicas.getFirst(), follower));
            }
            return pairs;
        }
    }

    /// Groups partitions by their nodes, so that a search does not visit the whole cluster. The
    /// groups are built on first use, and keep the partitions that have left them since.
    private static final class PartitionIndex<K> {
        private final List<LayoutPartition> partitions;
        private final Function<LayoutPartition, List<K>> keys;
        private final Map<K, PartitionScanner> groups = new HashMap<>();

        PartitionIndex(List<LayoutPartition> partitions, Function<LayoutPartition, List<K>> keys) {
            this.partitions = partitions;
            this.keys = keys;
        }

        PartitionScanner scanner(K key) {
            if (groups.isEmpty()) {
                partitions.forEach(partition -> add(partition, List.of()));
            }
            return group(key);
        }

        /// Runs a change of the partition's replicas, and adds it to its new groups.
        void update(LayoutPartition partition, Runnable change) {
            var before = keys.apply(partition);
            change.run();
            add(partition, before);
        }

        private void add(LayoutPartition partition, List<K> except) {
            for (var key : keys.apply(partition)) {
                if (!except.contains(key)) {
                    group(key).partitions.add(partition);
                }
            }
        }

        private PartitionScanner group(K key) {
            return groups.computeIfAbsent(key, _ -> new PartitionScanner());
        }
    }

    /// Searches partitions in a circle, starting where the previous search ended. A search compares
    /// a limited number of matches, so that a plan does not take quadratic time.
    private static final class PartitionScanner {
        private static final int MAX_MATCHES = 32;

        private final List<LayoutPartition> partitions = new ArrayList<>();
        private int position;

        Optional<LayoutPartition> findBest(
                Predicate<LayoutPartition> filter, Comparator<LayoutPartition> order) {
            var matches = new ArrayList<LayoutPartition>();
            for (int i = 0; i < partitions.size() && matches.size() < MAX_MATCHES; i++) {
                var partition = partitions.get(position);
                position = (position + 1) % partitions.size();
                if (filter.test(partition)) {
                    matches.add(partition);
                }
            }
            return matches.stream().min(order);
        }
    }
}
