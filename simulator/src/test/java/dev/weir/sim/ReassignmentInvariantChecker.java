// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionState;

import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/// Checks that every metadata change committed in a simulated cluster satisfies the invariants of
/// partition reassignment (ADR 0030), which [ClusterInvariantChecker] lists. Also counts the kinds
/// of reassignment that occur.
///
/// The checks do not reuse the controller's logic, so that they can detect bugs in it.
final class ReassignmentInvariantChecker {

    /// A record of the preferred leader balancer, with the activation that proposed it.
    private record BalancerChange(long activationId, MetadataRecord record) {}

    private final ClusterSimulation simulation;
    private final ClusterCounters counters;
    private final Set<BalancerChange> balancerChanges = new HashSet<>();

    /// By partition and leader epoch, the highest `min.insync.replicas` in that epoch.
    private final Map<Integer, TreeMap<Integer, Integer>> maxMinInsync = new HashMap<>();

    /// By partition, the nodes that its last change of replicas removed.
    private final Map<Integer, List<Integer>> lastRemoved = new HashMap<>();

    /// By partition, the members of the ELR that entered it when their node registered.
    private final Map<Integer, Set<Integer>> restartedElrMembers = new HashMap<>();

    /// By partition, the epochs whose leader a follower has reported as possibly incomplete.
    private final Map<Integer, Set<Integer>> doubtedEpochs = new HashMap<>();

    ReassignmentInvariantChecker(ClusterSimulation simulation) {
        this.simulation = simulation;
        this.counters = simulation.counters();
    }

    /// Returns whether only added replicas can keep the partition available.
    static boolean dependsOnAddedReplicas(PartitionState state, ClusterImage image) {
        return !Collections.disjoint(state.addedReplicas(), members(state))
                && state.originalReplicas().stream()
                        .filter(state.isr()::contains)
                        .allMatch(node -> image.brokers().broker(node).orElseThrow().isFenced());
    }

    /// Returns whether a node is among the replicas or target replicas of any partition.
    static boolean isAssigned(int node, ClusterImage image) {
        return image.topics().all().stream()
                .flatMap(topic -> topic.partitions().stream())
                .anyMatch(it -> it.replicas().contains(node) || it.targetReplicas().contains(node));
    }

    private static List<Integer> members(PartitionState state) {
        return Stream.of(state.isr(), state.elr(), state.recovering())
                .flatMap(List::stream)
                .toList();
    }

    private void fail(String invariant, String message, PartitionState last, PartitionState next) {
        simulation.checker().fail(invariant, message + "; from " + last + " to " + next);
    }

    void onLeaderDoubted(int partition, int leaderEpoch) {
        doubtedEpochs.computeIfAbsent(partition, _ -> new HashSet<>()).add(leaderEpoch);
    }

    /// Records a batch that the preferred leader balancer has proposed.
    void onBalancerProposed(MetadataBatch batch) {
        batch.records()
                .forEach(it -> balancerChanges.add(new BalancerChange(batch.activationId(), it)));
    }

    void onMetadataCommitted(ClusterImage before, ApplyResult.Applied applied) {
        var image = applied.image();
        for (int partition = 0; partition < simulation.plan().partitions(); partition++) {
            var id = simulation.partition(partition);
            var next = image.topics().partition(id).orElse(null);
            if (next == null) {
                return;
            }
            var last = before.topics().partition(id).orElse(next);
            trackRestartedElrMembers(partition, next, before, image);
            checkMinInsync(partition, last, next, image);
            if (!last.equals(next)) {
                checkReplicaOrder(last, next);
                checkCancel(partition, last, next, before);
                checkCompletion(last, next, image);
                count(partition, last, next);
            }
            if (last.isReassigning()) {
                countFaults(last, before, applied);
            }
        }
        checkBalancer(before, applied);
        checkDecommissions(before, image);
    }

    private int minInsync(PartitionState state, ClusterImage image) {
        return TopicReplicationConfig.minInsyncReplicas(
                image.configs(), simulation.topicId(), state.replicationFactor());
    }

    private void trackRestartedElrMembers(
            int partition, PartitionState next, ClusterImage before, ClusterImage image) {
        var members = restartedElrMembers.computeIfAbsent(partition, _ -> new HashSet<>());
        members.retainAll(next.elr());
        next.elr().stream()
                .filter(node -> !incarnation(node, before).equals(incarnation(node, image)))
                .forEach(members::add);
    }

    private static Optional<UUID> incarnation(int node, ClusterImage image) {
        return image.brokers().broker(node).map(BrokerState::incarnation);
    }

    /// A non-empty ELR stops all commits, and shows that the controller finds the ISR too small.
    /// Only a replica that has restarted or has a torn tail enters it for another reason, or, for
    /// one batch, a leader that a follower has reported as possibly incomplete.
    private void checkMinInsync(
            int partition, PartitionState last, PartitionState next, ClusterImage image) {
        int min = minInsync(next, image);
        maxMinInsync
                .computeIfAbsent(partition, _ -> new TreeMap<>())
                .merge(next.leaderEpoch(), min, Math::max);
        var others = new HashSet<>(next.elr());
        others.removeAll(next.tornTails());
        if (doubtedEpochs.getOrDefault(partition, Set.of()).contains(last.leaderEpoch())) {
            last.leader().ifPresent(others::remove);
        }
        others.removeAll(restartedElrMembers.getOrDefault(partition, Set.of()));
        if (next.isr().size() >= min && !others.isEmpty()) {
            fail("K1", "there is an ELR although " + min + " in-sync replicas suffice", last, next);
        }
    }

    /// Checks the minimum with which a leader rejected a produce request.
    ///
    /// @param leaderEpoch at most the leader's epoch
    void onNotEnoughReplicas(int partition, int leaderEpoch, int required) {
        var allowed = maxMinInsync.getOrDefault(partition, new TreeMap<>()).tailMap(leaderEpoch);
        if (allowed.values().stream().allMatch(min -> min < required)) {
            simulation
                    .checker()
                    .fail(
                            "K1",
                            "partition %d requires %d in-sync replicas; the minimum by epoch is %s"
                                    .formatted(partition, required, allowed));
        }
    }

    private void checkReplicaOrder(PartitionState last, PartitionState next) {
        if (next.isReassigning() && !next.originalReplicas().equals(last.originalReplicas())) {
            fail("K2", "the original replicas changed before the completion", last, next);
        }
    }

    private void checkBalancer(ClusterImage before, ApplyResult.Applied applied) {
        long activationId = applied.image().activation().activationId();
        for (var record : applied.delta().records()) {
            if (record instanceof PartitionChanged change
                    && balancerChanges.remove(new BalancerChange(activationId, record))) {
                counters.balancedLeaders++;
                var id = simulation.partition(change.partition());
                var last = before.topics().partition(id).orElseThrow();
                if (last.isReassigning()) {
                    fail("K2", "the balancer changed the leader", last, last.with(change));
                }
            }
        }
    }

    private void checkCancel(
            int partition, PartitionState last, PartitionState next, ClusterImage before) {
        var original = last.originalReplicas();
        if (last.finalReplicas().equals(original)
                || !next.finalReplicas().equals(original)
                || simulation.reassigner().pendingTargets(partition).contains(original)) {
            return;
        }
        counters.cancels++;
        if (dependsOnAddedReplicas(last, before)) {
            fail("K5", "cancelled without a live original replica in the ISR", last, next);
        }
    }

    /// Applies to every change that gives up an original replica or one with all committed records,
    /// or that makes an added replica permanent.
    private void checkCompletion(PartitionState last, PartitionState next, ClusterImage image) {
        var original = last.originalReplicas();
        if (Set.copyOf(next.originalReplicas()).equals(Set.copyOf(original))
                && next.replicas().containsAll(members(last))) {
            return;
        }
        long originalInSync = original.stream().filter(last.isr()::contains).count();
        long inSync = next.replicas().stream().filter(last.isr()::contains).count();
        if (next.replicas().stream()
                .anyMatch(n -> !original.contains(n) && !last.isr().contains(n))) {
            fail("K3", "completed before a new replica was in sync", last, next);
        } else if (inSync < minInsync(next, image)) {
            fail("K3", "completed below min.insync.replicas", last, next);
        } else if (inSync < Math.min(originalInSync, next.replicas().size())) {
            fail("K3", "gave up an in-sync replica for one that is out of sync", last, next);
        } else if (next.leader().isEmpty()) {
            fail("K4", "completed without a leader", last, next);
        }
    }

    private void checkDecommissions(ClusterImage before, ClusterImage image) {
        for (int node : image.brokers().memberships().keySet()) {
            var membership = image.brokers().membership(node);
            var mustBeEmpty =
                    membership == BrokerMembership.DECOMMISSIONED
                            || (membership.isLeaving() && !isAssigned(node, before));
            if (mustBeEmpty && isAssigned(node, image)) {
                simulation
                        .checker()
                        .fail(
                                "K6",
                                "node "
                                        + node
                                        + " is "
                                        + membership
                                        + " but was given or kept replicas");
            }
        }
    }

    private void count(int partition, PartitionState last, PartitionState next) {
        var original = last.originalReplicas();
        if (last.isReassigning()
                && next.isReassigning()
                && !next.targetReplicas().equals(last.targetReplicas())
                && !next.targetReplicas().equals(original)) {
            counters.replacedTargets++;
        }
        if (!next.replicas().equals(last.replicas())) {
            var removed =
                    last.replicas().stream().filter(n -> !next.replicas().contains(n)).toList();
            var removedBefore = lastRemoved.put(partition, removed);
            if (removedBefore != null && !Collections.disjoint(removedBefore, next.replicas())) {
                counters.readdedReplicas++;
            }
        }
        if (next.originalReplicas().equals(original)) {
            return;
        }
        counters.reassignments++;
        int growth = next.replicationFactor() - last.replicationFactor();
        counters.raisedReplicationFactors += growth > 0 ? 1 : 0;
        counters.loweredReplicationFactors += growth < 0 ? 1 : 0;
        counters.reorders += growth == 0 && next.replicas().containsAll(original) ? 1 : 0;
        counters.replacedAllReplicas += Collections.disjoint(original, next.replicas()) ? 1 : 0;
        counters.replacedLeaders +=
                last.leader().stream().filter(n -> !next.replicas().contains(n)).count();
    }

    private void countFaults(
            PartitionState state, ClusterImage before, ApplyResult.Applied applied) {
        if (applied.image().activation().activationId() != before.activation().activationId()) {
            counters.failoversWhileReassigning++;
        }
        for (var record : applied.delta().records()) {
            if (record instanceof BrokerRegistered(var broker)) {
                counters.sourceRestarts +=
                        state.originalReplicas().contains(broker.nodeId()) ? 1 : 0;
                counters.targetRestarts += state.addedReplicas().contains(broker.nodeId()) ? 1 : 0;
            }
        }
    }

    /// Checks that all reassignments and decommissions have completed, and that no files remain of
    /// the replicas that they removed.
    void checkFinalState() {
        var checker = simulation.checker();
        var image = simulation.quorum().reference();
        if (!image.topics().reassigning().isEmpty()) {
            int partition = image.topics().reassigning().iterator().next().partition();
            checker.fail(
                    "H", "a reassignment is stuck; " + simulation.state(partition).orElseThrow());
        }
        for (var node : simulation.nodes()) {
            if (image.brokers().membership(node.id()).isLeaving()) {
                checker.fail("H", "node " + node.id() + " is still leaving the cluster");
            }
            for (int partition = 0; partition < simulation.plan().partitions(); partition++) {
                var name = simulation.partition(partition).directoryName();
                if (node.disk().exists(SimNodeStorage.PATH.resolve(name))
                        && simulation.state(partition).stream()
                                .noneMatch(state -> state.replicas().contains(node.id()))) {
                    checker.fail("K7", "node " + node.id() + " still has the files of " + name);
                }
            }
        }
    }
}
