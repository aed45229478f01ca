// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.limits.quota.Throttle;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.common.security.QuotaKey;
import dev.weir.time.Clock;

import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/// Applies client quotas to one Kafka connection (KIP-219). When a client exceeds its quota, the
/// response is sent at once with `throttle_time_ms`. If the client sends another request of the
/// same API before that time has passed, the node delays it for the remainder. All request versions
/// are treated alike, as in Kafka.
///
/// A Produce request waits before it is read, so it holds no memory. A Fetch request waits for at
/// most [#MAX_FETCH_DELAY_MS] and then gets an empty response, so it cannot time out or hold up the
/// heartbeats behind it. So does a ShareFetch request.
///
/// `request_percentage` delays the reading of every request. `controller_mutation_rate` rejects a
/// request that creates or deletes partitions, or delays the request if its version predates
/// `THROTTLING_QUOTA_EXCEEDED`.
///
/// Event loop only, except for [#onResponse] and [#runTimed].
///
/// A waiting Produce request also holds up a new SASL login behind it. If the client's session ends
/// during the wait, the connection is closed, and the client retries. Clients log in again shortly
/// before the end, so this takes a delay of more than about a tenth of the session's length.
final class ConnectionThrottle {

    /// Limits `throttle_time_ms`, because a client's own pause does not end when its quota is
    /// raised. The node enforces the rest of the delay.
    private static final long MAX_PRODUCE_THROTTLE_TIME_MS = 10_000;

    private static final long MAX_FETCH_DELAY_MS = 1_000;

    private final KafkaConnection host;
    private final QuotaEnforcer quotas;
    private final Throttle produce;
    private final Throttle fetch;
    private final Throttle requestTime;

    /// The client id of the latest request, which stands for that of an unread one.
    private String clientId = "";

    private @Nullable Runnable pausedRead;
    private @Nullable DelayedFetch delayedFetch;
    private boolean isDraining;

    /// The monotonic time at which reading last resumed.
    private long resumedMs = Long.MIN_VALUE;

    /// @param admitted handles the request if the quota allows it after the delay
    /// @param refused handles it without returning records
    private record DelayedFetch(
            InFlightRequest call, Runnable admitted, Runnable refused, Future<?> timer) {}

    ConnectionThrottle(KafkaConnection host, QuotaEnforcer quotas, RequestContext caller) {
        this.host = host;
        this.quotas = quotas;
        this.produce = quotas.throttle(QuotaKey.PRODUCER_BYTE_RATE, caller, clientId);
        this.fetch = quotas.throttle(QuotaKey.CONSUMER_BYTE_RATE, caller, clientId);
        this.requestTime = quotas.throttle(QuotaKey.REQUEST_PERCENTAGE, caller, clientId);
    }

    /// Wraps the final Produce and Fetch handlers of a listener, so that a gateway's request is
    /// charged once and not per part.
    static void wrapHandlers(KafkaHandlerRegistry handlers) {
        handlers.<ProduceRequestData>wrap(
                KafkaApi.PRODUCE,
                next ->
                        (request, call) -> {
                            var inFlight = (InFlightRequest) call;
                            inFlight.throttle().handleProduce(request, inFlight, next);
                        });
        handlers.<FetchRequestData>wrap(
                KafkaApi.FETCH,
                next ->
                        (request, call) -> {
                            var inFlight = (InFlightRequest) call;
                            inFlight.throttle().handleFetch(request, inFlight, next);
                        });
        if (handlers.find(KafkaApi.SHARE_FETCH.key()).isPresent()) {
            handlers.<ShareFetchRequestData>wrap(
                    KafkaApi.SHARE_FETCH,
                    next ->
                            (request, call) -> {
                                var inFlight = (InFlightRequest) call;
                                inFlight.throttle().handleShareFetch(request, inFlight, next);
                            });
        }
        MutationThrottle.wrapHandlers(handlers);
    }

    QuotaEnforcer quotas() {
        return quotas;
    }

    void onRequest(String requestClientId) {
        clientId = requestClientId;
    }

    /// Returns whether the next request may be read.
    ///
    /// @param retry if not, run on the event loop when the caller should ask again
    boolean tryRead(short apiKey, Runnable retry) {
        if (isDraining
                || ((apiKey != KafkaApi.PRODUCE.key() || tryAdmit(produce))
                        && (!isTimed() || tryAdmit(requestTime)))) {
            return true;
        }
        pausedRead = retry;
        return false;
    }

    private boolean tryAdmit(Throttle throttle) {
        throttle.setClient(host.caller(), clientId);
        return throttle.tryAdmit(() -> host.execute(this::resumeRead));
    }

    /// Returns whether `request_percentage` may apply. Clients that have yet to log in are exempt,
    /// because they would share one quota, and any of them could delay the logins of the others.
    private boolean isTimed() {
        return quotas.isActive(QuotaKey.REQUEST_PERCENTAGE)
                && (host.context().authentication().allowsAnonymous()
                        || !host.caller().principal().equals(Principal.ANONYMOUS));
    }

    /// Runs a part of a request on this thread, and counts its time against `request_percentage`.
    /// Thread-safe.
    void runTimed(String requestClientId, Runnable work) {
        if (isTimed()) {
            requestTime.setClient(host.caller(), requestClientId);
            requestTime.runTimed(work);
        } else {
            work.run();
        }
    }

    boolean isReadPaused() {
        return pausedRead != null;
    }

    /// Returns whether reading has been paused at any time in the last `periodMs`.
    boolean wasReadPausedWithin(long periodMs) {
        return isReadPaused() || resumedMs > Clock.SYSTEM.monotonicMs() - periodMs;
    }

    /// Lifts the pause after the client has closed the connection. A producer with `acks=0` regards
    /// the requests that were received meanwhile as delivered, so they are still processed.
    void startDraining() {
        isDraining = true;
        resumeRead();
    }

    private void resumeRead() {
        var retry = pausedRead;
        pausedRead = null;
        if (retry != null) {
            resumedMs = Clock.SYSTEM.monotonicMs();
            retry.run();
        }
    }

    private void handleProduce(
            ProduceRequestData request,
            InFlightRequest call,
            KafkaApiHandler<ProduceRequestData> next) {
        // A producer that expects a response sends the request again. A gateway asks for responses
        // even if its client does not.
        if (isDraining && request.acks() != 0 && !host.context().isInternal()) {
            call.completeWithoutResponse();
            return;
        }
        if (quotas.isActive()) {
            // A first request is read before its client is known, so it has not waited.
            boolean isNewClient = produce.setClient(call.caller(), call.clientId());
            if ((isNewClient || isDraining) && produce.isAtDebtLimit()) {
                call.disconnect("the client has exceeded its quota by too much");
                return;
            }
            produce.charge(call.sizeBytes());
        }
        next.handle(request, call);
    }

    private void handleFetch(
            FetchRequestData request,
            InFlightRequest call,
            KafkaApiHandler<FetchRequestData> next) {
        if (!quotas.isActive()) {
            next.handle(request, call);
            return;
        }
        // An empty request also closes the fetch session, which would miss this request's changes.
        admitOrDelay(
                call,
                () ->
                        next.handle(
                                request.setMaxBytes(fetch.limitResponseBytes(request.maxBytes())),
                                call),
                () -> next.handle(new FetchRequestData().setSessionId(request.sessionId()), call));
    }

    /// The request's acknowledgements are applied even if it gets no records.
    private void handleShareFetch(
            ShareFetchRequestData request,
            InFlightRequest call,
            KafkaApiHandler<ShareFetchRequestData> next) {
        if (!quotas.isActive() || request.maxRecords() == 0) {
            next.handle(request, call);
            return;
        }
        admitOrDelay(
                call,
                () ->
                        next.handle(
                                request.setMaxBytes(fetch.limitResponseBytes(request.maxBytes())),
                                call),
                () -> next.handle(request.setMaxRecords(0), call));
    }

    private void admitOrDelay(InFlightRequest call, Runnable admitted, Runnable refused) {
        fetch.setClient(call.caller(), call.clientId());
        if (fetch.tryAdmit(() -> host.execute(this::endFetchDelay))) {
            admitted.run();
            return;
        }
        var timer =
                call.eventLoop()
                        .schedule(this::endFetchDelay, MAX_FETCH_DELAY_MS, TimeUnit.MILLISECONDS);
        delayedFetch = new DelayedFetch(call, admitted, refused, timer);
        call.onStopping(this::endFetchDelay);
    }

    private void endFetchDelay() {
        var delayed = delayedFetch;
        if (delayed == null) {
            return;
        }
        delayedFetch = null;
        delayed.timer().cancel(false);
        if (host.isEnded()) {
            return;
        }
        delayed.call()
                .runGuarded(fetch.remainingWaitMs() == 0 ? delayed.admitted() : delayed.refused());
    }

    /// Charges the records of a Fetch response, and sets `throttle_time_ms`. Thread-safe.
    void onResponse(ApiMessage response) {
        if (!quotas.isActive()) {
            return;
        }
        if (response instanceof ProduceResponseData produced) {
            produced.setThrottleTimeMs(
                    (int) Math.min(produce.delayMs(), MAX_PRODUCE_THROTTLE_TIME_MS));
        } else if (response instanceof FetchResponseData fetched) {
            fetched.setThrottleTimeMs(chargeFetch(recordBytes(fetched)));
        } else if (response instanceof ShareFetchResponseData fetched) {
            fetched.setThrottleTimeMs(chargeFetch(recordBytes(fetched)));
        }
        long delayMs = MutationThrottle.throttleTimeMs(response, quotas, host.caller());
        ThrottleTimeField.raise(
                response, isTimed() ? Math.max(delayMs, requestTime.delayMs()) : delayMs);
    }

    /// Charges records that are sent to the client, and returns its throttle time in milliseconds.
    private int chargeFetch(long bytes) {
        fetch.charge(bytes);
        long waitMs = fetch.remainingWaitMs();
        return (int) Math.min(waitMs > 0 ? waitMs : fetch.delayMs(), MAX_FETCH_DELAY_MS);
    }

    private static long recordBytes(ShareFetchResponseData response) {
        return response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .mapToLong(partition -> partition.records().sizeInBytes())
                .sum();
    }

    private static long recordBytes(FetchResponseData response) {
        long bytes = 0;
        for (var topic : response.responses()) {
            for (var partition : topic.partitions()) {
                bytes += partition.records() == null ? 0 : partition.records().sizeInBytes();
            }
        }
        return bytes;
    }

    void close() {
        pausedRead = null;
        produce.close();
        fetch.close();
        requestTime.close();
    }
}
