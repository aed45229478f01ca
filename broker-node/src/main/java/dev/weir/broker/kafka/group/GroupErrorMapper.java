// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.kafka.KafkaErrors;
import dev.weir.broker.service.group.classic.core.ClassicGroupError;

import org.apache.kafka.common.protocol.Errors;

/// Maps group coordinator errors to Kafka error codes. Stateless.
final class GroupErrorMapper {

    private GroupErrorMapper() {}

    static Errors of(ClassicGroupError reason) {
        return switch (reason) {
            case UNKNOWN_MEMBER, WRONG_GROUP_TYPE -> Errors.UNKNOWN_MEMBER_ID;
            case UNKNOWN_GROUP -> Errors.GROUP_ID_NOT_FOUND;
            case FENCED_INSTANCE_ID -> Errors.FENCED_INSTANCE_ID;
            case ILLEGAL_GENERATION -> Errors.ILLEGAL_GENERATION;
            case REBALANCE_IN_PROGRESS -> Errors.REBALANCE_IN_PROGRESS;
            case INCONSISTENT_GROUP_PROTOCOL -> Errors.INCONSISTENT_GROUP_PROTOCOL;
            case GROUP_FULL, COORDINATOR_FULL -> Errors.GROUP_MAX_SIZE_REACHED;
            case TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
            case MEMBER_EPOCH_REQUIRED -> Errors.UNSUPPORTED_VERSION;
            case NOT_COORDINATOR -> Errors.NOT_COORDINATOR;
        };
    }

    /// Maps an exception from a service call, unwrapping a `CompletionException`. Unexpected
    /// exceptions become `UNKNOWN_SERVER_ERROR`.
    static Errors of(Throwable failure) {
        return Failures.unwrap(failure) instanceof ApiException rejection
                ? of(rejection.error().reason())
                : Errors.UNKNOWN_SERVER_ERROR;
    }

    /// Like [#of(Throwable)], for the APIs whose clients expect the code of a denied topic too.
    static Errors ofGroupOrTopic(Throwable failure) {
        return Failures.unwrap(failure) instanceof ApiException rejection
                        && rejection.error().reason() == ErrorReason.ACL_DENIED
                ? KafkaErrors.of(rejection.error())
                : of(failure);
    }

    static boolean hasReason(Throwable failure, ErrorReason reason) {
        return Failures.unwrap(failure) instanceof ApiException rejection
                && rejection.error().reason() == reason;
    }

    private static Errors of(ErrorReason reason) {
        return switch (reason) {
            case ACL_DENIED -> Errors.GROUP_AUTHORIZATION_FAILED;
            case INVALID_REQUEST -> Errors.INVALID_GROUP_ID;
            // Only DeleteGroups fails for this reason, and Kafka's code is not valid there.
            case UNSTABLE_OFFSET_COMMIT -> Errors.NON_EMPTY_GROUP;
            default -> KafkaErrors.of(reason);
        };
    }
}
