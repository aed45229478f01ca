// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.kafka.KafkaErrors;

import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;

/// An error code with its message, for a response of a share group API. Kafka's clients treat a
/// code that they do not expect as fatal, so the code depends on the kind of request.
record ShareFailure(Errors error, String message) {

    /// Returns an error with Kafka's default message.
    static ShareFailure of(Errors error) {
        return new ShareFailure(error, error.message());
    }

    static ShareFailure invalid(String message) {
        return new ShareFailure(Errors.INVALID_REQUEST, message);
    }

    /// Translates the error of one topic or partition.
    static ShareFailure ofEntry(ApiError error) {
        return new ShareFailure(KafkaErrors.ofLookup(error), error.message());
    }

    /// Translates the failure of a request that clients send to the group coordinator.
    static ShareFailure ofCoordinator(Throwable failure) {
        var cause = Failures.toError("a share group request", failure);
        var error = KafkaErrors.of(cause);
        boolean isTemporary =
                error == Errors.BROKER_NOT_AVAILABLE
                        || error.exception() instanceof RetriableException;
        return new ShareFailure(
                isTemporary ? Errors.COORDINATOR_NOT_AVAILABLE : error, cause.message());
    }

    /// Translates the failure of a whole `ShareFetch` or `ShareAcknowledge` request.
    static ShareFailure ofSession(Throwable failure) {
        var cause = Failures.toError("a share fetch", failure);
        var error =
                switch (cause.reason()) {
                    case ACL_DENIED, INVALID_REQUEST, FEATURE_LEVEL_TOO_LOW ->
                            KafkaErrors.of(cause);
                    case SUBSCRIPTION_LIMIT, GROUP_FULL -> Errors.SHARE_SESSION_LIMIT_REACHED;
                    default -> Errors.SHARE_SESSION_NOT_FOUND;
                };
        return new ShareFailure(error, cause.message());
    }

    /// Returns whether the code tells the client that it has no session.
    boolean endsSession() {
        return error == Errors.SHARE_SESSION_NOT_FOUND
                || error == Errors.SHARE_SESSION_LIMIT_REACHED;
    }

    short code() {
        return error.code();
    }
}
