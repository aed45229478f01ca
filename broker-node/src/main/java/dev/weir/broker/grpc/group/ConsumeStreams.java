// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.grpc.FetchContext;
import dev.weir.broker.grpc.InnerServices;
import dev.weir.broker.limits.FetchMemory;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.security.Principal;
import dev.weir.client.WeirClient;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

/// The node's `Consume` streams.
///
/// **Bound:** by the memory that their readers may fill.
///
/// @param services the node's own, through which the streams read and commit
/// @param memory what they may hold together
/// @param largeBatches bounds the batches that are larger than the credit of their streams
/// @param context open streams and counts of the node
public record ConsumeStreams(
        InnerServices services,
        MemoryBudget memory,
        FetchMemory largeBatches,
        FetchContext context) {

    StreamObserver<ConsumeRequest> open(
            ServerCallStreamObserver<ConsumeResponse> call, Principal principal) {
        var opening = new Opening(call, principal);
        call.setOnReadyHandler(opening::wake);
        call.setOnCancelHandler(opening::cancelled);
        return opening;
    }

    /// A call until its `start`, and the way to its stream from then on.
    private final class Opening implements StreamObserver<ConsumeRequest> {

        private final ServerCallStreamObserver<ConsumeResponse> call;
        private final Principal principal;
        private @Nullable ConsumeStream stream;

        Opening(ServerCallStreamObserver<ConsumeResponse> call, Principal principal) {
            this.call = call;
            this.principal = principal;
        }

        void wake() {
            if (stream != null) {
                stream.wake();
            }
        }

        void cancelled() {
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
                var wishes = ConsumeWishes.of(request.getStart());
                stream = new ConsumeStream(ConsumeStreams.this, principal, call, wishes);
                run(stream);
            } catch (ApiException e) {
                refused(e.error());
                call.onError(ErrorMapping.toException(e.error()));
            }
        }

        @Override
        public void onError(Throwable broken) {
            cancelled();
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
        if (!memory.tryAcquire(ConsumeWishes.CREDIT_BYTES)) {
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
                                        memory.release(ConsumeWishes.CREDIT_BYTES);
                                    }
                                });
    }

    /// A client for one stream, to be closed with it.
    WeirClient client(Principal principal) {
        return services.client(principal);
    }

    /// Damaged batches were left out.
    void skipped(long batches) {
        context.meters().skipped(batches);
    }

    void refused(ApiError error) {
        context.meters().refused("group", error.reason().name());
    }
}
