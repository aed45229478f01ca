// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.partition;

import java.util.Objects;

/// The topic settings that control how a replica accepts and acknowledges writes. Updates arrive
/// with the metadata image.
///
/// @param durability the level that `acks=all` waits for: [Durability#REPLICATED] or
///   [Durability#FSYNC]
/// @param minInsyncReplicas the minimum ISR size for `acks=all`, including the leader; capped at
///   the number of replicas when applied
/// @param timestampAfterMaxMs how far a record's timestamp may be ahead of the wall clock (Kafka's
///   `message.timestamp.after.max.ms`)
/// @param timestampBeforeMaxMs how far a timestamp may be behind the wall clock (Kafka's
///   `message.timestamp.before.max.ms`)
/// @param maxBatchBytes the maximum size of a batch from a client
/// @param usesLogAppendTime whether the leader replaces record timestamps with its own time
///   (KIP-32)
/// @param tracksKeys whether the leader keeps the hashes of recent keys, for conditional appends
/// @param sizeExemptionHeader the name of a record header that exempts a batch of only that record
///   from `maxBatchBytes`; empty if there is none
public record PartitionConfig(
        Durability durability,
        int minInsyncReplicas,
        long timestampAfterMaxMs,
        long timestampBeforeMaxMs,
        int maxBatchBytes,
        boolean usesLogAppendTime,
        boolean tracksKeys,
        String sizeExemptionHeader) {

    /// One hour, in milliseconds.
    public static final long DEFAULT_TIMESTAMP_AFTER_MAX_MS = 60 * 60 * 1000L;

    /// The defaults: `fsync` durability, one in-sync replica, and timestamps up to one hour ahead.
    public static final PartitionConfig DEFAULT =
            new PartitionConfig(Durability.FSYNC, 1, DEFAULT_TIMESTAMP_AFTER_MAX_MS);

    /// Creates a configuration that accepts records of any age.
    public PartitionConfig(Durability durability, int minInsyncReplicas, long timestampAfterMaxMs) {
        this(durability, minInsyncReplicas, timestampAfterMaxMs, Long.MAX_VALUE);
    }

    /// Creates a configuration with no topic-level limit on the batch size.
    public PartitionConfig(
            Durability durability,
            int minInsyncReplicas,
            long timestampAfterMaxMs,
            long timestampBeforeMaxMs) {
        this(
                durability,
                minInsyncReplicas,
                timestampAfterMaxMs,
                timestampBeforeMaxMs,
                Integer.MAX_VALUE,
                false,
                false);
    }

    /// Creates a configuration whose limit on the batch size has no exemption.
    public PartitionConfig(
            Durability durability,
            int minInsyncReplicas,
            long timestampAfterMaxMs,
            long timestampBeforeMaxMs,
            int maxBatchBytes,
            boolean usesLogAppendTime,
            boolean tracksKeys) {
        this(
                durability,
                minInsyncReplicas,
                timestampAfterMaxMs,
                timestampBeforeMaxMs,
                maxBatchBytes,
                usesLogAppendTime,
                tracksKeys,
                "");
    }

    public PartitionConfig {
        Objects.requireNonNull(durability);
        if (durability == Durability.LEADER) {
            throw new IllegalArgumentException(
                    "a topic's durability must be REPLICATED or FSYNC, not LEADER");
        }
        if (minInsyncReplicas < 1) {
            throw new IllegalArgumentException(
                    "minInsyncReplicas must be at least 1, but is " + minInsyncReplicas);
        }
        if (timestampAfterMaxMs < 0 || timestampBeforeMaxMs < 0) {
            throw new IllegalArgumentException(
                    "timestamp limits must not be negative: timestampAfterMaxMs "
                            + timestampAfterMaxMs
                            + ", timestampBeforeMaxMs "
                            + timestampBeforeMaxMs);
        }
    }

    /// Returns the earliest timestamp that a record may have at this wall-clock time. It is
    /// negative if there is no limit.
    public long minTimestampMs(long wallMs) {
        return wallMs - timestampBeforeMaxMs;
    }

    /// Returns the latest timestamp that a record may have at this wall-clock time.
    public long maxTimestampMs(long wallMs) {
        long sumMs = wallMs + timestampAfterMaxMs;
        return sumMs < wallMs ? Long.MAX_VALUE : sumMs;
    }
}
