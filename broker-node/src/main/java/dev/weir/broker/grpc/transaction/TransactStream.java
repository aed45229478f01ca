// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.transaction;

import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactResponse;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.grpc.CallActivity;
import dev.weir.broker.grpc.ExpiringStream;
import dev.weir.broker.service.transaction.session.TransactService;
import dev.weir.broker.service.transaction.session.TransactionSession;
import dev.weir.replica.core.transaction.ProducerIdentity;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/// Translates between a gRPC `Transact` call and the [TransactionSession] that runs the client's
/// transactions. For backpressure, the next request is read only when the session asks for it and
/// the client is reading responses.
///
/// A stream that has carried many records has memory reserved for its flow-control window, which
/// only the end of the stream can free. Such a stream ends with `IDLE_STREAM` if its client stays
/// silent. Other streams stay open, because a client that sends its batches directly to the leaders
/// can begin a transaction without a request.
final class TransactStream
        implements StreamObserver<TransactRequest>,
                TransactionSession.Listener,
                OpenStreamRegistry.Stream {

    private static final String API = "transaction";

    private final ServerCallStreamObserver<TransactResponse> call;
    private final OpenStreamRegistry streams;
    private final RequestMeters meters;
    private final TransactionSession session;
    private final AtomicBoolean isRequestDue = new AtomicBoolean();
    private final CallActivity activity = CallActivity.ofCurrentCall();
    private final SilenceTimer silence;
    private final TransactService service;
    private final RequestContext caller;
    private int transactionTimeoutMs;
    private volatile boolean isCancelled;

    TransactStream(
            ServerCallStreamObserver<TransactResponse> call,
            RequestContext caller,
            TransactService service,
            OpenStreamRegistry streams) {
        this.call = call;
        this.streams = streams;
        this.service = service;
        this.caller = caller;
        silence = activity.newSilenceTimer(() -> !call.isReady());
        meters = service.meters(caller);
        session = service.openSession(caller, this);
        call.disableAutoRequest();
        call.setOnReadyHandler(this::readIfReady);
        call.setOnCancelHandler(this::cancel);
        streams.add(this);
        ExpiringStream.register(this);
        meters.streams(API, 1);
        call.request(1);
    }

    @Override
    public void onNext(TransactRequest request) {
        restartIdleTimeout(request);
        try {
            session.send(TransactMessages.request(request));
        } catch (ApiException e) {
            session.close(e.error());
        }
    }

    private void restartIdleTimeout(TransactRequest request) {
        if (request.hasStart()) {
            transactionTimeoutMs = request.getStart().getTimeoutMs();
        }
        if (activity.hasReservedWindow()) {
            long idleMs = service.idleTimeoutMs(caller, transactionTimeoutMs);
            silence.start(idleMs, () -> session.close(StreamErrors.idle(idleMs)));
        } else {
            silence.stop();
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
        session.halfClose();
    }

    @Override
    public void stop() {
        session.close(StreamErrors.stopping());
    }

    @Override
    public void onReady() {
        isRequestDue.set(true);
        readIfReady();
    }

    private void readIfReady() {
        if (call.isReady() && isRequestDue.getAndSet(false)) {
            call.request(1);
        }
    }

    @Override
    public void onStarted(ProducerIdentity producer) {
        respond(TransactMessages.started(producer));
    }

    @Override
    public void onEnded(TransactionSession.Outcome outcome) {
        outcome.error().ifPresent(error -> meters.rejected(API, error.reason().name()));
        respond(TransactMessages.ended(outcome));
    }

    private void respond(TransactResponse response) {
        if (!isCancelled) {
            call.onNext(response);
        }
    }

    @Override
    public void onClosed(Optional<ApiError> error) {
        silence.close();
        streams.remove(this);
        meters.streams(API, -1);
        if (isCancelled) {
            return;
        }
        if (error.isEmpty()) {
            call.onCompleted();
        } else {
            meters.rejected(API, error.get().reason().name());
            call.onError(ApiErrorMapper.toException(error.get()));
        }
    }
}
