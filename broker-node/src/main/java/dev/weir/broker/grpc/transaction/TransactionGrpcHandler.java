// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.transaction;

import dev.weir.api.v1.AbortTransactionRequest;
import dev.weir.api.v1.AbortTransactionResponse;
import dev.weir.api.v1.DescribeTransactionRequest;
import dev.weir.api.v1.DescribeTransactionResponse;
import dev.weir.api.v1.ListTransactionsRequest;
import dev.weir.api.v1.ListTransactionsResponse;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactResponse;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.admin.TransactionAdminGrpcHandler;
import dev.weir.broker.service.transaction.session.TransactService;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/// Implements the `weir.v1.TransactionService` gRPC API. Thread-safe.
///
/// @param admin handles the unary methods
public record TransactionGrpcHandler(
        TransactService service, OpenStreamRegistry streams, TransactionAdminGrpcHandler admin)
        implements TransactionServiceGrpc.AsyncService {

    @Override
    public StreamObserver<TransactRequest> transact(StreamObserver<TransactResponse> observer) {
        return new TransactStream(
                (ServerCallStreamObserver<TransactResponse>) observer,
                CallerInterceptor.caller(),
                service,
                streams);
    }

    @Override
    public void listTransactions(
            ListTransactionsRequest request, StreamObserver<ListTransactionsResponse> observer) {
        admin.listTransactions(request, observer);
    }

    @Override
    public void describeTransaction(
            DescribeTransactionRequest request,
            StreamObserver<DescribeTransactionResponse> observer) {
        admin.describeTransaction(request, observer);
    }

    @Override
    public void abortTransaction(
            AbortTransactionRequest request, StreamObserver<AbortTransactionResponse> observer) {
        admin.abortTransaction(request, observer);
    }
}
