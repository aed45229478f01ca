// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.broker.foundation.limits.quota.core.TokenBucket;
import dev.weir.time.Clock;

/// Limits the rate of a node's uploads to `remote.log.manager.copy.max.bytes.per.second`. The
/// upload of an object that has begun is completed, and later ones wait without holding a thread.
/// Thread-safe.
final class CopyRateLimiter {

    private final Clock clock;

    @GuardedBy("this")
    private final TokenBucket bucket;

    CopyRateLimiter(Clock clock) {
        this.clock = clock;
        bucket = new TokenBucket((double) Long.MAX_VALUE, clock.monotonicMs());
    }

    synchronized void setRate(long bytesPerSecond) {
        bucket.setRate((double) bytesPerSecond, clock.monotonicMs());
    }

    synchronized void charge(long bytes) {
        bucket.charge(bytes, clock.monotonicMs());
    }

    /// Returns the time until the next object may begin.
    synchronized long delayMs() {
        return bucket.delayMs(clock.monotonicMs());
    }
}
