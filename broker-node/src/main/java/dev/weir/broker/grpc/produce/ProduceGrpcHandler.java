// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.AppendResponse;
import dev.weir.api.v1.EncodeRequest;
import dev.weir.api.v1.EncodeResponse;
import dev.weir.api.v1.InitProducerRequest;
import dev.weir.api.v1.InitProducerResponse;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.api.v1.RecordSet;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.service.produce.ProduceSession;
import dev.weir.broker.service.produce.ProducerIdService;
import dev.weir.common.security.QuotaKey;
import dev.weir.time.Clock;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;

/// Implements the `weir.v1.ProduceService` gRPC API: produce streams, unary appends, encoding from
/// JSON, and producer id allocation. Never blocks; encoding and decompression run on workers.
public final class ProduceGrpcHandler extends ProduceServiceGrpc.ProduceServiceImplBase {

    private static final CompletableFuture<?> NO_DELAY = CompletableFuture.completedFuture(null);

    private static final int MAX_ENCODE_RECORDS = 10_000;

    private final GrpcProduceDependencies context;

    private final ProducerIdService producerIds;

    public ProduceGrpcHandler(GrpcProduceDependencies context, ProducerIdService producerIds) {

        this.context = context;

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
        CompletableFuture<?> delay;
        try {
            delay = chargeQuota(caller, request.getSerializedSize());
        } catch (ApiException e) {
            reject(responseObserver, caller, e.error());
            return;
        }
        long memoryBytes = ProduceRequestDispatcher.memoryBytes(produce);
        admit(
                caller,
                memoryBytes,
                responseObserver,
                () -> append(produce, caller, responseObserver, memoryBytes, delay));
    }

    /// Runs `admitted` once the memory of a call is counted, or rejects the call.
    private void admit(
            RequestContext caller,
            long memoryBytes,
            StreamObserver<?> responseObserver,
            Runnable admitted) {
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

    /// Charges an append to the caller's quota. The response is delayed instead of the request,
    /// which would hold its memory meanwhile.
    ///
    /// @return completes when the response may be sent
    /// @throws ApiException `QUOTA_EXCEEDED`
    private CompletableFuture<?> chargeQuota(RequestContext caller, int sizeBytes) {
        var quotas = context.resources().quotas();
        if (!quotas.isActive()) {
            return NO_DELAY;
        }
        var throttle = quotas.throttle(QuotaKey.PRODUCER_BYTE_RATE, caller, "");
        var delay = quotas.delay(throttle, caller);
        throttle.charge(sizeBytes);
        return delay;
    }

    private void append(
            ProduceRequest produce,
            RequestContext caller,
            StreamObserver<AppendResponse> responseObserver,
            long memoryBytes,
            CompletableFuture<?> delay) {
        var session = context.newSession(caller);
        var call =
                new ProduceCall(context.budget(caller), memoryBytes, context.meters(caller)) {
                    @Override
                    protected void respond(List<Receipt> receipts, List<RecordPosition> positions) {
                        var response =
                                AppendResponse.newBuilder()
                                        .addAllReceipts(receipts)
                                        .addAllPositions(positions)
                                        .build();
                        completeAfter(delay, responseObserver, response);
                        session.close();
                    }

                    @Override
                    protected void respond(ApiError error) {
                        responseObserver.onError(ApiErrorMapper.toException(error));
                        session.close();
                    }
                };
        long nowMs = Clock.SYSTEM.monotonicMs();
        long deadlineMs = nowMs + caller.timeoutMs(nowMs, ApiLimits.ACK_TIMEOUT_MS);
        if (!ProduceRequestDispatcher.hasJson(produce)) {
            submit(produce, session, deadlineMs, call);
            return;
        }
        var encoded =
                context.dispatcher().encodeJson(produce, caller.withDeadline(deadlineMs), call);
        var _ =
                encoded.whenComplete(
                        (request, failure) -> {
                            if (failure == null) {
                                submit(request, session, deadlineMs, call);
                            } else {
                                call.reject(Failures.toError("the produce request", failure));
                            }
                        });
    }

    private void submit(
            ProduceRequest produce, ProduceSession session, long deadlineMs, ProduceCall call) {
        Runnable dispatch = () -> context.dispatcher().produce(produce, session, deadlineMs, call);
        if (!ProduceRequestDispatcher.needsWorker(produce)) {
            dispatch.run();
            return;
        }
        try {
            context.workers().execute(dispatch);
        } catch (RejectedExecutionException full) {
            call.reject(OverloadErrors.ofWorkers());
        }
    }

    @Override
    public void encode(EncodeRequest request, StreamObserver<EncodeResponse> responseObserver) {
        ((ServerCallStreamObserver<?>) responseObserver).setOnCancelHandler(() -> {});
        var caller = CallerInterceptor.caller();
        if (request.getRecordsCount() > MAX_ENCODE_RECORDS) {
            var problem =
                    "must have at most %d entries, not %d"
                            .formatted(MAX_ENCODE_RECORDS, request.getRecordsCount());
            reject(responseObserver, caller, ApiError.badField("records", problem));
            return;
        }
        var set = JsonRecordMessages.toRecordSet(request);
        long memoryBytes = ProduceRequestDispatcher.memoryBytes(set, request.getSerializedSize());
        admit(
                caller,
                memoryBytes,
                responseObserver,
                () -> encode(set, caller, memoryBytes, responseObserver));
    }

    private void encode(
            RecordSet set,
            RequestContext caller,
            long memoryBytes,
            StreamObserver<EncodeResponse> responseObserver) {
        var service = context.dispatcher().produceService();
        var timed = caller.withTimeout(Clock.SYSTEM.monotonicMs(), ApiLimits.ACK_TIMEOUT_MS);
        var result =
                service.encodeJson(
                        timed,
                        null,
                        JsonRecordMessages.schemas(set),
                        JsonRecordMessages.keysAndValues(set));
        var _ =
                result.whenComplete(
                        (encoded, failure) -> {
                            if (failure != null) {
                                context.budget(caller).release(memoryBytes);
                                reject(
                                        responseObserver,
                                        caller,
                                        Failures.toError("Encode", failure));
                                return;
                            }
                            // From here on, the records count towards the memory for responses.
                            context.budget(caller).release(memoryBytes + encoded.chargedBytes());
                            var records = JsonRecordMessages.withEncoded(set, encoded.records());
                            var response = EncodeResponse.newBuilder();
                            complete(
                                    responseObserver,
                                    response.addAllRecords(records.getRecordsList()).build());
                        });
    }

    @Override
    public void initProducer(
            InitProducerRequest request, StreamObserver<InitProducerResponse> responseObserver) {
        var caller = CallerInterceptor.caller();
        ((ServerCallStreamObserver<?>) responseObserver).setOnCancelHandler(() -> {});
        if (request.hasProducerId() && !hasValidIdentity(request)) {
            var error =
                    ApiError.badField(
                            "producer_epoch",
                            "must be the producer's last epoch (0 to 32767), and producer_id must"
                                    + " be 0 or more");
            reject(responseObserver, caller, error);
            return;
        }
        var allocated =
                request.hasProducerId()
                        ? producerIds.nextEpoch(
                                caller, request.getProducerId(), request.getProducerEpoch())
                        : producerIds.allocate(caller);
        var _ =
                allocated.whenComplete(
                        (id, failure) -> {
                            if (failure == null) {
                                complete(responseObserver, response(id.producerId(), id.epoch()));
                            } else {
                                var error = Failures.toError("InitProducer", failure);
                                reject(responseObserver, caller, error);
                            }
                        });
    }

    private static boolean hasValidIdentity(InitProducerRequest request) {
        int epoch = request.getProducerEpoch();
        return request.hasProducerEpoch()
                && epoch >= 0
                && epoch <= Short.MAX_VALUE
                && request.getProducerId() >= 0;
    }

    private static InitProducerResponse response(long id, int epoch) {
        return InitProducerResponse.newBuilder().setProducerId(id).setProducerEpoch(epoch).build();
    }

    private static ProduceRequest toProduceRequest(AppendRequest request) {
        var produce =
                ProduceRequest.newBuilder()
                        .setTopic(request.getTopic())
                        .setAcksValue(request.getAcksValue())
                        .setKeepOffsets(request.getKeepOffsets())
                        .setTransactionalId(request.getTransactionalId());
        if (request.hasPartition()) {
            produce.setPartition(request.getPartition());
        }
        if (request.hasLeaderEpoch()) {
            produce.setLeaderEpoch(request.getLeaderEpoch());
        }
        switch (request.getPayloadCase()) {
            case RECORDS -> produce.setRecords(request.getRecords());
            case RECORD_BATCH -> produce.setRecordBatch(request.getRecordBatch());
            case CONDITIONAL -> produce.setConditional(request.getConditional());
            case PAYLOAD_NOT_SET -> {}
        }
        return produce.build();
    }

    /// Responds when `delay` has ended. Static, so that the request can be collected meanwhile.
    private static <T> void completeAfter(
            CompletableFuture<?> delay, StreamObserver<T> responseObserver, T response) {
        if (delay.isDone()) {
            complete(responseObserver, response);
        } else {
            var _ = delay.whenComplete((_, _) -> complete(responseObserver, response));
        }
    }

    private static <T> void complete(StreamObserver<T> responseObserver, T response) {
        responseObserver.onNext(response);
        responseObserver.onCompleted();
    }

    private void reject(StreamObserver<?> responseObserver, RequestContext caller, ApiError error) {
        context.meters(caller).rejected("produce", error.reason().name());
        responseObserver.onError(ApiErrorMapper.toException(error));
    }
}
