// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import java.util.Optional;
import java.util.UUID;

/// A request to add a schema to a subject.
///
/// @param normalize whether to store the normalized form
/// @param origin present to import a version, without a compatibility check
public record SchemaRegistration(
        String subject, SchemaDefinition definition, boolean normalize, Optional<Origin> origin) {

    /// The identity that an imported version has in its original registry.
    ///
    /// @param version 0 selects the subject's next version
    /// @param isDeleted whether to store the version as soft-deleted
    /// @param ignoresMode whether to import even if the effective mode is not `IMPORT`
    /// @param isSameCluster whether the schema is known to have had this id in this cluster
    public record Origin(
            int id,
            int version,
            Optional<UUID> guid,
            boolean isDeleted,
            boolean ignoresMode,
            boolean isSameCluster) {}
}
