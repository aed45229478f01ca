// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.error;

import dev.weir.client.ClientException;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.NotLeaderHint;
import dev.weir.replica.core.PartitionAssignment;
import dev.weir.replica.core.ProduceOutcome;

import java.time.Instant;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// What a partition's refusals are called outside.
///
/// @param topic name of the topic, for messages
/// @param partition number in it
/// @param requestEpoch leader epoch that the caller named
public record PartitionErrors(String topic, int partition, OptionalInt requestEpoch) {

    /// The refusal of a produce.
    public ApiError of(ProduceOutcome outcome) {
        return switch (outcome) {
            case ProduceOutcome.Accepted accepted ->
                    throw new IllegalStateException("not a refusal: " + accepted);
            case ProduceOutcome.Rejected(var hint, var outcomeUnknown) ->
                    outcomeUnknown ? outcomeUnknown("the leadership ended") : notLeader(hint);
            case ProduceOutcome.NotEnoughReplicas(var isr, var min) ->
                    error(
                                    ErrorReason.NOT_ENOUGH_REPLICAS,
                                    isr
                                            + " replicas of %s are in sync, min.insync.replicas"
                                            + " asks for "
                                            + min
                                            + "; nothing was stored")
                            .with("isr", isr)
                            .with("min_insync_replicas", min);
            case ProduceOutcome.CorruptBatch(var field, var reason) ->
                    error(
                                    ErrorReason.CORRUPT_BATCH,
                                    "batch for %s refused: " + field + ": " + reason)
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
                                            + " of a batch for %s has "
                                            + size
                                            + " bytes decompressed; readers take "
                                            + limit
                                            + " at most")
                            .with("limit", limit)
                            .withViolation(
                                    "record_batch.records", "at most " + limit + " bytes each");
            case ProduceOutcome.DecompressedTooLarge(var size, var limit) ->
                    error(
                                    ErrorReason.DECOMPRESSED_SIZE_EXCEEDED,
                                    size
                                            + " compressed bytes in a batch for %s become more than"
                                            + " "
                                            + limit
                                            + "; send fewer records at once")
                            .with("limit", limit)
                            .withViolation("record_batch.records", "at most " + limit + " bytes");
            case ProduceOutcome.InvalidTimestamp(var timestamp, var limit, _) ->
                    error(
                                    ErrorReason.INVALID_TIMESTAMP,
                                    timestamp > limit
                                            ? "a record for %s is stamped "
                                                    + Instant.ofEpochMilli(timestamp)
                                                    + ", and its leader takes times up to "
                                                    + Instant.ofEpochMilli(limit)
                                                    + " now: the clock of the producer is ahead, or"
                                                    + " that of the leader behind"
                                            : "a record for %s is stamped "
                                                    + Instant.ofEpochMilli(timestamp)
                                                    + ", and its leader takes times from "
                                                    + Instant.ofEpochMilli(limit)
                                                    + " on now (message.timestamp.before.max.ms)")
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
                                    "%s does not know producer "
                                            + id
                                            + "; take a new epoch and start at sequence 0")
                            .with("producer_id", id);
            case ProduceOutcome.OffsetMismatch(var offset, var end) ->
                    error(
                                    ErrorReason.OFFSET_OUT_OF_RANGE,
                                    "a batch that begins at offset "
                                            + offset
                                            + " does not fit %s, which ends at "
                                            + end
                                            + "; nothing was stored")
                            .with("log_end", end);
            case ProduceOutcome.Overloaded(var resource) -> overloaded(resource);
            case ProduceOutcome.LogDirFull(var reason) ->
                    error(
                            ErrorReason.LOG_DIR_FULL,
                            "%s has no room for records: "
                                    + reason
                                    + "; nothing was stored, reads go on; free space");
            case ProduceOutcome.LogDirOffline(_, var outcomeUnknown) ->
                    outcomeUnknown
                            ? outcomeUnknown("its directory failed or the partition stopped")
                            : offline();
            case ProduceOutcome.TimedOut() ->
                    outcomeUnknown("the acknowledgement did not come in time");
            case ProduceOutcome.Closed(var outcomeUnknown) ->
                    outcomeUnknown
                            ? outcomeUnknown("it was closed or deleted meanwhile")
                            : closed();
        };
    }

    /// The refusal of a fetch.
    public ApiError of(FetchOutcome outcome) {
        return switch (outcome) {
            case FetchOutcome.Data data ->
                    throw new IllegalStateException("not a refusal: " + data);
            case FetchOutcome.OffsetOutOfRange(var offset, var start, var high, _) ->
                    outOfRange(offset, start, high);
            case FetchOutcome.Rejected(var hint) -> notLeader(hint);
            case FetchOutcome.Overloaded(var resource) -> overloaded(resource);
            case FetchOutcome.Corrupt(var offset, var next, var reason) ->
                    corruptBatch(offset, next, reason);
            case FetchOutcome.LogDirOffline(_) -> offline();
            case FetchOutcome.Failed() -> readFailed();
            case FetchOutcome.Closed() -> closed();
        };
    }

    /// The refusal of a question for an offset.
    public ApiError of(ListOffsetsOutcome outcome) {
        return switch (outcome) {
            case ListOffsetsOutcome.Found found ->
                    throw new IllegalStateException("not a refusal: " + found);
            case ListOffsetsOutcome.Unknown() ->
                    error(ErrorReason.INVALID_REQUEST, "%s has no such leader epoch yet");
            case ListOffsetsOutcome.Rejected(var hint) -> notLeader(hint);
            case ListOffsetsOutcome.HighWatermarkNotReady() ->
                    error(
                            ErrorReason.HIGH_WATERMARK_NOT_READY,
                            "the new leader of %s does not know its high watermark yet; repeat");
            case ListOffsetsOutcome.Overloaded(var resource) -> overloaded(resource);
            case ListOffsetsOutcome.Corrupt(var reason) ->
                    error(ErrorReason.STORED_BATCH_CORRUPT, "%s holds a damaged batch: " + reason)
                            .with("topic", topic)
                            .with("partition", partition);
            case ListOffsetsOutcome.LogDirOffline(_) -> offline();
            case ListOffsetsOutcome.Failed() -> readFailed();
            case ListOffsetsOutcome.Closed() -> closed();
        };
    }

    /// An offset that the log does not have.
    public ApiError outOfRange(long offset, long logStartOffset, long highWatermark) {
        return error(
                        ErrorReason.OFFSET_OUT_OF_RANGE,
                        "offset "
                                + offset
                                + " is not in %s, which has "
                                + logStartOffset
                                + " to "
                                + highWatermark)
                .with("log_start", logStartOffset)
                .with("high_watermark", highWatermark);
    }

    /// Stored bytes that are not a batch.
    ///
    /// @param nextOffset where reading can go on; empty if that is not known
    public ApiError corruptBatch(long offset, OptionalLong nextOffset, String corruption) {
        return corruptBatch(offset, nextOffset, corruption, "read on at " + nextOffset.orElse(0));
    }

    /// The same for the caller of a `Consume` stream, whose group cannot just read on elsewhere.
    public static ApiError ofGroup(ClientException.CorruptBatch corrupt) {
        var topicPartition = corrupt.partition();
        long next = corrupt.nextOffset().orElse(0);
        var remedy =
                "skip_corrupt in ConsumeStart leaves it out, or: weir group reset-offsets GROUP"
                        + " --topic "
                        + "%s:%d --to-offset %d"
                                .formatted(
                                        topicPartition.topic(), topicPartition.partition(), next);
        return new PartitionErrors(
                        topicPartition.topic(), topicPartition.partition(), OptionalInt.empty())
                .corruptBatch(corrupt.offset(), corrupt.nextOffset(), corrupt.detail(), remedy);
    }

    /// @param remedy said if there is a place to read on
    private ApiError corruptBatch(
            long offset, OptionalLong nextOffset, String corruption, String remedy) {
        var text = "%s holds a damaged batch at offset " + offset + ": " + corruption;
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

    /// A batch above the limit.
    ApiError tooLarge(long sizeBytes, long limitBytes) {
        return error(
                        ErrorReason.MESSAGE_TOO_LARGE,
                        "a batch of "
                                + sizeBytes
                                + " bytes for %s is above the limit of "
                                + limitBytes
                                + "; send less at once, or increase the topic's max.message.bytes")
                .with("limit", limitBytes)
                .withViolation("max.message.bytes", "at most " + limitBytes + " bytes");
    }

    private ApiError readFailed() {
        return error(ErrorReason.INTERNAL_ERROR, "%s could not be read; the node's log says why");
    }

    /// This node has no open replica that could answer.
    public ApiError noLeader() {
        return error(
                ErrorReason.NO_LEADER, "no replica of %s can lead it now; repeat a little later");
    }

    /// Another node leads, or the caller's epoch is not the leader's.
    public ApiError notLeader(NotLeaderHint hint) {
        boolean fenced = requestEpoch.isPresent() && requestEpoch.getAsInt() < hint.leaderEpoch();
        var error =
                fenced
                        ? error(
                                ErrorReason.FENCED_LEADER_EPOCH,
                                "leader epoch "
                                        + requestEpoch.getAsInt()
                                        + " of %s is over; the current one is "
                                        + hint.leaderEpoch())
                        : error(
                                ErrorReason.NOT_LEADER,
                                "this node does not lead %s; refresh metadata");
        if (hint.leaderId() != PartitionAssignment.NO_LEADER) {
            error = error.with("leader_hint", hint.leaderId());
        }
        return error.with("epoch", hint.leaderEpoch());
    }

    private ApiError overloaded(String resource) {
        return error(ErrorReason.NODE_OVERLOADED, "%s is busy: " + resource + "; repeat");
    }

    private ApiError offline() {
        return error(
                ErrorReason.LOG_DIR_OFFLINE,
                "the directory of %s failed or the partition stopped; the node's log says why");
    }

    private ApiError closed() {
        return error(
                ErrorReason.NO_LEADER,
                "%s is being closed or deleted on this node; refresh metadata and repeat");
    }

    private ApiError outcomeUnknown(String cause) {
        return error(
                ErrorReason.OUTCOME_UNKNOWN,
                "the records were sent to the log of %s but "
                        + cause
                        + "; they may or may not stay");
    }

    /// @param text with `%s` where the partition is named; the rest may hold anything
    private ApiError error(ErrorReason reason, String text) {
        return ApiError.of(reason, text.replace("%s", topic + "-" + partition));
    }
}
