// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.worker;

import dev.weir.api.v1.AcknowledgementFailure;
import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ReceiveResponse;
import dev.weir.api.v1.ReceiveStart;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.client.ClientException;
import dev.weir.client.Delivery;
import dev.weir.client.ErrorReasons;
import dev.weir.client.WorkerConfig;
import dev.weir.client.internal.connection.GrpcErrorMapper;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/// One `Receive` call of a worker. It sends acknowledgements and heartbeats, renews the locks of
/// unacknowledged deliveries, and completes the results of acknowledgements.
///
/// Delivery ids and locks are valid only on their own call. When it ends, an acknowledgement that
/// was sent has an unknown outcome, and any other one fails with `INVALID_RECORD_STATE`.
///
/// [#acknowledge] and the callbacks of gRPC are thread-safe, and only queue their input. All other
/// methods belong to the worker's thread.
final class WorkerStream implements StreamObserver<ReceiveResponse> {

    private static final Logger LOG = LoggerFactory.getLogger(WorkerStream.class);

    /// Keeps a request with the longest reasons below 1 MiB.
    private static final int MAX_ACKNOWLEDGEMENTS_PER_REQUEST = 1_000;

    private static final long NEVER = Long.MAX_VALUE;

    private record Queued(
            long id, Consumer<ReceiveRequest.Builder> addTo, CompletableFuture<Void> result) {}

    private final Runnable wake;
    private final Queue<Queued> queued = new ConcurrentLinkedQueue<>();
    private final Queue<ReceiveResponse> responses = new ConcurrentLinkedQueue<>();
    private final StreamObserver<ReceiveRequest> requests;
    private volatile @Nullable ClientException endCause;
    private volatile boolean isSendingClosed;

    /// The deliveries whose locks are renewed.
    private final Set<Long> locked = new HashSet<>();

    private final Map<Long, CompletableFuture<Void>> unconfirmed = new HashMap<>();
    private long heartbeatIntervalMs;
    private long renewalIntervalMs;
    private long nextHeartbeatMs = NEVER;
    private long nextRenewalMs = NEVER;
    private boolean hasStarted;
    private boolean isDraining;
    private boolean isDrained;

    /// Opens the call.
    ///
    /// @param wake called on any thread when there is something to receive or send
    WorkerStream(Channel channel, WorkerConfig config, Runnable wake) {
        this.wake = wake;
        int limit = config.maxUnacknowledged();
        var start =
                ReceiveStart.newBuilder()
                        .setGroup(config.group())
                        .addAllTopics(config.topics())
                        .setMaxUnacknowledged(limit == 0 ? config.concurrency() : limit);
        requests = ShareGroupServiceGrpc.newStub(channel).receive(this);
        requests.onNext(ReceiveRequest.newBuilder().setStart(start).build());
    }

    /// Queues an acknowledgement, and returns its result as described for [Delivery].
    CompletableFuture<Void> acknowledge(long id, Consumer<ReceiveRequest.Builder> addTo) {
        var result = new CompletableFuture<Void>();
        queued.add(new Queued(id, addTo, result));
        if (isSendingClosed) {
            failQueued();
        }
        wake.run();
        return result;
    }

    boolean hasStarted() {
        return hasStarted;
    }

    boolean isDrained() {
        return isDrained;
    }

    /// Returns why the call has ended, or null while it is open.
    @Nullable ClientException endCause() {
        return endCause;
    }

    /// Returns when [#send] must next be called, in monotonic milliseconds.
    long deadlineMs() {
        return isSendingClosed ? NEVER : Math.min(nextHeartbeatMs, nextRenewalMs);
    }

    /// Handles the responses that have arrived, and returns the deliveries to process.
    List<DefaultDelivery> receive(long nowMs) {
        var deliveries = new ArrayList<DefaultDelivery>();
        for (var response = responses.poll(); response != null; response = responses.poll()) {
            if (response.hasStarted()) {
                hasStarted = true;
                heartbeatIntervalMs = response.getStarted().getHeartbeatIntervalMs();
                nextHeartbeatMs = heartbeatIntervalMs > 0 ? nowMs : NEVER;
            }
            if (response.getDeliveriesCount() > 0 || response.getRenewedCount() > 0) {
                renewalIntervalMs = response.getLockDurationMs() / 3;
                nextRenewalMs = Math.min(nextRenewalMs, nowMs + renewalIntervalMs);
            }
            for (var delivery : response.getDeliveriesList()) {
                locked.add(delivery.getDeliveryId());
                deliveries.add(new DefaultDelivery(this, delivery));
            }
            for (long id : response.getConfirmedList()) {
                var result = unconfirmed.remove(id);
                if (result != null) {
                    result.complete(null);
                }
            }
            onFailures(response.getFailuresList());
            if (response.hasUnavailable()) {
                LOG.warn("Deliveries are delayed: {}", response.getUnavailable().getMessage());
            }
            isDrained |= response.getDrained();
        }
        return isSendingClosed ? List.of() : deliveries;
    }

    private void onFailures(List<AcknowledgementFailure> failures) {
        for (var failure : failures) {
            var error = ClientException.Rejected.of(failure.getError());
            boolean isUnknown = error.reason().equals(ErrorReasons.CHANGE_OUTCOME_UNKNOWN);
            var result = failure.getRenewal() ? null : unconfirmed.remove(failure.getDeliveryId());
            if (result != null) {
                result.completeExceptionally(isUnknown ? outcomeUnknown(error) : error);
            } else if (error.reason().equals(ErrorReasons.INVALID_RECORD_STATE)) {
                locked.remove(failure.getDeliveryId());
            }
        }
        if (!failures.isEmpty()) {
            LOG.warn(
                    "{} acknowledgements or renewals failed, so records may be delivered again: {}",
                    failures.size(),
                    failures.get(0).getError().getMessage());
        }
    }

    /// Sends the queued acknowledgements, and the renewals and the heartbeat if they are due.
    ///
    /// @param isClosing tells whether to ask for no more deliveries
    void send(long nowMs, BooleanSupplier isClosing) {
        while (!isSendingClosed) {
            var request = ReceiveRequest.newBuilder();
            addAcknowledgements(request);
            if (nowMs >= nextRenewalMs) {
                request.addAllRenew(locked);
                nextRenewalMs = locked.isEmpty() ? NEVER : nowMs + Math.max(1, renewalIntervalMs);
            }
            if (nowMs >= nextHeartbeatMs) {
                request.setHeartbeat(true);
                nextHeartbeatMs = nowMs + heartbeatIntervalMs;
            }
            // Checked last, so that a handler that closes the worker causes no further delivery.
            if (!isDraining && isClosing.getAsBoolean()) {
                isDraining = true;
                request.setDrain(true);
            }
            var message = request.build();
            if (message.getSerializedSize() == 0) {
                return;
            }
            requests.onNext(message);
        }
    }

    private void addAcknowledgements(ReceiveRequest.Builder request) {
        for (int i = 0; i < MAX_ACKNOWLEDGEMENTS_PER_REQUEST && !queued.isEmpty(); i++) {
            var next = queued.remove();
            next.addTo().accept(request);
            locked.remove(next.id());
            unconfirmed.put(next.id(), next.result());
        }
    }

    /// Asks the node to answer the acknowledgements that were sent, and to end the call.
    /// Idempotent.
    void halfClose() {
        if (!isSendingClosed) {
            isSendingClosed = true;
            requests.onCompleted();
        }
    }

    /// Cancels the call if it is open, and fails the unanswered acknowledgements.
    void close() {
        isSendingClosed = true;
        var cause = endCause;
        if (cause == null) {
            cause = new ClientException.Closed("the worker is closed");
            requests.onError(cause);
        }
        failQueued();
        for (var result : unconfirmed.values()) {
            result.completeExceptionally(outcomeUnknown(cause));
        }
        unconfirmed.clear();
    }

    private void failQueued() {
        for (var next = queued.poll(); next != null; next = queued.poll()) {
            var error =
                    new ClientException.Rejected(
                            Status.Code.FAILED_PRECONDITION,
                            ErrorReasons.INVALID_RECORD_STATE,
                            "the acknowledgement was not sent, because the stream of its delivery"
                                    + " has ended, which releases the record",
                            Map.of(),
                            Optional.empty());
            next.result().completeExceptionally(error);
        }
    }

    private static ClientException outcomeUnknown(ClientException cause) {
        return new ClientException.OutcomeUnknown(
                "the acknowledgement may or may not have been applied: " + cause.getMessage(),
                cause);
    }

    @Override
    public void onNext(ReceiveResponse response) {
        responses.add(response);
        wake.run();
    }

    @Override
    public void onError(Throwable failure) {
        endCause = GrpcErrorMapper.toException(failure);
        wake.run();
    }

    @Override
    public void onCompleted() {
        onError(new ClientException.Unreachable("the node closed the Receive stream", null));
    }
}
