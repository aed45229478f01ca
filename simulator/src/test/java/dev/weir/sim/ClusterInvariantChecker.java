// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.PartitionState;
import dev.weir.record.RecordBatch;
import dev.weir.replica.shell.LocalPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/// Checks the safety and liveness invariants of a [ClusterSimulation]. The first violation ends the
/// run.
///
/// | id | invariant |
/// |---|---|
/// | A1 | Every later leader has all committed or acknowledged records. |
/// | A2 | A committed or acknowledged record never changes. |
/// | B1 | No replica truncates a committed record or holds a different record in its place. |
/// | B2 | Batches with the same offset and epoch have the same bytes and the same preceding epoch. |
/// | C | High watermarks and latest offsets never decrease and never exceed the log end offset. |
/// | D | Only committed records are read. A reader is out of range only below the log start offset. |
/// | E | Each leader epoch has one leader. |
/// | F1 | A record is stored only once. |
/// | F2 | A producer's sequence numbers are consecutive. |
/// | G | Only committed records are removed from the start of a log. |
/// | H | Once faults stop, the cluster recovers and every client gets a response, even while one node hangs. |
/// | J | Deleted records are never read again, under any leader. |
/// | I | A restart keeps what was on stable storage, and a process crash what was reported. |
/// | K1 | The controller and the leader derive `min.insync.replicas` from the replication factor. |
/// | K2 | Until a reassignment completes, the original replicas keep their order and the balancer leaves its leader alone. |
/// | K3 | A reassignment completes only with its new replicas, and enough replicas in total, in sync. |
/// | K4 | The record that completes a reassignment names a leader. |
/// | K5 | A cancel is rejected while only added replicas can keep the partition available. |
/// | K6 | An empty node that is leaving receives no replica, and a decommissioned node has none. |
/// | K7 | The files of a removed replica are deleted. |
/// | M | Corrupt data is neither read nor replicated, and all replicas are eventually repaired. |
/// | Q | Every ISR and ELR member holds all committed records, with the required durability. |
/// | R | Each term has one controller, decisions apply to the image they were based on, and metadata never goes backwards. |
/// | S | The ISR that a leader uses for a partition epoch is the committed one. |
/// | T | No follower joins the ISR before reaching the start of the leader's epoch. |
/// | U | A duplicate or clone never displaces a running node, and a restart is never mistaken for one. |
/// | W | Stale and duplicated messages have no effect. The other invariants detect violations. |
final class ClusterInvariantChecker {

    private final ClusterSimulation simulation;
    private final ClusterCounters counters;
    private final PartitionInvariantChecker[] partitions;
    private final ReassignmentInvariantChecker reassignments;
    private final boolean[] isUnreported;
    private final boolean[] hasLostData;
    private final boolean[] isPowerLossPending;

    /// By node id, whether the node lost power without losing data. The cluster cannot tell that
    /// nothing was lost, so it treats the node's replicas as if they had lost data.
    private final boolean[] isDistrusted;

    /// By partition, the offset below which records are deleted. `deletedEpochs` has the leader
    /// epoch in which the deletion was observed.
    private final long[] deletedEnds;

    private final int[] deletedEpochs;

    /// By node id, the start count of the last process that lost data. Only the registration of a
    /// later process reports the loss.
    private final long[] lastIncarnationWithLoss;

    private final Map<Long, Integer> controllers = new HashMap<>();
    private final Set<UUID> duplicates = new HashSet<>();
    private @Nullable InvariantViolation violation;
    private int lastRecord;

    ClusterInvariantChecker(ClusterSimulation simulation) {
        this.simulation = simulation;
        this.counters = simulation.counters();
        int nodes = simulation.plan().nodes();
        this.partitions = new PartitionInvariantChecker[simulation.plan().partitions()];
        for (int partition = 0; partition < partitions.length; partition++) {
            partitions[partition] = new PartitionInvariantChecker(this, counters, partition, nodes);
        }
        this.reassignments = new ReassignmentInvariantChecker(simulation);
        this.deletedEnds = new long[partitions.length];
        this.deletedEpochs = new int[partitions.length];
        this.isUnreported = new boolean[nodes + 1];
        this.hasLostData = new boolean[nodes + 1];
        this.isPowerLossPending = new boolean[nodes + 1];
        this.isDistrusted = new boolean[nodes + 1];
        this.lastIncarnationWithLoss = new long[nodes + 1];
    }

    ClusterSimulation simulation() {
        return simulation;
    }

    ReassignmentInvariantChecker reassignments() {
        return reassignments;
    }

    CorruptionInjector corruptionInjector() {
        return simulation.corruptionInjector();
    }

    @Nullable InvariantViolation violation() {
        return violation;
    }

    void fail(String invariant, String message) {
        if (violation == null) {
            violation = new InvariantViolation(invariant, message);
        }
    }

    /// Records an unexpected exception as a violation.
    void onUnexpectedException(String context, Throwable cause) {
        if (violation == null) {
            violation =
                    cause instanceof InvariantViolation known
                            ? known
                            : new InvariantViolation("BROKEN", context + ": " + cause, cause);
        }
    }

    int newRecord() {
        return ++lastRecord;
    }

    // ------------------------------------------------------------------ nodes

    void checkAfterEvent(SimNode node) {
        checkAfterEvent(node, false);
    }

    /// Like [#checkAfterEvent], for a node that crashed in the middle of an event.
    void checkBeforeCrash(SimNode node) {
        checkAfterEvent(node, true);
    }

    private void checkAfterEvent(SimNode node, boolean isBroken) {
        var broker = node.broker();
        if (broker == null) {
            return;
        }
        try {
            for (var local : broker.storage().runningPartitions()) {
                var partition = partitions[local.id().partition()];
                partition.checkAfterEvent(partition.replica(node.id()), local, isBroken);
            }
        } catch (InvariantViolation violationFound) {
            onUnexpectedException("checker", violationFound);
        }
    }

    void onLogOpened(SimNode node, LocalPartition local) {
        var partition = partitions[local.id().partition()];
        try {
            partition.onLogOpened(partition.replica(node.id()), local);
        } catch (InvariantViolation violationFound) {
            onUnexpectedException("checker", violationFound);
        }
    }

    /// Records that a node has closed a failed log, and keeps its files.
    void onLogClosed(SimNode node, int partition) {
        partitions[partition].replica(node.id()).onProcessDied();
    }

    /// Records that a node is about to delete the log of a replica that it no longer has.
    void onReplicaDeleted(SimNode node, int partition) {
        var replica = partitions[partition].replica(node.id());
        replica.onProcessDied();
        replica.onWiped();
        partitions[partition].checkMembers("node " + node.id() + " deleted its replica");
    }

    /// Records the state of a node's replicas just before its process dies.
    void onProcessDied(SimNode node) {
        isPowerLossPending[node.id()] = false;
        for (var partition : partitions) {
            partition.replica(node.id()).onProcessDied();
        }
    }

    /// Records the start of a process that has the node id or an address of a running node.
    void onDuplicateStarted(UUID incarnation) {
        duplicates.add(incarnation);
    }

    /// Records that the node will soon lose power.
    void onPowerLossScheduled(SimNode node) {
        isPowerLossPending[node.id()] = true;
    }

    /// Records a power loss, in which unflushed data may be lost.
    void onPowerLost(SimNode node) {
        var hadAll = hasAllOnDisk(node);
        if (!hadAll) {
            counters.powerLossesWithLoss++;
        }
        if (!toleratesPowerLoss(node)) {
            if (hadAll) {
                isDistrusted[node.id()] = true;
                lastIncarnationWithLoss[node.id()] = node.startCount();
            } else {
                markDataLost(node);
            }
        }
        for (var partition : partitions) {
            partition.replica(node.id()).hasLostPower = true;
            partition.checkMembers("a power loss");
        }
    }

    /// Records that the node's disk was replaced with an empty one.
    void onDiskWiped(SimNode node) {
        markDataLost(node);
        for (var partition : partitions) {
            partition.replica(node.id()).onWiped();
        }
    }

    /// Records that the node's disk was restored from an older copy.
    ///
    /// @param isReported whether the node's registration reveals this. If not, the rollback is
    ///   undetectable, and the node's replicas may lead until another replica reports that it has
    ///   more records.
    void onDiskRestored(SimNode node, boolean isReported) {
        if (isReported) {
            markDataLost(node);
        }
        for (var partition : partitions) {
            partition.replica(node.id()).onRestored(!isReported);
        }
    }

    /// Returns whether the node ran on an older copy of its disk that could not be told from the
    /// current one.
    boolean hadStaleDisk(int partition, SimNode node) {
        return partitions[partition].replica(node.id()).hadStaleDisk;
    }

    /// Records that the node's disk is about to fail. Its data counts as lost from now on.
    void onDiskFailing(SimNode node) {
        markDataLost(node);
    }

    /// Records that the node's disk is back in service. Data above its recovery points is
    /// unreliable.
    void onDiskRepaired(SimNode node) {
        for (var partition : partitions) {
            partition.replica(node.id()).onRepaired();
        }
    }

    private void markDataLost(SimNode node) {
        isUnreported[node.id()] = true;
        hasLostData[node.id()] = true;
        lastIncarnationWithLoss[node.id()] = node.startCount();
    }

    /// Returns whether the node lost data and the metadata does not reflect that yet.
    boolean isUnreported(int node) {
        return isUnreported[node];
    }

    // ------------------------------------------------------------------ permitted faults

    /// Returns whether everything in the node's logs is on stable storage.
    boolean hasAllOnDisk(SimNode node) {
        for (var partition : partitions) {
            var replica = partition.replica(node.id());
            if (replica.durableEnd < replica.length) {
                return false;
            }
        }
        return !hasLostData[node.id()];
    }

    /// Returns whether the node's partitions acknowledge only records that are on stable storage.
    boolean toleratesPowerLoss(SimNode node) {
        if (simulation.plan().durabilityChange() > 0) {
            return false;
        }
        for (int partition = 0; partition < partitions.length; partition++) {
            var state = partitions[partition].state();
            if (state != null
                    && possibleReplicas(partition).contains(node.id())
                    && !countsAsFsync(state)) {
                return false;
            }
        }
        return true;
    }

    /// Returns whether the node may lose power even though the cluster will then distrust its
    /// replicas. Its logs must be fully flushed, and no node may have corrupt data.
    boolean mayBeDistrusted(SimNode node) {
        return hasAllOnDisk(node)
                && simulation.nodes().stream()
                        .noneMatch(other -> simulation.corruptionInjector().isCorrupt(other.id()));
    }

    boolean mayLosePower(SimNode node) {
        return toleratesPowerLoss(node) || mayLoseDisk(node);
    }

    /// Returns whether enough intact replicas remain without this node's. Fewer than
    /// `min.insync.replicas` may be impaired at a time, and never the last intact member of the ISR
    /// and ELR.
    boolean mayLoseDisk(SimNode node) {
        for (int index = 0; index < partitions.length; index++) {
            var partition = partitions[index];
            var state = partition.state();
            if (state == null) {
                return false;
            }
            var replicas = possibleReplicas(index);
            if (!replicas.contains(node.id())) {
                continue;
            }
            int impaired = 1;
            var hasGood = false;
            for (int other : replicas) {
                if (other == node.id()) {
                    continue;
                }
                var isCorrupt = simulation.corruptionInjector().isCorrupt(other);
                impaired += isImpaired(other, state) ? 1 : 0;
                var isMember = state.isr().contains(other) || state.elr().contains(other);
                hasGood |=
                        isMember
                                && !isUnreported[other]
                                && !isPowerLossPending[other]
                                && !isDistrusted[other]
                                && !isCorrupt
                                && partition.replica(other).length >= partition.committedEnd();
            }
            if (impaired >= minInsync(index) || !hasGood) {
                return false;
            }
        }
        return true;
    }

    private boolean isImpaired(int node, PartitionState state) {
        return hasLostData[node]
                || isPowerLossPending[node]
                || isDistrusted[node]
                || state.recovering().contains(node)
                || corruptionInjector().isCorrupt(node);
    }

    /// Returns whether a reassignment keeps the partition within the limit of [#mayLoseDisk]. It
    /// could exceed the limit by adding impaired nodes or by lowering `min.insync.replicas`.
    ///
    /// @param target the target replicas, or an empty list for a cancel
    boolean mayReassign(int partition, List<Integer> target) {
        var state = partitions[partition].state();
        if (state == null || target.isEmpty()) {
            return state != null;
        }
        var replicas = possibleReplicas(partition);
        var addsImpaired =
                target.stream()
                        .anyMatch(node -> !replicas.contains(node) && isImpaired(node, state));
        replicas.addAll(target);
        long impaired = replicas.stream().filter(node -> isImpaired(node, state)).count();
        var lowersMinimum = target.size() < minInsync();
        return impaired < Math.min(minInsync(partition), target.size())
                || (!addsImpaired && !lowersMinimum);
    }

    /// Returns the nodes that have a replica of the partition, or may get one without a further
    /// request by the operator.
    private Set<Integer> possibleReplicas(int partition) {
        var nodes = new HashSet<Integer>();
        possibleAssignments(partition).forEach(nodes::addAll);
        return nodes;
    }

    /// Returns the current replicas, the original ones, and all targets that may take effect.
    private List<List<Integer>> possibleAssignments(int partition) {
        var assignments = new ArrayList<>(simulation.reassigner().pendingTargets(partition));
        var state = partitions[partition].state();
        if (state != null) {
            assignments.addAll(
                    List.of(state.replicas(), state.originalReplicas(), state.finalReplicas()));
        }
        return assignments;
    }

    /// Like [#minInsync()], but at most the lowest replication factor that the partition may get.
    private int minInsync(int partition) {
        return possibleAssignments(partition).stream()
                .mapToInt(List::size)
                .reduce(minInsync(), Math::min);
    }

    /// Returns whether the node's replica of the partition may be corrupted.
    boolean mayCorrupt(SimNode node, int partition) {
        var state = partitions[partition].state();
        return state != null
                && state.replicas().contains(node.id())
                && !node.isDying()
                && !hasLostData[node.id()]
                && mayLoseDisk(node);
    }

    /// Returns whether a batch on the node's disk is committed, and durable in that node's replica.
    boolean isCommittedAndDurable(SimNode node, int partition, RecordBatch batch) {
        return partitions[partition].isDurable(node.id(), batch);
    }

    /// Records that a corrupt log was quarantined, so the replica restarts empty.
    void onLogQuarantined(SimNode node, int partition) {
        partitions[partition].replica(node.id()).onWiped();
    }

    /// Returns whether any node has lost data that it has not recovered, is about to lose power, or
    /// has corrupt data.
    boolean isAnyReplicaImpaired() {
        for (var node : simulation.nodes()) {
            if (hasLostData[node.id()]
                    || isPowerLossPending[node.id()]
                    || corruptionInjector().isCorrupt(node.id())) {
                return true;
            }
        }
        return false;
    }

    /// Returns the lowest of the topic's initial, current and pending values of
    /// `min.insync.replicas`.
    int minInsync() {
        int min = simulation.plan().minInsync();
        var now =
                TopicReplicationConfig.minInsyncReplicas(
                        simulation.quorum().reference().configs(),
                        simulation.topicId(),
                        ClusterSimulationPlan.REPLICATION_FACTOR);
        min = Math.min(min, now);
        return Math.min(min, simulation.operator().lowestPendingMinInsync().orElse(min));
    }

    // ------------------------------------------------------------------ metadata

    void onMetadataCommitted(ClusterImage before, ApplyResult.Applied applied) {
        var image = applied.image();
        for (int node : applied.delta().changedBrokers()) {
            var now = image.brokers().broker(node);
            var last = before.brokers().broker(node);
            if (now.isPresent()
                    && !last.map(b -> b.incarnation()).equals(now.map(b -> b.incarnation()))) {
                if (duplicates.contains(now.get().incarnation())) {
                    fail("U", "a duplicate node was registered: " + now.get().registration());
                    return;
                }
                var sim = simulation.node(node);
                if (now.get().incarnation().equals(sim.incarnation())) {
                    sim.onRegistered();
                }
                if (now.get().incarnation().equals(sim.incarnation())
                        && sim.startCount() > lastIncarnationWithLoss[node]) {
                    isUnreported[node] = false;
                    isDistrusted[node] = false;
                }
            }
        }
        image.topics()
                .topic(simulation.topicId())
                .ifPresent(
                        topic -> {
                            for (int i = 0; i < partitions.length; i++) {
                                var state = topic.partitions().get(i);
                                if (!state.equals(partitions[i].state())) {
                                    partitions[i].onStateCommitted(state);
                                }
                            }
                        });
        reassignments.onMetadataCommitted(before, applied);
        if (!applied.delta().changedConfigs().isEmpty()) {
            counters.durabilityChanges++;
        }
        updateRecoveredNodes();
    }

    private void updateRecoveredNodes() {
        for (var node : simulation.nodes()) {
            int id = node.id();
            if (!hasLostData[id] || isUnreported[id]) {
                continue;
            }
            var isBack = true;
            for (var partition : partitions) {
                var state = partition.state();
                isBack &=
                        state == null || !state.replicas().contains(id) || state.isr().contains(id);
            }
            hasLostData[id] = !isBack;
        }
    }

    boolean isFsyncConfigured() {
        return TopicReplicationConfig.isFsync(
                simulation.quorum().reference().configs(), simulation.topicId());
    }

    boolean countsAsFsync(PartitionState state) {
        return isFsyncConfigured() && !state.fsyncUnproven();
    }

    /// Checks that an ISR or ELR member's replica is in a directory that its node has registered.
    void checkRegisteredDirectory(int node, UUID directory) {
        var broker = simulation.quorum().reference().brokers().broker(node);
        if (broker.isPresent() && !broker.get().registration().directories().contains(directory)) {
            fail(
                    "Q",
                    "node "
                            + node
                            + " is an ISR or ELR member with a directory that it no longer has");
        }
    }

    void onControllerActivated(int node, long term, long activationId) {
        var other = controllers.putIfAbsent(term, node);
        if (other != null && other != node) {
            fail(
                    "R",
                    "nodes "
                            + other
                            + " and "
                            + node
                            + " are both active controllers in term "
                            + term);
        }
    }

    /// Checks a result that was reported to a caller as committed.
    void onCommitReported(CommandResult result, long offset) {
        var quorum = simulation.quorum();
        if (offset > quorum.committedIndex()) {
            fail("R", "offset " + offset + " was reported as committed, but is not");
        } else if (result instanceof CommandResult.PartitionUpdated(var state)
                && quorum.imageAfter(offset).topics().all().stream()
                        .noneMatch(topic -> topic.partitions().contains(state))) {
            fail("R", "the reported partition state differs from the state at offset " + offset);
        }
    }

    // ------------------------------------------------------------------ clients

    void onAcknowledged(int partition, long baseOffset, int[] records) {
        partitions[partition].onAcknowledged(baseOffset, records);
    }

    /// Records that a follower has told its leader of the records below `end`.
    void onFollowerAck(int partition, SimNode node, long end) {
        partitions[partition].onPromised(partitions[partition].replica(node.id()), end);
    }

    void onRead(int partition, SimNode node, RecordBatch batch) {
        partitions[partition].onRead(node.id(), batch);
    }

    /// Records that a caller was told that all records below `end` are deleted.
    ///
    /// @param epoch the leader epoch in which the deletion was observed; earlier leaders may be
    ///   unaware of it
    void onRecordsDeleted(int partition, long end, int epoch) {
        if (end > deletedEnds[partition]) {
            deletedEnds[partition] = end;
            deletedEpochs[partition] = epoch;
        }
    }

    /// Returns the offset below which no record may be returned to a reader that has seen this
    /// leader epoch.
    long deletedEnd(int partition, int epochSeen) {
        return epochSeen >= deletedEpochs[partition] ? deletedEnds[partition] : 0;
    }

    // ------------------------------------------------------------------ end of the run

    void afterEachEvent() {}

    void checkFinalState() {
        for (var broker : simulation.quorum().reference().brokers().all()) {
            if (broker.isFenced()) {
                fail("H", "node " + broker.nodeId() + " is still fenced");
            }
        }
        reassignments.checkFinalState();
        for (var partition : partitions) {
            partition.checkFinalState();
        }
        for (var producer : simulation.producers()) {
            if (producer.pendingRecords() > 0) {
                fail("H", producer.pendingRecords() + " records are still waiting for a response");
            }
        }
        for (var reader : simulation.readers()) {
            var end = partitions[reader.partition()].committedEnd();
            if (reader.position() < end) {
                fail(
                        "H",
                        "a reader stopped at offset "
                                + reader.position()
                                + ", before the committed end offset "
                                + end);
            }
        }
        if (counters.clientOperations < 300) {
            fail("V", "only " + counters.clientOperations + " client operations");
        }
    }
}
