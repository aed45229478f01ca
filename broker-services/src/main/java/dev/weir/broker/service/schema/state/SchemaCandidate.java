// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaDefinition.Reference;
import dev.weir.broker.service.schema.state.SchemaFingerprints.Hasher;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/// The schema of a request, in the form in which the registry compares and stores it.
///
/// @param referenceIds the ids that the definition's references had when it was parsed
/// @param isNormalized whether the request or the subject's settings ask for normalization
/// @param allowsEquivalent whether a schema with the same normalized fingerprint may stand in
/// @param exactHasher computes the exact fingerprint for other metadata and rules
/// @param normalizedHasher the same for the normalized fingerprint
public record SchemaCandidate(
        SchemaDefinition definition,
        SchemaFingerprints fingerprints,
        List<Integer> referenceIds,
        boolean isNormalized,
        boolean allowsEquivalent,
        Hasher exactHasher,
        Hasher normalizedHasher) {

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
                        : copy(
                                given,
                                SchemaFingerprints.equivalenceText(
                                        normalizedText, countedMapEntries),
                                sorted);
        Function<Reference, String> referenced =
                each -> state.content(idOf(state, each)).fingerprints().exact();
        var exactHasher = new Hasher(exact, referenced);
        var normalizedHasher = new Hasher(equivalence, referenced);
        return new SchemaCandidate(
                stored,
                fingerprints(exactHasher, normalizedHasher, stored),
                referenceIds(state, stored),
                form == Form.NORMALIZED,
                form != Form.NORMALIZED || countedMapEntries.isEmpty(),
                exactHasher,
                normalizedHasher);
    }

    /// Returns this schema with the metadata and rules of another definition, without parsing it.
    public SchemaCandidate withContractOf(SchemaDefinition other) {
        if (other.metadataJson().equals(definition.metadataJson())
                && other.ruleSetJson().equals(definition.ruleSetJson())) {
            return this;
        }
        return new SchemaCandidate(
                definition.withContract(other.metadataJson(), other.ruleSetJson()),
                fingerprints(exactHasher, normalizedHasher, other),
                referenceIds,
                isNormalized,
                allowsEquivalent,
                exactHasher,
                normalizedHasher);
    }

    private static SchemaFingerprints fingerprints(
            Hasher exact, Hasher normalized, SchemaDefinition contract) {
        return new SchemaFingerprints(
                exact.hash(contract.metadataJson(), contract.ruleSetJson()),
                normalized.hash(contract.metadataJson(), contract.ruleSetJson()));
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

    private boolean isEquivalentTo(SchemaRecord.Content content) {
        return allowsEquivalent
                && content.fingerprints().normalized().equals(fingerprints.normalized());
    }

    /// Returns the versions that have this text and these references, whatever their metadata and
    /// rules. The newest come first, and those that are only equivalent follow all others.
    ///
    /// A stored fingerprint covers the version's own metadata and rules, so this hashes them again.
    List<SchemaRecord.Version> findTextIn(
            RegistryState state,
            String subject,
            boolean includesDeleted,
            boolean acceptsEquivalent) {
        var references = Set.copyOf(definition.references());
        var same = new ArrayList<SchemaRecord.Version>();
        var equivalent = new ArrayList<SchemaRecord.Version>();
        for (var version : state.subject(subject).newestFirst(includesDeleted).toList()) {
            var stored = state.content(version.id());
            // This also limits the bytes to hash to about the size of the subject.
            if (!Set.copyOf(stored.references()).equals(references)) {
                continue;
            }
            var adapted = withContractOf(stored.schema().definition());
            if (adapted.isSameAs(stored)) {
                same.add(version);
            } else if (acceptsEquivalent && adapted.isEquivalentTo(stored)) {
                equivalent.add(version);
            }
        }
        same.addAll(equivalent);
        return same;
    }

    /// Finds the latest version of a subject that has this schema, with the same text of its
    /// metadata and rules. Parses nothing, so the coordinator's thread can call it.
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
            if (acceptsEquivalent && equivalent == null && isEquivalentTo(stored)) {
                equivalent = version;
            }
        }
        return Optional.ofNullable(equivalent);
    }
}
