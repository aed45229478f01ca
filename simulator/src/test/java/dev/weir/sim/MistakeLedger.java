// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.common.TopicIdPartition;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/// Records the data that the operator mistakes in a [MistakeSimulation] have destroyed directly,
/// such as by wiping a disk, so that [MistakeChecker] blames Weir only for other losses.
final class MistakeLedger {
    private final MistakeCluster cluster;
    private final MistakeWorkload workload;
    private final MistakeOperator operator;
    private final Set<String> destroyed = new HashSet<>();
    private final Set<Integer> damagedNodes = new HashSet<>();

    /// The processes whose files were deleted. They may acknowledge records that no file has.
    private final Set<MistakeProcess> withUnlinkedFiles = new LinkedHashSet<>();

    /// The machines that have not started since they were damaged. Their page caches may hold
    /// records that the damaged files had made durable.
    private final Set<MistakeMachine> unrecovered = new HashSet<>();

    private final Set<TopicIdPartition> knownLossPartitions = new HashSet<>();
    private final Set<String> knownLossRecords = new HashSet<>();

    /// The partitions that relied on a damaged node while another replica was out of sync.
    private final Set<TopicIdPartition> notRedundant = new HashSet<>();

    private Set<String> lastDestroyed = Set.of();
    private boolean hasDamagedCopy;
    private boolean isInSync;
    private boolean needsOperator;

    MistakeLedger(MistakeCluster cluster, MistakeWorkload workload, MistakeOperator operator) {
        this.cluster = cluster;
        this.workload = workload;
        this.operator = operator;
    }

    /// Runs an action that damages the files of machines. A record is [destroyed][#isDestroyed] if
    /// it had a copy there before, and has no copy anywhere afterwards.
    void damage(List<MistakeMachine> machines, Runnable action) {
        lastDestroyed = loseCopies(machines, action);
        for (var machine : machines) {
            damagedNodes.add(machine.id());
            machine.process()
                    .ifPresentOrElse(withUnlinkedFiles::add, () -> unrecovered.add(machine));
        }
        needsOperator |= !isInSync;
        forgetKnownLosses();
    }

    /// Runs an action that stops machines, which may lose records only on damaged ones.
    void crash(List<MistakeMachine> machines, Runnable action) {
        var _ = loseCopies(machines.stream().filter(unrecovered::contains).toList(), action);
        checkUnlinkedFiles();
    }

    /// Records a power cut, which can tear the tail of the only intact member of a partition.
    void onPowerCut() {
        cluster.partitions()
                .forEach(
                        (id, state) -> {
                            if (damagedNodes.stream().anyMatch(state::isInIsrOrElr)
                                    && !state.replicas().stream().allMatch(state::isInIsrOrElr)) {
                                notRedundant.add(id);
                            }
                        });
    }

    void onStarted(MistakeMachine machine) {
        if (machine.isRunning()) {
            unrecovered.remove(machine);
        }
    }

    private Set<String> loseCopies(List<MistakeMachine> machines, Runnable action) {
        var before = machines.stream().map(machine -> StoredRecords.on(machine.disk())).toList();
        action.run();
        var lost = new HashSet<String>();
        for (int i = 0; i < machines.size(); i++) {
            before.get(i).removeAll(StoredRecords.on(machines.get(i).disk()));
            lost.addAll(before.get(i));
        }
        lost.retainAll(workload.expected().keySet());
        hasDamagedCopy |= !lost.isEmpty();
        markDestroyed(lost);
        return lost;
    }

    /// Accounts for the records that a process with unlinked files has in no other file. Call it
    /// after writes and after crashes.
    void checkUnlinkedFiles() {
        if (!withUnlinkedFiles.isEmpty()) {
            markDestroyed(new HashSet<>(workload.expected().keySet()));
            withUnlinkedFiles.stream()
                    .filter(process -> process.runId() == 0 && !process.machine().isRunning())
                    .forEach(process -> unrecovered.add(process.machine()));
            withUnlinkedFiles.removeIf(process -> process.runId() == 0);
        }
    }

    /// Reduces `values` to the records without any copy, and records them.
    private void markDestroyed(Set<String> values) {
        removeCopies(values, machine -> StoredRecords.on(machine.disk()));
        if (destroyed.addAll(values)) {
            cluster.trace("the step has destroyed the last copy of " + new TreeSet<>(values));
        }
    }

    /// Removes the records that the operator has a copy of, or can export from a node.
    void removeExportable(Set<String> values) {
        removeCopies(values, ExportableRecords::on);
    }

    private void removeCopies(Set<String> values, Function<MistakeMachine, Set<String>> copies) {
        values.removeIf(operator::hasCopy);
        for (var machine : cluster.machines()) {
            if (!values.isEmpty()) {
                values.removeAll(copies.apply(machine));
            }
        }
    }

    /// Records whether all replicas were in sync when records were last written.
    void setInSync(boolean inSync) {
        isInSync = inSync;
    }

    /// Records a command that accepts a loss, which ends the guarantee of [#mustBeReadable].
    void onForcedRecovery() {
        needsOperator = true;
        forgetKnownLosses();
    }

    /// Records that the cluster knows of a forced election or a salvage of a partition. Any later
    /// damage may remove that knowledge.
    void onForcedRepair(TopicIdPartition id) {
        needsOperator = true;
        knownLossPartitions.add(id);
    }

    /// Records that the nodes can detect the loss that the last [#damage] caused.
    void onDetectableDamage() {
        knownLossRecords.addAll(lastDestroyed);
    }

    private void forgetKnownLosses() {
        knownLossPartitions.clear();
        knownLossRecords.clear();
    }

    /// Returns whether the cluster has evidence that this record may be lost, other than a copy.
    boolean isKnownLoss(String value) {
        return knownLossRecords.contains(value)
                || knownLossPartitions.contains(workload.expected().get(value));
    }

    /// Returns whether a step has destroyed the last copy of a record.
    boolean isDestroyed(String value) {
        return destroyed.contains(value);
    }

    /// Returns whether a record must become readable without an operator. That holds without any
    /// damage, and with damage to one of three voters that had all replicas in sync. Damage can
    /// remain unnoticed until a restart, so they must also have been in sync at later power cuts.
    boolean mustBeReadable(String value) {
        return isDamageTolerable() && !notRedundant.contains(workload.expected().get(value));
    }

    private boolean isDamageTolerable() {
        var plan = cluster.plan();
        boolean isRedundant =
                plan.nodeCount() == 3 && plan.voterCount() == 3 && plan.replicationFactor() == 3;
        return !needsOperator && damagedNodes.size() <= (isRedundant ? 1 : 0);
    }

    void addTo(MistakeCounters counters) {
        counters.seedsWithDamagedCopy += hasDamagedCopy ? 1 : 0;
        counters.seedsWithDestroyedRecord += destroyed.isEmpty() ? 0 : 1;
        counters.seedsReadableDespiteDamage +=
                (isDamageTolerable() && !damagedNodes.isEmpty()) ? 1 : 0;
    }
}
