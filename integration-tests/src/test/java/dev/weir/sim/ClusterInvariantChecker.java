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

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/// Judges a run. The first violation ends it.
///
/// | letter | what must hold |
/// |---|---|
/// | A1 | what was committed or acknowledged is on every later leader |
/// | A2 | it never changes |
/// | B1 | nobody cuts, or has something else than, what is committed |
/// | B2 | same offset and epoch, same bytes, same epoch before |
/// | C | high watermarks never fall and never lie beyond a log's end; neither do latest offsets |
/// | D | only what is committed is read; no reader is out of range, but below a log's start |
/// | E | one leader an epoch |
/// | F1 | a record is stored once |
/// | F2 | sequences of a producer follow each other |
/// | G | only what is committed is removed from a log's start |
/// | H | once faults stop, everything heals and every client is answered; also while one node hangs |
/// | J | records that were deleted are not read again, whoever leads |
/// | I | a restart keeps what was on stable storage |
/// | M | what a disk has changed is neither read nor taken by a follower, and all copies become whole |
/// | Q | every member of ISR and ELR holds everything committed, at the level that counts |
/// | R | one controller a term, decisions apply to the image they were made on, nobody goes back |
/// | S | what a leader takes for the ISR of a partition epoch is what was committed |
/// | T | nobody joins before the start of the leader's epoch |
/// | U | a duplicate or a clone never displaces a running node, and a restart is never taken for one |
/// | W | stale and repeated messages change nothing: judged by all of the above |
final class ClusterInvariantChecker {

    private final ClusterSimulation simulation;
    private final ClusterCounters counters;
    private final PartitionInvariantChecker[] partitions;
    private final boolean[] isUnreported;
    private final boolean[] hasLostData;
    private final boolean[] isPowerLossPending;

    /// By node: it lost its power, and all that it had; the cluster cannot know the latter, and
    /// will count on its copies no more than if it had lost some.
    private final boolean[] isDistrusted;

    /// By partition, and the epochs of the leaders that were seen to obey.
    private final long[] deletedEnds;

    private final int[] deletedEpochs;

    /// The last life that lost data: only the registration of a later one tells of it.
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

    /// Something threw that must not.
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

    /// As [#checkAfterEvent], of a node that broke down in the middle.
    void checkBeforeCrash(SimNode node) {
        checkAfterEvent(node, true);
    }

    private void checkAfterEvent(SimNode node, boolean isBroken) {
        var broker = node.broker();
        if (broker == null) {
            return;
        }
        try {
            for (var local : broker.storage().partitions()) {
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

    /// Just before a process is gone: what it had reached.
    void onProcessDied(SimNode node) {
        isPowerLossPending[node.id()] = false;
        for (var partition : partitions) {
            partition.replica(node.id()).onProcessDied();
        }
    }

    /// A process starts that has the node id or an address of a running node.
    void onDuplicateStarted(UUID incarnation) {
        duplicates.add(incarnation);
    }

    /// The node will lose its power soon.
    void onPowerLossScheduled(SimNode node) {
        isPowerLossPending[node.id()] = true;
    }

    /// What was not on stable storage may be gone.
    void onPowerLost(SimNode node) {
        var hadAll = hasAllOnDisk(node);
        if (!hadAll) {
            counters.powerLossesWithLoss++;
        }
        if (!isSafeWithoutPower(node)) {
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

    /// The disk is an empty one.
    void onDiskWiped(SimNode node) {
        markDataLost(node);
        for (var partition : partitions) {
            partition.replica(node.id()).onWiped();
        }
    }

    /// The disk is what it was earlier.
    ///
    /// @param isReported the registration tells of it; otherwise nobody can, and the replicas may
    ///   lead until another one says that it has more
    void onDiskRestored(SimNode node, boolean isReported) {
        if (isReported) {
            markDataLost(node);
        }
        for (var partition : partitions) {
            partition.replica(node.id()).onRestored(!isReported);
        }
    }

    /// Whether a node had an old disk that nobody could tell from the right one.
    boolean hadStaleDisk(int partition, SimNode node) {
        return partitions[partition].replica(node.id()).hadStaleDisk;
    }

    /// Its disk is about to fail: whatever it holds is not counted on from now.
    void onDiskFailing(SimNode node) {
        markDataLost(node);
    }

    /// The disk is given back. What it has above its recovery points is not certain.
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

    /// A node lost data, and the metadata has not heard of it yet.
    boolean isUnreported(int node) {
        return isUnreported[node];
    }

    // ------------------------------------------------------------------ what may be hurt

    /// Whether everything in its logs is on stable storage.
    boolean hasAllOnDisk(SimNode node) {
        for (var partition : partitions) {
            var replica = partition.replica(node.id());
            if (replica.durableEnd < replica.length) {
                return false;
            }
        }
        return !hasLostData[node.id()];
    }

    /// Whether its partitions acknowledge nothing that is not on stable storage.
    boolean isSafeWithoutPower(SimNode node) {
        if (simulation.plan().durabilityChange() > 0) {
            return false;
        }
        for (var partition : partitions) {
            var state = partition.state();
            if (state != null && state.replicas().contains(node.id()) && !countsAsFsync(state)) {
                return false;
            }
        }
        return true;
    }

    /// Whether a node may lose its power though the cluster will not count on its copies then: what
    /// it has is whole, and so is what the others have.
    boolean mayBeDistrusted(SimNode node) {
        return hasAllOnDisk(node)
                && simulation.nodes().stream()
                        .noneMatch(other -> simulation.corruptionInjector().isCorrupt(other.id()));
    }

    boolean mayLosePower(SimNode node) {
        return isSafeWithoutPower(node) || mayLoseDisk(node);
    }

    /// Whether enough good copies are left without this one: fewer than the minimum are hurt at a
    /// time, and never the last good member of ISR and ELR.
    boolean mayLoseDisk(SimNode node) {
        for (var partition : partitions) {
            var state = partition.state();
            if (state == null) {
                return false;
            }
            if (!state.replicas().contains(node.id())) {
                continue;
            }
            int impaired = 1;
            var hasGood = false;
            for (int other : state.replicas()) {
                if (other == node.id()) {
                    continue;
                }
                var isCorrupt = simulation.corruptionInjector().isCorrupt(other);
                var isUnproven = isDistrusted[other] || state.recovering().contains(other);
                impaired +=
                        hasLostData[other] || isPowerLossPending[other] || isCorrupt || isUnproven
                                ? 1
                                : 0;
                var isMember = state.isr().contains(other) || state.elr().contains(other);
                hasGood |=
                        isMember
                                && !isUnreported[other]
                                && !isPowerLossPending[other]
                                && !isDistrusted[other]
                                && !isCorrupt
                                && partition.replica(other).length >= partition.committedEnd();
            }
            if (impaired > minInsync() - 1 || !hasGood) {
                return false;
            }
        }
        return true;
    }

    /// Whether some of what a node has of a partition may change.
    boolean mayCorrupt(SimNode node, int partition) {
        var state = partitions[partition].state();
        return state != null
                && state.replicas().contains(node.id())
                && !node.isDying()
                && !hasLostData[node.id()]
                && mayLoseDisk(node);
    }

    /// Whether a batch that a disk has is committed, and the node's own copy of it counts.
    boolean isHeldElsewhere(SimNode node, int partition, RecordBatch batch) {
        return partitions[partition].isDurable(node.id(), batch);
    }

    /// A damaged log was taken away, and the replica begins anew.
    void onLogQuarantined(SimNode node, int partition) {
        partitions[partition].replica(node.id()).onWiped();
    }

    /// Whether a node lost data that it does not have again, or has some that changed.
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

    /// The smallest of what the topic began with, what it has now and what it may be about to get.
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
                    fail("U", "a duplicate is registered: " + now.get().registration());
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

    /// A member's replica lies in a directory that its node has.
    void checkRegisteredDirectory(int node, UUID directory) {
        var broker = simulation.quorum().reference().brokers().broker(node);
        if (broker.isPresent() && !broker.get().registration().directories().contains(directory)) {
            fail("Q", "node " + node + " is a member with a directory that it has no more");
        }
    }

    void onControllerActivated(int node, long term, long activationId) {
        var other = controllers.putIfAbsent(term, node);
        if (other != null && other != node) {
            fail("R", "nodes " + other + " and " + node + " decide in term " + term);
        }
    }

    /// A caller was told that something is committed.
    void onCommitReported(CommandResult result, long offset) {
        var quorum = simulation.quorum();
        if (offset > quorum.committedIndex()) {
            fail("R", "told committed at " + offset + ", and it is not");
        } else if (result instanceof CommandResult.PartitionUpdated(var state)
                && quorum.imageAfter(offset).topics().all().stream()
                        .noneMatch(topic -> topic.partitions().contains(state))) {
            fail("R", "told a partition's state that is not the one at " + offset);
        }
    }

    // ------------------------------------------------------------------ clients

    void onAcknowledged(int partition, long baseOffset, int[] records) {
        partitions[partition].onAcknowledged(baseOffset, records);
    }

    void onRead(int partition, SimNode node, RecordBatch batch) {
        partitions[partition].onRead(node.id(), batch);
    }

    /// The caller was told that everything below an offset is deleted.
    ///
    /// @param epoch of the leader that shows it; one before may not have heard of either
    void onRecordsDeleted(int partition, long end, int epoch) {
        if (end > deletedEnds[partition]) {
            deletedEnds[partition] = end;
            deletedEpochs[partition] = epoch;
        }
    }

    /// Below it a reader that knows this leader epoch is shown nothing.
    long deletedEnd(int partition, int epochSeen) {
        return epochSeen >= deletedEpochs[partition] ? deletedEnds[partition] : 0;
    }

    // ------------------------------------------------------------------ end

    void afterEachEvent() {}

    void checkFinalState() {
        for (var broker : simulation.quorum().reference().brokers().all()) {
            if (broker.isFenced()) {
                fail("H", "node " + broker.nodeId() + " is still fenced");
            }
        }
        for (var partition : partitions) {
            partition.checkFinalState();
        }
        for (var producer : simulation.producers()) {
            if (producer.pendingRecords() > 0) {
                fail("H", producer.pendingRecords() + " records are still unanswered");
            }
        }
        for (var reader : simulation.readers()) {
            var end = partitions[reader.partition()].committedEnd();
            if (reader.position() < end) {
                fail("H", "a reader stands at " + reader.position() + " of " + end);
            }
        }
        if (counters.clientOperations < 300) {
            fail("V", "only " + counters.clientOperations + " client operations");
        }
    }
}
