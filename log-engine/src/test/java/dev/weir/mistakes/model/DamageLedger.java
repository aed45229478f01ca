// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/// Records the data that operator mistakes have destroyed directly, such as by wiping a disk, so
/// that [MistakeChecker] blames Weir only for other losses. Partitions are named as in
/// [ExpectedRecords]. Not thread-safe.
public final class DamageLedger {
    private final MistakePlan plan;
    private final MistakeDriver<?> driver;
    private final ExpectedRecords expected;
    private final Set<String> destroyed = new HashSet<>();
    private final Set<Integer> damagedNodes = new HashSet<>();

    /// The machines whose files were deleted while their current process ran. They may acknowledge
    /// records that no file has.
    private final Set<MistakeTarget> withUnlinkedFiles = new HashSet<>();

    /// The machines that have not started since they were damaged. Their page caches may hold
    /// records that the damaged files had made durable.
    private final Set<MistakeTarget> unrecovered = new HashSet<>();

    private final Set<String> knownLossPartitions = new HashSet<>();
    private final Set<String> knownLossRecords = new HashSet<>();

    /// The partitions that relied on a damaged node while another replica was out of sync.
    private final Set<String> notRedundant = new HashSet<>();

    private Set<String> lastDestroyed = Set.of();
    private boolean hasDamagedCopy;
    private boolean isInSync;
    private boolean needsOperator;

    public DamageLedger(MistakePlan plan, MistakeDriver<?> driver, ExpectedRecords expected) {
        this.plan = plan;
        this.driver = driver;
        this.expected = expected;
    }

    /// Runs an action that damages the files of machines. A record is [destroyed][#isDestroyed] if
    /// it had a copy there before, and has no copy anywhere afterwards.
    void damage(List<? extends MistakeTarget> machines, Runnable action) {
        lastDestroyed = loseCopies(machines, action);
        for (var machine : machines) {
            damagedNodes.add(machine.id());
            if (machine.isRunning()) {
                withUnlinkedFiles.add(machine);
            } else {
                unrecovered.add(machine);
            }
        }
        needsOperator |= !isInSync;
        forgetKnownLosses();
    }

    /// Runs an action that stops machines, which may lose records only on damaged ones. Only a
    /// driver that simulates the page cache of stopped machines needs this and [#onStarted].
    public void crash(List<? extends MistakeTarget> machines, Runnable action) {
        var _ = loseCopies(machines.stream().filter(unrecovered::contains).toList(), action);
        checkUnlinkedFiles();
    }

    public void onStarted(MistakeTarget machine) {
        if (machine.isRunning()) {
            unrecovered.remove(machine);
        }
    }

    /// Records a power cut that can tear writes, and thereby the tail of the only intact member of
    /// a partition.
    ///
    /// @param isMember tests whether a node is in the partition's ISR or ELR
    public void onTearingPowerCut(
            String partition, List<Integer> replicas, Predicate<Integer> isMember) {
        if (damagedNodes.stream().anyMatch(isMember) && !replicas.stream().allMatch(isMember)) {
            notRedundant.add(partition);
        }
    }

    private Set<String> loseCopies(List<? extends MistakeTarget> machines, Runnable action) {
        var before = machines.stream().map(machine -> StoredRecords.on(machine)).toList();
        action.run();
        var lost = new HashSet<String>();
        for (int i = 0; i < machines.size(); i++) {
            before.get(i).removeAll(StoredRecords.on(machines.get(i)));
            lost.addAll(before.get(i));
        }
        lost.retainAll(expected.values());
        hasDamagedCopy |= !lost.isEmpty();
        markDestroyed(lost);
        return lost;
    }

    /// Accounts for the records that a process with unlinked files has in no other file. Call it
    /// after writes and after crashes, and before any stopped node starts.
    public void checkUnlinkedFiles() {
        if (withUnlinkedFiles.isEmpty()) {
            return;
        }
        var stopped = withUnlinkedFiles.stream().filter(machine -> !machine.isRunning()).toList();
        var lost = expected.values();
        // A scan can miss the records of a running node, so a loss needs two that agree.
        withUnlinkedFiles.forEach(machine -> lost.removeAll(StoredRecords.on(machine)));
        markDestroyed(lost);
        unrecovered.addAll(stopped);
        stopped.forEach(withUnlinkedFiles::remove);
    }

    /// Reduces `values` to the records without any copy, and records them.
    private void markDestroyed(Set<String> values) {
        for (MistakeTarget machine : driver.machines()) {
            if (!values.isEmpty()) {
                values.removeAll(StoredRecords.on(machine));
            }
        }
        // This comes last, because records leave the disks for tiered storage.
        if (!values.isEmpty()) {
            driver.removeExternalCopies(values);
        }
        if (destroyed.addAll(values)) {
            driver.trace("the step has destroyed the last copy of " + new TreeSet<>(values));
        }
    }

    /// Records whether all replicas were in sync when records were last written.
    public void setInSync(boolean inSync) {
        isInSync = inSync;
    }

    /// Records a command that accepts a loss, which ends the guarantee of [#mustBeReadable].
    void onForcedRecovery() {
        needsOperator = true;
        forgetKnownLosses();
    }

    /// Records that the cluster knows of a forced election or a salvage of a partition. Any later
    /// damage may remove that knowledge.
    void onForcedRepair(String partition) {
        needsOperator = true;
        knownLossPartitions.add(partition);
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
                || knownLossPartitions.contains(expected.partitionOf(value));
    }

    /// Returns whether a step has destroyed the last copy of a record.
    boolean isDestroyed(String value) {
        return destroyed.contains(value);
    }

    /// Returns whether a record must become readable without an operator. That holds without any
    /// damage, and with damage to one of three voters that had all replicas in sync. Damage can
    /// remain unnoticed until a restart, so they must also have been in sync at later power cuts.
    boolean mustBeReadable(String value) {
        return isDamageTolerable() && !notRedundant.contains(expected.partitionOf(value));
    }

    /// Returns whether the cluster as a whole is expected to recover without an operator.
    public boolean isDamageTolerable() {
        boolean isRedundant =
                plan.nodeCount() == 3 && plan.voterCount() == 3 && plan.replicationFactor() == 3;
        return !needsOperator && damagedNodes.size() <= (isRedundant ? 1 : 0);
    }

    public boolean hasDamagedNode() {
        return !damagedNodes.isEmpty();
    }

    /// Returns whether a step has destroyed any copy of an acknowledged record.
    public boolean hasDamagedCopy() {
        return hasDamagedCopy;
    }

    /// Returns whether a step has destroyed the last copy of any acknowledged record.
    public boolean hasDestroyedRecord() {
        return !destroyed.isEmpty();
    }
}
