// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import java.util.HashMap;
import java.util.Map;

/// Rate-limits a producer's leader lookups: at most one is in flight per topic, with a backoff
/// after a failure.
final class LeaderLookupThrottle {

    /// The minimum age of a response before [#tryBeginRefresh] allows another lookup.
    private static final long STALE_NS = 500_000_000;

    private final long seed;
    private final Map<String, Lookup> byTopic = new HashMap<>();

    private static final class Lookup {
        final RetryBackoff backoff;
        boolean isInFlight;
        boolean hasResponse;
        long respondedAtNs;
        boolean isBackingOff;
        long retryAtNs;

        Lookup(RetryBackoff backoff) {
            this.backoff = backoff;
        }
    }

    LeaderLookupThrottle(long seed) {
        this.seed = seed;
    }

    /// Returns whether a lookup may be sent now, and if so marks it as in flight.
    boolean tryBeginLookup(String topic, long nowNs) {
        var lookup = lookup(topic);
        if (lookup.isInFlight || (lookup.isBackingOff && nowNs - lookup.retryAtNs < 0)) {
            return false;
        }
        lookup.isInFlight = true;
        return true;
    }

    /// Like [#tryBeginLookup], for a speculative refresh: also returns `false` if the last response
    /// is recent.
    boolean tryBeginRefresh(String topic, long nowNs) {
        var lookup = lookup(topic);
        boolean isFresh = lookup.hasResponse && nowNs - lookup.respondedAtNs < STALE_NS;
        return !isFresh && tryBeginLookup(topic, nowNs);
    }

    void onSuccess(String topic, long nowNs) {
        var lookup = lookup(topic);
        lookup.hasResponse = true;
        lookup.respondedAtNs = nowNs;
        lookup.isInFlight = false;
        lookup.isBackingOff = false;
        lookup.backoff.reset();
    }

    /// Returns whether the last lookup failed or left a partition without a known leader.
    boolean isUnresolved(String topic) {
        return lookup(topic).isBackingOff;
    }

    void onFailure(String topic, long nowNs) {
        var lookup = lookup(topic);
        lookup.isInFlight = false;
        lookup.isBackingOff = true;
        lookup.retryAtNs = nowNs + lookup.backoff.nextDelayMs() * 1_000_000;
    }

    private Lookup lookup(String topic) {
        return byTopic.computeIfAbsent(
                topic, ignored -> new Lookup(RetryBackoff.forLeaders(seed + byTopic.size())));
    }
}
