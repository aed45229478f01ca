// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import com.google.gson.JsonObject;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.schema.model.SchemaError;

/// An error response of the REST API. Its code is an HTTP status, or a status followed by two more
/// digits. It has no stack trace, because a rejection is an expected result.
final class RestException extends RuntimeException {

    static final int UNAUTHORIZED = 401;
    static final int FORBIDDEN = 40301;
    static final int CONFIG_NOT_SET = 40408;
    static final int MODE_NOT_SET = 40409;
    static final int INVALID_BODY = 422;
    static final int INVALID_VERSION = 42202;
    static final int INVALID_COMPATIBILITY = 42203;
    static final int INVALID_MODE = 42204;

    /// Has the status 503, unlike at Confluent, so that proxies and clients know to retry.
    private static final int UNAVAILABLE = 50003;

    private final int code;

    RestException(int code, String message) {
        super(message, null, false, false);
        this.code = code;
    }

    /// Translates the error of a service.
    static RestException of(ApiError error) {
        var cause = SchemaError.of(error);
        if (cause.isEmpty()) {
            return new RestException(codeOf(error.reason()), error.message());
        }
        var details = new StringBuilder(error.message());
        for (var violation : error.violations()) {
            if (!error.message().contains(violation.description())) {
                details.append(' ').append(violation.description());
            }
        }
        return of(cause.get(), details.toString());
    }

    private static RestException of(SchemaError cause, String details) {
        return switch (cause) {
            case SUBJECT_NOT_FOUND -> new RestException(40401, details);
            case VERSION_NOT_FOUND -> new RestException(40402, details);
            case SCHEMA_NOT_FOUND -> new RestException(40403, details);
            case SUBJECT_SOFT_DELETED -> new RestException(40404, details);
            case SUBJECT_NOT_SOFT_DELETED -> new RestException(40405, details);
            case VERSION_SOFT_DELETED -> new RestException(40406, details);
            case VERSION_NOT_SOFT_DELETED -> new RestException(40407, details);
            // Applications match on these words of Confluent's registry.
            case INCOMPATIBLE_SCHEMA ->
                    new RestException(
                            409,
                            "Schema being registered is incompatible with an earlier schema: "
                                    + details);
            case INVALID_SCHEMA -> new RestException(42201, details);
            case INVALID_VERSION -> new RestException(INVALID_VERSION, details);
            case OPERATION_NOT_PERMITTED, REGISTRY_FULL -> new RestException(42205, details);
            case REFERENCE_EXISTS -> new RestException(42206, details);
            case INVALID_SUBJECT -> new RestException(42208, details);
            case SCHEMA_TOO_LARGE -> new RestException(42209, details);
        };
    }

    private static int codeOf(ErrorReason reason) {
        return switch (reason) {
            case UNAUTHENTICATED, CREDENTIALS_EXPIRED -> UNAUTHORIZED;
            case ACL_DENIED -> FORBIDDEN;
            case INVALID_REQUEST -> INVALID_BODY;
            case QUOTA_EXCEEDED -> 429;
            case UNSUPPORTED, FEATURE_LEVEL_TOO_LOW -> 501;
            case CHANGE_OUTCOME_UNKNOWN, LOG_DIR_FULL -> UNAVAILABLE;
            default -> reason.retry() == ErrorReason.Retry.NO ? 500 : UNAVAILABLE;
        };
    }

    /// Returns the error for a path that the API does not have.
    static RestException unknownPath() {
        return new RestException(404, "HTTP 404 Not Found");
    }

    int status() {
        if (code == UNAVAILABLE) {
            return 503;
        }
        return code < 1_000 ? code : code / 100;
    }

    JsonObject toJson() {
        var json = new JsonObject();
        json.addProperty("error_code", code);
        json.addProperty("message", getMessage());
        return json;
    }
}
