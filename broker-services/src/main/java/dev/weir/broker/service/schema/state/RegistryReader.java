// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static dev.weir.broker.foundation.error.MessageSanitizer.quote;

import dev.weir.broker.service.schema.model.CompatibilityLevel;
import dev.weir.broker.service.schema.model.ContractValues;
import dev.weir.broker.service.schema.model.DataContracts;
import dev.weir.broker.service.schema.model.RegisteredSchema;
import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.broker.service.schema.model.SchemaDetails;
import dev.weir.broker.service.schema.model.SchemaError;
import dev.weir.broker.service.schema.model.SchemaKey;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.broker.service.schema.model.SchemaService.Page;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.model.SubjectSummary;
import dev.weir.broker.service.schema.model.VersionQuery;
import dev.weir.broker.service.schema.state.RegistryState.Subject;
import dev.weir.broker.service.schema.state.SchemaRecord.Version;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.schema.SchemaSource;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/// Answers the queries of [SchemaService] from one state, for one caller. A subject that the
/// request names must already be authorized. Rejections are thrown as `ApiException`.
///
/// @param isVisible whether the caller may describe a subject
public record RegistryReader(RegistryState state, Predicate<String> isVisible) {
    private static final int MAX_PAGE_ITEMS = 1_000;
    private static final int MAX_PAGE_BYTES = 1 << 20;

    /// Returns a schema. A GUID can have several ids after imports; it then has all their usages.
    public SchemaDetails details(SchemaKey key) {
        var ids =
                switch (key) {
                    case SchemaKey.Id(int id) -> Set.of(id);
                    case SchemaKey.Guid(var guid) -> state.idsOf(guid);
                };
        var versions =
                ids.stream()
                        .flatMap(state::versionsOf)
                        .filter(each -> isVisible.test(each.key().subject()))
                        .toList();
        if (versions.isEmpty()) {
            throw SchemaErrors.schemaNotFound(key);
        }
        var schema = state.content(versions.getFirst().id()).schema();
        return new SchemaDetails(
                schema,
                versions.stream()
                        .map(
                                each ->
                                        new SchemaDetails.Usage(
                                                each.key().subject(),
                                                each.key().version(),
                                                each.isDeleted()))
                        .toList(),
                dependencies(schema.definition()).stream()
                        .filter(each -> isVisible.test(each.subject()))
                        .toList(),
                versions.stream()
                        .map(each -> each.key().subject())
                        .distinct()
                        .flatMap(state::aliasesOf)
                        .filter(isVisible)
                        .toList());
    }

    public SchemaVersion version(String subject, int version, boolean includesDeleted) {
        return state.describe(find(subject, version, includesDeleted));
    }

    private Version find(String subject, int version, boolean includesDeleted) {
        requireSubject(subject, includesDeleted);
        return state.subject(subject)
                .find(version, includesDeleted)
                .orElseThrow(() -> SchemaErrors.versionNotFound(subject, version));
    }

    /// Throws `SUBJECT_NOT_FOUND` unless the subject has a version.
    public void requireSubject(String subject, boolean includesDeleted) {
        if (state.subject(subject).find(SchemaVersion.LATEST, includesDeleted).isEmpty()) {
            throw SchemaErrors.subjectNotFound(subject);
        }
    }

    /// Throws if a subject is an alias that hides versions of its own. A deletion could then mean
    /// either those or the target's.
    public void requireUnambiguous(String subject) {
        if (state.aliasTarget(subject).isPresent()
                && !state.subject(subject).versions().isEmpty()) {
            throw SchemaError.OPERATION_NOT_PERMITTED.toException(
                    "subject "
                            + quote(subject)
                            + " is an alias, but has versions of its own; remove the alias to"
                            + " delete those, or name its target");
        }
    }

    /// Returns a version that a [VersionSearch] has found.
    public SchemaVersion describe(Version version) {
        return state.describe(version);
    }

    /// Returns the exact fingerprint of a version, which also covers the schemas that it refers to.
    /// The string is reachable for as long as a state has the schema.
    public String fingerprint(Version version) {
        return state.content(version.id()).fingerprints().exact();
    }

    /// Returns the number of the subject's next version, which is negative if none is left.
    public int nextVersion(String subject) {
        return state.subject(subject).lastNumber() + 1;
    }

    /// Completes a registration that has only metadata or rules from the subject's latest version.
    public SchemaDefinition withText(String subject, SchemaDefinition given) {
        if (!given.text().isBlank() || !given.hasContract()) {
            return given;
        }
        var latest =
                latest(subject)
                        .orElseThrow(
                                () ->
                                        SchemaError.INVALID_SCHEMA.toException(
                                                "Invalid schema: it has no text, and subject "
                                                        + quote(subject)
                                                        + " has no version that could supply one;"
                                                        + " register a schema first"));
        return withContract(
                subject, latest.withContract(given.metadataJson(), given.ruleSetJson()));
    }

    /// Returns a definition with the metadata and rules that it gets as a new version, apart from
    /// the value of `confluent:version`.
    ///
    /// If it lacks either, it inherits that of the latest version, as in Confluent's registry.
    /// Otherwise a serializer's registration would remove rules on which other clients rely, such
    /// as the encryption of a field.
    public SchemaDefinition withContract(String subject, SchemaDefinition given) {
        var latest = latest(subject).orElse(given);
        return DataContracts.apply(
                state.settings(subject).effective(),
                given.withContract(
                        given.metadataJson().isEmpty()
                                ? latest.metadataJson()
                                : given.metadataJson(),
                        given.ruleSetJson().isEmpty()
                                ? latest.ruleSetJson()
                                : given.ruleSetJson()));
    }

    private Optional<SchemaDefinition> latest(String subject) {
        return state.subject(subject)
                .find(SchemaVersion.LATEST, false)
                .map(each -> state.describe(each).schema().definition());
    }

    /// Gives an imported schema the stored text of its id's metadata and rules, if they have the
    /// same values. The REST API does not return that text.
    public SchemaCandidate withStoredContract(int id, SchemaCandidate imported) {
        return state.findContent(id)
                .flatMap(SchemaRecord.Content::definition)
                .filter(
                        stored ->
                                ContractValues.of(stored)
                                        .isSameAs(ContractValues.of(imported.definition())))
                .map(imported::withContractOf)
                .orElse(imported);
    }

    /// Returns whether a version of the subject has a schema's text or its normalized form, with
    /// any metadata and rules.
    public boolean contains(String subject, SchemaCandidate candidate, boolean includesDeleted) {
        return !candidate.findTextIn(state, subject, includesDeleted, true).isEmpty();
    }

    /// Returns the scope of an explicit compatibility check.
    ///
    /// @param version a number, [SchemaVersion#LATEST] or [SchemaVersion#ALL]
    public CompatibilityScope compatibilityScope(String subject, int version) {
        var scope = CompatibilityScope.of(state, subject);
        if (version == SchemaVersion.ALL) {
            return scope;
        }
        var selected = List.of(find(subject, version, false));
        return scope.level() == CompatibilityLevel.NONE
                ? scope
                : new CompatibilityScope(scope.level(), scope.group(), selected);
    }

    /// Checks that a request's references exist, and replaces "latest" with version numbers.
    public SchemaDefinition resolveReferences(SchemaDefinition definition, boolean allowsDeleted) {
        return SchemaReferences.resolve(state, definition, allowsDeleted);
    }

    /// Returns all direct and indirect references, even those that the caller may not see.
    public List<SchemaVersion> dependencies(SchemaDefinition definition) {
        return SchemaReferences.dependencies(state, definition);
    }

    /// Returns the parser's input for a stored version.
    public SchemaSource source(Version version) {
        var definition = state.content(version.id()).schema().definition();
        return SchemaReferences.source(definition, dependencies(definition));
    }

    public List<Integer> referrers(String subject, int version) {
        return state.referrersOf(find(subject, version, version != SchemaVersion.LATEST).key())
                .filter(each -> !each.isDeleted() && isVisible.test(each.key().subject()))
                .map(Version::id)
                .distinct()
                .toList();
    }

    public Page<SubjectSummary> subjects(
            String prefix, boolean includesInactive, String afterSubject) {
        return page(
                state.subjects(prefix, afterSubject)
                        .filter(
                                each ->
                                        !each.name().equals(afterSubject)
                                                && isVisible.test(each.name()))
                        .map(this::summarize)
                        .filter(each -> includesInactive || !each.versions().isEmpty()),
                each ->
                        SchemaSizes.utf8Bytes(each.subject())
                                + SchemaSizes.encodedBytes(each.settings())
                                + (long) Integer.BYTES
                                        * (each.versions().size() + each.deletedVersions().size()));
    }

    private SubjectSummary summarize(Subject subject) {
        var active = new ArrayList<Integer>();
        var deleted = new ArrayList<Integer>();
        subject.versions()
                .forEach((number, each) -> (each.isDeleted() ? deleted : active).add(number));
        var latestId = subject.find(SchemaVersion.LATEST, false).map(Version::id);
        return new SubjectSummary(
                subject.name(),
                active,
                deleted,
                latestId.orElse(0),
                latestId.map(id -> state.content(id).schema().definition().type()),
                subject.settings().values());
    }

    public Page<SchemaVersion> versions(VersionQuery query) {
        if (query.isExact()) {
            requireSubject(query.subject(), query.includesDeleted());
        }
        var subjects =
                query.isExact()
                        ? Stream.of(state.subject(query.subject()))
                        : state.subjects(query.subject(), query.afterSubject());
        var after = new SubjectVersion(query.afterSubject(), query.afterVersion());
        return page(
                subjects.filter(each -> isVisible.test(each.name()))
                        .flatMap(each -> select(each, query))
                        .filter(each -> each.key().compareTo(after) > 0)
                        .map(state::describe)
                        .map(each -> query.omitsContent() ? withoutContent(each) : each),
                each ->
                        SchemaSizes.utf8Bytes(each.subject())
                                + SchemaSizes.encodedBytes(each.schema().definition()));
    }

    private static Stream<Version> select(Subject subject, VersionQuery query) {
        return query.isLatestOnly()
                ? subject.find(SchemaVersion.LATEST, query.includesDeleted()).stream()
                : subject.versions().values().stream()
                        .filter(each -> query.includesDeleted() || !each.isDeleted());
    }

    private static SchemaVersion withoutContent(SchemaVersion version) {
        var schema = version.schema();
        var empty = new SchemaDefinition(schema.definition().type(), "");
        return new SchemaVersion(
                version.subject(),
                version.version(),
                new RegisteredSchema(schema.id(), schema.guid(), empty),
                version.isDeleted());
    }

    private static <T> Page<T> page(Stream<T> all, ToLongFunction<T> sizeBytes) {
        var items = new ArrayList<T>();
        long bytes = 0;
        for (var remaining = all.iterator(); remaining.hasNext(); ) {
            var item = remaining.next();
            bytes += sizeBytes.applyAsLong(item);
            if (items.size() == MAX_PAGE_ITEMS || (bytes > MAX_PAGE_BYTES && !items.isEmpty())) {
                return new Page<>(items, true);
            }
            items.add(item);
        }
        return new Page<>(items, false);
    }

    /// Returns the size of the whole registry.
    public SchemaService.Statistics statistics(ClusterImage image, long maxBytes, long wallMs) {
        long subjects =
                state.subjects("", "")
                        .filter(each -> each.find(SchemaVersion.LATEST, false).isPresent())
                        .count();
        return new SchemaService.Statistics(
                (int) subjects,
                state.schemaCount(),
                IdAllocator.highestId(state, image, wallMs),
                state.usage().totalBytes(),
                maxBytes);
    }
}
