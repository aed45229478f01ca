// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.AppendResponse;
import dev.weir.api.v1.InitProducerRequest;
import dev.weir.api.v1.InitProducerResponse;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ControllerErrors;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.OverloadErrors;
import dev.weir.broker.metadata.ProducerIdAllocator;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.mailbox.StreamTimer;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.concurrent.RejectedExecutionException;

/// Implements the `weir.v1.ProduceService` gRPC API: produce streams, unary appends and producer id
/// allocation. Never blocks; encoding and decompression run on worker threads.
public final class ProduceGrpcHandler extends ProduceServiceGrpc.ProduceServiceImplBase {

    private final GrpcProduceDependencies context;
    private final AccessControl access;
    private final ProducerIdAllocator producerIds;

    public ProduceGrpcHandler(
            GrpcProduceDependencies context,
            AccessControl access,
            ProducerIdAllocator producerIds) {
        this.context = context;
        this.access = access;
        this.producerIds = producerIds;
    }

    @Override
    public StreamObserver<ProduceRequest> produce(
            StreamObserver<ProduceResponse> responseObserver) {
        var call = (ServerCallStreamObserver<ProduceResponse>) responseObserver;
        var stream = new ProduceStream(context, CallerInterceptor.caller(), call);
        stream.start();
        return stream;
    }

    @Override
    public void append(AppendRequest request, StreamObserver<AppendResponse> responseObserver) {
        // Without a cancel handler, the observer throws if the client has cancelled.
        ((ServerCallStreamObserver<AppendResponse>) responseObserver).setOnCancelHandler(() -> {});
        var caller = CallerInterceptor.caller();
        context.meters(caller).produceReceived(request.getSerializedSize());
        var produce = toProduceRequest(request);
        long memoryBytes = ProduceRequestDispatcher.memoryBytes(produce);
        Runnable admitted =
                () ->
                        append(
                                produce,
                                caller,
                                new AppendCallback(responseObserver, caller, memoryBytes));
        switch (context.budget(caller).acquire(memoryBytes, admitted)) {
            case ADMITTED -> admitted.run();
            case QUEUED -> context.meters(caller).budgetWait();
            case REJECTED ->
                    reject(
                            responseObserver,
                            caller,
                            OverloadErrors.ofMemory(context.budget(caller)));
        }
    }

    private void append(ProduceRequest produce, RequestContext caller, AppendCallback callback) {
        var session = context.newSession(caller);
        callback.setOnResponded(session::close);
        long nowMs = StreamTimer.nowMs();
        long deadlineMs = nowMs + caller.timeoutMs(nowMs, ApiLimits.ACK_TIMEOUT_MS);
        Runnable dispatch =
                () -> context.dispatcher().produce(produce, session, deadlineMs, callback);
        if (!ProduceRequestDispatcher.needsWorker(produce)) {
            dispatch.run();
            return;
        }
        try {
            context.workers().execute(dispatch);
        } catch (RejectedExecutionException full) {
            callback.onBytesReleased();
            callback.onRejected(OverloadErrors.ofWorkers());
        }
    }

    @Override
    public void initProducer(
            InitProducerRequest request, StreamObserver<InitProducerResponse> responseObserver) {
        var caller = CallerInterceptor.caller();
        try {
            access.requireCluster(caller, Operation.WRITE);
            ((ServerCallStreamObserver<InitProducerResponse>) responseObserver)
                    .setOnCancelHandler(() -> {});
            if (request.hasProducerId()) {
                checkIdentity(request);
                producerIds.nextEpoch(
                        request.getProducerId(),
                        request.getProducerEpoch(),
                        result -> respond(responseObserver, caller, result));
            } else {
                producerIds.allocate(result -> respond(responseObserver, caller, result));
            }
        } catch (ApiException e) {
            reject(responseObserver, caller, e.error());
        }
    }

    private static void checkIdentity(InitProducerRequest request) {
        int epoch = request.getProducerEpoch();
        boolean isValid =
                request.hasProducerEpoch()
                        && epoch >= 0
                        && epoch <= Short.MAX_VALUE
                        && request.getProducerId() >= 0;
        if (!isValid) {
            throw new ApiException(
                    ApiError.badField(
                            "producer_epoch",
                            "must be the producer's last epoch (0 to 32767), and producer_id must"
                                    + " be 0 or more"));
        }
    }

    private void respond(
            StreamObserver<InitProducerResponse> responseObserver,
            RequestContext caller,
            ProducerIdAllocator.Result result) {
        switch (result) {
            case ProducerIdAllocator.Result.Allocated(var id, var epoch) ->
                    respond(responseObserver, response(id, epoch));
            case ProducerIdAllocator.Result.Fenced(var last) ->
                    reject(
                            responseObserver,
                            caller,
                            ApiError.of(
                                            ErrorReason.PRODUCER_FENCED,
                                            "the producer is fenced: another instance has epoch "
                                                    + last)
                                    .with("epoch", last));
            case ProducerIdAllocator.Result.Failed(var outcome) ->
                    reject(responseObserver, caller, ControllerErrors.ofIdempotent(outcome));
            case ProducerIdAllocator.Result.Busy() ->
                    reject(
                            responseObserver,
                            caller,
                            ApiError.of(
                                    ErrorReason.NODE_OVERLOADED,
                                    "too many requests are waiting for producer ids; retry"));
        }
    }

    private static InitProducerResponse response(long id, int epoch) {
        return InitProducerResponse.newBuilder().setProducerId(id).setProducerEpoch(epoch).build();
    }

    private static ProduceRequest toProduceRequest(AppendRequest request) {
        var produce =
                ProduceRequest.newBuilder()
                        .setTopic(request.getTopic())
                        .setAcksValue(request.getAcksValue())
                        .setKeepOffsets(request.getKeepOffsets());
        if (request.hasPartition()) {
            produce.setPartition(request.getPartition());
        }
        if (request.hasLeaderEpoch()) {
            produce.setLeaderEpoch(request.getLeaderEpoch());
        }
        switch (request.getPayloadCase()) {
            case RECORDS -> produce.setRecords(request.getRecords());
            case RECORD_BATCH -> produce.setRecordBatch(request.getRecordBatch());
            case PAYLOAD_NOT_SET -> {}
        }
        return produce.build();
    }

    private static <T> void respond(StreamObserver<T> responseObserver, T response) {
        responseObserver.onNext(response);
        responseObserver.onCompleted();
    }

    private void reject(StreamObserver<?> responseObserver, RequestContext caller, ApiError error) {
        context.meters(caller).rejected("produce", error.reason().name());
        responseObserver.onError(ApiErrorMapper.toException(error));
    }

    private final class AppendCallback implements ProduceResponseCallback {

        private final StreamObserver<AppendResponse> responseObserver;
        private final RequestContext caller;
        private final long memoryBytes;
        private volatile Runnable onResponded = () -> {};

        AppendCallback(
                StreamObserver<AppendResponse> responseObserver,
                RequestContext caller,
                long memoryBytes) {
            this.caller = caller;
            this.responseObserver = responseObserver;
            this.memoryBytes = memoryBytes;
        }

        void setOnResponded(Runnable action) {
            onResponded = action;
        }

        @Override
        public void onBytesReleased() {
            context.budget(caller).release(memoryBytes);
        }

        @Override
        public void onAccepted(List<Receipt> receipts, List<RecordPosition> positions) {
            respond(
                    responseObserver,
                    AppendResponse.newBuilder()
                            .addAllReceipts(receipts)
                            .addAllPositions(positions)
                            .build());
            onResponded.run();
        }

        @Override
        public void onRejected(ApiError error) {
            responseObserver.onError(ApiErrorMapper.toException(error));
            onResponded.run();
        }
    }
}
