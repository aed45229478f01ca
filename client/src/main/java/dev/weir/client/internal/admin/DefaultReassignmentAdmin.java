// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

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
import dev.weir.client.ReassignmentAdmin;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.rpc.ProtoConverter;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/// Implements [ReassignmentAdmin] with the RPCs of `ReassignmentService`. Thread-safe.
final class DefaultReassignmentAdmin implements ReassignmentAdmin {
    private final RetryingRpcClient rpc;

    DefaultReassignmentAdmin(RetryingRpcClient rpc) {
        this.rpc = rpc;
    }

    @Override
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

    @Override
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

    @Override
    public CancelReassignmentsResponse cancelAll() {
        var request = CancelReassignmentsRequest.newBuilder().setAll(true).build();
        return once(stub -> stub.cancelReassignments(request));
    }

    @Override
    public ListReassignmentsResponse list() {
        return list("");
    }

    @Override
    public ListReassignmentsResponse list(String topic) {
        var request = ListReassignmentsRequest.newBuilder().setTopic(topic).build();
        return rpc.query(
                ReassignmentServiceGrpc::newBlockingStub, stub -> stub.listReassignments(request));
    }

    @Override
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

    @Override
    public BalanceClusterResponse balance(boolean validateOnly) {
        var request = BalanceClusterRequest.newBuilder().setValidateOnly(validateOnly).build();
        return repeatable(stub -> stub.balanceCluster(request));
    }

    @Override
    public DecommissionNodeResponse decommission(int nodeId, boolean validateOnly) {
        return decommission(nodeId, validateOnly, false);
    }

    @Override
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

    @Override
    public DecommissionNodeResponse resumeDecommission(int nodeId) {
        return resumeDecommission(nodeId, false);
    }

    @Override
    public DecommissionNodeResponse resumeDecommission(int nodeId, boolean shrinkInternalTopics) {
        var request =
                DecommissionNodeRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setResumeOnly(true)
                        .setShrinkInternalTopics(shrinkInternalTopics)
                        .build();
        return repeatable(stub -> stub.decommissionNode(request));
    }

    @Override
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
