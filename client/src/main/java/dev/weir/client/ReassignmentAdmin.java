// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.BalanceClusterResponse;
import dev.weir.api.v1.CancelDecommissionResponse;
import dev.weir.api.v1.CancelReassignmentsResponse;
import dev.weir.api.v1.ChangeReplicationFactorResponse;
import dev.weir.api.v1.DecommissionNodeResponse;
import dev.weir.api.v1.ListReassignmentsResponse;
import dev.weir.api.v1.ReassignPartitionsResponse;

import java.util.Collection;
import java.util.List;
import java.util.Map;

/// Moves partition replicas between nodes. Obtain it from [Admin#reassignments].
///
/// A method returns as soon as the cluster has stored the target replicas. The data is copied in
/// the background, and [#list] shows the progress. With `validateOnly`, a method returns the plan
/// that it would carry out, and changes nothing.
///
/// Thread-safe. Methods block, and throw a [ClientException] as those of [Admin] do.
public interface ReassignmentAdmin {

    /// Sets the target replicas of partitions, replacing any previous targets. An invalid request
    /// changes nothing.
    ///
    /// @param targets the node ids for each partition, with the preferred leader first
    /// @param validateOnly whether to return the plan without starting it
    /// @throws ClientException.Rejected with `UNKNOWN_TOPIC_OR_PARTITION`,
    ///   `INVALID_REPLICA_ASSIGNMENT` or `INSUFFICIENT_DISK_SPACE`
    ReassignPartitionsResponse reassign(
            Map<TopicPartition, List<Integer>> targets, boolean validateOnly);

    /// Returns partitions to their original replicas. An invalid request changes nothing.
    ///
    /// @throws ClientException.Rejected with `NO_REASSIGNMENT_IN_PROGRESS`, or with
    ///   `INVALID_REPLICA_ASSIGNMENT` if no original replica of a partition is live and in sync
    CancelReassignmentsResponse cancel(Collection<TopicPartition> partitions);

    /// Cancels all reassignments that can be cancelled, and returns a warning for the others.
    CancelReassignmentsResponse cancelAll();

    /// Returns the unfinished reassignments of all topics, with their progress.
    ListReassignmentsResponse list();

    /// Returns the unfinished reassignments of a topic, with their progress.
    ///
    /// @param topic empty selects all topics
    ListReassignmentsResponse list(String topic);

    /// Adds or removes replicas of all partitions of a topic.
    ///
    /// @param validateOnly whether to return the plan without starting it
    /// @throws ClientException.Rejected with `INVALID_REPLICATION_FACTOR` or
    ///   `INSUFFICIENT_DISK_SPACE`
    ChangeReplicationFactorResponse changeReplicationFactor(
            String topic, int replicationFactor, boolean validateOnly);

    /// Spreads the replicas and preferred leaders evenly over the live nodes.
    ///
    /// @param validateOnly whether to return the plan without starting it
    /// @return a plan without partitions if the cluster is already balanced
    BalanceClusterResponse balance(boolean validateOnly);

    /// Starts or advances the decommission of a node. Repeat the call, for example once per second,
    /// until the stage is `DECOMMISSION_STAGE_COMPLETE`. The node can then be switched off.
    ///
    /// @param validateOnly whether to return the plan without starting it
    /// @throws ClientException.Rejected with `UNKNOWN_BROKER`, `INSUFFICIENT_DISK_SPACE`, or
    ///   `INVALID_REPLICATION_FACTOR` if too few nodes would remain
    DecommissionNodeResponse decommission(int nodeId, boolean validateOnly);

    /// Starts or advances the decommission of a node, which may leave fewer than three nodes.
    ///
    /// @param validateOnly whether to return the plan without starting it
    /// @param shrinkInternalTopics whether the internal topics lose a replica if no remaining node
    ///   can take it
    DecommissionNodeResponse decommission(
            int nodeId, boolean validateOnly, boolean shrinkInternalTopics);

    /// Like [#decommission], but never starts one. The stage is `DECOMMISSION_STAGE_NOT_STARTED` if
    /// the decommission was cancelled meanwhile.
    DecommissionNodeResponse resumeDecommission(int nodeId);

    /// Advances a decommission that may leave fewer than three nodes, but never starts one.
    ///
    /// @param shrinkInternalTopics the value with which the decommission was started
    DecommissionNodeResponse resumeDecommission(int nodeId, boolean shrinkInternalTopics);

    /// Makes a node that is being decommissioned a normal node again. Replicas that have already
    /// moved stay on their new nodes.
    CancelDecommissionResponse cancelDecommission(int nodeId);
}
