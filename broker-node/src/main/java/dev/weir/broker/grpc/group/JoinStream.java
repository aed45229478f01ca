// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.JoinRequest;
import dev.weir.api.v1.JoinResponse;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.CallActivity;
import dev.weir.broker.grpc.CallerInterceptor;
import dev.weir.broker.grpc.ExpiringStream;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.group.MemberLiveness;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.model.MemberStream;
import dev.weir.broker.service.group.wire.GroupMembershipMessages;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// Translates between the gRPC `Join` call of a consumer group member and its [MemberStream]. For
/// backpressure, the next request is read only when the previous one has been handled and the
/// client is reading responses.
final class JoinStream
        implements StreamObserver<JoinRequest>, MemberStream.Listener, OpenStreamRegistry.Stream {
    private final ServerCallStreamObserver<JoinResponse> call;
    private final OpenStreamRegistry streams;
    private final RequestMeters meters;
    private final MemberStream member;
    private final SilenceTimer silence;
    private final int heartbeatIntervalMs;
    private final AtomicBoolean isRequestDue = new AtomicBoolean();
    private volatile boolean isCancelled;

    JoinStream(
            ServerCallStreamObserver<JoinResponse> call,
            RequestContext caller,
            GroupService groups,
            OpenStreamRegistry streams,
            RequestMeters meters) {
        this.call = call;
        this.streams = streams;
        this.meters = meters;
        silence = CallActivity.ofCurrentCall().newSilenceTimer(() -> !call.isReady());
        heartbeatIntervalMs = MemberLiveness.heartbeatIntervalMs(caller);
        member =
                groups.openMemberStream(
                        caller, silence, CallerInterceptor.promisesHeartbeats(), this);
        call.disableAutoRequest();
        call.setOnReadyHandler(this::readIfReady);
        call.setOnCancelHandler(this::cancel);
        // A forwarded stream ends when the coordinator does. Its client's node is not stopping.
        if (!caller.isForwarded()) {
            streams.add(this);
        }
        ExpiringStream.register(this);
        meters.streams("group", 1);
        call.request(1);
    }

    @Override
    public void onNext(JoinRequest request) {
        silence.touch();
        try {
            member.send(GroupMembershipMessages.fromMessage(request));
        } catch (ApiException e) {
            member.abort(e.error());
        }
    }

    @Override
    public void onError(Throwable cancelled) {
        cancel();
    }

    private void cancel() {
        isCancelled = true;
        stop();
    }

    @Override
    public void onCompleted() {
        member.halfClose();
    }

    @Override
    public void stop() {
        member.abort(StreamErrors.stopping());
    }

    @Override
    public void onRequestHandled() {
        isRequestDue.set(true);
        readIfReady();
    }

    private void readIfReady() {
        if (call.isReady() && isRequestDue.getAndSet(false)) {
            call.request(1);
        }
    }

    @Override
    public void onAssigned(GroupEffect.Assigned assignment) {
        call.onNext(GroupMembershipMessages.response(assignment, heartbeatIntervalMs));
    }

    @Override
    public void onCommitted(long requestId, Optional<ApiError> error) {
        call.onNext(GroupMembershipMessages.response(requestId, error));
    }

    @Override
    public void onEnded(Optional<ApiError> error) {
        streams.remove(this);
        meters.streams("group", -1);
        if (error.isEmpty()) {
            call.onCompleted();
        } else if (!isCancelled) {
            meters.rejected("group", error.get().reason().name());
            call.onError(ApiErrorMapper.toException(error.get()));
        }
    }
}
