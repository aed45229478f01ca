// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.BalanceClusterRequest;
import dev.weir.api.v1.BalanceClusterResponse;
import dev.weir.api.v1.CancelDecommissionRequest;
import dev.weir.api.v1.CancelDecommissionResponse;
import dev.weir.api.v1.CancelReassignmentsRequest;
import dev.weir.api.v1.CancelReassignmentsResponse;
import dev.weir.api.v1.ChangeReplicationFactorRequest;
import dev.weir.api.v1.ChangeReplicationFactorResponse;
import dev.weir.api.v1.DecommissionNodeRequest;
import dev.weir.api.v1.DecommissionNodeResponse;
import dev.weir.api.v1.ListReassignmentsRequest;
import dev.weir.api.v1.ListReassignmentsResponse;
import dev.weir.api.v1.PartitionRef;
import dev.weir.api.v1.ReassignPartitionsRequest;
import dev.weir.api.v1.ReassignPartitionsResponse;
import dev.weir.api.v1.ReassignmentServiceGrpc;
import dev.weir.api.v1.ReassignmentServiceGrpc.ReassignmentServiceBlockingStub;
import dev.weir.api.v1.ReassignmentTarget;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// Moves partition replicas between nodes. Obtain it from [Admin#reassignments].
///
/// A method returns as soon as the cluster has stored the target replicas. The data is copied in
/// the background, and [#list] shows the progress. With `validateOnly`, a method returns the same
/// plan without changing anything.
///
/// Thread-safe. Methods block, and throw a [ClientException] as those of [Admin] do. Changes are
/// rejected with `FEATURE_LEVEL_TOO_LOW` until an upgraded cluster has been finalized.
public final class ReassignmentAdmin {
    private final RetryingRpcClient rpc;

    ReassignmentAdmin(RetryingRpcClient rpc) {
        this.rpc = rpc;
    }

    /// Sets the target replicas of partitions, replacing any previous targets. An invalid request
    /// changes nothing.
    ///
    /// @param targets the node ids for each partition, with the preferred leader first
    /// @param validateOnly whether to return the plan without starting it
    /// @throws ClientException.Rejected with `UNKNOWN_TOPIC_OR_PARTITION`,
    ///   `INVALID_REPLICA_ASSIGNMENT` or `INSUFFICIENT_DISK_SPACE`
    public ReassignPartitionsResponse reassign(
            Map<TopicPartition, List<Integer>> targets, boolean validateOnly) {
        var request = ReassignPartitionsRequest.newBuilder().setValidateOnly(validateOnly);
        targets.forEach(
                (partition, replicas) ->
                        request.addPartitions(
                                ReassignmentTarget.newBuilder()
                                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                                        .setPartition(partition.partition())
                                        .addAllTargetReplicas(replicas)));
        return repeatable(stub -> stub.reassignPartitions(request.build()));
    }

    /// Returns partitions to their original replicas. An invalid request changes nothing.
    ///
    /// @throws ClientException.Rejected with `NO_REASSIGNMENT_IN_PROGRESS`, or with
    ///   `INVALID_REPLICA_ASSIGNMENT` if no original replica of a partition is live and in sync
    public CancelReassignmentsResponse cancel(Collection<TopicPartition> partitions) {
        var request = CancelReassignmentsRequest.newBuilder();
        partitions.forEach(
                partition ->
                        request.addPartitions(
                                PartitionRef.newBuilder()
                                        .setTopic(ProtoConverter.topicRef(partition.topic()))
                                        .setPartition(partition.partition())));
        return once(stub -> stub.cancelReassignments(request.build()));
    }

    /// Cancels all reassignments that can be cancelled, and returns a warning for the others.
    public CancelReassignmentsResponse cancelAll() {
        var request = CancelReassignmentsRequest.newBuilder().setAll(true).build();
        return once(stub -> stub.cancelReassignments(request));
    }

    /// Returns the unfinished reassignments of all topics, with their progress.
    public ListReassignmentsResponse list() {
        return list("");
    }

    /// Returns the unfinished reassignments of a topic, with their progress.
    ///
    /// @param topic empty selects all topics
    public ListReassignmentsResponse list(String topic) {
        var request = ListReassignmentsRequest.newBuilder().setTopic(topic).build();
        return rpc.query(
                ReassignmentServiceGrpc::newBlockingStub, stub -> stub.listReassignments(request));
    }

    /// Adds or removes replicas of all partitions of a topic.
    ///
    /// @param validateOnly whether to return the plan without starting it
    /// @throws ClientException.Rejected with `INVALID_REPLICATION_FACTOR` or
    ///   `INSUFFICIENT_DISK_SPACE`
    public ChangeReplicationFactorResponse changeReplicationFactor(
            String topic, int replicationFactor, boolean validateOnly) {
        var request =
                ChangeReplicationFactorRequest.newBuilder()
                        .setTopic(ProtoConverter.topicRef(topic))
                        .setReplicationFactor(replicationFactor)
                        .setValidateOnly(validateOnly)
                        .build();
        return repeatable(stub -> stub.changeReplicationFactor(request));
    }

    /// Spreads the replicas and preferred leaders evenly over the live nodes.
    ///
    /// @param validateOnly whether to return the plan without starting it
    /// @return a plan without partitions if the cluster is already balanced
    public BalanceClusterResponse balance(boolean validateOnly) {
        var request = BalanceClusterRequest.newBuilder().setValidateOnly(validateOnly).build();
        return repeatable(stub -> stub.balanceCluster(request));
    }

    /// Starts or advances the decommission of a node. Repeat the call, for example once per second,
    /// until the stage is `DECOMMISSION_STAGE_COMPLETE`. The node can then be switched off.
    ///
    /// @param validateOnly whether to return the plan without starting it
    /// @throws ClientException.Rejected with `UNKNOWN_BROKER`, `INSUFFICIENT_DISK_SPACE`, or
    ///   `INVALID_REPLICATION_FACTOR` if too few nodes would remain
    public DecommissionNodeResponse decommission(int nodeId, boolean validateOnly) {
        return decommission(nodeId, validateOnly, false);
    }

    /// Starts or advances the decommission of a node, which may leave fewer than three nodes.
    ///
    /// @param validateOnly whether to return the plan without starting it
    /// @param shrinkInternalTopics whether the internal topics lose a replica if no remaining node
    ///   can take it. Needs feature level 7.
    public DecommissionNodeResponse decommission(
            int nodeId, boolean validateOnly, boolean shrinkInternalTopics) {
        var request =
                DecommissionNodeRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setValidateOnly(validateOnly)
                        .setShrinkInternalTopics(shrinkInternalTopics)
                        .build();
        return repeatable(stub -> stub.decommissionNode(request));
    }

    /// Like [#decommission], but never starts one. The stage is `DECOMMISSION_STAGE_NOT_STARTED` if
    /// the decommission was cancelled meanwhile.
    public DecommissionNodeResponse resumeDecommission(int nodeId) {
        return resumeDecommission(nodeId, false);
    }

    /// Advances a decommission that may leave fewer than three nodes, but never starts one.
    ///
    /// @param shrinkInternalTopics the value with which the decommission was started
    public DecommissionNodeResponse resumeDecommission(int nodeId, boolean shrinkInternalTopics) {
        var request =
                DecommissionNodeRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setResumeOnly(true)
                        .setShrinkInternalTopics(shrinkInternalTopics)
                        .build();
        return repeatable(stub -> stub.decommissionNode(request));
    }

    /// Makes a node that is being decommissioned a normal node again. Replicas that have already
    /// moved stay on their new nodes.
    public CancelDecommissionResponse cancelDecommission(int nodeId) {
        var request = CancelDecommissionRequest.newBuilder().setNodeId(nodeId).build();
        return once(stub -> stub.cancelDecommission(request));
    }

    /// Sends a change that leads to the same state if it is applied twice, so it is also retried
    /// when the response is lost.
    private <T> T repeatable(Function<ReassignmentServiceBlockingStub, T> change) {
        return rpc.mutateIdempotently(ReassignmentServiceGrpc::newBlockingStub, change);
    }

    /// Sends a change whose repetition would report that there was nothing to do.
    private <T> T once(Function<ReassignmentServiceBlockingStub, T> change) {
        return rpc.mutate(ReassignmentServiceGrpc::newBlockingStub, change);
    }
}
