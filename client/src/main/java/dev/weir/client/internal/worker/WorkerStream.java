// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.worker;

import dev.weir.api.v1.AcknowledgementFailure;
import dev.weir.api.v1.ReceiveRequest;
import dev.weir.api.v1.ReceiveResponse;
import dev.weir.api.v1.ReceiveResume;
import dev.weir.api.v1.ReceiveStart;
import dev.weir.api.v1.ReceiveStarted;
import dev.weir.api.v1.ShareGroupServiceGrpc;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.WorkerConfig;
import dev.weir.client.internal.connection.GrpcErrorMapper;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;

/// One `Receive` call of a worker. It sends acknowledgements and heartbeats, renews the locks of
/// unacknowledged deliveries, and completes the results of acknowledgements.
///
/// The call first resumes the worker's [HeldDeliveries]. When it ends, the acknowledgements that it
/// has not answered are sent again on the next one.
///
/// The callbacks of gRPC are thread-safe, and only queue their input. All other methods belong to
/// the worker's thread.
final class WorkerStream implements StreamObserver<ReceiveResponse> {

    private static final Logger LOG = LoggerFactory.getLogger(WorkerStream.class);

    /// Keeps a request with the longest reasons below 1 MiB.
    private static final int MAX_ACKNOWLEDGEMENTS_PER_REQUEST = 1_000;

    private static final long NEVER = Long.MAX_VALUE;

    private final HeldDeliveries held;
    private final Runnable wake;
    private final Queue<ReceiveResponse> responses = new ConcurrentLinkedQueue<>();
    private final StreamObserver<ReceiveRequest> requests;
    private volatile @Nullable ClientException endCause;

    /// The deliveries that this call resumes, whose ids are their positions from 1.
    private final List<DefaultDelivery> resumed;

    /// The ids of the deliveries whose acknowledgements this call has not sent.
    private final Map<DefaultDelivery, Long> ids = new HashMap<>();

    /// The deliveries whose locks are renewed.
    private final Set<Long> locked = new HashSet<>();

    private final Map<Long, DefaultDelivery> unconfirmed = new HashMap<>();
    private long heartbeatIntervalMs;
    private long renewalIntervalMs;
    private long nextHeartbeatMs = NEVER;
    private long nextRenewalMs = NEVER;
    private boolean hasStarted;
    private boolean isDraining;
    private boolean isDrained;
    private boolean isSendingClosed;

    /// Opens the call.
    ///
    /// @param wake called on any thread when there is something to receive
    WorkerStream(Channel channel, WorkerConfig config, HeldDeliveries held, Runnable wake) {
        this.held = held;
        this.wake = wake;
        resumed = held.list();
        var resume = ReceiveResume.newBuilder().setToken(held.resumeToken);
        for (var delivery : resumed) {
            resume.addLocks(delivery.lock);
            track(delivery, resume.getLocksCount());
        }
        int limit = config.maxUnacknowledged();
        var start =
                ReceiveStart.newBuilder()
                        .setGroup(config.group())
                        .addAllTopics(config.topics())
                        .setMaxUnacknowledged(limit == 0 ? config.concurrency() : limit)
                        .setResume(resume);
        requests = ShareGroupServiceGrpc.newStub(channel).receive(this);
        requests.onNext(ReceiveRequest.newBuilder().setStart(start).build());
    }

    private void track(DefaultDelivery delivery, long id) {
        ids.put(delivery, id);
        locked.add(id);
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
                onStarted(response.getStarted(), nowMs);
            }
            if (response.getDeliveriesCount() > 0 || response.getRenewedCount() > 0) {
                renewalIntervalMs = response.getLockDurationMs() / 3;
                nextRenewalMs = Math.min(nextRenewalMs, nowMs + renewalIntervalMs);
            }
            for (var message : response.getDeliveriesList()) {
                var delivery = new DefaultDelivery(held, message);
                held.add(delivery);
                track(delivery, message.getDeliveryId());
                deliveries.add(delivery);
            }
            for (long id : response.getConfirmedList()) {
                var delivery = unconfirmed.remove(id);
                if (delivery != null) {
                    held.remove(delivery);
                    delivery.confirm();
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

    private void onStarted(ReceiveStarted started, long nowMs) {
        hasStarted = true;
        heartbeatIntervalMs = started.getHeartbeatIntervalMs();
        nextHeartbeatMs = heartbeatIntervalMs > 0 ? nowMs : NEVER;
        held.resumeToken = started.getResumeToken();
        if (held.resumeToken.isEmpty()) {
            // During a rolling upgrade, a node of release 0.1.0 ignores the resumed deliveries.
            ids.clear();
            locked.clear();
            resumed.forEach(this::drop);
        }
    }

    /// Stops holding a delivery that no stream can resume.
    private void drop(DefaultDelivery delivery) {
        delivery.onLockLost();
        held.remove(delivery);
    }

    private void onFailures(List<AcknowledgementFailure> failures) {
        for (var failure : failures) {
            var error = ClientException.Rejected.of(failure.getError());
            long id = failure.getDeliveryId();
            var delivery = failure.getRenewal() ? null : unconfirmed.remove(id);
            if (delivery != null) {
                held.remove(delivery);
                delivery.fail(error);
            } else if (!hasStarted) {
                locked.remove(id);
                resumed.get((int) id - 1).onLockLost();
            } else if (error.reason().equals(ErrorReasons.INVALID_RECORD_STATE)) {
                locked.remove(id);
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
            if (hasStarted) {
                addAcknowledgements(request);
            }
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
        for (int count = 0; count < MAX_ACKNOWLEDGEMENTS_PER_REQUEST; ) {
            var delivery = held.nextUnsent();
            if (delivery == null) {
                return;
            }
            var id = ids.remove(delivery);
            if (id == null) {
                delivery.failWithoutLock(
                        "its stream has ended, and a node of an earlier release cannot resume it");
            } else {
                delivery.addAcknowledgementTo(request, id);
                locked.remove(id);
                unconfirmed.put(id, delivery);
                count++;
            }
        }
    }

    /// Asks the node to answer the acknowledgements that were sent, to return the other records
    /// without using an attempt, and to end the call. Idempotent.
    ///
    /// @param interrupted the deliveries whose handlers have started but will not finish
    void halfClose(List<DefaultDelivery> interrupted) {
        if (isSendingClosed) {
            return;
        }
        isSendingClosed = true;
        for (var delivery : hasStarted ? interrupted : List.<DefaultDelivery>of()) {
            var id = ids.remove(delivery);
            if (id != null) {
                var request = ReceiveRequest.newBuilder();
                request.addReleaseBuilder().setDeliveryId(id);
                requests.onNext(request.build());
            }
        }
        requests.onCompleted();
    }

    /// Cancels the call if it is open, and leaves its deliveries to the next one.
    void close() {
        if (endCause == null) {
            requests.onError(new ClientException.Closed("the worker is closed"));
        }
        unconfirmed.values().forEach(DefaultDelivery::onUnanswered);
        held.list().stream().filter(delivery -> delivery.lock.isEmpty()).forEach(this::drop);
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
