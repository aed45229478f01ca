// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

/// A summary of one idempotent producer's state in a partition, as reported by `DescribeProducers`.
///
/// @param lastSequence the last sequence number of the producer's latest batch, or -1 if it has no
///   batch in this epoch
/// @param lastTimestampMs the maximum timestamp of that batch, or else the time at which its marker
///   was appended, in milliseconds since the Unix epoch
/// @param transactionFirstOffset the first offset of its open transaction, or -1 if it has none
public record ActiveProducer(
        long producerId,
        short epoch,
        int lastSequence,
        long lastTimestampMs,
        long transactionFirstOffset) {}
