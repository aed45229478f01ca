// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/// Records the data that the injected operator mistakes have destroyed directly, such as by wiping
/// a disk, so that [MistakeChecker] blames Weir only for other losses. Not thread-safe.
final class DamageLedger {
    private final MistakeCluster cluster;
    private final Workload workload;
    private final Consumer<String> events;
    private final Set<String> destroyed = new HashSet<>();
    private final Set<Integer> damagedNodes = new HashSet<>();

    /// The nodes that may write to files that were deleted while they were running.
    private final Set<Machine> withUnlinkedFiles = new HashSet<>();

    private final Set<String> knownLossPartitions = new HashSet<>();
    private final Set<String> knownLossRecords = new HashSet<>();
    private Set<String> lastDestroyed = Set.of();
    private boolean hasDamagedCopy;
    private boolean isInSync;
    private boolean needsOperator;

    DamageLedger(MistakeCluster cluster, Workload workload, Consumer<String> events) {
        this.cluster = cluster;
        this.workload = workload;
        this.events = events;
    }

    /// Runs an action that damages the files of machines. A record is [destroyed][#isDestroyed] if
    /// it had a copy there before, and has no copy anywhere afterwards.
    void damage(List<Machine> machines, Runnable action) {
        var before =
                machines.stream().map(machine -> StoredRecords.below(machine.dataDir())).toList();
        action.run();
        var lost = new HashSet<String>();
        for (int i = 0; i < machines.size(); i++) {
            var machine = machines.get(i);
            before.get(i).removeAll(StoredRecords.below(machine.dataDir()));
            lost.addAll(before.get(i));
            damagedNodes.add(machine.id());
            if (machine.isRunning()) {
                withUnlinkedFiles.add(machine);
            }
        }
        needsOperator |= !isInSync;
        forgetKnownLosses();
        onCopiesLost(lost);
    }

    /// Accounts for the records that a node with unlinked files had in no other file. Call it after
    /// writes and after crashes, before any stopped node starts.
    void checkUnlinkedFiles() {
        if (!withUnlinkedFiles.isEmpty()) {
            var lost = new HashSet<String>();
            for (var machine : withUnlinkedFiles) {
                machine.awaitStopped();
                var stored = StoredRecords.below(machine.dataDir());
                workload.expected().keySet().stream()
                        .filter(id -> !stored.contains(id))
                        .forEach(lost::add);
            }
            withUnlinkedFiles.removeIf(machine -> !machine.isRunning());
            markDestroyed(lost);
        }
    }

    private void onCopiesLost(Set<String> ids) {
        ids.retainAll(workload.expected().keySet());
        hasDamagedCopy |= !ids.isEmpty();
        markDestroyed(ids);
        lastDestroyed = ids;
    }

    /// Reduces `ids` to the records without any copy, and records them.
    private void markDestroyed(Set<String> ids) {
        if (ids.isEmpty()) {
            return;
        }
        ids.removeAll(StoredRecords.inBackup(cluster.backupDir()));
        ids.removeAll(StoredRecords.below(cluster.asideDir()));
        for (var machine : cluster.machines()) {
            machine.awaitStopped();
            ids.removeAll(StoredRecords.below(machine.dataDir()));
        }
        ids.removeAll(StoredRecords.inBucket(cluster.bucketDir()));
        if (destroyed.addAll(ids)) {
            events.accept("the step destroyed the last copy of " + ids.size() + " records");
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
    boolean isKnownLoss(String id) {
        return knownLossRecords.contains(id)
                || knownLossPartitions.contains(workload.expected().get(id));
    }

    /// Returns whether a step has destroyed the last copy of a record.
    boolean isDestroyed(String id) {
        return destroyed.contains(id);
    }

    /// Returns whether a step has destroyed any copy of an acknowledged record.
    boolean hasDamagedCopy() {
        return hasDamagedCopy;
    }

    /// Returns whether all records must become readable without an operator. That holds without any
    /// damage, and with damage to one of three voters that had all replicas in sync.
    boolean mustBeReadable(MistakePlan plan) {
        boolean isRedundant =
                plan.nodeCount() == 3 && plan.voterCount() == 3 && plan.replicationFactor() == 3;
        return !needsOperator && damagedNodes.size() <= (isRedundant ? 1 : 0);
    }
}
