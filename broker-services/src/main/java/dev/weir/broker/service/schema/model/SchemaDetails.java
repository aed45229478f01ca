// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import java.util.List;

/// A schema with the versions that have it and the versions that it refers to. All lists contain
/// only subjects that the caller may describe.
///
/// @param dependencies the direct and indirect references, each after those that it refers to
/// @param aliases the aliases of the subjects in `usages`
public record SchemaDetails(
        RegisteredSchema schema,
        List<Usage> usages,
        List<SchemaVersion> dependencies,
        List<String> aliases) {

    /// A version that has the schema.
    public record Usage(String subject, int version, boolean isDeleted) {}
}
