// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.produce;

import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.transaction.TransactionRejection;

import java.util.List;

/// The result of producing one batch to a partition. Unless a case states otherwise, every case
/// other than `Accepted` means that this attempt appended nothing.
public sealed interface ProduceOutcome {

    /// Returns whether the batch was rejected because the log lacks records that the client
    /// expects. A leader that has been replaced without knowing it lacks those of its successor.
    default boolean reportsMissingRecords() {
        return switch (this) {
            case OutOfOrderSequence _, UnknownProducerId _, ConditionOutsideLog _ -> true;
            case OffsetMismatch(long baseOffset, long logEndOffset) -> baseOffset > logEndOffset;
            default -> false;
        };
    }

    /// The batch is in the log, with the durability stated in the receipt.
    record Accepted(ProduceReceipt receipt) implements ProduceOutcome {}

    /// NOT_LEADER: this replica is not the leader, or its leader epoch differs from the request's.
    /// The client should refresh its metadata and retry.
    ///
    /// @param outcomeUnknown whether the batch was appended before leadership was lost, so that it
    ///   may or may not survive; only a retry with the same sequence resolves this
    record Rejected(NotLeaderHint hint, boolean outcomeUnknown) implements ProduceOutcome {}

    /// NOT_ENOUGH_REPLICAS: the ISR is smaller than the topic requires for `acks=all`, or a new
    /// leader still waits for the ELR to compare logs.
    record NotEnoughReplicas(int isrCount, int minInsyncReplicas) implements ProduceOutcome {}

    /// CORRUPT_BATCH: the data is not exactly one valid batch.
    ///
    /// @param field the invalid field, or `batch`
    /// @param reason safe to send to the producer
    record CorruptBatch(String field, String reason) implements ProduceOutcome {}

    /// INVALID_RECORD: the topic is compacted, and records of the batch have no key.
    ///
    /// @param count the number of such records
    /// @param indexes positions of the first ones in the batch, from 0; never empty
    record MissingKeys(int count, List<Integer> indexes) implements ProduceOutcome {}

    /// MESSAGE_TOO_LARGE: the batch exceeds the size limit.
    record BatchTooLarge(int sizeBytes, int limitBytes) implements ProduceOutcome {}

    /// MESSAGE_TOO_LARGE: a record is too large to be delivered to consumers.
    ///
    /// @param recordIndex the record's position in the batch, from 0
    record RecordTooLarge(int recordIndex, int sizeBytes, int limitBytes)
            implements ProduceOutcome {}

    /// DECOMPRESSED_SIZE_EXCEEDED: the batch exceeds the size limit when decompressed.
    record DecompressedTooLarge(int compressedBytes, long limitBytes) implements ProduceOutcome {}

    /// INVALID_TIMESTAMP: record timestamps are too far from the wall clock.
    ///
    /// @param timestampMs the timestamp of the first such record
    /// @param limitMs the limit that it exceeds
    /// @param indexes the positions of the first such records in the batch, from 0; never empty
    record InvalidTimestamp(long timestampMs, long limitMs, List<Integer> indexes)
            implements ProduceOutcome {}

    /// OUT_OF_ORDER_SEQUENCE: the sequence has a gap, or the batch is older than the producer's
    /// last five.
    ///
    /// @param expectedSequence the only new sequence number that would be accepted
    record OutOfOrderSequence(long producerId, int expectedSequence, int actualSequence)
            implements ProduceOutcome {}

    /// PRODUCER_FENCED: this producer id has already written with a newer epoch.
    record ProducerFenced(long producerId, int currentEpoch, int requestEpoch)
            implements ProduceOutcome {}

    /// UNKNOWN_PRODUCER_ID: the partition has no state for the producer, and the batch is not its
    /// first. The client bumps its epoch and restarts at sequence 0.
    record UnknownProducerId(long producerId) implements ProduceOutcome {}

    /// The transaction coordinator has not permitted the batch.
    record TransactionRejected(long producerId, short epoch, TransactionRejection reason)
            implements ProduceOutcome {}

    /// The batch's transactional flag does not match its producer id or its request.
    ///
    /// @param reason safe to send to the producer
    record InvalidTransactionalBatch(String reason) implements ProduceOutcome {}

    /// OFFSET_OUT_OF_RANGE: a batch that keeps its own offsets does not start at the log end
    /// offset.
    record OffsetMismatch(long baseOffset, long logEndOffset) implements ProduceOutcome {}

    /// OFFSET_MISMATCH: the batch's condition does not hold, and never will. If the batch has a
    /// sequence number, no earlier attempt was stored either.
    ///
    /// @param offset the offset of the condition
    /// @param readTo the lowest offset with which the condition would have held. All records below
    ///   it are committed when the client gets this outcome
    record Conflict(Cause cause, long offset, long readTo) implements ProduceOutcome {

        /// The reason for a conflict.
        public enum Cause {
            /// The log ends at `readTo`.
            END_OFFSET_CHANGED,
            /// The record before `readTo` has one of the batch's key hashes.
            KEY_CHANGED,
            /// The leader does not know the keys below `readTo`.
            KEYS_UNKNOWN
        }
    }

    /// OFFSET_OUT_OF_RANGE: the batch's condition is based on records that this log does not have.
    /// Its offset is beyond the end, or the client's last record has been replaced.
    record ConditionOutsideLog(long offset, long logEndOffset) implements ProduceOutcome {}

    /// HIGH_WATERMARK_NOT_READY: a follower may still have an earlier attempt of the conditional
    /// batch. The client should retry.
    record ConditionUndecided() implements ProduceOutcome {}

    /// INVALID_REQUEST: the request or the topic does not allow the batch's condition.
    ///
    /// @param reason safe to send to the producer
    record InvalidCondition(String reason) implements ProduceOutcome {}

    /// Backpressure: the partition's mailbox or its queue of pending produce requests is full. The
    /// client should retry later.
    record Overloaded(String resource) implements ProduceOutcome {}

    /// LOG_DIR_FULL: the disk is full. Reads continue, and writes resume when space is freed.
    ///
    /// @param reason a human-readable description of the shortage
    record LogDirFull(String reason) implements ProduceOutcome {}

    /// LOG_DIR_OFFLINE: the data directory failed or the replica took itself offline.
    ///
    /// @param outcomeUnknown whether the batch was accepted before the failure, so that it may or
    ///   may not be in the log after a restart; only a retry with the same sequence resolves this
    record LogDirOffline(String reason, boolean outcomeUnknown) implements ProduceOutcome {}

    /// The deadline passed before the batch was committed. It is in the log and may still be
    /// committed at any time.
    record TimedOut() implements ProduceOutcome {}

    /// The topic was deleted or the node is shutting down.
    ///
    /// @param outcomeUnknown whether the batch was accepted before the partition closed, so that it
    ///   may or may not be in the log; if `false`, nothing was stored
    record Closed(boolean outcomeUnknown) implements ProduceOutcome {}
}
