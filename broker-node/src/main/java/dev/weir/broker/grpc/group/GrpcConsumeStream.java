// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.ConsumeRequest;
import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.DeliveryResult;
import dev.weir.broker.cluster.routing.wire.IsolationLevelProtos;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.CallActivity;
import dev.weir.broker.grpc.ExpiringStream;
import dev.weir.broker.grpc.transaction.TransactMessages;
import dev.weir.broker.service.consume.ConsumeDelivery;
import dev.weir.broker.service.consume.ConsumeOptions;
import dev.weir.broker.service.consume.ConsumeService;
import dev.weir.broker.service.consume.ConsumeStream;
import dev.weir.broker.service.fetch.wire.RecordProtos;
import dev.weir.broker.service.group.wire.GroupMembershipMessages;
import dev.weir.client.StartPosition;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.util.function.LongConsumer;

/// Connects a bidirectional gRPC `Consume` call to a [ConsumeStream], which reads records as a
/// consumer group member on the client's behalf. This class converts the protobuf messages in both
/// directions. The call's first request opens the `ConsumeStream`. gRPC delivers the inbound events
/// one at a time.
final class GrpcConsumeStream implements StreamObserver<ConsumeRequest>, ConsumeStream.Responder {

    private final ServerCallStreamObserver<ConsumeResponse> call;
    private final RequestContext caller;
    private final ConsumeService service;
    private final CallActivity activity = CallActivity.ofCurrentCall();
    private final SilenceTimer silence = activity.newSilenceTimer(() -> false);

    /// Null until a valid `start` request has arrived.
    private @Nullable ConsumeStream stream;

    /// Also set when an interceptor rejects the call, which `call.isCancelled()` does not report.
    private volatile boolean isCancelled;

    GrpcConsumeStream(
            ServerCallStreamObserver<ConsumeResponse> call,
            RequestContext caller,
            ConsumeService service) {
        this.call = call;
        this.caller = caller;
        this.service = service;
        call.setOnReadyHandler(this::onReady);
        call.setOnCancelHandler(this::onCancelled);
        call.setOnCloseHandler(this::onClosed);
        call.disableAutoRequest();
        call.request(1);
    }

    @Override
    public void onNext(ConsumeRequest request) {
        silence.touch();
        if (stream == null) {
            open(request);
        } else {
            dispatch(request, stream);
        }
    }

    private void open(ConsumeRequest request) {
        try {
            if (!request.hasStart()) {
                throw new ApiException(ApiError.badField("start", "must be sent first"));
            }
            stream = service.openStream(caller, options(request.getStart()), silence, this);
            // A client does not read the next deliveries while it processes one.
            activity.allowUnreadResponses(true);
            ExpiringStream.register(stream);
            stream.start();
        } catch (ApiException e) {
            service.recordRejection(caller, e.error());
            end(e.error());
        }
    }

    private static ConsumeOptions options(ConsumeStart start) {
        var subscription = GroupMembershipMessages.subscription(start.getSubscription());
        return ConsumeOptions.builder(start.getGroup(), subscription)
                .start(position(start))
                .instanceId(start.getInstanceId())
                .clientId(start.getClientId())
                .isolation(IsolationLevelProtos.fromProto(start.getIsolationLevelValue()))
                .skipCorrupt(start.getSkipCorrupt())
                .skipRemoved(start.getSkipRemoved())
                .maxRecords(start.getMaxRecords())
                .maxDeliveries(start.getMaxDeliveries())
                .untilEnd(start.getUntilEnd())
                .decode(start.getDecode())
                .processingTimeoutMs(start.getProcessingTimeoutMs())
                .build();
    }

    private static StartPosition position(ConsumeStart start) {
        var position = start.getStart();
        return switch (position.getPositionCase()) {
            case EARLIEST, POSITION_NOT_SET -> StartPosition.EARLIEST;
            case LATEST -> StartPosition.LATEST;
            case TIMESTAMP_MS -> StartPosition.atTimestamp(position.getTimestampMs());
            case OFFSET -> StartPosition.at(position.getOffset());
        };
    }

    private static void dispatch(ConsumeRequest request, ConsumeStream stream) {
        try {
            switch (request.getRequestCase()) {
                case START -> stream.fail(ApiError.badField("start", "must be sent only once"));
                case PROCESSED -> stream.onProcessed(request.getProcessed());
                case RESULT -> dispatchResult(request.getResult(), stream);
                case HEARTBEAT -> stream.onHeartbeat();
                case REQUEST_NOT_SET ->
                        stream.fail(
                                ApiError.badField(
                                        "request",
                                        "must be start, processed, result or heartbeat"));
            }
        } catch (ApiException e) {
            stream.fail(e.error());
        }
    }

    /// A client's loop also sends a result for a keepalive message, whose delivery id is 0. Its
    /// outputs are not decoded, because they can be derived from the message's empty topic name.
    private static void dispatchResult(DeliveryResult result, ConsumeStream stream) {
        var outputs = result.getOutputsList().stream();
        if (result.getDeliveryId() != 0) {
            stream.onResult(result.getDeliveryId(), outputs.map(TransactMessages::write).toList());
        } else if (outputs.allMatch(output -> output.getRecords().getRecordsCount() == 0)) {
            stream.onProcessed(0);
        } else {
            stream.fail(
                    ApiError.badField(
                            "result.delivery_id",
                            "must not be 0 in a result with records; a response with delivery_id 0"
                                    + " is a keepalive message, so skip it"));
        }
    }

    @Override
    public void onError(Throwable cancelled) {
        onCancelled();
    }

    @Override
    public void onCompleted() {
        if (stream == null) {
            call.onCompleted();
        } else {
            stream.halfClose();
        }
    }

    private void onReady() {
        if (stream != null) {
            stream.onTransportReady();
        }
    }

    private void onClosed() {
        if (stream != null) {
            stream.onTransportClosed();
        }
    }

    private void onCancelled() {
        isCancelled = true;
        activity.allowUnreadResponses(false);
        if (stream != null) {
            stream.cancel();
        }
    }

    @Override
    public boolean isReady() {
        return call.isReady();
    }

    @Override
    public boolean isCancelled() {
        return isCancelled || call.isCancelled();
    }

    @Override
    public void requestNext() {
        call.request(1);
    }

    @Override
    public void send(ConsumeDelivery delivery, LongConsumer chargeQuota) {
        var response =
                ConsumeResponse.newBuilder()
                        .setDeliveryId(delivery.id())
                        .setTopic(delivery.partition().topic())
                        .setPartition(delivery.partition().partition())
                        .addAllRecords(delivery.records().stream().map(RecordProtos::wrap).toList())
                        .addAllUndecodableOffsets(delivery.undecodableOffsets())
                        .addAllTooExpensiveOffsets(delivery.tooExpensiveOffsets())
                        .build();
        chargeQuota.accept(response.getSerializedSize());
        call.onNext(response);
    }

    @Override
    public void reset() {
        activity.resetUnread();
    }

    @Override
    public void end(@Nullable ApiError error) {
        activity.allowUnreadResponses(false);
        if (error == null) {
            call.onCompleted();
        } else {
            call.onError(ApiErrorMapper.toException(error));
        }
    }
}
