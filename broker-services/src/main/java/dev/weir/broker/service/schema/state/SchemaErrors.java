// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static dev.weir.broker.foundation.error.MessageSanitizer.quote;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaMode;
import dev.weir.broker.service.schema.model.SchemaVersion;

/// Creates the errors that several parts of the schema registry return.
public final class SchemaErrors {

    private SchemaErrors() {}

    /// Returns the retriable error for a request that the registry cannot serve now.
    public static ApiException unavailable(String cause) {
        return new ApiException(
                ApiError.of(
                        ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE,
                        "the schema registry is unavailable: " + cause));
    }

    /// Returns the error for a request whose deadline has passed.
    public static ApiException timedOut() {
        return unavailable("the request timed out; retry");
    }

    /// Returns the error for a change that must not be repeated automatically.
    public static ApiException outcomeUnknown() {
        return new ApiException(
                ApiError.of(
                        ErrorReason.CHANGE_OUTCOME_UNKNOWN,
                        "the schema registry did not confirm the change, which may have been"
                            + " applied in whole or in part; check the subject before you retry"));
    }

    /// Returns the error for a schema that does not exist or that the caller may not see.
    public static ApiException schemaNotFound(SchemaKey key) {
        var name =
                switch (key) {
                    case SchemaKey.Id(int id) -> Integer.toString(id);
                    case SchemaKey.Guid(var guid) -> guid.toString();
                };
        return SchemaError.SCHEMA_NOT_FOUND.toException("Schema " + name + " not found");
    }

    public static ApiException versionNotFound(String subject, int version) {
        return SchemaError.VERSION_NOT_FOUND.toException(
                "Version "
                        + (version == SchemaVersion.LATEST ? "latest" : Integer.toString(version))
                        + " not found in subject "
                        + quote(subject));
    }

    static ApiException subjectNotFound(String subject) {
        return SchemaError.SUBJECT_NOT_FOUND.toException(
                "Subject " + quote(subject) + " not found");
    }

    static ApiException wrongMode(String subject, SchemaMode mode, SchemaMode required) {
        return SchemaError.OPERATION_NOT_PERMITTED.toException(
                "%s is in the mode %s, but this change needs %s; change the mode with 'weir schema config'"
                        .formatted(scope(subject), mode, required));
    }

    static String scope(String subject) {
        return subject.isEmpty() ? "the registry" : "subject " + quote(subject);
    }
}
