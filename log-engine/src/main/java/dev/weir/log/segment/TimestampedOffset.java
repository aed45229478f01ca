// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

/// The result of looking up an offset by timestamp: the first batch whose maximum timestamp is at
/// or above the requested time.
///
/// @param offset the base offset of the batch; the caller must read the batch to find the exact
///   record
/// @param timestampMs the maximum timestamp of the batch
/// @param leaderEpoch the leader epoch of the batch
public record TimestampedOffset(long offset, long timestampMs, int leaderEpoch) {}
