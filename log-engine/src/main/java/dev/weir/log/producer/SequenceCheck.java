// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

/// The result of checking an idempotent producer's batch against its epoch and last sequence
/// numbers in a partition (KIP-98). All cases can occur in a healthy cluster.
public sealed interface SequenceCheck {

    /// The batch is the producer's next one, or the first of a new producer or epoch.
    record InOrder() implements SequenceCheck {}

    /// The batch is already in the log. The producer gets the same response as for the original,
    /// and likewise not before the high watermark has passed the batch.
    ///
    /// @param baseOffset the offset of the first record
    /// @param lastOffset the offset of the last record, inclusive
    /// @param maxTimestampMs the stored maximum timestamp, which is the log append time if the
    ///   leader set one
    record Duplicate(long baseOffset, long lastOffset, long maxTimestampMs)
            implements SequenceCheck {}

    /// The batch leaves a sequence gap, or is a retry that is too old to be recognized. It is not
    /// appended.
    ///
    /// @param expectedSequence the base sequence that the producer's next batch must have
    record OutOfOrder(int expectedSequence) implements SequenceCheck {}

    /// The producer is fenced: a batch with a newer producer epoch has been appended.
    ///
    /// @param currentEpoch the producer's latest epoch in this partition
    record FencedEpoch(short currentEpoch) implements SequenceCheck {}

    /// The partition has no state for the producer, and the batch does not start at sequence 0.
    /// Either an earlier batch is missing, or the state has expired, or was evicted or truncated.
    record UnknownProducer() implements SequenceCheck {}

    /// The batch may be a retry, but the producer's state may have been dropped for lack of memory.
    /// It is not appended before the [retry window][ProducerStates#RETRY_WINDOW_MS] has ended.
    record Unverifiable() implements SequenceCheck {}
}
