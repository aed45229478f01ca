// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.ExplainClusterRequest;
import dev.weir.api.v1.ExplainClusterResponse;
import dev.weir.api.v1.ExplainGroupRequest;
import dev.weir.api.v1.ExplainGroupResponse;
import dev.weir.api.v1.ExplainPartitionRequest;
import dev.weir.api.v1.ExplainPartitionResponse;
import dev.weir.api.v1.ExplainRecordRequest;
import dev.weir.api.v1.ExplainRecordResponse;
import dev.weir.api.v1.ExplainServiceGrpc;
import dev.weir.api.v1.TopicRef;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.foundation.security.RequestedPartition;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.operations.diagnostics.explain.ExplainService;
import dev.weir.broker.operations.diagnostics.health.HealthService;

import io.grpc.stub.StreamObserver;

import java.util.OptionalLong;

/// Implements the `weir.v1.ExplainService` gRPC API, which diagnoses a partition, a record, a group
/// or the cluster.
public final class ExplainGrpcHandler extends ExplainServiceGrpc.ExplainServiceImplBase {
    private final ExplainService service;
    private final HealthService health;
    private final UnaryCallExecutor calls;

    public ExplainGrpcHandler(
            ExplainService service, HealthService health, UnaryCallExecutor calls) {
        this.service = service;
        this.health = health;
        this.calls = calls;
    }

    @Override
    public void explainPartition(
            ExplainPartitionRequest request, StreamObserver<ExplainPartitionResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        service.partition(
                                key(request.getTopic(), request.getPartition()),
                                OptionalLong.empty(),
                                caller),
                ExplainMessages::partition);
    }

    @Override
    public void explainRecord(
            ExplainRecordRequest request, StreamObserver<ExplainRecordResponse> observer) {
        calls.execute(
                observer,
                caller ->
                        service.record(
                                key(request.getTopic(), request.getPartition()),
                                request.getOffset(),
                                request.getGroup(),
                                caller),
                ExplainMessages::record);
    }

    private static RequestedPartition key(TopicRef topic, int partition) {
        return new RequestedPartition(TopicRefs.key(topic), partition);
    }

    @Override
    public void explainGroup(
            ExplainGroupRequest request, StreamObserver<ExplainGroupResponse> observer) {
        calls.execute(
                observer,
                caller -> service.group(request.getGroup(), caller),
                ExplainMessages::group);
    }

    @Override
    public void explainCluster(
            ExplainClusterRequest request, StreamObserver<ExplainClusterResponse> observer) {
        calls.execute(observer, health::health, ExplainMessages::cluster);
    }
}
