// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.reassignment.core;

import dev.weir.broker.operations.reassignment.core.PlacementPlan.PartitionChange;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKeys;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Builds the warnings that an operator sees for a reassignment plan, for example that a disk will
/// be nearly full. A problem that affects many partitions produces a single warning, or one for
/// each affected node. Each plan needs a new instance.
final class PlanWarnings {
    /// The health check reports a fuller disk.
    private static final int NEARLY_FULL_PERCENT = 90;

    private final ClusterUsage usage;
    private final PlacementPlan plan;
    private final List<String> warnings = new ArrayList<>();

    private PlanWarnings(ClusterUsage usage, PlacementPlan plan) {
        this.usage = usage;
        this.plan = plan;
    }

    /// Returns the warnings about the partitions that a plan changes.
    static List<String> of(ClusterUsage usage, PlacementPlan plan) {
        var result = new PlanWarnings(usage, plan);
        result.addPartitionWarnings();
        result.addNodeWarnings();
        if (plan.maxDurationMs().isEmpty()) {
            result.warnings.add(
                    "the queued partitions grow faster than the throttle allows to copy, so the"
                            + " reassignment may take very long; raise "
                            + ConfigKeys.REPLICA_CATCHUP_BYTES_PER_SECOND.name());
        }
        return result.warnings;
    }

    /// Returns the warnings about what a balance leaves unchanged, and about placements by hand.
    ///
    /// @param manual the partitions that were placed by hand
    /// @param keepsManual whether the balance was not allowed to change them
    static List<String> ofBalance(
            ClusterUsage usage,
            ReplicaLayout layout,
            PlacementPlan plan,
            Set<TopicIdPartition> manual,
            boolean keepsManual) {
        var result = new PlanWarnings(usage, plan);
        if (keepsManual) {
            result.warn(
                    manual.stream().sorted().toList(),
                    "the replicas of %s were placed by hand, so only 'weir cluster balance' moves"
                            + " them");
        } else {
            result.warn(
                    result.changed(change -> manual.contains(change.id())),
                    "this replaces the placement that was chosen by hand for %s");
        }
        result.addBalanceWarnings(layout);
        return result.warnings;
    }

    private void addPartitionWarnings() {
        if (usesRacks()) {
            warn(
                    changed(change -> sharesRack(change.target())),
                    "several replicas of %s will be in the same rack");
        }
        warn(
                changed(change -> usage.state(change.id()).isReassigning()),
                "this replaces the unfinished reassignment of %s");
        warn(
                changed(change -> change.target().size() == 1 && change.replicas().size() > 1),
                "only one copy of %s will remain");
        warn(
                changed(this::newlyRequiresAllReplicas),
                "min.insync.replicas will equal the replication factor of %s, so one failed node"
                        + " stops writes with acks=all");
        var leaderless =
                changed(
                        change ->
                                !change.changesOnlyLeader()
                                        && usage.state(change.id()).leader().isEmpty());
        warn(
                leaderless,
                "there is no leader from which to copy %s; the reassignment waits until a node with"
                        + " a complete copy returns");
        warn(
                changed(change -> !change.isSizeKnown()),
                "the size of %s is unknown and counted as 0");
    }

    private boolean newlyRequiresAllReplicas(PartitionChange change) {
        int size = change.target().size();
        return size > 1
                && size != change.replicas().size()
                && TopicReplicationConfig.minInsyncReplicas(
                                usage.image().configs(), change.id().topicId(), size)
                        == size;
    }

    private void addNodeWarnings() {
        var receivers = new TreeSet<Integer>();
        plan.partitions()
                .forEach(
                        change ->
                                change.target().stream()
                                        .filter(node -> !change.replicas().contains(node))
                                        .forEach(receivers::add));
        for (var node : plan.nodes()) {
            if (!receivers.contains(node.nodeId())) {
                continue;
            }
            if (!usage.isActive(node.nodeId())) {
                warnings.add(
                        "the reassignment will wait for "
                                + ReassignmentText.unavailableNode(usage, node.nodeId()));
            } else if (node.disks().isEmpty()) {
                warnings.add(
                        "node "
                                + node.nodeId()
                                + " did not report its disk space, so it was not checked");
            }
            for (var disk : node.disks()) {
                long percent = Math.round(100.0 * disk.peakBytes() / disk.totalBytes());
                if (percent > NEARLY_FULL_PERCENT && disk.peakBytes() > disk.beforeBytes()) {
                    warnings.add(
                            "%s on node %d will be up to %d%% full"
                                    .formatted(disk.path(), node.nodeId(), percent));
                }
            }
        }
    }

    private void addBalanceWarnings(ReplicaLayout layout) {
        var changed = plan.targets().keySet();
        var unchanged =
                layout.partitions().stream()
                        .filter(partition -> !changed.contains(partition.id()))
                        .toList();
        if (usesRacks()) {
            warn(
                    select(unchanged, state -> sharesRack(state.finalReplicas())),
                    "several replicas of %s remain in the same rack, because no live node in"
                            + " another rack can take one");
        }
        warn(
                select(unchanged, PartitionState::isReassigning),
                "the balance does not change %s, whose reassignment is unfinished");
        warn(
                select(unchanged, state -> !state.isReassigning() && state.leader().isEmpty()),
                "the balance does not change %s, for lack of a leader");
        var eligible = layout.eligibleNodes();
        double meanReplicas = eligible.stream().mapToInt(LayoutNode::replicas).average().orElse(0);
        for (var node : layout.nodes()) {
            if (!node.isEligible() && node.replicas() > 0) {
                warnings.add(
                        "the balance leaves out "
                                + ReassignmentText.unavailableNode(usage, node.id()));
            } else if (node.isEligible()
                    && node.replicas() + 1 <= meanReplicas
                    && !unchanged.stream().allMatch(node::hasSpaceFor)) {
                warnings.add(
                        "node "
                                + node.id()
                                + " gets fewer replicas than its share, because it lacks disk"
                                + " space");
            }
        }
        plan.withoutSpace().values().stream()
                .distinct()
                .forEach(shortage -> warnings.add("the balance is incomplete: " + shortage));
    }

    /// Returns whether there is more than one failure domain, and at least one of them is a rack.
    private boolean usesRacks() {
        var racks =
                usage.image().brokers().all().stream().map(broker -> broker.registration().rack());
        return racks.distinct().count() > 1;
    }

    private boolean sharesRack(List<Integer> nodes) {
        var racks =
                nodes.stream()
                        .flatMap(
                                node ->
                                        usage
                                                .image()
                                                .brokers()
                                                .broker(node)
                                                .flatMap(broker -> broker.registration().rack())
                                                .stream())
                        .toList();
        return Set.copyOf(racks).size() < racks.size();
    }

    private List<TopicIdPartition> changed(Predicate<PartitionChange> filter) {
        return plan.partitions().stream().filter(filter).map(PartitionChange::id).toList();
    }

    private static List<TopicIdPartition> select(
            List<LayoutPartition> partitions, Predicate<PartitionState> filter) {
        return partitions.stream()
                .filter(partition -> filter.test(partition.state()))
                .map(LayoutPartition::id)
                .toList();
    }

    /// @param template the warning, with `%s` in place of the partitions
    private void warn(List<TopicIdPartition> partitions, String template) {
        if (!partitions.isEmpty()) {
            warnings.add(template.replace("%s", ReassignmentText.partitions(usage, partitions)));
        }
    }
}
