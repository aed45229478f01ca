// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.Objects;

/// What a partition obeys of its topic's configuration. Changes arrive with the image.
///
/// @param durability what acks=all waits for: [Durability#REPLICATED] or [Durability#FSYNC]
/// @param minInsyncReplicas smallest in-sync set, the leader included, that takes acks=all; what
///   counts is the smaller of this and the number of replicas
/// @param timestampAfterMaxMs how far a record's timestamp may lie ahead of the wall clock, in
///   milliseconds (Kafka's `message.timestamp.after.max.ms`)
/// @param timestampBeforeMaxMs how far the newest record of a batch may lie behind it
/// @param maxBatchBytes largest batch taken from clients, in bytes
/// @param usesLogAppendTime whether the leader replaces record timestamps with its own time
///   (KIP-32)
public record PartitionConfig(
        Durability durability,
        int minInsyncReplicas,
        long timestampAfterMaxMs,
        long timestampBeforeMaxMs,
        int maxBatchBytes,
        boolean usesLogAppendTime) {

    /// One hour, in milliseconds.
    public static final long DEFAULT_TIMESTAMP_AFTER_MAX_MS = 60 * 60 * 1000L;

    /// `fsync`, one in-sync replica, one hour.
    public static final PartitionConfig DEFAULT =
            new PartitionConfig(Durability.FSYNC, 1, DEFAULT_TIMESTAMP_AFTER_MAX_MS);

    /// Takes records of any age.
    public PartitionConfig(Durability durability, int minInsyncReplicas, long timestampAfterMaxMs) {
        this(durability, minInsyncReplicas, timestampAfterMaxMs, Long.MAX_VALUE);
    }

    /// Takes batches of any size that the node takes.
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
                false);
    }

    public PartitionConfig {
        Objects.requireNonNull(durability);
        if (durability == Durability.LEADER) {
            throw new IllegalArgumentException("no topic has durability LEADER");
        }
        if (minInsyncReplicas < 1) {
            throw new IllegalArgumentException("minInsyncReplicas " + minInsyncReplicas + " < 1");
        }
        if (timestampAfterMaxMs < 0 || timestampBeforeMaxMs < 0) {
            throw new IllegalArgumentException(
                    "timestampAheadMaxMs "
                            + timestampAfterMaxMs
                            + ", timestampBehindMaxMs "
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
