// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.share;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ReceiveResponse;
import dev.weir.api.v1.ReceiveResume;
import dev.weir.api.v1.ReceiveStart;
import dev.weir.api.v1.ShareDelivery;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.CallActivity;
import dev.weir.broker.grpc.ExpiringStream;
import dev.weir.broker.service.fetch.wire.RecordProtos;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.share.receive.DeliveryAcknowledgement;
import dev.weir.broker.service.share.receive.ReceiveOptions;
import dev.weir.broker.service.share.receive.ReceiveService;
import dev.weir.broker.service.share.receive.ReceiveStream;
import dev.weir.broker.service.share.receive.ReceiveUpdate;
import dev.weir.broker.service.share.receive.Resumption;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.function.LongConsumer;

/// Connects a bidirectional gRPC `Receive` call to a [ReceiveStream], which takes part in a share
/// group on the client's behalf. This class converts the protobuf messages in both directions. The
/// call's first request starts the `ReceiveStream`. gRPC delivers the inbound events one at a time.
final class GrpcReceiveStream implements StreamObserver<ReceiveRequest>, ReceiveStream.Responder {

    /// A client over its `request_percentage` waits up to a second before further requests are
    /// read. This many waits suffice for one request per delivery, so that its locks do not expire
    /// first.
    private static final int MAX_QUOTA_WAITS_PER_WINDOW = 4;

    /// Limits the requests that are read before other clients get their turn.
    private static final int MAX_EXTRA_REQUESTS = 64;

    private final ServerCallStreamObserver<ReceiveResponse> call;
    private final RequestContext caller;
    private final ReceiveService service;
    private final CallActivity activity = CallActivity.ofCurrentCall();
    private final SilenceTimer silence = activity.newSilenceTimer(() -> false);

    /// Empty until a valid `start` request has arrived.
    private Optional<ReceiveStream> started = Optional.empty();

    private boolean isRejected;

    /// Set before the stream's thread starts.
    private boolean isResumable;

    GrpcReceiveStream(
            ServerCallStreamObserver<ReceiveResponse> call,
            RequestContext caller,
            ReceiveService service) {
        this.call = call;
        this.caller = caller;
        this.service = service;
        call.setOnReadyHandler(() -> started.ifPresent(ReceiveStream::wake));
        call.setOnCloseHandler(() -> started.ifPresent(ReceiveStream::onTransportClosed));
        call.setOnCancelHandler(this::onCancelled);
        call.disableAutoRequest();
        call.request(1);
    }

    @Override
    public void onNext(ReceiveRequest request) {
        silence.touch();
        try {
            if (request.hasStart() == started.isPresent()) {
                throw new ApiException(
                        ApiError.badField(
                                "start", "must be set in the first request, and only there"));
            }
            dispatch(request, started.orElseGet(() -> start(request.getStart())));
            call.request(1);
        } catch (ApiException e) {
            started.ifPresentOrElse(stream -> stream.fail(e.error()), () -> reject(e.error()));
        }
    }

    private ReceiveStream start(ReceiveStart start) {
        var options =
                new ReceiveOptions(
                        start.getGroup(),
                        start.getTopicsList(),
                        start.getMaxUnacknowledged(),
                        start.getClientId(),
                        start.getProcessingTimeoutMs(),
                        start.getDecode(),
                        start.hasResume()
                                ? Optional.of(decode(start.getResume()))
                                : Optional.empty());
        isResumable = start.hasResume();
        // A client does not read the next deliveries while it processes one.
        activity.allowUnreadResponses(true);
        var stream = service.start(caller, options, silence, this);
        started = Optional.of(stream);
        ExpiringStream.register(stream);
        int extraRequests = options.maxUnacknowledged() / MAX_QUOTA_WAITS_PER_WINDOW;
        if (extraRequests > 0) {
            call.request(Math.min(extraRequests, MAX_EXTRA_REQUESTS));
        }
        return stream;
    }

    private static Resumption decode(ReceiveResume resume) {
        return Resumption.decode(
                resume.getToken().asReadOnlyByteBuffer(),
                resume.getLocksList().stream().map(ByteString::asReadOnlyByteBuffer).toList());
    }

    private void reject(ApiError error) {
        isRejected = true;
        service.recordRejection(caller, error);
        end(error);
    }

    private static void dispatch(ReceiveRequest request, ReceiveStream stream) {
        if (request.getHeartbeat()) {
            stream.onHeartbeat();
        }
        if (request.getDrain()) {
            stream.drain();
        }
        for (long id : request.getRenewList()) {
            stream.acknowledge(DeliveryAcknowledgement.of(id, Acknowledgement.Type.RENEW));
        }
        for (long id : request.getAcceptList()) {
            stream.acknowledge(DeliveryAcknowledgement.of(id, Acknowledgement.Type.ACCEPT));
        }
        for (var release : request.getReleaseList()) {
            long id = release.getDeliveryId();
            stream.acknowledge(
                    release.hasDelayMs()
                            ? DeliveryAcknowledgement.release(id, release.getDelayMs())
                            : DeliveryAcknowledgement.of(id, Acknowledgement.Type.RELEASE));
        }
        for (var reject : request.getRejectList()) {
            stream.acknowledge(
                    DeliveryAcknowledgement.reject(reject.getDeliveryId(), reject.getReason()));
        }
        stream.onRequestEnd();
    }

    @Override
    public void onError(Throwable cancelled) {
        onCancelled();
    }

    @Override
    public void onCompleted() {
        if (!isRejected) {
            started.ifPresentOrElse(ReceiveStream::halfClose, call::onCompleted);
        }
    }

    private void onCancelled() {
        activity.allowUnreadResponses(false);
        started.ifPresent(ReceiveStream::cancel);
    }

    @Override
    public boolean isReady() {
        return call.isReady();
    }

    @Override
    public void sendStarted(String memberId, int heartbeatIntervalMs, ShareSessionId session) {
        var response = ReceiveResponse.newBuilder();
        response.getStartedBuilder()
                .setMemberId(memberId)
                .setHeartbeatIntervalMs(heartbeatIntervalMs);
        if (isResumable) {
            response.getStartedBuilder()
                    .setResumeToken(ByteString.copyFrom(Resumption.encode(session)));
        }
        call.onNext(response.build());
    }

    @Override
    public void send(ReceiveUpdate update, LongConsumer charge) {
        var builder = ReceiveResponse.newBuilder().setLockDurationMs(update.lockDurationMs());
        for (var delivery : update.deliveries()) {
            var lock = delivery.lock();
            builder.addDeliveries(
                    ShareDelivery.newBuilder()
                            .setDeliveryId(delivery.id())
                            .setTopic(delivery.topic())
                            .setPartition(lock.partition().partition())
                            .setRecord(RecordProtos.wrap(delivery.record()))
                            .setDeliveryCount(lock.deliveryCount())
                            .setFilterUndecided(delivery.isUndecided())
                            .setLock(
                                    isResumable
                                            ? ByteString.copyFrom(lock.encode())
                                            : ByteString.EMPTY));
        }
        for (var outcome : update.outcomes()) {
            var error = outcome.error();
            if (error != null) {
                builder.addFailuresBuilder()
                        .setDeliveryId(outcome.deliveryId())
                        .setError(ApiErrorMapper.toStatus(error))
                        .setRenewal(outcome.isRenewal());
            } else if (outcome.isRenewal()) {
                builder.addRenewed(outcome.deliveryId());
            } else {
                builder.addConfirmed(outcome.deliveryId());
            }
        }
        var response = builder.build();
        charge.accept(response.getSerializedSize());
        call.onNext(response);
    }

    @Override
    public void sendDrained() {
        call.onNext(ReceiveResponse.newBuilder().setDrained(true).build());
    }

    @Override
    public void sendUnavailable(ApiError cause) {
        call.onNext(
                ReceiveResponse.newBuilder()
                        .setUnavailable(ApiErrorMapper.toStatus(cause))
                        .build());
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
