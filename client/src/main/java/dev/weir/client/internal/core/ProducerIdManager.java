// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import org.jspecify.annotations.Nullable;

/// Tracks an idempotent producer's current ID and epoch, and the retries of the `InitProducer`
/// request that obtains an ID or bumps the epoch.
final class ProducerIdManager {

    private final RetryBackoff backoff;
    private @Nullable ProducerIdAndEpoch current;
    private boolean isRequestInFlight;
    private boolean needsNewProducerId;
    private int lostResponses;
    private int skippedEpochs;
    private boolean isBackingOff;
    private long retryAtNs;

    ProducerIdManager(RetryBackoff backoff) {
        this.backoff = backoff;
    }

    @Nullable ProducerIdAndEpoch current() {
        return current;
    }

    /// Returns the ID and epoch that the next request should bump, or `null` to request a new ID.
    @Nullable ProducerIdAndEpoch predecessor() {
        return needsNewProducerId || current == null
                ? null
                : new ProducerIdAndEpoch(
                        current.producerId(), (short) (current.producerEpoch() + skippedEpochs));
    }

    /// Selects what to request after an epoch bump was rejected. Only the latest epoch can be
    /// bumped, and a lost response may already have assigned one, so the next request tries the
    /// following epoch. A new ID is the last resort, because only a newer epoch of the same ID
    /// fences old requests that are still in transit.
    ///
    /// @return `false` if the rejected request was already for a new ID
    boolean tryFallback() {
        if (predecessor() == null) {
            return false;
        }
        if (skippedEpochs < lostResponses) {
            skippedEpochs++;
        } else {
            needsNewProducerId = true;
        }
        return true;
    }

    /// Returns whether a request may be sent now, and if so marks it as in flight.
    boolean tryBeginRequest(long nowNs) {
        if (isRequestInFlight || (isBackingOff && nowNs - retryAtNs < 0)) {
            return false;
        }
        isRequestInFlight = true;
        return true;
    }

    void onSuccess(ProducerIdAndEpoch identity) {
        current = identity;
        needsNewProducerId = false;
        lostResponses = 0;
        skippedEpochs = 0;
        isRequestInFlight = false;
        isBackingOff = false;
        backoff.reset();
    }

    /// Starts a backoff after a request was rejected or its response was lost.
    void onFailure(boolean isResponseLost, long nowNs) {
        if (isResponseLost) {
            lostResponses++;
        }
        isRequestInFlight = false;
        isBackingOff = true;
        retryAtNs = nowNs + backoff.nextDelayMs() * 1_000_000;
    }
}
