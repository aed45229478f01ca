// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.partition;

import dev.weir.log.producer.ProducerStates;

/// Per-partition limits on pending requests and on follower lag.
///
/// @param maxPendingProduces the maximum number of produce requests waiting for acknowledgement
/// @param maxPendingPerProducer the maximum number of those per producer id
/// @param maxDelayedFetches the maximum number of fetches waiting for records
/// @param lagTimeMaxMs how long a follower may be behind before the leader removes it from the ISR
///   (Kafka's `replica.lag.time.max.ms`)
public record ReplicaLimits(
        int maxPendingProduces,
        int maxPendingPerProducer,
        int maxDelayedFetches,
        long lagTimeMaxMs) {

    public static final long DEFAULT_LAG_TIME_MAX_MS = 10_000;

    /// The defaults: 8,192 pending produce requests, 5 per producer, 4,096 delayed fetches and a
    /// lag time of 10 s.
    public static final ReplicaLimits DEFAULT =
            new ReplicaLimits(8_192, ProducerStates.MAX_BATCHES, 4_096, DEFAULT_LAG_TIME_MAX_MS);

    public ReplicaLimits {
        if (maxPendingProduces < 1 || maxPendingPerProducer < 1 || maxDelayedFetches < 1) {
            throw new IllegalArgumentException(
                    "the limits on pending produce requests and delayed fetches must be at least"
                            + " 1");
        }
        if (lagTimeMaxMs < 1) {
            throw new IllegalArgumentException(
                    "lagTimeMaxMs must be at least 1, but is " + lagTimeMaxMs);
        }
    }

    /// Returns a copy with a different maximum lag time.
    ///
    /// @param maxMs the lag time in milliseconds, at least 1
    public ReplicaLimits withLagTime(long maxMs) {
        return new ReplicaLimits(
                maxPendingProduces, maxPendingPerProducer, maxDelayedFetches, maxMs);
    }
}
