// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.RemoteLogState;
import dev.weir.replica.core.partition.AssignedReplica;
import dev.weir.replica.core.partition.PartitionAssignment;

import java.util.List;

/// Builds a [PartitionAssignment] for tests. By default the first replica leads in epoch 1, all
/// replicas are in sync, and no reassignment is running.
public final class AssignmentBuilder {
    private final List<AssignedReplica> replicas;
    private int replicationFactor;
    private int leaderId;
    private int leaderEpoch = 1;
    private int partitionEpoch = 1;
    private List<Integer> isr;
    private List<Integer> elr = List.of();
    private boolean fsyncUnconfirmed;
    private int uncleanEpoch;
    private int reopenedEpoch;
    private DeletionBoundary deletion = DeletionBoundary.NONE;
    private RemoteLogState remote = RemoteLogState.NONE;

    private AssignmentBuilder(List<AssignedReplica> replicas) {
        this.replicas = replicas;
        this.replicationFactor = replicas.size();
        this.leaderId = replicas.getFirst().nodeId();
        this.isr = replicas.stream().map(AssignedReplica::nodeId).toList();
    }

    public static AssignmentBuilder of(List<AssignedReplica> replicas) {
        return new AssignmentBuilder(replicas);
    }

    public static AssignmentBuilder of(AssignedReplica... replicas) {
        return of(List.of(replicas));
    }

    /// Starts with the values of an existing assignment.
    public static AssignmentBuilder from(PartitionAssignment assignment) {
        return of(assignment.replicas())
                .replicationFactor(assignment.replicationFactor())
                .leader(assignment.leaderId())
                .epochs(assignment.leaderEpoch(), assignment.partitionEpoch())
                .isr(assignment.isr())
                .elr(assignment.elr())
                .fsyncUnconfirmed(assignment.fsyncUnconfirmed())
                .uncleanEpoch(assignment.uncleanEpoch())
                .reopenedEpoch(assignment.reopenedEpoch())
                .deletion(assignment.deletion())
                .remote(assignment.remote());
    }

    public AssignmentBuilder epochs(int leaderEpoch, int partitionEpoch) {
        this.leaderEpoch = leaderEpoch;
        this.partitionEpoch = partitionEpoch;
        return this;
    }

    public AssignmentBuilder leader(int leaderId) {
        this.leaderId = leaderId;
        return this;
    }

    public AssignmentBuilder replicationFactor(int replicationFactor) {
        this.replicationFactor = replicationFactor;
        return this;
    }

    public AssignmentBuilder isr(List<Integer> isr) {
        this.isr = isr;
        return this;
    }

    public AssignmentBuilder elr(List<Integer> elr) {
        this.elr = elr;
        return this;
    }

    public AssignmentBuilder fsyncUnconfirmed(boolean fsyncUnconfirmed) {
        this.fsyncUnconfirmed = fsyncUnconfirmed;
        return this;
    }

    public AssignmentBuilder uncleanEpoch(int uncleanEpoch) {
        this.uncleanEpoch = uncleanEpoch;
        return this;
    }

    public AssignmentBuilder reopenedEpoch(int reopenedEpoch) {
        this.reopenedEpoch = reopenedEpoch;
        return this;
    }

    public AssignmentBuilder deletion(DeletionBoundary deletion) {
        this.deletion = deletion;
        return this;
    }

    public AssignmentBuilder remote(RemoteLogState remote) {
        this.remote = remote;
        return this;
    }

    public PartitionAssignment build() {
        return new PartitionAssignment(
                leaderId,
                leaderEpoch,
                partitionEpoch,
                replicas,
                replicationFactor,
                isr,
                elr,
                fsyncUnconfirmed,
                uncleanEpoch,
                reopenedEpoch,
                deletion,
                remote);
    }
}
