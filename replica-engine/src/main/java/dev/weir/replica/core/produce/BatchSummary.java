// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.produce;

/// The header fields of a validated record batch that the leader needs to check its sequence and
/// assign offsets.
///
/// @param producerId the producer id, or [#NO_PRODUCER_ID] if the batch is not idempotent
/// @param baseSequence the sequence number of the first record; sequence numbers wrap from 2^31-1
///   to 0
/// @param recordCount the number of offsets that the batch occupies, at least 1; exceeds the number
///   of records only if the batch keeps the offsets of another log
/// @param maxTimestampMs the largest record timestamp, in milliseconds since the Unix epoch
public record BatchSummary(
        long producerId,
        short producerEpoch,
        int baseSequence,
        int recordCount,
        long maxTimestampMs) {

    /// The producer id of a batch without sequence numbers, whose retries cannot be deduplicated.
    public static final long NO_PRODUCER_ID = -1;

    public BatchSummary {
        if (recordCount < 1 || producerId < NO_PRODUCER_ID) {
            throw new IllegalArgumentException(
                    "invalid batch: recordCount " + recordCount + ", producerId " + producerId);
        }
        if (producerId >= 0 && (producerEpoch < 0 || baseSequence < 0)) {
            throw new IllegalArgumentException(
                    "invalid idempotent batch: producerEpoch "
                            + producerEpoch
                            + ", baseSequence "
                            + baseSequence);
        }
    }

    /// Returns whether the batch has a producer id and sequence numbers, so that retries can be
    /// deduplicated.
    public boolean isSequenced() {
        return producerId != NO_PRODUCER_ID;
    }

    /// Returns the sequence number of the last record.
    public int lastSequence() {
        return sequenceAfter(baseSequence, recordCount - 1);
    }

    /// Returns `sequence + count`, wrapping from 2^31-1 to 0.
    public static int sequenceAfter(int sequence, int count) {
        return (sequence + count) & Integer.MAX_VALUE;
    }
}
