// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

/// The sequence numbers and offsets of a batch that an idempotent producer recently appended, kept
/// to recognize a retry of that batch.
///
/// @param baseSequence the sequence number of the first record
/// @param lastSequence the sequence number of the last record; lower than `baseSequence` after a
///   wraparound
/// @param baseOffset the offset of the first record
/// @param lastOffset the offset of the last record, inclusive
/// @param timestampMs the maximum record timestamp, in milliseconds since the Unix epoch
public record ProducerBatchMetadata(
        int baseSequence, int lastSequence, long baseOffset, long lastOffset, long timestampMs) {

    /// Rejects negative values and an empty offset range with an [IllegalArgumentException].
    public ProducerBatchMetadata {
        if (baseSequence < 0 || lastSequence < 0 || baseOffset < 0 || lastOffset < baseOffset) {
            throw new IllegalArgumentException(
                    "invalid producer batch: sequences "
                            + baseSequence
                            + ".."
                            + lastSequence
                            + ", offsets "
                            + baseOffset
                            + ".."
                            + lastOffset);
        }
    }

    /// Returns the sequence number `increment` steps after `sequence`, wrapping from
    /// [Integer#MAX_VALUE] to 0. Neither argument may be negative.
    public static int sequenceAfter(int sequence, int increment) {
        return (int) (((long) sequence + increment) & Integer.MAX_VALUE);
    }
}
