// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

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
import dev.weir.api.v1.ReassignPartitionsRequest;
import dev.weir.api.v1.ReassignPartitionsResponse;
import dev.weir.api.v1.ReassignmentServiceGrpc;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.operations.reassignment.DecommissionService;
import dev.weir.broker.operations.reassignment.ReassignmentService;

import io.grpc.stub.StreamObserver;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/// Implements the `weir.v1.ReassignmentService` gRPC API with [ReassignmentService] and
/// [DecommissionService]. Thread-safe.
public final class ReassignmentGrpcHandler
        extends ReassignmentServiceGrpc.ReassignmentServiceImplBase {
    private final ReassignmentService reassignments;
    private final DecommissionService decommissions;
    private final UnaryCallExecutor calls;

    public ReassignmentGrpcHandler(
            ReassignmentService reassignments,
            DecommissionService decommissions,
            UnaryCallExecutor calls) {
        this.reassignments = reassignments;
        this.decommissions = decommissions;
        this.calls = calls;
    }

    @Override
    public void reassignPartitions(
            ReassignPartitionsRequest request,
            StreamObserver<ReassignPartitionsResponse> observer) {

        calls.execute(
                observer,
                caller ->
                        reassignments.reassign(targets(request), request.getValidateOnly(), caller),
                planned ->
                        ReassignPartitionsResponse.newBuilder()
                                .setPlan(ReassignmentMessages.plan(planned.plan()))
                                .setMetadataOffset(planned.metadataOffset())
                                .build());
    }

    @Override
    public void cancelReassignments(
            CancelReassignmentsRequest request,
            StreamObserver<CancelReassignmentsResponse> observer) {
        calls.execute(observer, caller -> cancel(request, caller));
    }

    private CompletionStage<CancelReassignmentsResponse> cancel(
            CancelReassignmentsRequest request, RequestContext caller) {
        var partitions =
                request.getPartitionsList().stream()
                        .map(each -> partition(each.getTopic(), each.getPartition()))
                        .toList();
        if (request.getAll() != partitions.isEmpty()) {
            throw new ApiException(
                    ApiError.badField(
                            "partitions",
                            "must be empty if 'all' is set, and not empty otherwise"));
        }
        var result =
                request.getAll()
                        ? reassignments.cancelAll(caller)
                        : reassignments.cancel(partitions, caller);
        return result.thenApply(
                cancelled ->
                        CancelReassignmentsResponse.newBuilder()
                                .setCancelledPartitions(cancelled.partitions())
                                .setSkippedPartitions(cancelled.skippedPartitions())
                                .addAllWarnings(cancelled.warnings())
                                .setMetadataOffset(cancelled.metadataOffset())
                                .build());
    }

    @Override
    public void listReassignments(
            ListReassignmentsRequest request, StreamObserver<ListReassignmentsResponse> observer) {
        var topic =
                Optional.of(request.getTopic())
                        .filter(name -> !name.isEmpty())
                        .<RequestedTopic>map(RequestedTopic.ByName::new);
        calls.execute(
                observer,
                caller -> reassignments.list(topic, caller),
                ReassignmentMessages::listing);
    }

    @Override
    public void changeReplicationFactor(
            ChangeReplicationFactorRequest request,
            StreamObserver<ChangeReplicationFactorResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        reassignments.changeReplicationFactor(
                                TopicRefs.key(request.getTopic()),
                                request.getReplicationFactor(),
                                request.getValidateOnly(),
                                caller),
                planned ->
                        ChangeReplicationFactorResponse.newBuilder()
                                .setPlan(ReassignmentMessages.plan(planned.plan()))
                                .setMetadataOffset(planned.metadataOffset())
                                .build());
    }

    @Override
    public void balanceCluster(
            BalanceClusterRequest request, StreamObserver<BalanceClusterResponse> observer) {
        calls.execute(
                observer,
                caller -> reassignments.balance(request.getValidateOnly(), caller),
                planned ->
                        BalanceClusterResponse.newBuilder()
                                .setPlan(ReassignmentMessages.plan(planned.plan()))
                                .setMetadataOffset(planned.metadataOffset())
                                .build());
    }

    @Override
    public void decommissionNode(
            DecommissionNodeRequest request, StreamObserver<DecommissionNodeResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        decommissions.advance(
                                request.getNodeId(),
                                request.getValidateOnly(),
                                request.getResumeOnly(),
                                request.getShrinkInternalTopics(),
                                caller),
                ReassignmentMessages::decommission);
    }

    @Override
    public void cancelDecommission(
            CancelDecommissionRequest request,
            StreamObserver<CancelDecommissionResponse> observer) {
        calls.execute(
                observer,
                caller -> decommissions.cancel(request.getNodeId(), caller),
                cancelled ->
                        CancelDecommissionResponse.newBuilder()
                                .setCancelledPartitions(cancelled.partitions())
                                .setSkippedPartitions(cancelled.skippedPartitions())
                                .addAllWarnings(cancelled.warnings())
                                .setMetadataOffset(cancelled.metadataOffset())
                                .build());
    }

    private static RequestedPartition partition(TopicRef topic, int number) {
        return new RequestedPartition(TopicRefs.key(topic), number);
    }

    private static List<ReassignmentService.Target> targets(ReassignPartitionsRequest request) {
        var targets = new ArrayList<ReassignmentService.Target>();
        for (var each : request.getPartitionsList()) {
            var partition = partition(each.getTopic(), each.getPartition());
            targets.add(new ReassignmentService.Target(partition, each.getTargetReplicasList()));
        }
        return targets;
    }
}
