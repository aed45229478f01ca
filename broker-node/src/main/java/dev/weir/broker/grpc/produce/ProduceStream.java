// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.produce;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.rpc.Status;

import dev.weir.api.v1.Acks;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.RecordPosition;
import dev.weir.broker.cluster.routing.PartitionCountNotifier;
import dev.weir.broker.cluster.routing.model.PartitionCount;
import dev.weir.broker.cluster.routing.wire.PartitionCountProtos;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.OverloadErrors;
import dev.weir.broker.foundation.limits.StreamIdleTimeout;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.ResolvedTopic;
import dev.weir.broker.grpc.ExpiringStream;
import dev.weir.broker.grpc.StreamOutbox;
import dev.weir.broker.service.produce.ProduceSession;
import dev.weir.common.security.QuotaKey;
import dev.weir.mailbox.SerialExecutor;
import dev.weir.time.Clock;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/// Handles one gRPC produce stream. Enforces flow-control credit, sends responses, and closes the
/// stream after `stream.idle.ms` of inactivity.
///
/// Three limits bound its memory: the producer's credit, the number of requests whose response has
/// not been sent ([ApiLimits#MAX_PENDING_REQUESTS]), and the node's [MemoryBudget]. At either of
/// the last two, the stream stops reading and HTTP/2 flow control applies backpressure. A request
/// that exceeds the credit is rejected. The stream also stops reading while the client exceeds its
/// quota.
///
/// Inbound events arrive one at a time, and responses complete on any thread. No callback runs
/// while the lock is held.
final class ProduceStream implements StreamObserver<ProduceRequest>, OpenStreamRegistry.Stream {

    private static final int UNSET = -1;
    private static final CompletableFuture<?> NO_JSON_ENCODING =
            CompletableFuture.completedFuture(null);

    private final GrpcProduceDependencies context;
    private final RequestContext caller;
    private final MemoryBudget budget;
    private final ServerCallStreamObserver<ProduceResponse> call;
    private final StreamOutbox<ProduceResponse> outbox;
    private final SerialExecutor encoding;
    private final ProduceSession session;
    private final PartitionCountNotifier.Subscriber partitionCounts;
    private final long ackTimeoutMs;
    private final StreamIdleTimeout idleTimeout;

    private final ProduceStreamThrottle throttle;
    private final AtomicBoolean closed = new AtomicBoolean();

    /// Completes when no request is being encoded from JSON or waits behind such a request.
    private volatile CompletableFuture<?> jsonEncoding = NO_JSON_ENCODING;

    @GuardedBy("this")
    private long creditBytes;

    @GuardedBy("this")
    private long pendingCreditBytes;

    @GuardedBy("this")
    private int pendingResponses;

    @GuardedBy("this")
    private boolean inboundPaused;

    @GuardedBy("this")
    private boolean halfClosed;

    @GuardedBy("this")
    private boolean stopping;

    ProduceStream(
            GrpcProduceDependencies context,
            RequestContext caller,
            ServerCallStreamObserver<ProduceResponse> call) {
        this.context = context;
        this.caller = caller;
        this.budget = context.budget(caller);
        this.session = context.newSession(caller);
        this.partitionCounts = context.partitionCounts().new Subscriber(this::sendPartitionCount);
        this.ackTimeoutMs = caller.timeoutMs(Clock.SYSTEM.monotonicMs(), ApiLimits.ACK_TIMEOUT_MS);
        this.call = call;
        this.outbox = new StreamOutbox<>(call, this::onResponseSent);
        this.encoding = new SerialExecutor(context.workers());
        this.creditBytes = context.limits(caller).produceCreditBytes();
        this.throttle =
                new ProduceStreamThrottle(
                        context.resources()
                                .quotas()
                                .throttle(QuotaKey.PRODUCER_BYTE_RATE, caller, ""),
                        context.timers(),
                        () -> call.request(1),
                        this::sendThrottleTime);
        this.idleTimeout =
                new StreamIdleTimeout(
                        context.timers(),
                        context.limits(caller).streamIdleMs(),
                        () -> hasNoPendingResponses() && !throttle.isWaiting(),
                        this::onIdleTimeout);
    }

    void start() {
        call.disableAutoRequest();
        call.setOnReadyHandler(outbox::onReady);
        call.setOnCancelHandler(this::onCancelled);
        context.streams().add(this);
        ExpiringStream.register(this);
        context.meters(caller).streams("produce", 1);
        idleTimeout.start();
        throttle.requestNext();
    }

    @Override
    public void onNext(ProduceRequest request) {
        idleTimeout.touch();
        int size = request.getSerializedSize();
        boolean overrun;
        long availableCredit;
        synchronized (this) {
            if (stopping && pendingResponses == 0) {
                // The stream has ended, so this request could be stored but never acknowledged.
                return;
            }
            pendingResponses++;
            availableCredit = creditBytes;
            overrun = size > creditBytes;
            if (!overrun) {
                creditBytes -= size;
            }
        }
        if (overrun) {
            reject(request, 0, overrun(size, availableCredit));
            requestNext();
            return;
        }
        var exceeded = throttle.tryCharge(size);
        if (exceeded != null) {
            reject(request, size, exceeded);
            requestNext();
            return;
        }
        context.meters(caller).produceReceived(size);
        long memoryBytes = ProduceRequestDispatcher.memoryBytes(request);
        var admission =
                budget.acquire(
                        memoryBytes,
                        () -> {
                            process(request, size, memoryBytes);
                            requestNext();
                        });
        switch (admission) {
            case ADMITTED -> {
                process(request, size, memoryBytes);
                requestNext();
            }
            case QUEUED -> context.meters(caller).budgetWait();
            case REJECTED -> {
                reject(request, size, OverloadErrors.ofMemory(budget));
                requestNext();
            }
        }
    }

    @Override
    public void onError(Throwable cancelled) {
        onCancelled();
    }

    @Override
    public void onCompleted() {
        synchronized (this) {
            // A stopping stream may have dropped a request, so it must not end with OK.
            if (!stopping) {
                halfClosed = true;
            }
        }
        completeIfDrained();
    }

    @Override
    public void stop() {
        synchronized (this) {
            stopping = true;
        }
        session.stop();
        completeIfDrained();
    }

    private void process(ProduceRequest request, int size, long memoryBytes) {
        var pending = new PendingRequest(request, size, memoryBytes);
        var earlier = jsonEncoding;
        if (!earlier.isDone()) {
            encodeJsonAfter(earlier, request, pending);
        } else if (ProduceRequestDispatcher.hasJson(request)) {
            encodeJsonAfter(NO_JSON_ENCODING, request, pending);
        } else {
            submit(request, pending);
        }
    }

    private void encodeJsonAfter(
            CompletableFuture<?> earlier, ProduceRequest request, PendingRequest pending) {
        var timed = caller.withDeadline(Clock.SYSTEM.monotonicMs() + ackTimeoutMs);
        jsonEncoding =
                earlier.thenCompose(_ -> context.dispatcher().encodeJson(request, timed, pending))
                        .thenAccept(encoded -> submit(encoded, pending))
                        .exceptionallyCompose(failure -> onEncodingFailed(pending, failure));
    }

    /// Passes a temporary error on to the waiting requests, which would otherwise be stored before
    /// the retry of this one.
    private static CompletableFuture<Void> onEncodingFailed(
            PendingRequest pending, Throwable failure) {
        var error = Failures.toError("the produce request", failure);
        pending.reject(error);
        return switch (error.reason()) {
            case SCHEMA_REGISTRY_UNAVAILABLE, NODE_OVERLOADED ->
                    CompletableFuture.failedFuture(failure);
            default -> CompletableFuture.completedFuture(null);
        };
    }

    private void submit(ProduceRequest request, PendingRequest pending) {
        if (!ProduceRequestDispatcher.needsWorker(request) && encoding.isIdle()) {
            dispatch(request, pending);
            return;
        }
        // Later batches queue behind earlier encoding work, to keep their sequence numbers in
        // order.
        try {
            encoding.run(() -> dispatch(request, pending));
        } catch (RejectedExecutionException full) {
            pending.reject(OverloadErrors.ofWorkers());
        }
    }

    private void dispatch(ProduceRequest request, PendingRequest pending) {
        long deadlineMs = Clock.SYSTEM.monotonicMs() + ackTimeoutMs;
        context.dispatcher().produce(request, session, deadlineMs, pending);
    }

    /// Sends an unsolicited partition count update, which counts as a pending response.
    private void sendPartitionCount(PartitionCount topic) {
        synchronized (this) {
            pendingResponses++;
        }
        outbox.offer(
                ProduceResponse.newBuilder()
                        .setTopicPartitions(PartitionCountProtos.encode(topic))
                        .build());
    }

    private void sendThrottleTime(int throttleTimeMs) {
        if (closed.get() || !call.isReady()) {
            return;
        }
        synchronized (this) {
            pendingResponses++;
        }
        outbox.offer(ProduceResponse.newBuilder().setThrottleTimeMs(throttleTimeMs).build());
    }

    /// Receives the outcome of one request. Keeps only the fields that the response needs, because
    /// the request's bytes are released much earlier.
    private final class PendingRequest extends ProduceCall {

        private final long requestId;
        private final boolean isAcksNone;
        private final int size;

        private final int topicPartitions;

        PendingRequest(ProduceRequest request, int size, long memoryBytes) {
            super(budget, memoryBytes, context.meters(caller));
            this.topicPartitions =
                    request.hasTopicPartitions() ? request.getTopicPartitions() : UNSET;
            this.requestId = request.getRequestId();
            this.isAcksNone = request.getAcks() == Acks.ACKS_NONE;
            this.size = size;
        }

        @Override
        protected void onTopicResolved(ResolvedTopic topic) {
            if (topicPartitions != UNSET) {
                partitionCounts.track(topic.name(), topicPartitions);
            }
        }

        @Override
        protected void respond(List<Receipt> receipts, List<RecordPosition> positions) {
            if (isAcksNone) {
                acceptWithoutResponse(size);
            } else {
                var response = ProduceResponse.newBuilder().setRequestId(requestId);
                send(response.addAllReceipts(receipts), size);
            }
        }

        @Override
        protected void respond(ApiError error) {
            var response = ProduceResponse.newBuilder().setRequestId(requestId);
            send(response.setError(status(error)), size);
        }
    }

    private void reject(ProduceRequest request, int size, ApiError error) {
        context.meters(caller).rejected("produce", error.reason().name());
        var response = ProduceResponse.newBuilder().setRequestId(request.getRequestId());
        send(response.setError(status(error)), size);
    }

    private void send(ProduceResponse.Builder response, int size) {
        long granted;
        synchronized (this) {
            granted = size + pendingCreditBytes;
            pendingCreditBytes = 0;
            creditBytes += granted;
        }
        outbox.offer(response.setCreditBytes(granted).build());
    }

    /// Completes an `ACKS_NONE` request. Its credit is returned with the next response, or in a
    /// separate message if no response is pending or a quarter of the credit is owed.
    private void acceptWithoutResponse(int size) {
        boolean sendsCreditOnly;
        synchronized (this) {
            pendingCreditBytes += size;
            sendsCreditOnly =
                    pendingResponses == 1
                            || pendingCreditBytes
                                    >= context.limits(caller).produceCreditBytes() / 4;
            if (!sendsCreditOnly) {
                pendingResponses--;
            }
        }
        if (sendsCreditOnly) {
            send(ProduceResponse.newBuilder(), 0);
        } else {
            resume();
        }
    }

    private void onResponseSent() {
        idleTimeout.touch();
        synchronized (this) {
            pendingResponses--;
        }
        resume();
    }

    private void resume() {
        boolean resumes;
        synchronized (this) {
            resumes = inboundPaused && canReadMore();
            inboundPaused &= !resumes;
        }
        if (resumes) {
            throttle.requestNext();
        }
        completeIfDrained();
    }

    private void requestNext() {
        boolean requests;
        synchronized (this) {
            requests = canReadMore();
            inboundPaused = !requests;
        }
        if (requests) {
            throttle.requestNext();
        }
    }

    @GuardedBy("this")
    private boolean canReadMore() {
        return !halfClosed && !stopping && pendingResponses < ApiLimits.MAX_PENDING_REQUESTS;
    }

    private void completeIfDrained() {
        boolean complete;
        boolean stopped;
        synchronized (this) {
            complete = (halfClosed || stopping) && pendingResponses == 0;
            stopped = !halfClosed;
        }
        if (!complete) {
            return;
        }
        close();
        if (stopped) {
            outbox.fail(ApiErrorMapper.toException(StreamErrors.stopping()));
        } else {
            outbox.complete();
        }
    }

    private synchronized boolean hasNoPendingResponses() {
        return pendingResponses == 0;
    }

    private void onIdleTimeout() {
        close();
        outbox.fail(
                ApiErrorMapper.toException(
                        StreamErrors.idle(context.limits(caller).streamIdleMs())));
    }

    private void onCancelled() {
        close();
        outbox.discard();
    }

    private void close() {
        if (closed.compareAndSet(false, true)) {
            idleTimeout.close();
            throttle.close();
            session.close();
            partitionCounts.close();
            context.streams().remove(this);
            context.meters(caller).streams("produce", -1);
        }
    }

    private static Status status(ApiError error) {
        return ApiErrorMapper.toStatus(error);
    }

    private static ApiError overrun(long size, long availableCredit) {
        return ApiError.of(
                        ErrorReason.CREDIT_OVERRUN,
                        "the request of "
                                + size
                                + " bytes exceeds the remaining credit of "
                                + availableCredit
                                + " bytes; wait for credit_bytes in responses before sending more")
                .with("credit", availableCredit)
                .withViolation("credit", "at most " + availableCredit + " bytes");
    }
}
