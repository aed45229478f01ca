// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import org.jspecify.annotations.Nullable;

/// The producer's newest identity, and whether another is being asked for.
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

    /// The identity that the next one is to follow; `null`: a new producer id.
    @Nullable ProducerIdAndEpoch predecessor() {
        return needsNewProducerId || current == null
                ? null
                : new ProducerIdAndEpoch(
                        current.producerId(), (short) (current.producerEpoch() + skippedEpochs));
    }

    /// What was asked for is refused. An epoch may have been given in an answer that was lost, and
    /// only the last one given can be followed: so the next attempt names the epoch after. The same
    /// producer id is kept as long as possible, because its newer epoch fences requests that still
    /// lie in some connection.
    ///
    /// @return `false` if a new producer id was what was refused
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

    /// @return whether to ask now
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

    /// There will be no answer, or a refusal.
    void onFailure(boolean isResponseLost, long nowNs) {
        if (isResponseLost) {
            lostResponses++;
        }
        isRequestInFlight = false;
        isBackingOff = true;
        retryAtNs = nowNs + backoff.nextDelayMs() * 1_000_000;
    }
}
