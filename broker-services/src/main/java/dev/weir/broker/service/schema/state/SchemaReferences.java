// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static dev.weir.broker.foundation.error.MessageSanitizer.quote;

import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaDefinition.Reference;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.schema.SchemaSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/// Finds the schemas that a schema refers to, directly or indirectly, and limits their number and
/// size. Rejections are thrown as `ApiException`.
public final class SchemaReferences {

    /// The most direct and indirect references of one schema.
    public static final int MAX_COUNT = 100;

    /// The maximum size of a schema together with those references.
    static final int MAX_TOTAL_BYTES = 2 << 20;

    private SchemaReferences() {}

    /// Checks that a request's references exist, and replaces "latest" with version numbers.
    static SchemaDefinition resolve(
            RegistryState state, SchemaDefinition definition, boolean allowsDeleted) {
        var resolved = new ArrayList<Reference>();
        for (var each : definition.references()) {
            if (!allowsDeleted && state.aliasTarget(each.subject()).isPresent()) {
                throw SchemaError.INVALID_SCHEMA.toException(
                        "Invalid schema: the reference %s names the alias %s; name its target instead"
                                .formatted(quote(each.name()), quote(each.subject())));
            }
            var version =
                    state.subject(each.subject())
                            .find(
                                    each.version(),
                                    allowsDeleted && each.version() != SchemaVersion.LATEST);
            if (version.isEmpty()) {
                throw SchemaError.INVALID_SCHEMA.toException(
                        "Invalid schema: the reference %s names %s, which does not exist; register it first"
                                .formatted(quote(each.name()), SubjectVersion.of(each)));
            }
            resolved.add(new Reference(each.name(), each.subject(), version.get().key().version()));
        }
        return new SchemaDefinition(
                definition.type(),
                definition.text(),
                resolved,
                definition.metadataJson(),
                definition.ruleSetJson());
    }

    /// Returns the referenced versions, each after those that it refers to.
    static List<SchemaVersion> dependencies(RegistryState state, SchemaDefinition definition) {
        var found = new ArrayList<SchemaVersion>();
        collect(state, definition, new TreeSet<>(), found);
        return found;
    }

    private static void collect(
            RegistryState state,
            SchemaDefinition definition,
            Set<SubjectVersion> visited,
            List<SchemaVersion> found) {
        for (var each : definition.references()) {
            if (visited.add(SubjectVersion.of(each))) {
                requireCount(visited.size());
                var version =
                        state.subject(each.subject())
                                .find(each.version(), true)
                                .map(state::describe);
                if (version.isPresent()) {
                    collect(state, version.get().schema().definition(), visited, found);
                    found.add(version.get());
                }
            }
        }
    }

    /// Returns the input for the parser.
    public static SchemaSource source(
            SchemaDefinition definition, List<SchemaVersion> dependencies) {
        var definitions = new TreeMap<SubjectVersion, SchemaDefinition>();
        for (var each : dependencies) {
            definitions.put(
                    new SubjectVersion(each.subject(), each.version()), each.schema().definition());
        }
        return source(definition, version -> Optional.ofNullable(definitions.get(version)));
    }

    /// Returns the input for the parser.
    ///
    /// @param loader is called once for each referenced version, and must limit their number
    public static SchemaSource source(
            SchemaDefinition definition,
            Function<SubjectVersion, Optional<SchemaDefinition>> loader) {
        return SchemaSource.load(
                definition.type(),
                definition.text(),
                referencesOf(definition),
                reference ->
                        loader.apply(new SubjectVersion(reference.subject(), reference.version()))
                                .map(
                                        found ->
                                                new SchemaSource.Dependency(
                                                        reference,
                                                        found.text(),
                                                        referencesOf(found))));
    }

    private static List<SchemaSource.Reference> referencesOf(SchemaDefinition definition) {
        return definition.references().stream()
                .map(
                        each ->
                                new SchemaSource.Reference(
                                        each.name(), each.subject(), each.version()))
                .toList();
    }

    /// Checks the size of a definition, alone and with its dependencies.
    public static void requireSize(SchemaDefinition definition, List<SchemaVersion> dependencies) {
        requireCount(definition.references().size());
        long bytes = SchemaSizes.encodedBytes(definition);
        requireAtMost("the schema has", bytes, SchemaService.MAX_SCHEMA_BYTES);
        long storedBytes =
                dependencies.stream()
                        .mapToLong(each -> SchemaSizes.encodedBytes(each.schema().definition()))
                        .sum();
        // One version can be referenced under several names, and may be parsed for each.
        var named = source(definition, dependencies).flatten(first -> first).dependencies();
        requireCount(named.size());
        long parsedBytes = named.stream().mapToLong(each -> each.text().length()).sum();
        requireAtMost(
                "the schema and its references have",
                bytes + Math.max(storedBytes, parsedBytes),
                MAX_TOTAL_BYTES);
    }

    private static void requireAtMost(String clause, long bytes, int maxBytes) {
        if (bytes > maxBytes) {
            throw SchemaError.SCHEMA_TOO_LARGE.toException(
                    "%s %d bytes, but at most %d are allowed; remove unused types or documentation"
                            .formatted(clause, bytes, maxBytes));
        }
    }

    private static void requireCount(int count) {
        if (count > MAX_COUNT) {
            throw SchemaError.INVALID_SCHEMA.toException(
                    "Invalid schema: it has more than "
                            + MAX_COUNT
                            + " direct and indirect references; combine some of them");
        }
    }
}
