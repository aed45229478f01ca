// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.AbortTransactionRequest;
import dev.weir.api.v1.AbortTransactionResponse;
import dev.weir.api.v1.DescribeTransactionRequest;
import dev.weir.api.v1.DescribeTransactionResponse;
import dev.weir.api.v1.ListTransactionsRequest;
import dev.weir.api.v1.ListTransactionsResponse;
import dev.weir.api.v1.TransactionServiceGrpc;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.broker.service.transaction.model.TransactionDetails;
import dev.weir.broker.service.transaction.model.TransactionFilter;
import dev.weir.broker.service.transaction.wire.TransactionDescriptionMessages;
import dev.weir.replica.core.transaction.ProducerIdentity;

import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Implements the methods of the gRPC `TransactionService` that list, describe and abort
/// transactions. Thread-safe.
public record TransactionAdminGrpcHandler(TransactionService service, UnaryCallExecutor calls)
        implements TransactionServiceGrpc.AsyncService {

    @Override
    public void listTransactions(
            ListTransactionsRequest request, StreamObserver<ListTransactionsResponse> observer) {
        calls.execute(
                observer,
                caller -> service.list(filter(request), caller),
                listed -> page(listed, request.getPageSize()));
    }

    private static TransactionFilter filter(ListTransactionsRequest request) {
        var after = ListPage.keyOf(request.getPageToken(), DescribeTransactionRequest.parser());
        return new TransactionFilter(
                after.map(DescribeTransactionRequest::getTransactionalId).orElse(""),
                // One more, which shows whether another page follows.
                ListPage.size(request.getPageSize()) + 1,
                request.hasMinOpenForMs()
                        ? OptionalLong.of(request.getMinOpenForMs())
                        : OptionalLong.empty());
    }

    private static ListTransactionsResponse page(List<TransactionDetails> listed, int pageSize) {
        var page =
                ListPage.of(
                        listed.stream(),
                        pageSize,
                        each ->
                                DescribeTransactionRequest.newBuilder()
                                        .setTransactionalId(each.transactionalId())
                                        .build());
        return TransactionDescriptionMessages.toListMessage(page.items()).toBuilder()
                .setNextPageToken(page.nextToken())
                .build();
    }

    @Override
    public void describeTransaction(
            DescribeTransactionRequest request,
            StreamObserver<DescribeTransactionResponse> observer) {
        calls.execute(
                observer,
                caller -> service.describe(request.getTransactionalId(), caller),
                found ->
                        DescribeTransactionResponse.newBuilder()
                                .setTransaction(TransactionDescriptionMessages.toMessage(found))
                                .build());
    }

    @Override
    public void abortTransaction(
            AbortTransactionRequest request, StreamObserver<AbortTransactionResponse> observer) {
        calls.execute(
                observer,
                caller -> service.abortCurrent(request.getTransactionalId(), caller),
                TransactionAdminGrpcHandler::aborted);
    }

    private static AbortTransactionResponse aborted(Optional<ProducerIdentity> identity) {
        var response = AbortTransactionResponse.newBuilder();
        identity.ifPresent(
                each ->
                        response.getProducerBuilder()
                                .setProducerId(each.producerId())
                                .setProducerEpoch(each.epoch()));
        return response.build();
    }
}
