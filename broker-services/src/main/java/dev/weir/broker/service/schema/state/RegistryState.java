// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static java.util.Objects.requireNonNull;

import dev.weir.broker.service.schema.model.CompatibilityLevel;
import dev.weir.broker.service.schema.model.SchemaMode;
import dev.weir.broker.service.schema.model.SchemaSettings;
import dev.weir.broker.service.schema.model.SchemaVersion;
import dev.weir.broker.service.schema.state.SchemaRecord.Content;
import dev.weir.broker.service.schema.state.SchemaRecord.Counter;
import dev.weir.broker.service.schema.state.SchemaRecord.Settings;
import dev.weir.broker.service.schema.state.SchemaRecord.Version;

import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/// The contents of the schema registry after some records of `__weir_schemas`, with their indexes.
///
/// Immutable once [#with] has returned it, so other threads can read a state while the coordinator
/// writes the next one. Successive states share most of their memory. Records with different keys
/// can be applied in any order, because compaction keeps only the last record of each key.
public final class RegistryState {

    /// The state of a registry without records.
    public static final RegistryState EMPTY = new RegistryState();

    /// A subject's versions by number, including the soft-deleted ones, and its own settings.
    record Subject(PSortedMap<Integer, Version> versions, Settings settings) {

        String name() {
            return settings.subject();
        }

        /// Returns the highest version number, even a soft-deleted one, or 0.
        int lastNumber() {
            return versions.isEmpty() ? 0 : versions.lastKey();
        }

        Stream<Version> newestFirst(boolean includesDeleted) {
            return versions.descendingMap().values().stream()
                    .filter(each -> includesDeleted || !each.isDeleted());
        }

        /// @param version a number or [SchemaVersion#LATEST]
        Optional<Version> find(int version, boolean includesDeleted) {
            return version == SchemaVersion.LATEST
                    ? newestFirst(includesDeleted).findFirst()
                    : Optional.ofNullable(versions.get(version))
                            .filter(each -> includesDeleted || !each.isDeleted());
        }
    }

    private Counter counter = new Counter(0, 0);
    private PSortedMap<Integer, Content> contents = TreePMap.empty();

    /// The registry's own settings are under the empty name.
    private PSortedMap<String, Subject> subjects = TreePMap.empty();

    private PersistentMultimap<Integer, SubjectVersion> versionsById = PersistentMultimap.empty();
    private PersistentMultimap<String, Integer> idsByFingerprint = PersistentMultimap.empty();
    private PersistentMultimap<UUID, Integer> idsByGuid = PersistentMultimap.empty();
    private PersistentMultimap<SubjectVersion, Integer> referrerIds = PersistentMultimap.empty();
    private PersistentMultimap<String, String> aliasesByTarget = PersistentMultimap.empty();

    /// The ids that have a definition but no version.
    private PSortedSet<Integer> unusedIds = TreePSet.empty();

    private RegistryUsage usage = RegistryUsage.EMPTY;

    private RegistryState() {}

    /// Returns the state after further records. Checks no rule or limit.
    public RegistryState with(List<? extends SchemaRecord> records) {
        var next = new RegistryState();
        next.counter = counter;
        next.contents = contents;
        next.subjects = subjects;
        next.versionsById = versionsById;
        next.idsByFingerprint = idsByFingerprint;
        next.idsByGuid = idsByGuid;
        next.referrerIds = referrerIds;
        next.aliasesByTarget = aliasesByTarget;
        next.unusedIds = unusedIds;
        next.usage = usage;
        records.forEach(next::apply);
        return next;
    }

    private void apply(SchemaRecord record) {
        switch (record) {
            case Counter next -> counter = next;
            case Content content -> {
                findContent(content.id()).ifPresent(old -> index(old, false));
                contents = contents.plus(content.id(), content);
                index(content, true);
            }
            case Version version -> {
                remove(version.key());
                var subject = subject(version.key().subject());
                put(
                        new Subject(
                                subject.versions.plus(version.key().version(), version),
                                subject.settings));
                index(version, true);
            }
            case SchemaRecord.VersionRemoved(var key) -> remove(key);
            case Settings settings -> {
                var old = subject(settings.subject());
                usage =
                        usage.plus(old.settings.owner(), -SchemaSizes.storedBytes(old.settings))
                                .plus(settings.owner(), SchemaSizes.storedBytes(settings));
                aliasesByTarget =
                        aliasesByTarget
                                .with(old.settings.alias(), old.name(), false)
                                .with(settings.alias(), old.name(), !settings.alias().isEmpty());
                put(new Subject(old.versions, settings));
            }
        }
    }

    private void remove(SubjectVersion key) {
        var subject = subject(key.subject());
        var old = subject.versions.get(key.version());
        if (old != null) {
            put(new Subject(subject.versions.minus(key.version()), subject.settings));
            index(old, false);
        }
    }

    private void put(Subject subject) {
        subjects =
                subject.versions.isEmpty() && subject.settings.isEmpty()
                        ? subjects.minus(subject.name())
                        : subjects.plus(subject.name(), subject);
    }

    private void index(Content content, boolean isPresent) {
        int id = content.id();
        idsByFingerprint =
                idsByFingerprint.with(
                        content.fingerprints().exact(),
                        id,
                        isPresent && content.definition().isPresent());
        idsByGuid = idsByGuid.with(content.guid(), id, isPresent);
        for (var reference : content.references()) {
            referrerIds = referrerIds.with(SubjectVersion.of(reference), id, isPresent);
        }
        usage =
                usage.plus(
                        content.owner(), (isPresent ? 1 : -1) * SchemaSizes.storedBytes(content));
        updateUnused(id);
    }

    private void index(Version version, boolean isPresent) {
        versionsById = versionsById.with(version.id(), version.key(), isPresent);
        usage =
                usage.plus(
                        version.owner(), (isPresent ? 1 : -1) * SchemaSizes.storedBytes(version));
        updateUnused(version.id());
    }

    private void updateUnused(int id) {
        unusedIds = hasDefinition(id) && !isInUse(id) ? unusedIds.plus(id) : unusedIds.minus(id);
    }

    private boolean hasDefinition(int id) {
        return findContent(id).flatMap(Content::definition).isPresent();
    }

    /// Returns the records that retire the ids without a version. Such ids remain after a permanent
    /// deletion, and after a registration that was only partly written.
    List<Content> retirements() {
        return unusedIds.stream().map(id -> content(id).retired()).toList();
    }

    /// Returns a state without the versions whose schema is missing. They exist only if the log has
    /// lost records in its middle, as after a salvage.
    RegistryState withoutDanglingVersions() {
        return with(
                versionsById.byKey().entrySet().stream()
                        .filter(each -> !hasDefinition(each.getKey()))
                        .flatMap(each -> each.getValue().stream())
                        .map(SchemaRecord.VersionRemoved::new)
                        .toList());
    }

    public RegistryUsage usage() {
        return usage;
    }

    Counter counter() {
        return counter;
    }

    /// Returns the highest id that has a record, or 0.
    int lastId() {
        return contents.isEmpty() ? 0 : contents.lastKey();
    }

    int schemaCount() {
        return versionsById.byKey().size();
    }

    Optional<Content> findContent(int id) {
        return Optional.ofNullable(contents.get(id));
    }

    Content content(int id) {
        return findContent(id).orElseThrow();
    }

    boolean isInUse(int id) {
        return versionsById.byKey().containsKey(id);
    }

    /// Returns a subject, which is empty if it does not exist.
    Subject subject(String name) {
        var subject = subjects.get(name);
        return subject == null ? new Subject(TreePMap.empty(), Settings.none(name)) : subject;
    }

    /// Returns the subjects that have a prefix and do not sort before `first`, in order.
    Stream<Subject> subjects(String prefix, String first) {
        var start = first.compareTo(prefix) > 0 ? first : prefix;
        return subjects.tailMap(start, !start.isEmpty()).values().stream()
                .takeWhile(each -> each.name().startsWith(prefix));
    }

    Stream<Version> versionsOf(int id) {
        return versionsById.get(id).stream()
                .map(key -> requireNonNull(subject(key.subject()).versions.get(key.version())));
    }

    /// Returns the ids that are in use and have an exact fingerprint, in ascending order.
    Stream<Integer> idsOf(String fingerprint) {
        return idsByFingerprint.get(fingerprint).stream().filter(this::isInUse);
    }

    /// Returns the ids that have ever had a GUID, in ascending order.
    Set<Integer> idsOf(UUID guid) {
        return idsByGuid.get(guid);
    }

    /// Returns the versions whose schemas refer to `key`, in ascending order of their ids.
    Stream<Version> referrersOf(SubjectVersion key) {
        return referrerIds.get(key).stream().flatMap(this::versionsOf);
    }

    SchemaVersion describe(Version version) {
        return new SchemaVersion(
                version.key().subject(),
                version.key().version(),
                content(version.id()).schema(),
                version.isDeleted());
    }

    /// Returns the settings of a subject, or of the registry if `subject` is empty.
    public SchemaSettings.Resolved settings(String subject) {
        var own = subject(subject).settings.values();
        var global = subject("").settings.values();
        var mode =
                global.mode()
                        .filter(SchemaMode.READONLY_OVERRIDE::equals)
                        .or(own::mode)
                        .or(global::mode);
        return new SchemaSettings.Resolved(
                own,
                new SchemaSettings(
                        Optional.of(
                                own.compatibility()
                                        .or(global::compatibility)
                                        .orElse(CompatibilityLevel.BACKWARD)),
                        Optional.of(mode.orElse(SchemaMode.READWRITE)),
                        own.normalize().or(global::normalize),
                        own.optionsOver(global),
                        own.extraJson().isEmpty() ? global.extraJson() : own.extraJson()));
    }

    /// Returns the subject of which `subject` is an alias. The target's own alias never applies.
    public Optional<String> aliasTarget(String subject) {
        return Optional.of(subject(subject).settings.alias()).filter(each -> !each.isEmpty());
    }

    Stream<String> aliasesOf(String target) {
        return aliasesByTarget.get(target).stream();
    }

    SchemaMode mode(String subject) {
        return settings(subject).effective().mode().orElseThrow();
    }

    boolean isReadOnly(String subject) {
        var mode = mode(subject);
        return mode == SchemaMode.READONLY || mode == SchemaMode.READONLY_OVERRIDE;
    }
}
