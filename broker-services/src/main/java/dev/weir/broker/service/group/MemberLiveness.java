// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.limits.SilenceTimer;
import dev.weir.broker.foundation.security.RequestContext;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;

/// Decides when the client of a `Join`, `Consume` or `Receive` stream has hung, so that its member
/// must be removed from the group. HTTP/2 pings cannot show that behind a proxy, which answers them
/// itself.
///
/// - From its first heartbeat on, a client must send a request within every session timeout. If a
///   `Join` client has promised heartbeats, its first assignment counts as the first one.
/// - Any other client must send a request within every processing timeout, but only while it has a
///   delivery that it has not reported as processed. A `Join` stream has no deliveries.
///
/// The node that the client is connected to applies these rules, not the group coordinator, because
/// only that node knows whether it has delayed the client's requests itself (ADR 0057).
///
/// Each `Join` stream announces its heartbeat interval in its assignments. A separate
/// `GetServerInfo` call would not do, because behind a load balancer it could reach a node of
/// another version.
///
/// Thread-safe.
public final class MemberLiveness {

    /// How often clients should send a heartbeat: a quarter of the shortest session timeout.
    private static final int HEARTBEAT_INTERVAL_MS = 3_000;

    /// The part of the session timeout that is left for reassigning the partitions. The removal
    /// also has to precede the ping timeout, which expires one second before the session timeout.
    /// That only disconnects a member, and a static one would then get another session timeout.
    private static final long REMOVAL_MARGIN_MS = 1_500;

    private static final int DEFAULT_PROCESSING_TIMEOUT_MS = 5 * 60 * 1000;
    private static final int MIN_PROCESSING_TIMEOUT_MS = 1000;
    private static final int MAX_PROCESSING_TIMEOUT_MS = 24 * 60 * 60 * 1000;

    private static final Logger LOG = LoggerFactory.getLogger(MemberLiveness.class);

    private final SilenceTimer silence;
    private final long sessionTimeoutMs;
    private final String group;
    private final RequestContext caller;
    private final Runnable removeMember;

    private boolean usesHeartbeats;
    private long deliveredId;
    private long processedId;
    private volatile Optional<ApiError> timeout = Optional.empty();

    /// @param silence the stream's timer, to which the adapter reports every request
    /// @param removeMember called at most once, when [#timeout] becomes present; must not block
    public MemberLiveness(
            SilenceTimer silence,
            long sessionTimeoutMs,
            String group,
            RequestContext caller,
            Runnable removeMember) {
        this.silence = silence;
        this.sessionTimeoutMs = sessionTimeoutMs;
        this.group = group;
        this.caller = caller;
        this.removeMember = removeMember;
    }

    /// Returns how often the caller of a `Join` stream should send heartbeats, in milliseconds.
    /// Returns 0 for a node, which needs none.
    public static int heartbeatIntervalMs(RequestContext caller) {
        return caller.source() == RequestContext.Source.CLIENT ? HEARTBEAT_INTERVAL_MS : 0;
    }

    /// Returns the processing timeout that applies to a client.
    ///
    /// @param timeoutMs the client's value: from one second to 24 hours, or 0 for five minutes
    /// @throws ApiException `INVALID_REQUEST` if it is out of range
    public static int processingTimeoutMs(int timeoutMs) {
        if (timeoutMs != 0
                && (timeoutMs < MIN_PROCESSING_TIMEOUT_MS
                        || timeoutMs > MAX_PROCESSING_TIMEOUT_MS)) {
            throw new ApiException(
                    ApiError.badField(
                            "processing_timeout_ms",
                            "must be between %d and %d, or 0 for the default, not %d"
                                    .formatted(
                                            MIN_PROCESSING_TIMEOUT_MS,
                                            MAX_PROCESSING_TIMEOUT_MS,
                                            timeoutMs)));
        }
        return timeoutMs == 0 ? DEFAULT_PROCESSING_TIMEOUT_MS : timeoutMs;
    }

    /// Records a heartbeat, which replaces the processing timeout with the session timeout.
    public synchronized void onHeartbeat() {
        usesHeartbeats = true;
        silence.start(sessionTimeoutMs - REMOVAL_MARGIN_MS, () -> expire(sessionTimedOut()));
    }

    /// Records a delivery before it is sent. It does not extend the timeout of an earlier one.
    public synchronized void onDelivery(long deliveryId, long processingTimeoutMs) {
        if (!usesHeartbeats && processedId >= deliveredId) {
            silence.start(
                    processingTimeoutMs, () -> expire(processingTimedOut(processingTimeoutMs)));
        }
        deliveredId = deliveryId;
    }

    /// Records that the client has reported all deliveries up to `deliveryId` as processed.
    public synchronized void onProcessed(long deliveryId) {
        processedId = Math.max(processedId, deliveryId);
        if (!usesHeartbeats && processedId >= deliveredId) {
            silence.stop();
        }
    }

    /// Returns the error with which the stream must end, or empty if no timeout has expired.
    public Optional<ApiError> timeout() {
        return timeout;
    }

    /// Ends the timeouts, when no further request is expected. Idempotent.
    public void close() {
        silence.close();
    }

    private void expire(ApiError error) {
        LOG.atWarn()
                .addKeyValue("group", group)
                .addKeyValue("client", caller.address())
                .addKeyValue("clientId", caller.clientId())
                .addKeyValue("reason", error.reason())
                .log("Removing an unresponsive member from its consumer group");
        timeout = Optional.of(error);
        removeMember.run();
    }

    private ApiError sessionTimedOut() {
        return ApiError.of(
                ErrorReason.SESSION_TIMED_OUT,
                "the member was removed from its group because its heartbeats stopped (group.session.timeout.ms is %d); join again, and send a heartbeat every %d ms, also while idle or processing"
                        .formatted(sessionTimeoutMs, HEARTBEAT_INTERVAL_MS));
    }

    private static ApiError processingTimedOut(long timeoutMs) {
        return ApiError.of(
                ErrorReason.PROCESSING_TIMED_OUT,
                "the member was removed from its group because it sent nothing for %d ms while a delivery was unprocessed; open a new stream, and either send a heartbeat every %d ms or raise start.processing_timeout_ms"
                        .formatted(timeoutMs, HEARTBEAT_INTERVAL_MS));
    }
}
