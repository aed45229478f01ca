// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.DescribeRoleRequest;
import dev.weir.api.internal.v1.DescribeRoleResponse;
import dev.weir.api.internal.v1.PrepareVoterRequest;
import dev.weir.api.internal.v1.PrepareVoterResponse;
import dev.weir.api.internal.v1.QuorumRoleServiceGrpc;
import dev.weir.api.internal.v1.RefreshRoleRequest;
import dev.weir.api.internal.v1.RefreshRoleResponse;
import dev.weir.broker.foundation.metadata.QuorumRoleAdmin;
import dev.weir.metadata.codec.MetadataProtoConverter;

import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/// Implements `weir.internal.v1.QuorumRoleService` with this node's [QuorumRoleAdmin].
///
/// Runs on event loops and does not block.
public final class QuorumRoleGrpcHandler extends QuorumRoleServiceGrpc.QuorumRoleServiceImplBase {
    private final ByteString clusterId;
    private final QuorumRoleAdmin admin;

    public QuorumRoleGrpcHandler(UUID clusterId, QuorumRoleAdmin admin) {
        this.clusterId = MetadataProtoConverter.bytes(clusterId);
        this.admin = admin;
    }

    @Override
    public void describeRole(
            DescribeRoleRequest request, StreamObserver<DescribeRoleResponse> observer) {
        respond(
                request.getClusterId(),
                observer,
                () -> admin.describe().thenApply(QuorumRoleMessages::encode));
    }

    @Override
    public void prepareVoter(
            PrepareVoterRequest request, StreamObserver<PrepareVoterResponse> observer) {
        respond(
                request.getClusterId(),
                observer,
                () ->
                        admin.prepare(
                                        QuorumRoleMessages.decode(request.getVotersList()),
                                        request.getValidateOnly())
                                .thenApply(MetadataProtoConverter::bytes)
                                .thenApply(
                                        id ->
                                                PrepareVoterResponse.newBuilder()
                                                        .setDirectoryId(id)
                                                        .build()));
    }

    @Override
    public void refreshRole(
            RefreshRoleRequest request, StreamObserver<RefreshRoleResponse> observer) {
        respond(
                request.getClusterId(),
                observer,
                () -> admin.refresh().thenApply(_ -> RefreshRoleResponse.getDefaultInstance()));
    }

    private <T> void respond(
            ByteString requestedCluster,
            StreamObserver<T> observer,
            Supplier<CompletableFuture<T>> call) {
        if (!requestedCluster.equals(clusterId)) {
            observer.onError(
                    Status.UNAVAILABLE
                            .withDescription("this node belongs to another cluster")
                            .asException());
            return;
        }
        ((ServerCallStreamObserver<T>) observer).setOnCancelHandler(() -> {});
        var _ =
                call.get()
                        .whenComplete(
                                (response, failure) -> {
                                    if (failure == null) {
                                        observer.onNext(response);
                                        observer.onCompleted();
                                    } else {
                                        observer.onError(status(failure).asException());
                                    }
                                });
    }

    private static Status status(Throwable failure) {
        return failure.getCause() instanceof QuorumRoleAdmin.RefusedException refused
                ? Status.FAILED_PRECONDITION.withDescription(refused.getMessage())
                : Status.UNAVAILABLE.withDescription(failure.getMessage());
    }
}
