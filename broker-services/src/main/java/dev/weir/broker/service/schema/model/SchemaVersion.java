// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

/// One version of a subject.
///
/// @param isDeleted whether the version is soft-deleted
public record SchemaVersion(
        String subject, int version, RegisteredSchema schema, boolean isDeleted) {

    /// Selects the latest version in a request.
    public static final int LATEST = -1;

    /// Selects the only version of a subject, in [SchemaResolver#loadVersion].
    public static final int ONLY = -2;

    /// Selects all versions, in the requests that allow it.
    public static final int ALL = 0;
}
