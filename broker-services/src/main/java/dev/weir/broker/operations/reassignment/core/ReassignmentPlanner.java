// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.config.ManualPlacements;
import dev.weir.metadata.controller.core.ReassignmentValidator;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.record.PartitionState;

import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/// Plans partition reassignments: chooses the nodes for each partition's replicas, and predicts the
/// effect of the moves. Stateless and deterministic: the same metadata and sizes give the same
/// plan.
///
/// If a placement goal cannot be met, such as putting replicas in different racks, the plan only
/// includes a warning. Disk space is the only hard limit; see [PlacementPlan#withoutSpace].
///
/// A plan does not take the nodes' limits on replicas into account. The controller rejects a
/// reassignment that would exceed one.
public final class ReassignmentPlanner {
    /// How long a decommission waits for a node that has already received data before it chooses
    /// another. A restart takes less time.
    static final long TARGET_RESTART_TIMEOUT_MS = 30_000;

    private ReassignmentPlanner() {}

    /// Plans the given targets, which must be valid and not empty.
    public static PlacementPlan reassign(
            ClusterUsage usage, SortedMap<TopicIdPartition, List<Integer>> targets) {
        var changes = new TreeMap<>(targets);
        changes.entrySet()
                .removeIf(
                        entry ->
                                usage.state(entry.getKey())
                                        .finalReplicas()
                                        .equals(entry.getValue()));
        return PlanEvaluator.evaluate(usage, changes);
    }

    /// Plans to add or remove replicas of each partition of a topic. The other replicas stay.
    ///
    /// @param replicationFactor from 1 to the number of assignable nodes
    public static PlacementPlan changeReplicationFactor(
            ClusterUsage usage, UUID topicId, int replicationFactor) {
        var layout = new ReplicaLayout(usage);
        for (var partition : largestFirst(layout, each -> each.id().topicId().equals(topicId))) {
            while (partition.replicas().size() < replicationFactor) {
                partition.add(layout.chooseNode(partition, null).orElseThrow());
            }
            while (partition.replicas().size() > replicationFactor) {
                partition.remove(leastUsefulReplica(partition));
            }
        }
        layout.reviseChanges();
        return PlanEvaluator.evaluate(usage, layout.changes());
    }

    private static LayoutNode leastUsefulReplica(LayoutPartition partition) {
        var state = partition.state();
        return partition.replicas().stream()
                .max(
                        Comparator.comparing((LayoutNode node) -> !node.isEligible())
                                .thenComparingInt(partition::rackNeighbors)
                                .thenComparing(node -> !state.isr().contains(node.id()))
                                .thenComparing(
                                        node -> !node.equals(partition.replicas().getFirst()))
                                .thenComparingInt(node -> node.replicas(partition.topic()))
                                .thenComparingInt(LayoutNode::replicas)
                                .thenComparingLong(LayoutNode::bytes))
                .orElseThrow();
    }

    /// Plans to spread the replicas and preferred leaders over the live nodes, as described in
    /// [ReplicaBalancer]. Uses only the disk space that is available. Warns if it changes a
    /// partition that was placed by hand.
    public static PlacementPlan balance(ClusterUsage usage) {
        return balance(usage, false);
    }

    /// Like [#balance], for a plan that no operator has requested. It does not change the
    /// partitions that were placed by hand.
    public static PlacementPlan balanceAutomatically(ClusterUsage usage) {
        return balance(usage, true);
    }

    private static PlacementPlan balance(ClusterUsage usage, boolean keepsManual) {
        var manual = new HashSet<TopicIdPartition>();
        for (var topicId : usage.image().topics().byId().keySet()) {
            ManualPlacements.of(usage.image(), topicId).stream()
                    .forEach(number -> manual.add(new TopicIdPartition(topicId, number)));
        }
        var layout = new ReplicaLayout(usage);
        ReplicaBalancer.balance(layout, keepsManual ? manual : Set.of());
        var plan = PlanEvaluator.evaluate(usage, validChanges(usage, layout));
        return plan.withWarnings(PlanWarnings.ofBalance(usage, layout, plan, manual, keepsManual));
    }

    /// Plans to replace a node in all final replicas. Also replaces the unavailable targets of the
    /// reassignments that already remove it, if a live node can take their place.
    ///
    /// @param usage the cluster, in which the node must be leaving
    public static PlacementPlan decommission(ClusterUsage usage, int nodeId) {
        return vacate(usage, nodeId, false);
    }

    /// Like [#decommission], but removes the node's replica of an internal topic if no other node
    /// can take it. The last replica of a partition is never removed.
    public static PlacementPlan decommissionAndShrink(ClusterUsage usage, int nodeId) {
        return vacate(usage, nodeId, true);
    }

    private static PlacementPlan vacate(ClusterUsage usage, int nodeId, boolean mayShrink) {
        var layout = new ReplicaLayout(usage);
        var leaving = layout.node(nodeId);
        for (var partition :
                largestFirst(
                        layout,
                        each -> each.isOn(leaving) || each.state().replicas().contains(nodeId))) {
            var preferred = partition.replicas().getFirst();
            for (var replica : partition.replicas()) {
                if (replica.equals(leaving) || isLostTarget(usage, partition.state(), replica)) {
                    replaceIfPossible(layout, partition, replica);
                }
            }
            if (mayShrink
                    && partition.isOn(leaving)
                    && partition.replicas().size() > 1
                    && isInternal(usage, partition)) {
                partition.remove(leaving);
            }
            if (!partition.isOn(preferred)) {
                chooseLeader(partition);
            }
        }
        layout.reviseChanges();
        return PlanEvaluator.evaluate(usage, validChanges(usage, layout));
    }

    private static boolean isInternal(ClusterUsage usage, LayoutPartition partition) {
        var topic = usage.image().topics().topic(partition.id().topicId()).orElseThrow();
        return TopicNameValidator.isInternal(topic.name());
    }

    /// A node that is merely down is replaced only by one that can receive the replica now.
    private static void replaceIfPossible(
            ReplicaLayout layout, LayoutPartition partition, LayoutNode replica) {
        boolean mustLeave = !replica.isAssignable();
        layout.chooseNode(partition, replica)
                .filter(next -> mustLeave || (next.isEligible() && next.hasSpaceFor(partition)))
                .ifPresent(next -> partition.replace(replica, next));
    }

    /// Leaves out the targets for which the controller would reject the whole plan: those with a
    /// leaving node that has no replacement, and those of an internal topic that still needs more
    /// replicas.
    private static SortedMap<TopicIdPartition, List<Integer>> validChanges(
            ClusterUsage usage, ReplicaLayout layout) {
        var valid = new TreeMap<TopicIdPartition, List<Integer>>();
        for (var change : layout.changes().entrySet()) {
            if (ReassignmentValidator.validate(usage.image(), change.getKey(), change.getValue())
                    .isEmpty()) {
                valid.put(change.getKey(), change.getValue());
            }
        }
        return valid;
    }

    private static boolean isLostTarget(ClusterUsage usage, PartitionState state, LayoutNode node) {
        if (node.isEligible() || state.originalReplicas().contains(node.id())) {
            return false;
        }
        boolean isFenced =
                usage.image().brokers().broker(node.id()).map(BrokerState::isFenced).orElse(true);
        return !node.isAssignable()
                || !state.replicas().contains(node.id())
                || (isFenced
                        && usage.downForMs().getOrDefault(node.id(), Long.MAX_VALUE)
                                >= TARGET_RESTART_TIMEOUT_MS);
    }

    private static void chooseLeader(LayoutPartition partition) {
        // The first replica is already counted as this partition's leader.
        ToIntFunction<LayoutNode> own =
                node -> node.equals(partition.replicas().getFirst()) ? 1 : 0;
        var order =
                Comparator.comparing((LayoutNode node) -> !node.isEligible())
                        .thenComparingInt(
                                node -> node.leaders(partition.topic()) - own.applyAsInt(node))
                        .thenComparingInt(node -> node.leaders() - own.applyAsInt(node));
        partition.prefer(Collections.min(partition.replicas(), order));
    }

    /// Large partitions are placed first, while the nodes still have the most space.
    private static List<LayoutPartition> largestFirst(
            ReplicaLayout layout, Predicate<LayoutPartition> filter) {
        return layout.partitions().stream()
                .filter(filter)
                .sorted(Comparator.comparingLong(LayoutPartition::sizeBytes).reversed())
                .toList();
    }
}
