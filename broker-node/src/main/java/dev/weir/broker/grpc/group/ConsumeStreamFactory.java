// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.grpc.FetchContext;
import dev.weir.broker.grpc.InProcessGrpcServer;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.security.Principal;
import dev.weir.client.WeirClient;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

/// The node's `Consume` streams.
///
/// **Bound:** by the memory that their readers may fill.
///
/// @param inProcessServer the node's own, through which the streams read and commit
/// @param memory what they may hold together
/// @param largeBatches bounds the batches that are larger than the credit of their streams
/// @param context open streams and counts of the node
public record ConsumeStreamFactory(
        InProcessGrpcServer inProcessServer,
        MemoryBudget memory,
        FetchMemory largeBatches,
        FetchContext context) {

    StreamObserver<ConsumeRequest> open(
            ServerCallStreamObserver<ConsumeResponse> call, Principal principal) {
        var observer = new StartObserver(call, principal);
        call.setOnReadyHandler(observer::wake);
        call.setOnCancelHandler(observer::onCancelled);
        return observer;
    }

    /// A call until its `start`, and the way to its stream from then on.
    private final class StartObserver implements StreamObserver<ConsumeRequest> {

        private final ServerCallStreamObserver<ConsumeResponse> call;
        private final Principal principal;
        private @Nullable ConsumeStream stream;

        StartObserver(ServerCallStreamObserver<ConsumeResponse> call, Principal principal) {
            this.call = call;
            this.principal = principal;
        }

        void wake() {
            if (stream != null) {
                stream.wake();
            }
        }

        void onCancelled() {
            if (stream != null) {
                stream.onCompleted();
            }
        }

        @Override
        public void onNext(ConsumeRequest request) {
            if (stream != null) {
                stream.onNext(request);
                return;
            }
            try {
                if (!request.hasStart()) {
                    throw new ApiException(ApiError.badField("start", "must be sent first"));
                }
                var options = ConsumeOptions.of(request.getStart());
                stream = new ConsumeStream(ConsumeStreamFactory.this, principal, call, options);
                run(stream);
            } catch (ApiException e) {
                recordRejection(e.error());
                call.onError(ApiErrorMapper.toException(e.error()));
            }
        }

        @Override
        public void onError(Throwable failure) {
            onCancelled();
        }

        @Override
        public void onCompleted() {
            if (stream == null) {
                call.onCompleted();
            } else {
                stream.onCompleted();
            }
        }
    }

    /// Gives a stream its thread.
    ///
    /// @throws ApiException `NODE_OVERLOADED`
    private void run(ConsumeStream stream) {
        if (!memory.tryAcquire(ConsumeOptions.CREDIT_BYTES)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "the node serves as many Consume streams as its memory allows; ask"
                                    + " another node"));
        }
        context.streams().add(stream);
        context.meters().streams("group", 1);
        var _ =
                Thread.ofVirtual()
                        .name("weir-consume")
                        .start(
                                () -> {
                                    try {
                                        stream.run();
                                    } finally {
                                        context.meters().streams("group", -1);
                                        context.streams().remove(stream);
                                        memory.release(ConsumeOptions.CREDIT_BYTES);
                                    }
                                });
    }

    /// A client for one stream, to be closed with it.
    WeirClient client(Principal principal) {
        return inProcessServer.client(principal);
    }

    /// Damaged batches were left out.
    void recordSkipped(long batches) {
        context.meters().skipped(batches);
    }

    void recordRejection(ApiError error) {
        context.meters().rejected("group", error.reason().name());
    }
}
