// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaDefinition.Reference;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The schema of a request, in the form in which the registry compares and stores it.
///
/// @param referenceIds the ids that the definition's references had when it was parsed
/// @param isNormalized whether the request or the subject's settings ask for normalization
/// @param allowsEquivalent whether a schema with the same normalized fingerprint may stand in
public record SchemaCandidate(
        SchemaDefinition definition,
        SchemaFingerprints fingerprints,
        List<Integer> referenceIds,
        boolean isNormalized,
        boolean allowsEquivalent) {

    /// The form in which the text of a schema is stored.
    public enum Form {
        AS_GIVEN,
        CANONICAL,
        NORMALIZED
    }

    /// Creates a candidate from the results of the parser.
    ///
    /// A Protobuf record selects its message type by position, and clients count a map's entry type
    /// only if the text declares it. Texts that differ in those declarations are therefore never
    /// equivalent, although normalization removes them.
    ///
    /// @param given a definition whose references exist in `state`
    /// @param countedMapEntries those declarations in `canonicalText`
    public static SchemaCandidate of(
            RegistryState state,
            SchemaDefinition given,
            String canonicalText,
            String normalizedText,
            List<String> countedMapEntries,
            Form form) {
        var sorted =
                given.references().stream()
                        .sorted(
                                Comparator.comparing(Reference::name)
                                        .thenComparing(SubjectVersion::of))
                        .distinct()
                        .toList();
        var normalized = copy(given, normalizedText, sorted);
        var exact =
                form == Form.NORMALIZED
                        ? normalized
                        : copy(given, canonicalText, given.references());
        var stored = form == Form.AS_GIVEN ? given : exact;
        var equivalence =
                form == Form.NORMALIZED
                        ? normalized
                        : copy(given, normalizedText + String.join(",", countedMapEntries), sorted);
        Function<Reference, String> referenced =
                each -> state.content(idOf(state, each)).fingerprints().exact();
        return new SchemaCandidate(
                stored,
                new SchemaFingerprints(
                        SchemaFingerprints.hash(exact, referenced),
                        SchemaFingerprints.hash(equivalence, referenced)),
                referenceIds(state, stored),
                form == Form.NORMALIZED,
                form != Form.NORMALIZED || countedMapEntries.isEmpty());
    }

    static List<Integer> referenceIds(RegistryState state, SchemaDefinition definition) {
        return definition.references().stream().map(each -> idOf(state, each)).toList();
    }

    private static int idOf(RegistryState state, Reference reference) {
        return state.subject(reference.subject())
                .find(reference.version(), true)
                .orElseThrow()
                .id();
    }

    private static SchemaDefinition copy(
            SchemaDefinition given, String text, List<Reference> references) {
        return new SchemaDefinition(
                given.type(), text, references, given.metadataJson(), given.ruleSetJson());
    }

    /// Returns whether a stored schema is this one, or its normalized form.
    boolean isStoredAs(SchemaRecord.Content content) {
        return isSameAs(content)
                || content.fingerprints().exact().equals(fingerprints.normalized());
    }

    /// Equal definitions match even if another release or heap size gave other fingerprints.
    private boolean isSameAs(SchemaRecord.Content content) {
        return content.fingerprints().exact().equals(fingerprints.exact())
                || (content.referenceIds().equals(referenceIds)
                        && content.definition().equals(Optional.of(definition)));
    }

    /// Finds the latest version of a subject that has this schema.
    ///
    /// @param acceptsEquivalent whether to fall back to one with the same normalized form
    Optional<SchemaRecord.Version> findIn(
            RegistryState state,
            String subject,
            boolean includesDeleted,
            boolean acceptsEquivalent) {
        SchemaRecord.Version equivalent = null;
        for (var version : state.subject(subject).newestFirst(includesDeleted).toList()) {
            var stored = state.content(version.id());
            if (isSameAs(stored)) {
                return Optional.of(version);
            }
            if (acceptsEquivalent
                    && equivalent == null
                    && allowsEquivalent
                    && stored.fingerprints().normalized().equals(fingerprints.normalized())) {
                equivalent = version;
            }
        }
        return Optional.ofNullable(equivalent);
    }
}
