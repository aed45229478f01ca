// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.error;

import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.Refusal;

/// What the controller's refusals are called outside.
public final class ControllerErrors {

    private ControllerErrors() {}

    /// Returns the error for a failed command that is safe to submit twice. An unknown outcome is
    /// retriable for such a command.
    ///
    /// @throws IllegalStateException if the command was carried out
    public static ApiError ofRepeatable(CommandOutcome outcome) {
        return outcome instanceof CommandOutcome.Unknown(var reason)
                ? ApiError.of(
                        ErrorReason.NO_CONTROLLER,
                        "the controller did not respond (" + reason + "); retry the request")
                : of(outcome);
    }

    /// The refusal of a command.
    ///
    /// @throws IllegalStateException if the command was carried out
    public static ApiError of(CommandOutcome outcome) {
        return switch (outcome) {
            case CommandOutcome.Committed committed ->
                    throw new IllegalStateException("not a refusal: " + committed);
            case CommandOutcome.Refused(var refusal, _) -> of(refusal);
            case CommandOutcome.NotController(var hint) -> {
                var error =
                        ApiError.of(
                                ErrorReason.NO_CONTROLLER,
                                "no controller is active on this node now; repeat");
                yield hint.isPresent() ? error.with("leader_hint", hint.getAsInt()) : error;
            }
            case CommandOutcome.Unknown(var reason) ->
                    ApiError.of(
                            ErrorReason.CHANGE_OUTCOME_UNKNOWN,
                            "the change may or may not have been made: "
                                    + reason
                                    + "; look, then decide");
        };
    }

    private static ApiError of(Refusal refusal) {
        return switch (refusal.code()) {
            case INVALID_TOPIC_NAME -> of(ErrorReason.INVALID_TOPIC_NAME, refusal, "name");
            case INVALID_PARTITIONS ->
                    of(ErrorReason.INVALID_PARTITION_COUNT, refusal, "partitions");
            case INVALID_REPLICATION_FACTOR ->
                    of(ErrorReason.INVALID_REPLICATION_FACTOR, refusal, "replication_factor");
            case INVALID_CONFIG -> of(ErrorReason.INVALID_CONFIG, refusal, "configs");
            case LIMIT_EXCEEDED -> of(ErrorReason.PARTITION_LIMIT, refusal, "partitions");
            case TOPIC_EXISTS -> of(ErrorReason.TOPIC_EXISTS, refusal);
            case UNKNOWN_TOPIC, UNKNOWN_PARTITION ->
                    of(ErrorReason.UNKNOWN_TOPIC_OR_PARTITION, refusal);
            case UNKNOWN_TOPIC_ID -> of(ErrorReason.UNKNOWN_TOPIC_ID, refusal);
            case UNKNOWN_BROKER -> of(ErrorReason.UNKNOWN_BROKER, refusal);
            case FENCED_LEADER_EPOCH -> of(ErrorReason.FENCED_LEADER_EPOCH, refusal);
            case BUSY -> of(ErrorReason.NODE_OVERLOADED, refusal);
            case STALE_REGISTRATION, STALE_INCARNATION -> of(ErrorReason.NODE_NOT_READY, refusal);
            case UNSUPPORTED_VERSION -> of(ErrorReason.UNSUPPORTED, refusal);
            case BROKER_IN_USE -> of(ErrorReason.BROKER_IN_USE, refusal);
            case SALVAGE_REQUIRED -> of(ErrorReason.SALVAGE_REQUIRED, refusal);
            case UNKNOWN_VOTER -> of(ErrorReason.UNKNOWN_VOTER, refusal);
            case VOTER_EXISTS -> of(ErrorReason.VOTER_EXISTS, refusal);
            case QUORUM_AT_RISK -> of(ErrorReason.QUORUM_AT_RISK, refusal);
            case VOTER_NOT_READY -> of(ErrorReason.VOTER_NOT_READY, refusal);
            case VOTER_CHANGE_IN_PROGRESS -> of(ErrorReason.VOTER_CHANGE_IN_PROGRESS, refusal);
            case STALE_PARTITION_EPOCH,
                    INELIGIBLE_REPLICA,
                    WRONG_DIRECTORY,
                    DUPLICATE_NODE_ID,
                    DUPLICATE_ADDRESS ->
                    of(ErrorReason.INVALID_REQUEST, refusal);
        };
    }

    private static ApiError of(ErrorReason reason, Refusal refusal) {
        return ApiError.of(reason, refusal.message());
    }

    /// @param subject the field or limit at fault
    private static ApiError of(ErrorReason reason, Refusal refusal, String subject) {
        return of(reason, refusal).violating(subject, refusal.message());
    }
}
