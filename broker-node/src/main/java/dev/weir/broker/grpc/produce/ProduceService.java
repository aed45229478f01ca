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
import dev.weir.broker.grpc.CallGuard;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.limits.Overload;
import dev.weir.broker.metadata.ProducerIds;
import dev.weir.broker.net.ErrorMapping;
import dev.weir.broker.security.Access;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.Caller;
import dev.weir.turns.StreamTimers;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.concurrent.RejectedExecutionException;

/// `weir.v1.ProduceService`. Nothing here blocks, and what is compressed or encoded is a worker's.
public final class ProduceService extends ProduceServiceGrpc.ProduceServiceImplBase {

    private final ProduceContext context;
    private final Access access;
    private final ProducerIds producerIds;

    public ProduceService(ProduceContext context, Access access, ProducerIds producerIds) {
        this.context = context;
        this.access = access;
        this.producerIds = producerIds;
    }

    @Override
    public StreamObserver<ProduceRequest> produce(StreamObserver<ProduceResponse> answers) {
        var call = (ServerCallStreamObserver<ProduceResponse>) answers;
        var stream = new ProduceStream(context, CallGuard.caller(), call);
        stream.start();
        return stream;
    }

    @Override
    public void append(AppendRequest request, StreamObserver<AppendResponse> answer) {
        // An observer without a handler for it throws when the caller has gone away.
        ((ServerCallStreamObserver<AppendResponse>) answer).setOnCancelHandler(() -> {});
        context.meters().produceReceived(request.getSerializedSize());
        var caller = CallGuard.caller();
        var produce = asProduce(request);
        long memoryBytes = ProduceRequests.memoryBytes(produce);
        Runnable admitted = () -> append(produce, caller, new AppendAnswer(answer, memoryBytes));
        switch (context.budget().acquire(memoryBytes, admitted)) {
            case ADMITTED -> admitted.run();
            case WAITS -> context.meters().budgetWait();
            case REFUSED -> refuse(answer, Overload.ofMemory(context.budget()));
        }
    }

    private void append(ProduceRequest produce, Caller caller, AppendAnswer once) {
        var sender = context.sender(caller);
        once.whenAnswered(sender::close);
        long nowMs = StreamTimers.nowMs();
        long deadlineMs = nowMs + caller.timeLeftMs(nowMs, ApiLimits.ACK_TIMEOUT_MS);
        Runnable dispatch = () -> context.requests().produce(produce, sender, deadlineMs, once);
        if (!ProduceRequests.computes(produce)) {
            dispatch.run();
            return;
        }
        try {
            context.workers().execute(dispatch);
        } catch (RejectedExecutionException full) {
            once.bytesReleased();
            once.refused(Overload.ofWorkers());
        }
    }

    @Override
    public void initProducer(
            InitProducerRequest request, StreamObserver<InitProducerResponse> answer) {
        try {
            access.requireCluster(CallGuard.caller(), Operation.WRITE);
            ((ServerCallStreamObserver<InitProducerResponse>) answer).setOnCancelHandler(() -> {});
            if (request.hasProducerId()) {
                checkIdentity(request);
                producerIds.nextEpoch(
                        request.getProducerId(),
                        request.getProducerEpoch(),
                        given -> answer(answer, given));
            } else {
                producerIds.fresh(given -> answer(answer, given));
            }
        } catch (ApiException e) {
            refuse(answer, e.error());
        }
    }

    private static void checkIdentity(InitProducerRequest request) {
        int epoch = request.getProducerEpoch();
        boolean good =
                request.hasProducerEpoch()
                        && epoch >= 0
                        && epoch <= Short.MAX_VALUE
                        && request.getProducerId() >= 0;
        if (!good) {
            throw new ApiException(
                    ApiError.badField(
                            "producer_epoch",
                            "must be the producer's last one, 0 to 32767, and producer_id 0 or"
                                    + " more"));
        }
    }

    private void answer(StreamObserver<InitProducerResponse> answer, ProducerIds.Answer given) {
        switch (given) {
            case ProducerIds.Answer.Given(var id, var epoch) -> answer(answer, response(id, epoch));
            case ProducerIds.Answer.Fenced(var last) ->
                    refuse(
                            answer,
                            ApiError.of(
                                            ErrorReason.PRODUCER_FENCED,
                                            "another instance of this producer has epoch " + last)
                                    .with("epoch", last));
            case ProducerIds.Answer.Failed(var outcome) ->
                    refuse(answer, ControllerErrors.ofRepeatable(outcome));
            case ProducerIds.Answer.Busy() ->
                    refuse(
                            answer,
                            ApiError.of(
                                    ErrorReason.NODE_OVERLOADED,
                                    "too many callers wait for producer ids; repeat"));
        }
    }

    private static InitProducerResponse response(long id, int epoch) {
        return InitProducerResponse.newBuilder().setProducerId(id).setProducerEpoch(epoch).build();
    }

    private static ProduceRequest asProduce(AppendRequest request) {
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

    private static <T> void answer(StreamObserver<T> answer, T response) {
        answer.onNext(response);
        answer.onCompleted();
    }

    private void refuse(StreamObserver<?> answer, ApiError error) {
        context.meters().refused("produce", error.reason().name());
        answer.onError(ErrorMapping.toException(error));
    }

    private final class AppendAnswer implements ProduceAnswer {

        private final StreamObserver<AppendResponse> answer;
        private final long memoryBytes;
        private volatile Runnable afterAnswer = () -> {};

        AppendAnswer(StreamObserver<AppendResponse> answer, long memoryBytes) {
            this.answer = answer;
            this.memoryBytes = memoryBytes;
        }

        void whenAnswered(Runnable after) {
            afterAnswer = after;
        }

        @Override
        public void bytesReleased() {
            context.budget().release(memoryBytes);
        }

        @Override
        public void accepted(List<Receipt> receipts, List<RecordPosition> positions) {
            answer(
                    answer,
                    AppendResponse.newBuilder()
                            .addAllReceipts(receipts)
                            .addAllPositions(positions)
                            .build());
            afterAnswer.run();
        }

        @Override
        public void refused(ApiError error) {
            answer.onError(ErrorMapping.toException(error));
            afterAnswer.run();
        }
    }
}
