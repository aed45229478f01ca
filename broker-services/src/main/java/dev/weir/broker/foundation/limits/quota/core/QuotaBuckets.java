// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.quota.core;

import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/// The token buckets of a node's clients, by [ClientQuota.Scope].
///
/// A default quota gives every client id or user its own bucket, so the number of buckets must be
/// limited. A bucket is evicted only when it has refilled completely, so a client that has exceeded
/// its quota gains nothing from an eviction. While there are at least `maxBuckets` buckets, all new
/// client ids of a user share one bucket. At twice that number, all new users share one bucket as
/// well.
///
/// Not thread-safe. Times are monotonic milliseconds.
public final class QuotaBuckets {

    private static final long EVICTION_INTERVAL_MS = 1_000;

    private final int maxBuckets;
    private final Map<ClientQuota.Scope, TokenBucket> buckets = new HashMap<>();
    private long nextEvictionMs = Long.MIN_VALUE;

    /// Creates a table of at most `2 * maxBuckets` buckets, plus one per configured quota.
    public QuotaBuckets(int maxBuckets) {
        this.maxBuckets = maxBuckets;
    }

    /// Returns the bucket of a quota, set to its rate. The bucket must not be kept.
    public TokenBucket bucket(ClientQuota quota, long nowMs) {
        var bucket = buckets.get(quota.scope());
        if (bucket == null) {
            evictIfNeeded(nowMs);
            var scope = quota.scope();
            if (buckets.size() >= maxBuckets) {
                scope = scope.forAllClientIds();
            }
            if (buckets.size() >= 2 * maxBuckets && !buckets.containsKey(scope)) {
                scope = scope.forAllUsers();
            }
            bucket =
                    buckets.computeIfAbsent(
                            scope,
                            _ -> new TokenBucket(quota.unitsPerSecond(), quota.burstMs(), nowMs));
        }
        bucket.setRate(quota.unitsPerSecond(), nowMs);
        return bucket;
    }

    /// Removes the buckets, and with them the debts, of the scopes that match.
    public void removeIf(Predicate<ClientQuota.Scope> isObsolete) {
        buckets.keySet().removeIf(isObsolete);
    }

    private void evictIfNeeded(long nowMs) {
        if (buckets.size() >= maxBuckets && nowMs >= nextEvictionMs) {
            nextEvictionMs = nowMs + EVICTION_INTERVAL_MS;
            buckets.values().removeIf(bucket -> bucket.isFull(nowMs));
        }
    }
}
