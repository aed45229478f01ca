// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.replica.FetchOutcome;

import org.apache.kafka.common.protocol.Errors;

/// Maps fetch outcomes and errors to the error codes that are allowed in a `Fetch` response. Any
/// other code is fatal for the Java consumer.
final class FetchErrorMapper {

    /// The first version that supports `KAFKA_STORAGE_ERROR`.
    private static final int STORAGE_VERSION = 6;

    private FetchErrorMapper() {}

    /// Returns the error code for a partition that returned no records.
    static Errors of(FetchOutcome outcome, int version) {
        return switch (outcome) {
            case FetchOutcome.OffsetOutOfRange _ -> Errors.OFFSET_OUT_OF_RANGE;
            case FetchOutcome.Rejected _, FetchOutcome.Closed _ -> Errors.NOT_LEADER_OR_FOLLOWER;
            case FetchOutcome.Corrupt _ -> Errors.CORRUPT_MESSAGE;
            case FetchOutcome.LogDirOffline _, FetchOutcome.RemoteUnavailable _ ->
                    version >= STORAGE_VERSION
                            ? Errors.KAFKA_STORAGE_ERROR
                            : Errors.NOT_LEADER_OR_FOLLOWER;
            case FetchOutcome.Failed _ -> Errors.UNKNOWN_SERVER_ERROR;
            // There is no code for overload. The client gets an empty result and fetches again
            // shortly.
            case FetchOutcome.Overloaded _, FetchOutcome.Data _ -> Errors.NONE;
        };
    }

    /// Returns `error` if it is valid in a `Fetch` response, otherwise the closest code that is.
    static Errors normalize(Errors error) {
        return switch (error) {
            case OFFSET_OUT_OF_RANGE,
                    CORRUPT_MESSAGE,
                    UNKNOWN_TOPIC_OR_PARTITION,
                    NOT_LEADER_OR_FOLLOWER,
                    TOPIC_AUTHORIZATION_FAILED,
                    KAFKA_STORAGE_ERROR,
                    FENCED_LEADER_EPOCH,
                    UNKNOWN_LEADER_EPOCH,
                    OFFSET_NOT_AVAILABLE,
                    UNKNOWN_TOPIC_ID ->
                    error;
            case INVALID_TOPIC_EXCEPTION, INVALID_REQUEST -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            default -> Errors.UNKNOWN_SERVER_ERROR;
        };
    }
}
