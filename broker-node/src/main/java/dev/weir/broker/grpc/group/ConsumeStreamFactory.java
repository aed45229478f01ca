// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.grpc.ExpiringStream;
import dev.weir.broker.grpc.InProcessGrpcServer;
import dev.weir.broker.limits.FetchMemoryLimiter;
import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.limits.OpenStreamRegistry;
import dev.weir.broker.limits.RequestResources;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.security.RequestContext;
import dev.weir.broker.transact.TransactService;
import dev.weir.client.WeirClient;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

/// Opens [ConsumeStream]s and starts a thread for each. Their number is limited by a memory budget,
/// from which each stream reserves its read-ahead credit.
///
/// @param inProcessServer the server through which the streams fetch and commit
/// @param memory the read-ahead budget of all streams together
/// @param largeBatches limits the batches that are larger than a stream's credit
/// @param transactions commits the results that clients send
public record ConsumeStreamFactory(
        InProcessGrpcServer inProcessServer,
        MemoryBudget memory,
        FetchMemoryLimiter largeBatches,
        RequestResources resources,
        OpenStreamRegistry streams,
        TransactService transactions) {

    StreamObserver<ConsumeRequest> open(
            ServerCallStreamObserver<ConsumeResponse> call, RequestContext caller) {
        var observer = new StartObserver(call, caller);
        call.setOnReadyHandler(observer::wake);
        call.setOnCancelHandler(observer::onCancelled);
        call.disableAutoRequest();
        call.request(1);
        return observer;
    }

    /// Waits for a call's `start` request, then delegates to the stream that it creates.
    private final class StartObserver implements StreamObserver<ConsumeRequest> {

        private final ServerCallStreamObserver<ConsumeResponse> call;
        private final RequestContext caller;
        private @Nullable ConsumeStream stream;

        StartObserver(ServerCallStreamObserver<ConsumeResponse> call, RequestContext caller) {
            this.call = call;
            this.caller = caller;
        }

        void wake() {
            if (stream != null) {
                stream.wake();
            }
        }

        void onCancelled() {
            if (stream != null) {
                stream.cancel();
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
                stream = new ConsumeStream(ConsumeStreamFactory.this, caller, call, options);
                run(stream, caller);
                call.request(1);
            } catch (ApiException e) {
                recordRejection(caller, e.error());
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

    /// Reserves the stream's memory and starts its thread.
    ///
    /// @throws ApiException `NODE_OVERLOADED` if the caller's share of the budget is exhausted
    private void run(ConsumeStream stream, RequestContext caller) {
        var share = memory.forOwner(caller.owner());
        if (!share.tryAcquireWithinShare(ConsumeOptions.CREDIT_BYTES)) {
            throw new ApiException(
                    ApiError.of(
                            ErrorReason.NODE_OVERLOADED,
                            "the node has no memory for another Consume stream; connect to another"
                                    + " node"));
        }
        streams.add(stream);
        ExpiringStream.register(stream);
        resources.meters(caller).streams("group", 1);
        var _ =
                Thread.ofVirtual()
                        .name("weir-consume")
                        .start(
                                () -> {
                                    try {
                                        stream.run();
                                    } finally {
                                        resources.meters(caller).streams("group", -1);
                                        streams.remove(stream);
                                        share.release(ConsumeOptions.CREDIT_BYTES);
                                    }
                                });
    }

    /// Creates a client for one stream, which must close it.
    WeirClient client(RequestContext caller) {
        return inProcessServer.client(caller);
    }

    /// Counts corrupt batches that were skipped.
    void recordSkipped(RequestContext caller, long batches) {
        resources.meters(caller).skipped(batches);
    }

    void recordRejection(RequestContext caller, ApiError error) {
        resources.meters(caller).rejected("group", error.reason().name());
    }
}
