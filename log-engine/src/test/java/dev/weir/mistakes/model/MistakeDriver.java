// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;

/// The operations through which a [MistakeSequence] acts on a cluster, which is either simulated or
/// consists of real nodes. A driver also reports writes and crashes to the [DamageLedger].
///
/// @param <M> the type of the cluster's machines
public interface MistakeDriver<M extends MistakeTarget> {

    /// Returns the machines in the order of their node ids. Clones may follow them.
    List<M> machines();

    /// Returns the machines of these nodes, without their clones.
    default List<M> machines(List<Integer> ids) {
        var all = machines();
        return ids.stream().map(id -> all.get(id - 1)).toList();
    }

    /// Returns the voters of the metadata quorum.
    List<M> voters();

    /// Returns the source of the current step's random choices.
    MistakeRandom random();

    /// Adds a line to the events that are printed if the sequence fails.
    void trace(String line);

    /// Takes the copies that later steps restore, and writes the records that precede a step.
    ///
    /// @param index the step's position in the plan, from 0
    void prepareStep(int index);

    /// Stops machines without a shutdown. A power cut also loses unflushed writes.
    void crash(List<M> machines, boolean isPowerCut);

    /// Cuts the power, if possible while records are being written.
    default void cutPower(List<M> machines) {
        crash(machines, true);
    }

    /// Starts the stopped nodes in a random order. In some cases the last one starts late.
    void startAll();

    /// Waits until the cluster has done what it can do without an operator.
    void settle();

    /// Makes nodes miss records, and keeps them from catching up until the sequence ends.
    void lag(List<M> machines);

    /// Returns the number of the copy that a step restores. Copy 0 predates the topics, and copy N
    /// the writes before step N, counted from 1.
    int chooseCopy(int stepIndex);

    /// Replaces the files of a stopped machine with one of its copies.
    void restoreCopy(M machine, int number);

    /// Returns a stopped machine with a copy of a node's files, its id, and other addresses.
    M addClone(M original);

    /// Starts clones, and waits briefly until each has joined or exited.
    void runClones(List<M> clones);

    /// Drops the clones, which have been stopped and wiped.
    default void removeClones() {}

    /// Deletes keys, and writes until the leader has removed their tombstones. It keeps them while
    /// any replica is out of sync.
    void expireTombstones();

    /// Makes the nodes, which have all been wiped, form their cluster with the plan's voters.
    default void resetVoters() {}

    /// Runs `weir backup create --prune`, if the cluster is available.
    void backUp();

    /// Runs `weir recover-quorum` on a stopped node, and returns whether it is now the only voter.
    ///
    /// @param isAfterRollback whether `--after-rollback` is given
    boolean recoverQuorum(M survivor, boolean isAfterRollback);

    /// Runs `weir cluster voters` with the plan's voters, if they all join.
    void restoreVoters();

    /// Returns the node ids of each partition's replicas, by the directory that the partition would
    /// have on this running machine.
    SortedMap<Path, List<Integer>> replicaAssignments(M machine);

    /// Returns whether the operator takes the runbook's optional step after a rollback.
    boolean movesReplicasAside();

    /// Moves a replica's directory out of the data directory of a stopped machine.
    void moveAside(M machine, Path directory);

    /// Runs the unclean elections and salvages that `weir explain` mentions, regardless of its
    /// warnings.
    ///
    /// @return the partitions for which one has succeeded, named as in [ExpectedRecords]
    List<String> forceRepairs();

    /// Removes from `values` the records that have a copy outside the nodes' data directories: in
    /// the backup, in a replica that was moved aside, or in tiered storage.
    void removeExternalCopies(Set<String> values);
}
