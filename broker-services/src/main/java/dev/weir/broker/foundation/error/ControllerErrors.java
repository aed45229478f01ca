// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;

/// Converts the outcome of a failed controller command into an [ApiError] for the client.
public final class ControllerErrors {

    private ControllerErrors() {}

    /// Returns the error for a failed command that is safe to submit twice. An unknown outcome is
    /// retriable for such a command.
    ///
    /// @throws IllegalStateException if the command was committed
    public static ApiError ofIdempotent(CommandOutcome outcome) {
        return outcome instanceof CommandOutcome.Unknown(var reason)
                ? ApiError.of(
                        ErrorReason.NO_CONTROLLER,
                        "the controller did not respond (" + reason + "); retry the request")
                : of(outcome);
    }

    /// Returns the error for a failed command.
    ///
    /// @throws IllegalStateException if the command was committed
    public static ApiError of(CommandOutcome outcome) {
        return switch (outcome) {
            case CommandOutcome.Committed committed ->
                    throw new IllegalStateException("not an error outcome: " + committed);
            case CommandOutcome.Rejected(var rejection, _) -> of(rejection);
            case CommandOutcome.NotController(var hint) -> {
                var error =
                        ApiError.of(
                                ErrorReason.NO_CONTROLLER,
                                "no active controller is available; retry the request");
                yield hint.isPresent() ? error.with("leader_hint", hint.getAsInt()) : error;
            }
            case CommandOutcome.Unknown(var reason) ->
                    ApiError.of(
                            ErrorReason.CHANGE_OUTCOME_UNKNOWN,
                            "the change may or may not have been applied: "
                                    + reason
                                    + "; check the current state before retrying");
        };
    }

    /// Returns the error for a rejection.
    public static ApiError of(CommandRejection rejection) {
        return switch (rejection.code()) {
            case INVALID_TOPIC_NAME -> of(ErrorReason.INVALID_TOPIC_NAME, rejection, "name");
            case INVALID_PARTITIONS ->
                    of(ErrorReason.INVALID_PARTITION_COUNT, rejection, "partitions");
            case INVALID_REPLICATION_FACTOR ->
                    of(ErrorReason.INVALID_REPLICATION_FACTOR, rejection, "replication_factor");
            case INVALID_CONFIG -> of(ErrorReason.INVALID_CONFIG, rejection, "configs");
            case LIMIT_EXCEEDED -> of(ErrorReason.PARTITION_LIMIT, rejection, "partitions");
            case TOPIC_EXISTS -> of(ErrorReason.TOPIC_EXISTS, rejection);
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION ->
                    of(ErrorReason.UNKNOWN_TOPIC_OR_PARTITION, rejection);
            case UNKNOWN_TOPIC_ID -> of(ErrorReason.UNKNOWN_TOPIC_ID, rejection);
            case UNKNOWN_BROKER -> of(ErrorReason.UNKNOWN_BROKER, rejection);
            case FENCED_LEADER_EPOCH -> of(ErrorReason.FENCED_LEADER_EPOCH, rejection);
            case BUSY -> of(ErrorReason.NODE_OVERLOADED, rejection);
            case STALE_REGISTRATION, STALE_INCARNATION -> of(ErrorReason.NODE_NOT_READY, rejection);
            case UNSUPPORTED_VERSION -> of(ErrorReason.UNSUPPORTED, rejection);
            case INVALID_REPLICA_ASSIGNMENT ->
                    of(ErrorReason.INVALID_REPLICA_ASSIGNMENT, rejection);
            case FEATURE_LEVEL_TOO_LOW -> of(ErrorReason.FEATURE_LEVEL_TOO_LOW, rejection);
            case UPGRADE_INCOMPLETE -> of(ErrorReason.UPGRADE_INCOMPLETE, rejection);
            case BROKER_IN_USE -> of(ErrorReason.BROKER_IN_USE, rejection);
            case SALVAGE_REQUIRED -> of(ErrorReason.SALVAGE_REQUIRED, rejection);
            case UNKNOWN_VOTER -> of(ErrorReason.UNKNOWN_VOTER, rejection);
            case VOTER_EXISTS -> of(ErrorReason.VOTER_EXISTS, rejection);
            case QUORUM_AT_RISK -> of(ErrorReason.QUORUM_AT_RISK, rejection);
            case VOTER_NOT_READY -> of(ErrorReason.VOTER_NOT_READY, rejection);
            case VOTER_CHANGE_IN_PROGRESS -> of(ErrorReason.VOTER_CHANGE_IN_PROGRESS, rejection);
            case PRECONDITION_FAILED -> of(ErrorReason.PRECONDITION_FAILED, rejection);
            case USER_EXISTS -> of(ErrorReason.USER_EXISTS, rejection);
            case UNKNOWN_USER -> of(ErrorReason.UNKNOWN_USER, rejection);
            case INVALID_SECURITY_CHANGE,
                    SECURITY_LIMIT_EXCEEDED,
                    STALE_PARTITION_EPOCH,
                    INELIGIBLE_REPLICA,
                    WRONG_DIRECTORY,
                    DUPLICATE_NODE_ID,
                    NODE_DECOMMISSIONED,
                    DUPLICATE_ADDRESS ->
                    of(ErrorReason.INVALID_REQUEST, rejection);
        };
    }

    private static ApiError of(ErrorReason reason, CommandRejection rejection) {
        return ApiError.of(reason, rejection.message());
    }

    /// @param subject the invalid field or the exceeded limit
    private static ApiError of(ErrorReason reason, CommandRejection rejection, String subject) {
        return of(reason, rejection).withViolation(subject, rejection.message());
    }
}
