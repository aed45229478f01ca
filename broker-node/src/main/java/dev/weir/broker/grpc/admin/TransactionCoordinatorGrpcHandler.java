// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.internal.v1.SendMessagesResponse;
import dev.weir.api.internal.v1.TransactionAbortRequest;
import dev.weir.api.internal.v1.TransactionAbortResponse;
import dev.weir.api.internal.v1.TransactionCoordinatorServiceGrpc;
import dev.weir.api.internal.v1.TransactionDescribeRequest;
import dev.weir.api.internal.v1.TransactionEndRequest;
import dev.weir.api.internal.v1.TransactionEndResponse;
import dev.weir.api.internal.v1.TransactionEnvelopes;
import dev.weir.api.internal.v1.TransactionIdentity;
import dev.weir.api.internal.v1.TransactionInitRequest;
import dev.weir.api.internal.v1.TransactionListRequest;
import dev.weir.api.v1.ListTransactionsResponse;
import dev.weir.api.v1.TransactionDescription;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.UnaryCallExecutor;
import dev.weir.broker.service.transaction.LocalTransactionService;
import dev.weir.broker.service.transaction.TransactionMessageRouter;
import dev.weir.broker.service.transaction.core.DecisionCause;
import dev.weir.broker.service.transaction.core.ProducerConnection;
import dev.weir.broker.service.transaction.model.TransactionFilter;
import dev.weir.broker.service.transaction.wire.TransactionDescriptionMessages;
import dev.weir.broker.service.transaction.wire.TransactionMessageCodec;
import dev.weir.broker.service.transaction.wire.TransactionProtos;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;

import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/// Implements the internal gRPC service through which other nodes reach this node's transaction
/// coordinators and the partitions that take part in transactions. Thread-safe.
///
/// @param calls runs the handlers of unary calls. It may run them on the network thread, because
///   they only queue events
public record TransactionCoordinatorGrpcHandler(
        LocalTransactionService service, TransactionMessageRouter messages, UnaryCallExecutor calls)
        implements TransactionCoordinatorServiceGrpc.AsyncService {

    /// Returns the service for the internal listener.
    public ServerServiceDefinition bindService() {
        return TransactionCoordinatorServiceGrpc.bindService(this);
    }

    @Override
    public StreamObserver<TransactionEnvelopes> sendMessages(
            StreamObserver<SendMessagesResponse> observer) {
        var caller = CallerInterceptor.caller();
        ((ServerCallStreamObserver<SendMessagesResponse>) observer).setOnCancelHandler(() -> {});
        try {
            var receiver = messages.openReceiver(caller);
            return new Messages(
                    receiver,
                    () -> {
                        observer.onNext(SendMessagesResponse.getDefaultInstance());
                        observer.onCompleted();
                    });
        } catch (ApiException denied) {
            calls.fail(observer, caller, denied);
            return new Messages(_ -> {}, () -> {});
        }
    }

    private record Messages(Consumer<TransactionMessage> receiver, Runnable onHalfClose)
            implements StreamObserver<TransactionEnvelopes> {

        @Override
        public void onNext(TransactionEnvelopes request) {
            for (var envelope : request.getEnvelopesList()) {
                TransactionMessageCodec.decode(envelope).ifPresent(receiver);
            }
        }

        @Override
        public void onError(Throwable cause) {
            // The stream has no state, and the sender opens a new one.
        }

        @Override
        public void onCompleted() {
            onHalfClose.run();
        }
    }

    @Override
    public void init(TransactionInitRequest request, StreamObserver<TransactionIdentity> observer) {
        var previous =
                request.hasPrevious()
                        ? Optional.of(TransactionProtos.decode(request.getPrevious()))
                        : Optional.<ProducerIdentity>empty();
        calls.execute(
                observer,
                caller ->
                        service.init(
                                request.getTransactionalId(),
                                request.getTimeoutMs(),
                                previous,
                                Optional.of(TopicRefs.id(request.getOwner())),
                                "",
                                caller),
                TransactionProtos::encode);
    }

    @Override
    public void end(
            TransactionEndRequest request, StreamObserver<TransactionEndResponse> observer) {
        var identity = TransactionProtos.decode(request.getIdentity());
        calls.execute(
                observer,
                caller ->
                        service.end(
                                request.getTransactionalId(),
                                identity,
                                request.getCommit(),
                                true,
                                ProducerConnection.NONE,
                                caller),
                ended ->
                        TransactionEndResponse.newBuilder()
                                .setCommitted(ended.isCommitted())
                                .setNext(TransactionProtos.encode(ended.next()))
                                .build());
    }

    @Override
    public void abort(
            TransactionAbortRequest request, StreamObserver<TransactionAbortResponse> observer) {
        var identity = TransactionProtos.decode(request.getIdentity());
        var cause = request.getByOperator() ? DecisionCause.OPERATOR : DecisionCause.DISCONNECTED;
        calls.execute(
                observer,
                caller -> service.abort(request.getTransactionalId(), identity, cause, caller),
                isAborted -> TransactionAbortResponse.newBuilder().setAborted(isAborted).build());
    }

    @Override
    public void describe(
            TransactionDescribeRequest request, StreamObserver<TransactionDescription> observer) {
        calls.execute(
                observer,
                caller ->
                        request.hasProducerId()
                                ? service.describeProducer(request.getProducerId(), caller)
                                : service.describe(request.getTransactionalId(), caller),
                TransactionDescriptionMessages::toMessage);
    }

    @Override
    public void list(
            TransactionListRequest request, StreamObserver<ListTransactionsResponse> observer) {
        var minOpenForMs =
                request.hasMinOpenForMs()
                        ? OptionalLong.of(request.getMinOpenForMs())
                        : OptionalLong.empty();
        var filter =
                new TransactionFilter(request.getAfterId(), request.getMaxCount(), minOpenForMs);
        calls.execute(
                observer,
                caller -> service.list(filter, caller),
                TransactionDescriptionMessages::toListMessage);
    }
}
