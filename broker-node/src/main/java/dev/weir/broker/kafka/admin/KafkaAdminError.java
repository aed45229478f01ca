// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.kafka.KafkaErrors;

import org.apache.kafka.common.protocol.Errors;

/// The Kafka error code and message for one failed item of an admin request.
///
/// @param message a human-readable description of the cause and, if there is one, the remedy
record KafkaAdminError(Errors error, String message) {

    /// Converts an exception from a service call, unwrapping any `CompletionException`. Unexpected
    /// exceptions are logged and reported as internal errors.
    static KafkaAdminError of(Throwable failure) {
        return of(Failures.toError("the admin request", failure));
    }

    /// Translates a service error for an admin API. Overload, which includes a deadline that passed
    /// in the controller's queue, is `REQUEST_TIMED_OUT`: clients report the retriable code of the
    /// produce path, `KAFKA_STORAGE_ERROR`, as a disk failure.
    static KafkaAdminError of(ApiError error) {
        var code =
                error.reason() == ErrorReason.NODE_OVERLOADED
                        ? Errors.REQUEST_TIMED_OUT
                        : KafkaErrors.of(error);
        return new KafkaAdminError(code, error.message());
    }

    /// Returns the exception that fails one item of a request with `INVALID_REQUEST`.
    static ApiException invalid(String message) {
        return new ApiException(ApiError.of(ErrorReason.INVALID_REQUEST, message));
    }

    short code() {
        return error.code();
    }

    /// Returns this error for a request that only looks topics up, for which an invalid name is
    /// simply unknown.
    KafkaAdminError asLookup() {
        return error == Errors.INVALID_TOPIC_EXCEPTION
                ? new KafkaAdminError(Errors.UNKNOWN_TOPIC_OR_PARTITION, message)
                : this;
    }
}
