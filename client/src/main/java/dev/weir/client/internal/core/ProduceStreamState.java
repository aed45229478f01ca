// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.Map;

/// The state of a producer's stream to one node: whether it is open, its flow-control credit, and
/// its in-flight requests.
///
/// Invariant: `creditBytes >= 0`. A request's maximum size is deducted before it is sent, and the
/// excess is returned once its actual size is known.
///
/// After a stream has failed with requests in flight, the next one has a *slow start*, during which
/// it uses only a part of its credit. Some proxies reset a stream after a number of bytes, such as
/// nginx after 1 MiB. Resending everything at once could reach that limit before the first
/// acknowledgement arrives, on every attempt.
final class ProduceStreamState<C> {

    /// The number of bytes after which a slow start ends.
    private static final long SLOW_START_BYTES = 2 << 20;

    /// The limit on the bytes in flight during a slow start. A single request may exceed it.
    private static final long SLOW_START_WINDOW_BYTES = 512 << 10;

    /// How long a slow start waits for a response, so that one partition cannot block the others.
    private static final long SLOW_START_WAIT_NS = 500_000_000;

    /// A request that is waiting for its response.
    record InFlightRequest<C>(
            PartitionSendQueue<C> partition, PartitionSendQueue.Entry<C> entry, long sentAtNs) {}

    private enum State {
        CLOSED,
        OPENING,
        OPEN
    }

    private final String node;
    private final RetryBackoff backoff;
    private final Map<Long, InFlightRequest<C>> inFlight = new LinkedHashMap<>();
    private State state = State.CLOSED;
    private long streamId;
    private long creditBytes;
    private long windowBytes;
    private long slowStartLeftBytes;
    private long openAtNs;
    private long openingSinceNs;
    private boolean isBackingOff;
    private boolean wasProbed;
    private long probedAtNs;
    private boolean wasThrottled;
    private long throttledAtNs;

    ProduceStreamState(String node, RetryBackoff backoff) {
        this.node = node;
        this.backoff = backoff;
    }

    String node() {
        return node;
    }

    long streamId() {
        return streamId;
    }

    boolean isOpen() {
        return state == State.OPEN;
    }

    boolean canOpen(long nowNs) {
        return state == State.CLOSED && (!isBackingOff || nowNs - openAtNs >= 0);
    }

    void onOpening(long id, long nowNs) {
        state = State.OPENING;
        streamId = id;
        openingSinceNs = nowNs;
    }

    void onOpened(long initialCreditBytes) {
        state = State.OPEN;
        creditBytes = initialCreditBytes;
        windowBytes = initialCreditBytes;
    }

    /// Marks the stream as closed.
    ///
    /// @param isFailure whether to back off before opening another stream
    /// @return the requests that were in flight, in the order in which they were sent
    Map<Long, InFlightRequest<C>> onClosed(boolean isFailure, long nowNs) {
        state = State.CLOSED;
        creditBytes = 0;
        isBackingOff = isFailure;
        if (isFailure) {
            openAtNs = nowNs + backoff.nextDelayMs() * 1_000_000;
        }
        if (!inFlight.isEmpty()) {
            slowStartLeftBytes = SLOW_START_BYTES;
        }
        var lost = new LinkedHashMap<>(inFlight);
        inFlight.clear();
        return lost;
    }

    /// Deducts credit for a request of at most `maxBytes`, and returns `false` if there is not
    /// enough.
    boolean tryCharge(long maxBytes, long nowNs) {
        if (creditBytes < maxBytes) {
            return false;
        }
        if (slowStartLeftBytes > 0) {
            if (!inFlight.isEmpty()
                    && windowBytes - creditBytes + maxBytes > SLOW_START_WINDOW_BYTES
                    && overdue(nowNs, SLOW_START_WAIT_NS).isEmpty()) {
                return false;
            }
            slowStartLeftBytes -= maxBytes;
        }
        creditBytes -= maxBytes;
        return true;
    }

    /// Returns whether a request of this size fits into the full credit window.
    boolean canEverCharge(long maxBytes) {
        return maxBytes <= windowBytes;
    }

    void onThrottled(long nowNs) {
        wasThrottled = true;
        throttledAtNs = nowNs;
    }

    private boolean isThrottled(long nowNs, long withinNs) {
        return wasThrottled && nowNs - throttledAtNs <= withinNs;
    }

    void returnCredit(long bytes) {
        creditBytes += bytes;
    }

    void onSent(long requestId, InFlightRequest<C> request) {
        inFlight.put(requestId, request);
    }

    @Nullable InFlightRequest<C> onResponse(long requestId) {
        backoff.reset();
        return inFlight.remove(requestId);
    }

    /// Returns the requests that have been in flight for longer than `thresholdNs`, by request ID,
    /// oldest first.
    Map<Long, InFlightRequest<C>> overdue(long nowNs, long thresholdNs) {
        var overdue = new LinkedHashMap<Long, InFlightRequest<C>>();
        for (var request : inFlight.entrySet()) {
            if (nowNs - request.getValue().sentAtNs() <= thresholdNs) {
                break;
            }
            overdue.put(request.getKey(), request.getValue());
        }
        return overdue;
    }

    /// Returns whether the oldest request has been in flight for longer than `thresholdNs`. Returns
    /// `true` at most once per `thresholdNs`.
    boolean shouldProbe(long nowNs, long thresholdNs) {
        if (inFlight.isEmpty()
                || nowNs - inFlight.values().iterator().next().sentAtNs() <= thresholdNs
                || (wasProbed && nowNs - probedAtNs <= thresholdNs)) {
            return false;
        }
        wasProbed = true;
        probedAtNs = nowNs;
        return true;
    }

    /// Stops waiting for a request's response. If the response still arrives, only its credit is
    /// used.
    void abandon(long requestId) {
        inFlight.remove(requestId);
    }

    /// Like [#abandon], for all requests.
    void abandonAll() {
        inFlight.clear();
    }

    /// Returns whether opening the stream, or its oldest request, has taken longer than
    /// `timeoutNs`. A request does not time out while the node reports that it throttles the
    /// stream.
    boolean isTimedOut(long nowNs, long timeoutNs) {
        return switch (state) {
            case CLOSED -> false;
            case OPENING -> nowNs - openingSinceNs > timeoutNs;
            case OPEN ->
                    !inFlight.isEmpty()
                            && !isThrottled(nowNs, timeoutNs)
                            && nowNs - inFlight.values().iterator().next().sentAtNs() > timeoutNs;
        };
    }

    boolean isClosed() {
        return state == State.CLOSED;
    }
}
