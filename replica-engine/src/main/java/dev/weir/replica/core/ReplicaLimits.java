// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.log.producer.ProducerStates;

/// How much one partition lets wait.
///
/// @param maxPendingProduces produces that wait for an acknowledgement
/// @param maxPendingPerProducer of one producer id
/// @param maxDelayedFetches readers that wait for a record
/// @param lagTimeMaxMs how long a member may be behind before its leader removes it from the ISR,
///   in milliseconds (Kafka's `replica.lag.time.max.ms`)
public record ReplicaLimits(
        int maxPendingProduces,
        int maxPendingPerProducer,
        int maxDelayedFetches,
        long lagTimeMaxMs) {

    /// 10 s.
    public static final long DEFAULT_LAG_TIME_MAX_MS = 10_000;

    /// 8,192 produces, 5 of one producer, 4,096 readers, 10 s.
    public static final ReplicaLimits DEFAULT =
            new ReplicaLimits(8_192, ProducerStates.MAX_BATCHES, 4_096, DEFAULT_LAG_TIME_MAX_MS);

    public ReplicaLimits {
        if (maxPendingProduces < 1 || maxPendingPerProducer < 1 || maxDelayedFetches < 1) {
            throw new IllegalArgumentException("limits must be at least 1");
        }
        if (lagTimeMaxMs < 1) {
            throw new IllegalArgumentException("lagTimeMaxMs " + lagTimeMaxMs + " < 1");
        }
    }

    /// The same with another lag time.
    ///
    /// @param maxMs in milliseconds, at least 1
    public ReplicaLimits withLagTime(long maxMs) {
        return new ReplicaLimits(
                maxPendingProduces, maxPendingPerProducer, maxDelayedFetches, maxMs);
    }
}
