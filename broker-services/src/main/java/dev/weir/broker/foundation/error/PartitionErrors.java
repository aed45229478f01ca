// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import dev.weir.client.ClientException;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.partition.NotLeaderHint;
import dev.weir.replica.core.partition.PartitionAssignment;
import dev.weir.replica.core.produce.ProduceOutcome;

import java.time.Instant;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// Converts a partition's failed produce, fetch and list-offsets outcomes into [ApiError]s for the
/// client.
///
/// @param topic the topic name, for messages
/// @param partition the partition index
/// @param requestEpoch the leader epoch in the request, if any
public record PartitionErrors(String topic, int partition, OptionalInt requestEpoch) {

    /// Returns the error for a failed produce request.
    public ApiError of(ProduceOutcome outcome) {
        return switch (outcome) {
            case ProduceOutcome.Accepted accepted ->
                    throw new IllegalStateException("not an error outcome: " + accepted);
            case ProduceOutcome.Rejected(var hint, var outcomeUnknown) ->
                    outcomeUnknown ? outcomeUnknown("this node lost leadership") : notLeader(hint);
            case ProduceOutcome.NotEnoughReplicas(var isr, var min) ->
                    error(
                                    ErrorReason.NOT_ENOUGH_REPLICAS,
                                    "%s has "
                                            + isr
                                            + " in-sync replica(s), but min.insync.replicas"
                                            + " requires "
                                            + min
                                            + "; nothing was stored")
                            .with("isr", isr)
                            .with("min_insync_replicas", min);
            case ProduceOutcome.CorruptBatch(var field, var reason) ->
                    error(
                                    ErrorReason.CORRUPT_BATCH,
                                    "batch for %s rejected: " + field + ": " + reason)
                            .withViolation("record_batch." + field, reason);
            case ProduceOutcome.MissingKeys(var count, var indexes) ->
                    error(
                                    ErrorReason.INVALID_RECORD,
                                    "batch for %s rejected: a compacted topic requires a key in"
                                            + " every record, but "
                                            + count
                                            + " record(s) have none, the first at index "
                                            + indexes.getFirst()
                                            + "; set a key, or use cleanup.policy=delete")
                            .withViolation("record_batch.records", "every record must have a key");
            case ProduceOutcome.BatchTooLarge(var size, var limit) -> tooLarge(size, limit);
            case ProduceOutcome.RecordTooLarge(var record, var size, var limit) ->
                    error(
                                    ErrorReason.MESSAGE_TOO_LARGE,
                                    "record "
                                            + record
                                            + " of a batch for %s is "
                                            + size
                                            + " bytes when decompressed, which exceeds the limit of"
                                            + " "
                                            + limit
                                            + " bytes that consumers can read")
                            .with("limit", limit)
                            .withViolation(
                                    "record_batch.records", "at most " + limit + " bytes each");
            case ProduceOutcome.DecompressedTooLarge(var size, var limit) ->
                    error(
                                    ErrorReason.DECOMPRESSED_SIZE_EXCEEDED,
                                    "a compressed batch of "
                                            + size
                                            + " bytes for %s decompresses to more than "
                                            + limit
                                            + " bytes; send fewer records per batch")
                            .with("limit", limit)
                            .withViolation("record_batch.records", "at most " + limit + " bytes");
            case ProduceOutcome.InvalidTimestamp(var timestamp, var limit, _) ->
                    error(
                                    ErrorReason.INVALID_TIMESTAMP,
                                    timestamp > limit
                                            ? "a record for %s has the timestamp "
                                                    + Instant.ofEpochMilli(timestamp)
                                                    + ", but the leader currently accepts"
                                                    + " timestamps only up to "
                                                    + Instant.ofEpochMilli(limit)
                                                    + ": the producer's clock is ahead, or the"
                                                    + " leader's clock is behind"
                                            : "a record for %s has the timestamp "
                                                    + Instant.ofEpochMilli(timestamp)
                                                    + ", but the leader currently accepts no"
                                                    + " timestamps before "
                                                    + Instant.ofEpochMilli(limit)
                                                    + " (message.timestamp.before.max.ms)")
                            .with("timestamp_ms", timestamp)
                            .with("limit_ms", limit)
                            .withViolation(
                                    "record_batch",
                                    "timestamps "
                                            + (timestamp > limit ? "up to " : "from ")
                                            + limit
                                            + " ms");
            case ProduceOutcome.OutOfOrderSequence(var id, var expected, var actual) ->
                    error(
                                    ErrorReason.OUT_OF_ORDER_SEQUENCE,
                                    "producer "
                                            + id
                                            + " sent sequence "
                                            + actual
                                            + " to %s, which expects "
                                            + expected)
                            .with("producer_id", id)
                            .with("expected_sequence", expected)
                            .with("actual_sequence", actual);
            case ProduceOutcome.ProducerFenced(var id, var current, var request) ->
                    error(
                                    ErrorReason.PRODUCER_FENCED,
                                    "producer "
                                            + id
                                            + " epoch "
                                            + request
                                            + " is fenced in %s by epoch "
                                            + current)
                            .with("producer_id", id)
                            .with("epoch", current);
            case ProduceOutcome.UnknownProducerId(var id) ->
                    error(
                                    ErrorReason.UNKNOWN_PRODUCER_ID,
                                    "%s has no state for producer "
                                            + id
                                            + "; bump the producer epoch and restart at sequence 0")
                            .with("producer_id", id);
            case ProduceOutcome.TransactionRejected rejected -> transactionRejected(rejected);
            case ProduceOutcome.InvalidTransactionalBatch(var reason) ->
                    error(ErrorReason.INVALID_RECORD, "%s rejected the batch: " + reason);
            case ProduceOutcome.OffsetMismatch(var offset, var end) ->
                    error(
                                    ErrorReason.OFFSET_OUT_OF_RANGE,
                                    "the batch starts at offset "
                                            + offset
                                            + ", but the log end offset of %s is "
                                            + end
                                            + "; nothing was stored")
                            .with("log_end", end);
            case ProduceOutcome.Conflict conflict -> conflict(conflict);
            case ProduceOutcome.ConditionOutsideLog(var offset, var end) ->
                    conditionOutsideLog(offset, end);
            case ProduceOutcome.ConditionUndecided() ->
                    error(
                            ErrorReason.HIGH_WATERMARK_NOT_READY,
                            "the leader of %s cannot decide the condition until its followers have"
                                    + " connected; retry the request");
            case ProduceOutcome.InvalidCondition(var reason) ->
                    error(ErrorReason.INVALID_REQUEST, "%s rejected the batch: " + reason)
                            .withViolation("conditional", reason);
            case ProduceOutcome.Overloaded(var resource) -> overloaded(resource);
            case ProduceOutcome.LogDirFull(var reason) ->
                    error(
                            ErrorReason.LOG_DIR_FULL,
                            "%s has no disk space for records: "
                                    + reason
                                    + "; nothing was stored, and reads still work; free up bytes"
                                    + " or inodes (see 'df' and 'df -i')");
            case ProduceOutcome.LogDirOffline(_, var outcomeUnknown) ->
                    outcomeUnknown
                            ? outcomeUnknown("its data directory failed or the partition stopped")
                            : offline();
            case ProduceOutcome.TimedOut() ->
                    outcomeUnknown("the request timed out before they were acknowledged");
            case ProduceOutcome.Closed(var outcomeUnknown) ->
                    outcomeUnknown
                            ? outcomeUnknown("the partition was closed or deleted")
                            : closed();
        };
    }

    private ApiError conflict(ProduceOutcome.Conflict conflict) {
        long readTo = conflict.readTo();
        return switch (conflict.cause()) {
            case END_OFFSET_CHANGED ->
                    conflict(conflict, "end_offset_changed", "the end offset is " + readTo);
            case KEY_CHANGED ->
                    conflict(
                            conflict,
                            "key_changed",
                            "a key of the batch was written at offset " + (readTo - 1));
            case KEYS_UNKNOWN ->
                    conflict(
                            conflict,
                            "keys_unknown",
                            "the leader knows only the keys from offset " + readTo);
        };
    }

    private ApiError conflict(ProduceOutcome.Conflict conflict, String name, String cause) {
        return error(
                        ErrorReason.OFFSET_MISMATCH,
                        "the condition for %s has the partition offset "
                                + conflict.offset()
                                + ", but "
                                + cause
                                + "; nothing was stored: read the partition up to offset "
                                + conflict.readTo()
                                + ", and decide again")
                .with("conflict", name)
                .with("read_to", conflict.readTo());
    }

    private ApiError conditionOutsideLog(long offset, long end) {
        var cause =
                offset > end
                        ? "the end offset is only " + end
                        : "another record has replaced the last one that was read";
        return error(
                        ErrorReason.OFFSET_OUT_OF_RANGE,
                        "the condition for %s has the partition offset "
                                + offset
                                + ", but "
                                + cause
                                + "; if the partition has lost records or the topic was recreated,"
                                + " read it again from the start")
                .with("log_end", end);
    }

    /// Returns the error for a failed fetch.
    public ApiError of(FetchOutcome outcome) {
        return switch (outcome) {
            case FetchOutcome.Data data ->
                    throw new IllegalStateException("not an error outcome: " + data);
            case FetchOutcome.OffsetOutOfRange(var offset, var start, var high, _) ->
                    outOfRange(offset, start, high);
            case FetchOutcome.Rejected(var hint) -> notLeader(hint);
            case FetchOutcome.Overloaded(var resource) -> overloaded(resource);
            case FetchOutcome.Corrupt(var offset, var next, var reason) ->
                    corruptBatch(offset, next, reason);
            case FetchOutcome.RemoteUnavailable(var reason) -> remoteUnavailable(reason);
            case FetchOutcome.LogDirOffline(_) -> offline();
            case FetchOutcome.Failed() -> readFailed();
            case FetchOutcome.Closed() -> closed();
        };
    }

    /// Returns the error for a failed offset lookup.
    public ApiError of(ListOffsetsOutcome outcome) {
        return switch (outcome) {
            case ListOffsetsOutcome.Found found ->
                    throw new IllegalStateException("not an error outcome: " + found);
            case ListOffsetsOutcome.Unknown() ->
                    error(
                            ErrorReason.INVALID_REQUEST,
                            "%s has not reached the requested leader epoch yet");
            case ListOffsetsOutcome.Rejected(var hint) -> notLeader(hint);
            case ListOffsetsOutcome.HighWatermarkNotReady() ->
                    error(
                            ErrorReason.HIGH_WATERMARK_NOT_READY,
                            "the new leader of %s has not established its high watermark yet; retry"
                                    + " the request");
            case ListOffsetsOutcome.Overloaded(var resource) -> overloaded(resource);
            case ListOffsetsOutcome.Corrupt(var reason) ->
                    error(ErrorReason.STORED_BATCH_CORRUPT, "%s has a corrupt batch: " + reason)
                            .with("topic", topic)
                            .with("partition", partition);
            case ListOffsetsOutcome.RemoteUnavailable(var reason) -> remoteUnavailable(reason);
            case ListOffsetsOutcome.LogDirOffline(_) -> offline();
            case ListOffsetsOutcome.Failed() -> readFailed();
            case ListOffsetsOutcome.Closed() -> closed();
        };
    }

    private ApiError remoteUnavailable(String reason) {
        return error(
                ErrorReason.REMOTE_STORAGE_UNAVAILABLE,
                "cannot read %s from tiered storage: "
                        + reason
                        + "; retry, and see 'weir cluster health'");
    }

    /// Returns the error for an offset outside the log.
    public ApiError outOfRange(long offset, long logStartOffset, long highWatermark) {
        return error(
                        ErrorReason.OFFSET_OUT_OF_RANGE,
                        "offset "
                                + offset
                                + " is out of range for %s: the log start offset is "
                                + logStartOffset
                                + " and the high watermark is "
                                + highWatermark)
                .with("log_start", logStartOffset)
                .with("high_watermark", highWatermark);
    }

    /// Returns the error for a deletion that would include records of an open transaction.
    public ApiError beyondOpenTransaction(long offset, ListOffsetsOutcome.Found bounds) {
        return error(
                        ErrorReason.OFFSET_OUT_OF_RANGE,
                        "cannot delete the records before offset "
                                + offset
                                + " of %s: a transaction is open at offset "
                                + bounds.lastStableOffset()
                                + "; delete up to that offset, or retry after the transaction has"
                                + " ended")
                .with("log_start", bounds.logStartOffset())
                .with("high_watermark", bounds.highWatermark());
    }

    /// Returns the error for a corrupt stored batch.
    ///
    /// @param nextOffset the offset at which reading can resume; empty if it is unknown
    public ApiError corruptBatch(long offset, OptionalLong nextOffset, String corruption) {
        return corruptBatch(
                offset,
                nextOffset,
                corruption,
                "to skip it, resume at offset " + nextOffset.orElse(0));
    }

    /// Returns the corrupt-batch error for a `Consume` stream. Its remedy differs, because the
    /// group's committed offset determines where reading resumes.
    public static ApiError ofGroup(ClientException.CorruptBatch corrupt) {
        var topicPartition = corrupt.partition();
        long next = corrupt.nextOffset().orElse(0);
        var remedy =
                "to skip it, set skip_corrupt in ConsumeStart, or run: weir group reset-offsets GROUP --topic %s:%d --to-offset %d"
                        .formatted(topicPartition.topic(), topicPartition.partition(), next);
        return new PartitionErrors(
                        topicPartition.topic(), topicPartition.partition(), OptionalInt.empty())
                .corruptBatch(corrupt.offset(), corrupt.nextOffset(), corrupt.detail(), remedy);
    }

    /// @param remedy appended to the message if `nextOffset` is known
    private ApiError corruptBatch(
            long offset, OptionalLong nextOffset, String corruption, String remedy) {
        var text = "%s has a corrupt batch at offset " + offset + ": " + corruption;
        var error =
                error(
                                ErrorReason.STORED_BATCH_CORRUPT,
                                nextOffset.isEmpty() ? text : text + "; " + remedy)
                        .with("topic", topic)
                        .with("partition", partition)
                        .with("offset", offset)
                        .with("corruption", corruption);
        return nextOffset.isEmpty() ? error : error.with("next_offset", nextOffset.getAsLong());
    }

    /// Returns the error for a batch that exceeds the topic's size limit.
    ApiError tooLarge(long sizeBytes, long limitBytes) {
        return error(
                        ErrorReason.MESSAGE_TOO_LARGE,
                        "a batch of "
                                + sizeBytes
                                + " bytes for %s exceeds the limit of "
                                + limitBytes
                                + " bytes; send smaller batches, or increase the topic's"
                                + " max.message.bytes, which has no effect beyond 32 MiB")
                .with("limit", limitBytes)
                .withViolation("max.message.bytes", "at most " + limitBytes + " bytes");
    }

    private ApiError readFailed() {
        return error(ErrorReason.INTERNAL_ERROR, "failed to read %s; see the node's log");
    }

    /// Returns the error for a partition without an available leader.
    public ApiError noLeader() {
        return error(ErrorReason.NO_LEADER, "%s has no leader; retry later");
    }

    /// Returns the error for a request that was sent to the wrong node or has the wrong leader
    /// epoch.
    public ApiError notLeader(NotLeaderHint hint) {
        boolean fenced = requestEpoch.isPresent() && requestEpoch.getAsInt() < hint.leaderEpoch();
        var error =
                fenced
                        ? error(
                                ErrorReason.FENCED_LEADER_EPOCH,
                                "leader epoch "
                                        + requestEpoch.getAsInt()
                                        + " of %s is stale; the current epoch is "
                                        + hint.leaderEpoch())
                        : error(
                                ErrorReason.NOT_LEADER,
                                "this node is not the leader of %s; refresh metadata");
        if (hint.leaderId() != PartitionAssignment.NO_LEADER) {
            error = error.with("leader_hint", hint.leaderId());
        }
        return error.with("epoch", hint.leaderEpoch());
    }

    private ApiError transactionRejected(ProduceOutcome.TransactionRejected rejected) {
        var producer = "producer " + rejected.producerId() + " epoch " + rejected.epoch();
        var error =
                switch (rejected.reason()) {
                    case PENDING ->
                            error(
                                    ErrorReason.CONCURRENT_TRANSACTIONS,
                                    "%s is waiting for the transaction coordinator of "
                                            + producer
                                            + "; retry the request");
                    case EPOCH_ENDED ->
                            error(
                                    ErrorReason.TRANSACTION_ABORTED,
                                    "%s rejected a write of "
                                            + producer
                                            + ", whose transaction has ended; abort it and start a"
                                            + " new one");
                    case NOT_OPEN ->
                            error(
                                    ErrorReason.INVALID_TRANSACTION_STATE,
                                    "%s is not part of an open transaction of "
                                            + producer
                                            + "; add the partition to the transaction first");
                    case UNKNOWN_PRODUCER ->
                            error(
                                    ErrorReason.UNKNOWN_TRANSACTIONAL_ID,
                                    "%s rejected a write of "
                                            + producer
                                            + ", which the transactional id does not have;"
                                            + " initialize the id again");
                    case OVERLOADED -> overloaded("transactions");
                };
        return error.with("producer_id", rejected.producerId());
    }

    private ApiError overloaded(String resource) {
        return error(
                ErrorReason.NODE_OVERLOADED,
                "%s is overloaded (limit reached: " + resource + "); retry the request");
    }

    private ApiError offline() {
        return error(
                ErrorReason.LOG_DIR_OFFLINE,
                "the data directory of %s failed or the partition stopped; see the node's log");
    }

    private ApiError closed() {
        return error(
                ErrorReason.NO_LEADER,
                "%s is being closed or deleted on this node; refresh metadata and retry");
    }

    private ApiError outcomeUnknown(String cause) {
        return error(
                ErrorReason.OUTCOME_UNKNOWN,
                "the records were submitted to the log of %s, but "
                        + cause
                        + "; they may or may not be stored");
    }

    /// @param text the message, with `%s` in place of the partition name; it is not otherwise a
    ///   format string
    private ApiError error(ErrorReason reason, String text) {
        return ApiError.of(reason, text.replace("%s", topic + "-" + partition));
    }
}
