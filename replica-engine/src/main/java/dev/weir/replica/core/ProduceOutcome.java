// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.List;

/// The answer to one produce. Every case but `Accepted` means that this attempt appended nothing,
/// unless the case says otherwise.
public sealed interface ProduceOutcome {

    /// The batch is in the log, as safe as the receipt says.
    record Accepted(ProduceReceipt receipt) implements ProduceOutcome {}

    /// This replica does not lead, or leads in another epoch than the request named. NOT_LEADER:
    /// refresh and retry.
    ///
    /// @param outcomeUnknown the batch was appended before the leadership ended; it may or may not
    ///   survive. Only a retry with the same sequence tells.
    record Rejected(NotLeaderHint hint, boolean outcomeUnknown) implements ProduceOutcome {}

    /// NOT_ENOUGH_REPLICAS: the in-sync set is smaller than the topic demands for acks=all.
    record NotEnoughReplicas(int isrCount, int minInsyncReplicas) implements ProduceOutcome {}

    /// CORRUPT_BATCH: the bytes are not one acceptable batch.
    ///
    /// @param field the field at fault, or `batch`
    /// @param reason fit for the sender
    record CorruptBatch(String field, String reason) implements ProduceOutcome {}

    /// INVALID_RECORD: the topic is compacted, and records of the batch have no key.
    ///
    /// @param count the number of such records
    /// @param indexes positions of the first ones in the batch, from 0; never empty
    record MissingKeys(int count, List<Integer> indexes) implements ProduceOutcome {}

    /// MESSAGE_TOO_LARGE.
    record BatchTooLarge(int sizeBytes, int limitBytes) implements ProduceOutcome {}

    /// MESSAGE_TOO_LARGE: readers could not be sent a record.
    ///
    /// @param recordIndex its place in the batch, from 0
    record RecordTooLarge(int recordIndex, int sizeBytes, int limitBytes)
            implements ProduceOutcome {}

    /// DECOMPRESSED_SIZE_EXCEEDED.
    record DecompressedTooLarge(int compressedBytes, long limitBytes) implements ProduceOutcome {}

    /// INVALID_TIMESTAMP: timestamps of records are too far from the wall clock.
    ///
    /// @param timestampMs of the first such record
    /// @param limitMs the limit that it exceeds
    /// @param indexes positions of the first such records in the batch, from 0; never empty
    record InvalidTimestamp(long timestampMs, long limitMs, List<Integer> indexes)
            implements ProduceOutcome {}

    /// OUT_OF_ORDER_SEQUENCE: a gap, or a batch older than the last five of its producer.
    ///
    /// @param expectedSequence the only new sequence that would be taken
    record OutOfOrderSequence(long producerId, int expectedSequence, int actualSequence)
            implements ProduceOutcome {}

    /// PRODUCER_FENCED: a newer epoch of this producer id has written.
    record ProducerFenced(long producerId, int currentEpoch, int requestEpoch)
            implements ProduceOutcome {}

    /// UNKNOWN_PRODUCER_ID: the partition no longer knows the producer, and the batch is not a
    /// first one. The client takes a new epoch and starts again at sequence 0.
    record UnknownProducerId(long producerId) implements ProduceOutcome {}

    /// OFFSET_OUT_OF_RANGE: a batch that keeps its offsets begins elsewhere than the log ends.
    /// Nothing was stored.
    record OffsetMismatch(long baseOffset, long logEndOffset) implements ProduceOutcome {}

    /// Pressure: the partition's queue, or its list of unanswered produces, is full. Retry later.
    record Overloaded(String resource) implements ProduceOutcome {}

    /// LOG_DIR_FULL: no space. Writes recover when space returns; reads go on.
    ///
    /// @param reason what is missing, for people
    record LogDirFull(String reason) implements ProduceOutcome {}

    /// LOG_DIR_OFFLINE: the directory failed or the partition stopped itself.
    ///
    /// @param outcomeUnknown the batch was decided before that; it may or may not be in the log
    ///   after a restart. Only a retry with the same sequence tells.
    record LogDirOffline(String reason, boolean outcomeUnknown) implements ProduceOutcome {}

    /// The deadline passed while the batch waited for its acknowledgement. It is in the log and may
    /// become committed at any time.
    record TimedOut() implements ProduceOutcome {}

    /// The topic was deleted, or the node shuts down.
    ///
    /// @param outcomeUnknown the batch was decided before that; it may or may not be in the log.
    ///   Otherwise it came afterwards, and nothing was stored.
    record Closed(boolean outcomeUnknown) implements ProduceOutcome {}
}
