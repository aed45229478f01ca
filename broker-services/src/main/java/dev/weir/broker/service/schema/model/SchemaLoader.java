// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.schema.SchemaSource;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Reads schemas from a registry for the cache of a [SchemaResolver], without authorizing, caching
/// or parsing. A result is empty only if the registry has confirmed the absence, and fails with
/// `SCHEMA_REGISTRY_UNAVAILABLE` if it does not respond.
///
/// Thread-safe; never blocks.
public interface SchemaLoader {

    /// A schema with everything that is needed to parse and to authorize it.
    ///
    /// @param subjects includes those in which the schema is soft-deleted
    /// @param aliases the aliases of those subjects
    record Loaded(
            RegisteredSchema schema,
            SchemaSource source,
            Set<String> subjects,
            Set<String> aliases) {}

    /// Reads a schema and its references.
    CompletableFuture<Optional<Loaded>> load(SchemaKey key);

    /// Returns the schema id of a version, which may be [SchemaVersion#LATEST].
    CompletableFuture<Optional<Integer>> findId(String subject, int version);

    /// Returns whether a subject has more than one version that is not deleted.
    CompletableFuture<Boolean> hasSeveralVersions(String subject);

    /// Returns the subject of which `subject` is an alias. Only a loader that cannot provide
    /// [Loaded#aliases] implements this.
    default CompletableFuture<Optional<String>> findAliasTarget(String subject) {
        return CompletableFuture.completedFuture(Optional.empty());
    }
}
