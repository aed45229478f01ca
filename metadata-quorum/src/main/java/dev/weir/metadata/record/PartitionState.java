// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.RemoteLogState;
import dev.weir.common.validation.ArgumentChecks;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/// A partition's replica assignment, leader, ISR and epochs in the cluster metadata. Immutable.
///
/// **Invariant:** `isr`, `elr` and `recovering` are disjoint subsets of `replicas`, in the order of
/// `replicas`. The leader is in the ISR. `directories` has one entry per replica. There are more
/// replicas than the replication factor only during a reassignment.
///
/// @param replicas the node ids, the preferred leader first; never empty. During a reassignment,
///   the original replicas are followed by the added ones.
/// @param directories the log directory of each replica, in the same order (KIP-858)
/// @param replicationFactor the number of original replicas, which changes only when a reassignment
///   completes. `min.insync.replicas` is derived from it, never from the size of `replicas`.
/// @param targetReplicas the replicas that a reassignment leads to, the preferred leader first;
///   empty if there is no reassignment
/// @param isr the in-sync replicas; a record is committed when all of them have it
/// @param elr the eligible leader replicas, which are not in sync but have all committed records
///   (KIP-966)
/// @param tornTails see [PartitionChanged]; a subset of `elr`
/// @param recovering the replicas removed from the ISR or ELR because they may have lost records
///   (see [PartitionChanged]), or all replicas if any of them may have the longest log
/// @param leader the leader's node id, or empty if the partition is offline
/// @param leaderEpoch increases with every change of leader, and when a replica is removed
/// @param partitionEpoch increases by one with every change of leadership or membership
/// @param fsyncUnproven see [PartitionChanged]
/// @param uncleanEpoch see [PartitionChanged]; at most the leader epoch
/// @param reopenedEpoch see [PartitionChanged]; at most the leader epoch
/// @param deleted the range removed by `DeleteRecords`; changing it does not raise the partition
///   epoch
/// @param acknowledgedUncleanEpoch the last `uncleanEpoch` that an operator has acknowledged, or 0;
///   changing it does not raise the partition epoch
/// @param remoteLog the records in the object store; changing it does not raise the partition epoch
public record PartitionState(
        List<Integer> replicas,
        List<UUID> directories,
        int replicationFactor,
        List<Integer> targetReplicas,
        List<Integer> isr,
        List<Integer> elr,
        List<Integer> tornTails,
        List<Integer> recovering,
        OptionalInt leader,
        int leaderEpoch,
        int partitionEpoch,
        boolean fsyncUnproven,
        int uncleanEpoch,
        int reopenedEpoch,
        DeletionBoundary deleted,
        int acknowledgedUncleanEpoch,
        RemoteLogState remoteLog) {

    /// Copies the lists and rejects invalid values. A torn tail is forgotten when its replica
    /// leaves the ELR.
    public PartitionState {
        if (replicas.isEmpty()) {
            throw new IllegalArgumentException("a partition must have at least one replica");
        }
        replicas = ArgumentChecks.distinct(replicas, "replicas");
        directories = List.copyOf(directories);
        targetReplicas = ArgumentChecks.distinct(targetReplicas, "targetReplicas");
        ArgumentChecks.atLeast(1, replicationFactor, "replicationFactor");
        if (replicationFactor > replicas.size()
                || (targetReplicas.isEmpty() && replicationFactor < replicas.size())) {
            throw new IllegalArgumentException(
                    "replication factor "
                            + replicationFactor
                            + " does not match the replicas "
                            + replicas
                            + " with the target "
                            + targetReplicas);
        }
        // Equal values are shared, because every node keeps the state of every partition.
        isr = isr.equals(replicas) ? replicas : ArgumentChecks.distinct(isr, "isr");
        elr = ArgumentChecks.distinct(elr, "elr");
        tornTails =
                tornTails.isEmpty() ? List.of() : elr.stream().filter(tornTails::contains).toList();
        recovering = ArgumentChecks.distinct(recovering, "recovering");
        ArgumentChecks.atLeast(0, leaderEpoch, "leaderEpoch");
        ArgumentChecks.atLeast(0, partitionEpoch, "partitionEpoch");
        ArgumentChecks.atLeast(0, uncleanEpoch, "uncleanEpoch");
        ArgumentChecks.atLeast(uncleanEpoch, leaderEpoch, "leaderEpoch");
        ArgumentChecks.atLeast(0, reopenedEpoch, "reopenedEpoch");
        ArgumentChecks.atLeast(reopenedEpoch, leaderEpoch, "leaderEpoch");
        ArgumentChecks.atLeast(0, acknowledgedUncleanEpoch, "acknowledgedUncleanEpoch");
        if (directories.size() != replicas.size()) {
            throw new IllegalArgumentException(
                    "a partition needs one directory per replica, but has "
                            + directories.size()
                            + " directories for "
                            + replicas.size()
                            + " replicas");
        }
        var members = isr;
        if (!elr.isEmpty() || !recovering.isEmpty()) {
            members = new ArrayList<>(isr);
            members.addAll(elr);
            members.addAll(recovering);
            ArgumentChecks.distinct(members, "isr, elr and recovering together");
        }
        if (!replicas.containsAll(members)) {
            throw new IllegalArgumentException(
                    "the members " + members + " are not all among the replicas " + replicas);
        }
        if (leader.isPresent() && !isr.contains(leader.getAsInt())) {
            throw new IllegalArgumentException("leader " + leader + " is not in the ISR " + isr);
        }
    }

    /// Returns a builder for a new partition: all replicas are in sync, the first one leads, and
    /// all epochs are 0.
    public static Builder builder(List<Integer> replicas, List<UUID> directories) {
        return new Builder(replicas, directories);
    }

    /// Returns a builder that starts from this state.
    public Builder toBuilder() {
        return builder(replicas, directories)
                .replicationFactor(replicationFactor)
                .targetReplicas(targetReplicas)
                .isr(isr)
                .elr(elr)
                .tornTails(tornTails)
                .recovering(recovering)
                .leader(leader)
                .leaderEpoch(leaderEpoch)
                .partitionEpoch(partitionEpoch)
                .fsyncUnproven(fsyncUnproven)
                .uncleanEpoch(uncleanEpoch)
                .reopenedEpoch(reopenedEpoch)
                .deleted(deleted)
                .remoteLog(remoteLog)
                .acknowledgedUncleanEpoch(acknowledgedUncleanEpoch);
    }

    /// Returns a copy with `change` applied.
    public PartitionState with(PartitionChanged change) {
        return toBuilder().apply(change).build();
    }

    /// Returns a copy in which the replica on `nodeId` is in another log directory.
    public PartitionState withDirectory(int nodeId, UUID directoryId) {
        var changed = new ArrayList<>(directories);
        changed.set(replicaIndex(nodeId), directoryId);
        return toBuilder().replicas(replicas, changed).build();
    }

    /// Returns a copy with a new deletion boundary.
    public PartitionState withDeleted(DeletionBoundary next) {
        return toBuilder().deleted(next).build();
    }

    /// Returns whether the partition may have lost committed records since an operator last
    /// acknowledged such a loss.
    public boolean hasUnacknowledgedLoss() {
        return uncleanEpoch > acknowledgedUncleanEpoch;
    }

    /// Returns whether the partition has no leader, or has candidates for leader outside the ISR.
    public boolean isDegraded() {
        return leader.isEmpty() || !elr.isEmpty() || !recovering.isEmpty();
    }

    /// Returns whether a reassignment is queued or running.
    public boolean isReassigning() {
        return !targetReplicas.isEmpty();
    }

    /// Returns the replicas without those that a running reassignment has added.
    public List<Integer> originalReplicas() {
        return replicas.subList(0, replicationFactor);
    }

    /// Returns the replicas that a running reassignment has added so far.
    public List<Integer> addedReplicas() {
        return replicas.subList(replicationFactor, replicas.size());
    }

    /// Returns the replicas that the partition has once its reassignment, if any, is complete.
    public List<Integer> finalReplicas() {
        return isReassigning() ? targetReplicas : replicas;
    }

    /// Returns whether fewer replicas are in sync than the replication factor. A new replica that
    /// is still catching up does not make a partition under-replicated.
    public boolean isUnderReplicated() {
        return isr.size() < replicationFactor;
    }

    /// Returns the log directory of the replica on `nodeId`.
    ///
    /// @throws IllegalArgumentException if the node has no replica
    public UUID directoryOf(int nodeId) {
        return directories.get(replicaIndex(nodeId));
    }

    /// Returns whether the replica on `nodeId` is in the ISR or the ELR.
    public boolean isInIsrOrElr(int nodeId) {
        return isr.contains(nodeId) || elr.contains(nodeId);
    }

    /// Returns whether a torn tail of the replica on `nodeId` must be added to [#tornTails] before
    /// it is truncated. That holds while elections rely on the replica, and there is another log to
    /// compare it with.
    public boolean mustRecordTornTail(int nodeId) {
        return isInIsrOrElr(nodeId)
                && !tornTails.contains(nodeId)
                && isr.size() + elr.size() + recovering.size() > 1;
    }

    /// Returns whether an election may need the log end of the replica on `nodeId`: the partition
    /// has no leader, and the replica is not known to have all committed records.
    public boolean needsLogEnd(int nodeId) {
        return leader.isEmpty()
                && replicas.contains(nodeId)
                && (!isInIsrOrElr(nodeId) || tornTails.contains(nodeId));
    }

    /// Returns whether `nodeId` is the leader.
    public boolean isLedBy(int nodeId) {
        return leader.isPresent() && leader.getAsInt() == nodeId;
    }

    private int replicaIndex(int nodeId) {
        var replicaIndex = replicas.indexOf(nodeId);
        if (replicaIndex < 0) {
            throw new IllegalArgumentException(
                    "node " + nodeId + " is not among the replicas " + replicas);
        }
        return replicaIndex;
    }

    /// Builds a [PartitionState]. The invariants are checked only by [#build]. Not thread-safe.
    public static final class Builder {

        private List<Integer> replicas;
        private List<UUID> directories;
        private int replicationFactor;
        private List<Integer> targetReplicas = List.of();
        private List<Integer> isr;
        private List<Integer> elr = List.of();
        private List<Integer> tornTails = List.of();
        private List<Integer> recovering = List.of();
        private OptionalInt leader;
        private int leaderEpoch;
        private int partitionEpoch;
        private boolean fsyncUnproven;
        private int uncleanEpoch;
        private int reopenedEpoch;
        private DeletionBoundary deleted = DeletionBoundary.NONE;
        private int acknowledgedUncleanEpoch;
        private RemoteLogState remoteLog = RemoteLogState.NONE;

        private Builder(List<Integer> replicas, List<UUID> directories) {
            this.replicas = replicas;
            this.directories = directories;
            replicationFactor = replicas.size();
            isr = replicas;
            leader = replicas.isEmpty() ? OptionalInt.empty() : OptionalInt.of(replicas.getFirst());
        }

        /// Sets the replicas and their directories. The replication factor stays unchanged.
        public Builder replicas(List<Integer> replicas, List<UUID> directories) {
            this.replicas = replicas;
            this.directories = directories;
            return this;
        }

        public Builder replicationFactor(int replicationFactor) {
            this.replicationFactor = replicationFactor;
            return this;
        }

        public Builder targetReplicas(List<Integer> targetReplicas) {
            this.targetReplicas = targetReplicas;
            return this;
        }

        public Builder isr(List<Integer> isr) {
            this.isr = isr;
            return this;
        }

        public Builder elr(List<Integer> elr) {
            this.elr = elr;
            return this;
        }

        public Builder tornTails(List<Integer> tornTails) {
            this.tornTails = tornTails;
            return this;
        }

        public Builder recovering(List<Integer> recovering) {
            this.recovering = recovering;
            return this;
        }

        public Builder leader(OptionalInt leader) {
            this.leader = leader;
            return this;
        }

        public Builder leaderEpoch(int leaderEpoch) {
            this.leaderEpoch = leaderEpoch;
            return this;
        }

        public Builder partitionEpoch(int partitionEpoch) {
            this.partitionEpoch = partitionEpoch;
            return this;
        }

        public Builder fsyncUnproven(boolean fsyncUnproven) {
            this.fsyncUnproven = fsyncUnproven;
            return this;
        }

        public Builder uncleanEpoch(int uncleanEpoch) {
            this.uncleanEpoch = uncleanEpoch;
            return this;
        }

        public Builder reopenedEpoch(int reopenedEpoch) {
            this.reopenedEpoch = reopenedEpoch;
            return this;
        }

        public Builder deleted(DeletionBoundary deleted) {
            this.deleted = deleted;
            return this;
        }

        public Builder acknowledgedUncleanEpoch(int acknowledgedUncleanEpoch) {
            this.acknowledgedUncleanEpoch = acknowledgedUncleanEpoch;
            return this;
        }

        public Builder remoteLog(RemoteLogState remoteLog) {
            this.remoteLog = remoteLog;
            return this;
        }

        /// Sets the leader, the epochs and the member lists to those of `change`.
        public Builder apply(PartitionChanged change) {
            return isr(change.isr())
                    .elr(change.elr())
                    .tornTails(change.tornTails())
                    .recovering(change.recovering())
                    .leader(change.leader())
                    .leaderEpoch(change.leaderEpoch())
                    .partitionEpoch(change.partitionEpoch())
                    .fsyncUnproven(change.fsyncUnproven())
                    .uncleanEpoch(change.uncleanEpoch())
                    .reopenedEpoch(change.reopenedEpoch());
        }

        /// @throws IllegalArgumentException if the values violate an invariant
        public PartitionState build() {
            return new PartitionState(
                    replicas,
                    directories,
                    replicationFactor,
                    targetReplicas,
                    isr,
                    elr,
                    tornTails,
                    recovering,
                    leader,
                    leaderEpoch,
                    partitionEpoch,
                    fsyncUnproven,
                    uncleanEpoch,
                    reopenedEpoch,
                    deleted,
                    acknowledgedUncleanEpoch,
                    remoteLog);
        }
    }
}
