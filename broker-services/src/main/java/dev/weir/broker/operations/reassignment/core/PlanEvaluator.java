// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/// Predicts the effects of proposed partition reassignments, and returns them as a [PlacementPlan].
/// It checks that the new replicas fit on their disks, and estimates the data to copy and the
/// resulting load on each node. Stateless.
final class PlanEvaluator {
    private PlanEvaluator() {}

    /// @param targets valid targets that differ from the partitions' final replicas
    static PlacementPlan evaluate(
            ClusterUsage usage, SortedMap<TopicIdPartition, List<Integer>> targets) {
        var disks = new DiskProjection(usage, targets.keySet());
        var traffic = new CopyTraffic(usage);
        var changes = new ArrayList<PlacementPlan.PartitionChange>();
        // The controller starts reassignments in this order too, which determines their
        // directories.
        targets.forEach(
                (id, target) -> {
                    if (disks.tryAdd(id, target)) {
                        traffic.add(id, target);
                        changes.add(
                                new PlacementPlan.PartitionChange(
                                        id,
                                        usage.topicName(id),
                                        List.copyOf(usage.state(id).originalReplicas()),
                                        List.copyOf(target),
                                        target.stream()
                                                .mapToLong(node -> usage.missingBytes(id, node))
                                                .sum(),
                                        usage.isCopySizeKnown(id, target)));
                    }
                });
        changes.sort(
                Comparator.comparing(PlacementPlan.PartitionChange::topic)
                        .thenComparingInt(change -> change.id().partition()));
        var plan =
                new PlacementPlan(
                        changes,
                        traffic.minDurationMs(),
                        traffic.maxDurationMs(),
                        nodeChanges(usage, changes, disks),
                        List.of(),
                        disks.rejections());
        return plan.withWarnings(PlanWarnings.of(usage, plan));
    }

    private static List<PlacementPlan.NodeChange> nodeChanges(
            ClusterUsage usage, List<PlacementPlan.PartitionChange> changes, DiskProjection disks) {
        var before = usage.image().topics().counts();
        var difference = new Counts();
        var incoming = new HashMap<Integer, Long>();
        var outgoing = new HashMap<Integer, Long>();
        for (var change : changes) {
            var state = usage.state(change.id());
            difference.add(state.finalReplicas(), -1);
            difference.add(change.target(), 1);
            change.target()
                    .forEach(
                            node ->
                                    incoming.merge(
                                            node,
                                            usage.missingBytes(change.id(), node),
                                            Long::sum));
            state.replicas().stream()
                    .filter(node -> !change.target().contains(node))
                    .forEach(
                            node ->
                                    outgoing.merge(
                                            node, usage.storedBytes(change.id(), node), Long::sum));
        }
        var nodes = new ArrayList<PlacementPlan.NodeChange>();
        for (var broker : usage.image().brokers().all()) {
            int id = broker.nodeId();
            int replicas = (int) before.replicas().of(id);
            int leaders = (int) before.preferredLeaders().of(id);
            nodes.add(
                    new PlacementPlan.NodeChange(
                            id,
                            broker.registration().rack().orElse(""),
                            replicas,
                            replicas + difference.replicas(id),
                            leaders,
                            leaders + difference.leaders(id),
                            incoming.getOrDefault(id, 0L),
                            outgoing.getOrDefault(id, 0L),
                            disks.changes(id)));
        }
        return nodes;
    }

    /// The numbers of replicas and preferred leaders, by node id.
    private static final class Counts {
        private final Map<Integer, Integer> replicas = new HashMap<>();
        private final Map<Integer, Integer> leaders = new HashMap<>();

        void add(List<Integer> nodes, int sign) {
            nodes.forEach(node -> replicas.merge(node, sign, Integer::sum));
            leaders.merge(nodes.getFirst(), sign, Integer::sum);
        }

        int replicas(int nodeId) {
            return replicas.getOrDefault(nodeId, 0);
        }

        int leaders(int nodeId) {
            return leaders.getOrDefault(nodeId, 0);
        }
    }
}
