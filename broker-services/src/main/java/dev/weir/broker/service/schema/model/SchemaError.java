// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.common.StableConstants;

import java.util.Arrays;
import java.util.Optional;

/// The exact causes for which the registry rejects a request. Several share an [ErrorReason], so an
/// error carries its cause as metadata, also between nodes.
@StableConstants
public enum SchemaError {
    SUBJECT_NOT_FOUND(ErrorReason.SCHEMA_NOT_FOUND),
    VERSION_NOT_FOUND(ErrorReason.SCHEMA_NOT_FOUND),
    SCHEMA_NOT_FOUND(ErrorReason.SCHEMA_NOT_FOUND),
    SUBJECT_SOFT_DELETED(ErrorReason.SCHEMA_NOT_FOUND),
    SUBJECT_NOT_SOFT_DELETED(ErrorReason.SCHEMA_CONFLICT),
    VERSION_SOFT_DELETED(ErrorReason.SCHEMA_NOT_FOUND),
    VERSION_NOT_SOFT_DELETED(ErrorReason.SCHEMA_CONFLICT),
    INCOMPATIBLE_SCHEMA(ErrorReason.INCOMPATIBLE_SCHEMA),
    INVALID_SCHEMA(ErrorReason.INVALID_SCHEMA),
    SCHEMA_TOO_LARGE(ErrorReason.INVALID_SCHEMA),
    INVALID_VERSION(ErrorReason.INVALID_REQUEST),
    INVALID_SUBJECT(ErrorReason.INVALID_REQUEST),
    /// The mode forbids the change, or an import contradicts an existing id, GUID or version.
    OPERATION_NOT_PERMITTED(ErrorReason.SCHEMA_CONFLICT),
    /// Another schema refers to a version that is to be deleted.
    REFERENCE_EXISTS(ErrorReason.SCHEMA_CONFLICT),
    REGISTRY_FULL(ErrorReason.SCHEMA_REGISTRY_FULL);

    private static final String METADATA_KEY = "schema_error";

    private final ErrorReason reason;

    SchemaError(ErrorReason reason) {
        this.reason = reason;
    }

    /// Returns the cause that an error carries, or empty if it has none.
    public static Optional<SchemaError> of(ApiError error) {
        var name = error.metadata().get(METADATA_KEY);
        return Arrays.stream(values()).filter(cause -> cause.name().equals(name)).findFirst();
    }

    /// Creates an error with this cause.
    public ApiError toError(String message) {
        return ApiError.of(reason, message).with(METADATA_KEY, name());
    }

    /// Like [#toError], as an exception.
    public ApiException toException(String message) {
        return new ApiException(toError(message));
    }
}
