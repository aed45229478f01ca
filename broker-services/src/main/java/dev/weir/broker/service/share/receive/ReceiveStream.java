// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.StreamErrors;
import dev.weir.broker.foundation.limits.OpenStreamRegistry;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.limits.memory.FetchMemoryLimiter;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.group.MemberLiveness;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareLimits;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.share.model.ShareSession;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;

/// Runs a member of a share group on behalf of one client. The stream locks records, delivers them,
/// passes the client's acknowledgements to the coordinator, and reports their results.
///
/// One fetch is in flight at a time. It carries all acknowledgements that have arrived, and asks
/// for as many records as the client can take after them, so both share one commit. A fetch waits
/// for records only if it has no acknowledgements, whose confirmation it would delay.
///
/// A stream that resumes deliveries renews their locks before it starts, and acquires nothing until
/// then. The client therefore has to name only the last stream that it has seen start.
///
/// However the stream ends, it first submits the acknowledgements that it has received. Then it
/// reports a [SessionEnd] and leaves the group. [MemberLiveness] ends it if the client hangs.
///
/// Thread-safe. The public methods do not block; they wake the stream's own virtual thread.
public final class ReceiveStream implements OpenStreamRegistry.Stream {

    /// The transport of a stream's responses. Its methods must not block. [#isReady] and [#reset]
    /// can be called on any thread, and the others are called one at a time.
    public interface Responder {

        /// Returns whether the transport has sent the earlier responses. If not, it calls
        /// [ReceiveStream#wake] when it has.
        boolean isReady();

        /// Reports that the member has joined its group, and has resumed its deliveries.
        void sendStarted(String memberId, int heartbeatIntervalMs, ShareSessionId session);

        /// Encodes and sends an update.
        ///
        /// @param charge must be called before sending, with the encoded size in bytes
        void send(ReceiveUpdate update, LongConsumer charge);

        /// Reports that no later update has deliveries.
        void sendDrained();

        /// Reports why no records can be locked at present. The stream continues.
        void sendUnavailable(ApiError cause);

        /// Cancels the call and discards its unsent responses, also after [#end].
        void reset();

        /// Ends the call; normally if `error` is null. Called at most once.
        void end(@Nullable ApiError error);
    }

    private static final int MAX_OUTCOMES_PER_UPDATE = 500;

    /// How long the end of the call waits for the release of the locks, which then continues.
    private static final long CLOSE_TIMEOUT_MS = 5_000;

    private record Fetch(
            ShareSession.Request request,
            boolean resumes,
            FetchMemoryLimiter.Lease batches,
            CompletableFuture<ShareSession.Response> response) {}

    /// @param error null if the client has ended the stream
    private record EndReason(@Nullable ApiError error, SessionEnd cause) {}

    private final ReceiveService service;
    private final RequestContext caller;
    private final ReceiveOptions options;
    private final Responder responder;
    private final MemberLiveness liveness;
    private final DeliveryWindow window;
    private final ResponseAllowance allowance;
    private final ReceiveMembership membership;
    private final Semaphore signal = new Semaphore(0);
    private final AtomicReference<@Nullable EndReason> end = new AtomicReference<>();
    private volatile boolean isDraining;
    private volatile boolean isCancelled;

    // Confined to the stream's thread.
    private final ReceiveDecoding decoding;
    private List<Acknowledgement> omitted = List.of();
    private @Nullable Fetch inFlight;
    private int lockDurationMs;
    private boolean isResuming;
    private boolean hasStarted;
    private boolean isDrained;

    ReceiveStream(
            ReceiveService service,
            RequestContext caller,
            ReceiveOptions options,
            SilenceTimer silence,
            Responder responder) {
        this.service = service;
        this.caller = caller;
        this.options = options;
        this.responder = responder;
        this.liveness =
                new MemberLiveness(
                        silence,
                        service.sessionTimeoutMs,
                        options.group(),
                        caller,
                        this::onTimeout);
        this.window = new DeliveryWindow(options.maxUnacknowledged());
        window.resume(options.resumedLocks());
        isResuming = predecessor().isPresent() || !options.resumedLocks().isEmpty();
        this.allowance =
                new ResponseAllowance(service.resources, caller, this::wake, this::resetIfUnread);
        this.membership =
                new ReceiveMembership(
                        service.members, options, caller, service.clock, this::wake, this::fail);
        this.decoding = new ReceiveDecoding(service.decoders.open(caller), options.decodes());
    }

    /// Queues an acknowledgement, unless the stream is ending. Call [#onRequestEnd] after the last
    /// one of a request.
    ///
    /// @throws ApiException `INVALID_REQUEST` after too many unknown delivery ids
    public void acknowledge(DeliveryAcknowledgement acknowledgement) {
        if (!isEnding()) {
            window.acknowledge(acknowledgement);
        }
    }

    /// Submits the queued acknowledgements as soon as possible.
    public void onRequestEnd() {
        liveness.onProcessed(window.acknowledgedId());
        wake();
    }

    /// Reports a heartbeat. From the first one on, the session timeout applies to the stream.
    public void onHeartbeat() {
        liveness.onHeartbeat();
    }

    /// Stops further deliveries.
    public void drain() {
        isDraining = true;
        wake();
    }

    /// Reports that the transport has sent everything, including the end of the call.
    public void onTransportClosed() {
        allowance.onTransportClosed();
    }

    /// Ends the stream after its client has gone.
    public void cancel() {
        isCancelled = true;
        end(null, lostClient());
        allowance.onTransportClosed();
    }

    /// Ends the stream normally, because the client sends no more requests.
    public void halfClose() {
        end(null, SessionEnd.STOPPED);
    }

    /// Ends the stream with `error`. Does nothing if it is already ending.
    public void fail(ApiError error) {
        end(
                error,
                switch (error.reason()) {
                    case SESSION_TIMED_OUT -> lostClient();
                    case PROCESSING_TIMED_OUT, INVALID_REQUEST -> SessionEnd.FAILED;
                    default -> SessionEnd.INTERRUPTED;
                });
    }

    @Override
    public void stop() {
        fail(StreamErrors.stopping());
    }

    /// Makes the stream check whether it can continue.
    public void wake() {
        signal.release();
    }

    private void onTimeout() {
        liveness.timeout().ifPresent(this::fail);
    }

    private void resetIfUnread() {
        if (!responder.isReady()) {
            responder.reset();
        }
    }

    /// A crash of the client looks like a failure of the network.
    private SessionEnd lostClient() {
        return options.resumption().isPresent() ? SessionEnd.DISCONNECTED : SessionEnd.FAILED;
    }

    private Optional<ShareSessionId> predecessor() {
        return options.resumption().flatMap(Resumption::predecessor);
    }

    private void end(@Nullable ApiError error, SessionEnd cause) {
        liveness.close();
        end.compareAndSet(null, new EndReason(error, cause));
        wake();
    }

    private boolean isEnding() {
        return end.get() != null;
    }

    private boolean wantsRecords() {
        return hasStarted && !isDraining && !isEnding();
    }

    /// Runs the stream until it ends. Called on the stream's own thread.
    void run() {
        ApiError error;
        try (allowance) {
            var session =
                    service.members.openSession(
                            options.group(), membership.memberId(), false, caller);
            try {
                error = serve(session).error();
            } finally {
                close(session);
            }
        } catch (InterruptedException _) {
            error = StreamErrors.stopping();
        } catch (RuntimeException | Error e) {
            error = Failures.toError("the Receive stream", e);
        }
        end(error, SessionEnd.INTERRUPTED);
        if (!isCancelled) {
            if (error != null) {
                service.recordRejection(caller, error);
            }
            responder.end(error);
        }
    }

    private void close(ShareSession session) {
        var reason = end.get();
        var released = session.close(reason == null ? SessionEnd.INTERRUPTED : reason.cause());
        if (inFlight != null) {
            inFlight.batches.close();
        }
        CompletableFuture.allOf(released, membership.leave())
                .orTimeout(CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .exceptionally(_ -> null)
                .join();
    }

    private EndReason serve(ShareSession session) throws InterruptedException {
        if (!isEnding()) {
            membership.start();
        }
        while (true) {
            // Read first, so that the acknowledgements that preceded the end are seen below.
            var endReason = end.get();
            completeFetchIfDone(session);
            while (window.hasOutcomes() && (endReason != null || responder.isReady())) {
                send(List.of(), MAX_OUTCOMES_PER_UPDATE);
            }
            if (endReason == null) {
                reportStart(session);
            }
            if (isDraining && !isDrained && !isCancelled) {
                isDrained = true;
                responder.sendDrained();
            }
            boolean isReady = responder.isReady();
            if (isReady) {
                allowance.onSent();
            }
            if (inFlight == null) {
                startFetch(session, isReady && !window.hasOutcomes());
            } else if (isOutdated(inFlight.request)) {
                session.wakeUp();
            }
            if (endReason != null && inFlight == null) {
                return endReason;
            }
            signal.acquire();
            signal.drainPermits();
        }
    }

    private void reportStart(ShareSession session) {
        boolean hasResumed = !isResuming && !window.hasOutcomes();
        if (!hasStarted && membership.hasStarted() && hasResumed && !isCancelled) {
            hasStarted = true;
            responder.sendStarted(
                    membership.memberId(),
                    MemberLiveness.heartbeatIntervalMs(caller),
                    session.id());
        }
    }

    /// Returns whether a fetch must stop waiting for records.
    private boolean isOutdated(ShareSession.Request request) {
        return request.maxWaitMs() > 0
                && (window.hasQueued()
                        || !wantsRecords()
                        || !request.demand().topics().equals(membership.topicIds()));
    }

    private void startFetch(ShareSession session, boolean canSend) {
        // The join comes first, because it creates the group again if that was deleted.
        boolean resumes = isResuming && membership.hasStarted() && !isEnding();
        if (resumes) {
            window.renewAll();
        }
        var submission = window.submit();
        var acknowledgements = new ArrayList<>(submission.acknowledgements());
        acknowledgements.addAll(omitted);
        omitted = List.of();
        var demand = canSend ? demand(submission.capacity()) : ShareDemand.NONE;
        if (acknowledgements.isEmpty() && demand.maxRecords() == 0 && !resumes) {
            return;
        }
        boolean mayWait = acknowledgements.isEmpty() && !resumes && !allowance.hasReservation();
        var request =
                new ShareSession.Request(
                        acknowledgements,
                        Collections.emptySortedSet(),
                        demand,
                        mayWait ? ShareLimits.MAX_WAIT_MS : 0,
                        resumes ? predecessor() : Optional.empty());
        var batches = service.batchMemory.lease(caller.owner());
        // This thread must stay free only to end a wait for records.
        var response =
                mayWait
                        ? session.fetch(request, caller, batches)
                        : session.fetchBlocking(request, caller, batches);
        inFlight = new Fetch(request, resumes, batches, response);
        var _ = response.whenComplete((_, _) -> wake());
    }

    private ShareDemand demand(int capacity) {
        var topics = membership.topicIds();
        if (capacity == 0 || topics.isEmpty() || !wantsRecords() || !allowance.tryAdmit()) {
            return ShareDemand.NONE;
        }
        if (!decoding.tryAdmit(this::wake, nowMs())) {
            decoding.takeFailure().ifPresent(responder::sendUnavailable);
            return ShareDemand.NONE;
        }
        return new ShareDemand(
                topics, Collections.emptySortedSet(), capacity, allowance.maxFetchBytes(), false);
    }

    private void completeFetchIfDone(ShareSession session) {
        var fetch = inFlight;
        if (fetch == null || !fetch.response.isDone()) {
            return;
        }
        inFlight = null;
        try (var _ = fetch.batches) {
            if (fetch.response.isCompletedExceptionally()) {
                onFetchFailed(Failures.toError("the share fetch", fetch.response.exceptionNow()));
            } else {
                var response = fetch.response.resultNow();
                if (fetch.resumes) {
                    onResumed(response);
                }
                onFetched(response);
                if (fetch.request.demand().maxRecords() > 0) {
                    deliver(session.id(), response.deliveries());
                }
            }
        }
    }

    private void onFetchFailed(ApiError error) {
        window.complete(_ -> Optional.of(error));
        isResuming = false;
        if (error.reason() == ErrorReason.UNKNOWN_GROUP) {
            // The member has expired, and its group was deleted. Joining creates the group again.
            membership.suspend(membership.topicIds(), nowMs());
        } else {
            fail(error);
        }
    }

    private void onResumed(ShareSession.Response response) {
        isResuming = response.unavailable().isPresent();
        if (isResuming) {
            // The renewals are repeated, so the client must not take their failures as final.
            window.discardSubmitted();
        } else if (!options.resumedLocks().isEmpty()) {
            liveness.onDelivery(options.resumedLocks().size(), options.processingTimeoutMs());
        }
    }

    private void onFetched(ShareSession.Response response) {
        window.complete(index -> Optional.ofNullable(response.acknowledgementErrors().get(index)));
        lockDurationMs = response.lockDurationMs();
        // Ending the stream instead would keep its records from being acknowledged.
        response.unavailable()
                .filter(_ -> !isEnding() && responder.isReady())
                .ifPresent(responder::sendUnavailable);
        var unknownTopics = new HashSet<UUID>();
        for (var entry : response.partitionErrors().entrySet()) {
            if (entry.getValue().reason() == ErrorReason.ACL_DENIED) {
                fail(entry.getValue());
            } else {
                unknownTopics.add(entry.getKey().topicId());
            }
        }
        if (!unknownTopics.isEmpty()) {
            membership.suspend(unknownTopics, nowMs());
        }
    }

    private void deliver(ShareSessionId session, List<ShareSession.Delivery> fetched) {
        window.invalidateReacquired(fetched);
        var records =
                wantsRecords()
                        ? allowance.decode(fetched, decoding.decoderForFetch(nowMs()))
                        : AcquiredRecords.omitAll(fetched);
        if (!wantsRecords()) {
            // The stream may also have begun to end while it waited for a decompression thread.
            records = AcquiredRecords.omitAll(fetched);
        }
        omitted = records.omitted();
        if (!records.entries().isEmpty()) {
            decoding.onDelivered();
            var deliveries = window.add(session, records.entries());
            liveness.onDelivery(deliveries.getLast().id(), options.processingTimeoutMs());
            // A record of the maximum size leaves no space for errors within gRPC's message limit.
            boolean isLarge = records.memoryBytes() > 2L * AcquiredRecords.MAX_BYTES;
            send(deliveries, isLarge ? 0 : MAX_OUTCOMES_PER_UPDATE);
        }
    }

    private void send(List<ReceiveUpdate.Delivery> deliveries, int maxOutcomes) {
        var update =
                new ReceiveUpdate(deliveries, window.takeOutcomes(maxOutcomes), lockDurationMs);
        if (!isCancelled) {
            responder.send(update, allowance::charge);
        }
    }

    private long nowMs() {
        return service.clock.monotonicMs();
    }
}
