// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.internal.v1.CommitInTransactionRequest;
import dev.weir.api.internal.v1.CommitInTransactionResponse;
import dev.weir.api.internal.v1.TransactionalOffsetServiceGrpc;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.service.group.GroupOffsetService;
import dev.weir.broker.service.group.wire.GroupOffsetMessages;

import io.grpc.ServerServiceDefinition;
import io.grpc.stub.StreamObserver;

/// Implements the internal gRPC service through which other nodes forward the offsets of
/// transactions to this node's group coordinator. Thread-safe.
public record TransactionalOffsetGrpcHandler(GroupOffsetService offsets, UnaryCallExecutor calls)
        implements TransactionalOffsetServiceGrpc.AsyncService {

    /// Returns the service for the internal listener.
    public ServerServiceDefinition bindService() {
        return TransactionalOffsetServiceGrpc.bindService(this);
    }

    /// Runs on the network thread: it never blocks, and is part of every commit's latency.
    @Override
    public void commitInTransaction(
            CommitInTransactionRequest request,
            StreamObserver<CommitInTransactionResponse> observer) {
        new UnaryCallExecutor(calls.api(), Runnable::run, calls.resources())
                .execute(
                        observer,
                        caller ->
                                offsets.commitInTransaction(
                                                GroupOffsetMessages.fromMessage(request), caller)
                                        .thenApply(
                                                _ ->
                                                        CommitInTransactionResponse
                                                                .getDefaultInstance()));
    }
}
