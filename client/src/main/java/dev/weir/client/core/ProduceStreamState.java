// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import org.jspecify.annotations.Nullable;

import java.util.LinkedHashMap;
import java.util.Map;

/// The produce stream to one node: its state, its credit, its unanswered requests.
///
/// **Invariant:** `creditBytes >= 0`: what a request may have at most is taken before it is sent,
/// and what it did not need is given back when its size is known.
final class ProduceStreamState<C> {

    /// One request without an answer.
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
    private long openAtNs;
    private long openingSinceNs;
    private boolean isBackingOff;
    private boolean wasProbed;
    private long probedAtNs;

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

    /// Forgets the stream.
    ///
    /// @param isFailure whether to wait before opening another
    /// @return what was unanswered, in the order sent
    Map<Long, InFlightRequest<C>> onClosed(boolean isFailure, long nowNs) {
        state = State.CLOSED;
        creditBytes = 0;
        isBackingOff = isFailure;
        if (isFailure) {
            openAtNs = nowNs + backoff.nextDelayMs() * 1_000_000;
        }
        var lost = new LinkedHashMap<>(inFlight);
        inFlight.clear();
        return lost;
    }

    /// Takes credit for a request of at most this size, if there is enough.
    boolean tryCharge(long maxBytes) {
        if (creditBytes < maxBytes) {
            return false;
        }
        creditBytes -= maxBytes;
        return true;
    }

    /// Whether the credit suffices for such a request once all others are answered.
    boolean canEverCharge(long maxBytes) {
        return maxBytes <= windowBytes;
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

    /// Requests that have waited for longer than a time, by id, oldest first.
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

    /// Whether the oldest request has waited for longer than a time, said once in such a time.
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

    /// Waits no more for an answer. Should it come, it brings credit only.
    void abandon(long requestId) {
        inFlight.remove(requestId);
    }

    /// Whether the oldest request, or the opening, has waited for longer than a time.
    boolean isTimedOut(long nowNs, long timeoutNs) {
        return switch (state) {
            case CLOSED -> false;
            case OPENING -> nowNs - openingSinceNs > timeoutNs;
            case OPEN ->
                    !inFlight.isEmpty()
                            && nowNs - inFlight.values().iterator().next().sentAtNs() > timeoutNs;
        };
    }

    boolean isClosed() {
        return state == State.CLOSED;
    }
}
