// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import dev.weir.broker.service.schema.model.ContractValues;
import dev.weir.broker.service.schema.model.DataContracts;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.state.SchemaRecord.Version;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/// Finds the existing version of a subject that matches the schema in a lookup or registration.
///
/// A new version can inherit metadata and rules (see [DataContracts]), so the stored ones may
/// differ from those that its client sends. A version therefore matches if it has the request's own
/// metadata and rules, or else those that the request would get as a new version. A registration
/// prefers the latter if the subject's defaults or overrides change them, because its serializer
/// must run these rules.
///
/// A search parses metadata and rules, so it belongs on the registry's thread pool.
public final class VersionSearch {

    /// Tests the contract of a stored version, together with that version's number.
    private interface ContractFilter extends BiPredicate<ContractValues, Integer> {}

    private final RegistryReader reader;
    private final RegistryState state;
    private final String subject;
    private final SchemaCandidate candidate;
    private final boolean includesDeleted;
    private final boolean isRegistration;

    private VersionSearch(
            RegistryReader reader,
            String subject,
            SchemaCandidate candidate,
            boolean includesDeleted,
            boolean isRegistration) {
        this.reader = reader;
        this.state = reader.state();
        this.subject = subject;
        this.candidate = candidate;
        this.includesDeleted = includesDeleted;
        this.isRegistration = isRegistration;
    }

    public static VersionSearch ofLookup(
            RegistryReader reader,
            String subject,
            SchemaCandidate candidate,
            boolean includesDeleted) {
        return new VersionSearch(reader, subject, candidate, includesDeleted, false);
    }

    public static VersionSearch ofRegistration(
            RegistryReader reader, String subject, SchemaCandidate candidate) {
        return new VersionSearch(reader, subject, candidate, false, true);
    }

    /// Finds the version among those that have the request's text and references.
    public Optional<Version> findWithSameReferences() {
        if (!prefersCompleted()) {
            var exact = candidate.findIn(state, subject, includesDeleted, false);
            if (exact.isPresent()) {
                return exact;
            }
        }
        boolean acceptsEquivalent = !isRegistration || candidate.isNormalized();
        return withMatchingContract(
                        candidate.findTextIn(state, subject, includesDeleted, acceptsEquivalent))
                .stream()
                .findFirst();
    }

    /// Returns the versions with references that a request without any can mean, the best first.
    /// The request means the first one whose text without references has the [#textFingerprint].
    ///
    /// @param mayHaveText excludes the versions that are known to have another text
    public List<Version> withOmittedReferences(Predicate<Version> mayHaveText) {
        var given = candidate.definition();
        if (!given.references().isEmpty() || !candidate.allowsEquivalent()) {
            return List.of();
        }
        return withMatchingContract(
                state.subject(subject)
                        .newestFirst(includesDeleted)
                        .filter(each -> !definitionOf(each).references().isEmpty())
                        .filter(each -> definitionOf(each).type() == given.type())
                        .filter(mayHaveText)
                        .toList());
    }

    /// Returns the request's fingerprint as [SchemaFingerprints#ofText] computes it.
    public String textFingerprint() {
        return candidate.normalizedHasher().hash("", "");
    }

    private List<Version> withMatchingContract(List<Version> versions) {
        if (versions.isEmpty()) {
            return versions;
        }
        var given = ContractValues.of(candidate.definition());
        var completed = ContractValues.of(reader.withContract(subject, candidate.definition()));
        boolean selectsVersion =
                isRegistration ? given.hasVersion(reader.nextVersion(subject)) : given.hasVersion();
        ContractFilter asGiven = given::selects;
        // An inherited number means nothing. A registration also replaces a wrong one, and its
        // repetition must then find the result.
        ContractFilter asCompleted =
                selectsVersion
                        ? completed::selects
                        : (stored, _) -> completed.selectsAnyVersion(stored);
        return prefersCompleted()
                ? select(versions, asCompleted, asGiven)
                : select(versions, asGiven, asCompleted);
    }

    private List<Version> select(
            List<Version> versions, ContractFilter preferred, ContractFilter accepted) {
        var first = new ArrayList<Version>();
        var second = new ArrayList<Version>();
        for (var version : versions) {
            var stored = ContractValues.of(definitionOf(version));
            if (preferred.test(stored, version.key().version())) {
                first.add(version);
            } else if (accepted.test(stored, version.key().version())) {
                second.add(version);
            }
        }
        first.addAll(second);
        return first;
    }

    private boolean prefersCompleted() {
        var given = candidate.definition();
        return isRegistration
                && !DataContracts.apply(state.settings(subject).effective(), given).equals(given);
    }

    private SchemaDefinition definitionOf(Version version) {
        return state.content(version.id()).schema().definition();
    }
}
