// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import java.util.HashMap;
import java.util.Map;

/// Questions for topics' leaders: at most one at a time for a topic, and not too soon after one
/// that failed.
final class LeaderLookupThrottle {

    /// How old an answer is at least before it is asked for again without a sign that it is wrong.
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

    /// @return whether to ask now
    boolean tryBeginLookup(String topic, long nowNs) {
        var lookup = lookup(topic);
        if (lookup.isInFlight || (lookup.isBackingOff && nowNs - lookup.retryAtNs < 0)) {
            return false;
        }
        lookup.isInFlight = true;
        return true;
    }

    /// Asks though nothing says that the last answer is wrong.
    ///
    /// @return whether to ask now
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

    /// Whether the last answer left something open.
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
