// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

/// A summary of one idempotent producer's state in a partition, as reported by `DescribeProducers`.
///
/// @param lastSequence the last sequence number of the producer's latest batch
/// @param lastTimestampMs the maximum timestamp of that batch, in milliseconds since the Unix epoch
public record ActiveProducer(
        long producerId, short epoch, int lastSequence, long lastTimestampMs) {}
