// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import dev.weir.api.v1.SchemaDefinition;
import dev.weir.api.v1.SchemaReference;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.api.v1.UserAction;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/// Plans the versions that declared subjects lack. Not thread-safe.
///
/// A version is recognized by its schema, because another cluster may have given it another number
/// and id. A new version keeps the number and id from the files if they are free. References are
/// translated to the numbers that their targets have or get in this cluster.
///
/// Versions are only added. Applications may have registered further ones, and may still use those
/// that a file no longer lists.
final class VersionPlanner {
    private static final String DEFAULT_LEVEL = "BACKWARD";

    private final DesiredState files;
    private final ClusterState cluster;
    private final PlanBuilder plan;
    private final PlannedRegistry registry;
    private final Map<String, Progress> progress = new LinkedHashMap<>();
    private final List<SchemaVersion> added = new ArrayList<>();

    /// How far the versions of one declared subject are planned.
    private static final class Progress {
        private final List<DesiredState.Version> versions;
        private final Map<Integer, Integer> indexByDeclaredNumber = new HashMap<>();

        /// The number in the cluster of each version that is planned.
        private final List<Integer> numbers = new ArrayList<>();

        private final Set<Integer> newNumbers = new HashSet<>();

        /// Set while a version is being planned, and for good if it is refused.
        private boolean isBlocked;

        Progress(List<DesiredState.Version> versions) {
            this.versions = versions;
            for (int i = 0; i < versions.size(); i++) {
                indexByDeclaredNumber.put(versions.get(i).schema().getVersion(), i);
            }
            // In a reference, 0 means the last version.
            indexByDeclaredNumber.put(0, versions.size() - 1);
        }

        boolean canAdvance() {
            return !isBlocked && numbers.size() < versions.size();
        }
    }

    /// Ends the planning of one subject.
    private static final class RefusalException extends Exception {
        private static final long serialVersionUID = 1;

        RefusalException(String message) {
            super(message, null, false, false);
        }
    }

    VersionPlanner(DesiredState files, ClusterState cluster, PlanBuilder plan) {
        this.files = files;
        this.cluster = cluster;
        this.plan = plan;
        this.registry = new PlannedRegistry(cluster.registry().versions());
        files.subjects()
                .forEach(
                        (name, subject) -> {
                            if (!subject.versions().isEmpty()) {
                                progress.put(name, new Progress(subject.versions()));
                            }
                        });
    }

    /// Returns the versions that it has added to the plan.
    List<SchemaVersion> run() {
        progress.forEach(
                (name, subject) -> {
                    while (subject.canAdvance()) {
                        advance(subject);
                    }
                    int latest = latest(name);
                    if (!subject.isBlocked && latest > subject.numbers.getLast()) {
                        plan.warn(
                                Warning.Severity.NOTICE,
                                "subject %s keeps its latest version %d, which is not in the files"
                                        .formatted(name, latest));
                    }
                });
        return added;
    }

    private void advance(Progress subject) {
        var declared = subject.versions.get(subject.numbers.size());
        subject.isBlocked = true;
        try {
            subject.numbers.add(place(declared, subject));
            subject.isBlocked = false;
        } catch (RefusalException e) {
            plan.refuse(declared.at(), String.valueOf(e.getMessage()));
        }
    }

    /// Finds or adds a version, and returns its number.
    private int place(DesiredState.Version declared, Progress subject) throws RefusalException {
        var name = declared.schema().getSubject();
        var definition = resolve(declared.schema().getDefinition());
        int previous = subject.numbers.isEmpty() ? 0 : subject.numbers.getLast();
        var same = registry.find(name, definition);
        var later = same.stream().filter(each -> each.getVersion() > previous).toList();
        var existing = later.stream().filter(each -> !each.getDeleted()).findFirst();
        if (existing.isPresent()) {
            return existing.get().getVersion();
        }
        var wanted = declared.schema().toBuilder().setDefinition(definition).build();
        // A soft-deleted version becomes active again, so that references to its number stay valid.
        var version =
                later.isEmpty() || !mayImport()
                        ? withIdentity(wanted, previous)
                        : later.getLast().toBuilder().setDeleted(false).build();
        var earlier = same.stream().filter(each -> !each.getDeleted()).findFirst();
        if (earlier.isPresent()
                && (version.getId() == 0 || version.getVersion() != wanted.getVersion())) {
            throw new RefusalException(
                    "this schema is version %d, but the file lists it after version %d: list each version once, oldest first"
                            .formatted(earlier.get().getVersion(), previous));
        }
        check(version, subject);
        SchemaPlanner.requireWritable(cluster, name, declared.at(), plan);
        registry.put(version);
        subject.newNumbers.add(version.getVersion());
        added.add(version);
        plan.add(new Change.VersionCreation(version, declared.at()));
        return version.getVersion();
    }

    private boolean mayImport() {
        return !cluster.caller().denied().containsKey(UserAction.USER_ACTION_ALTER_SCHEMA_SETTINGS);
    }

    /// Gives a new version the id and number from the files, as far as they are available.
    private SchemaVersion withIdentity(SchemaVersion wanted, int previous) {
        var taken = registry.versions(wanted.getSubject());
        var version = wanted.toBuilder();
        if (wanted.getId() != 0
                && !(mayImport() && registry.mayHaveId(wanted.getDefinition(), wanted.getId()))) {
            version.clearId().clearGuid();
            plan.warn(
                    Warning.Severity.NOTICE,
                    "a version of subject %s cannot keep its id %d, because %s: records that name this id must not be copied to this cluster"
                            .formatted(
                                    wanted.getSubject(),
                                    wanted.getId(),
                                    mayImport()
                                            ? "another schema has it"
                                            : "that needs ALTER_CONFIGS on the cluster"));
        }
        int number = wanted.getVersion();
        if (version.getId() == 0 || number <= previous || taken.containsKey(number)) {
            version.setVersion(taken.isEmpty() ? 1 : taken.lastKey() + 1);
        }
        return version.build();
    }

    /// The registry does not check an imported version, because an earlier level may have admitted
    /// it. An import therefore needs a confirmation where a registration would be refused.
    private void check(SchemaVersion version, Progress subject) throws RefusalException {
        boolean isImport = version.getId() != 0;
        var objection =
                (isImport ? Optional.<String>empty() : findUnusableReference(version))
                        .or(() -> registry.validate(version.getDefinition()))
                        .or(
                                () ->
                                        findIncompatibility(
                                                version, isImport ? subject.newNumbers : Set.of()));
        if (objection.isEmpty()) {
            return;
        }
        if (!isImport) {
            throw new RefusalException(objection.get());
        }
        plan.warn(
                Warning.Severity.CONFIRM,
                "version %d of subject %s is imported with its id, although %s"
                        .formatted(version.getVersion(), version.getSubject(), objection.get()));
    }

    private Optional<String> findUnusableReference(SchemaVersion version) {
        return version.getDefinition().getReferencesList().stream()
                .map(each -> registry.versions(each.getSubject()).get(each.getVersion()))
                .filter(SchemaVersion::getDeleted)
                .findFirst()
                .map(
                        target ->
                                "it refers to version %d of subject %s, which is deleted: refer to another version"
                                        .formatted(target.getVersion(), target.getSubject()));
    }

    /// @param exempt the numbers of the versions with which it need not be compatible
    private Optional<String> findIncompatibility(SchemaVersion version, Set<Integer> exempt) {
        var name = version.getSubject();
        var level = level(name).or(() -> level("")).orElse(DEFAULT_LEVEL);
        if (level.equals("NONE")) {
            return Optional.empty();
        }
        // A new version inherits the compatibility group of the latest one, but not of all others.
        boolean hasGroups =
                Stream.of(name, "")
                        .anyMatch(
                                each ->
                                        cluster.registry()
                                                .settingsOf(each)
                                                .hasCompatibilityGroup());
        return registry
                .versions(name)
                .headMap(version.getVersion(), false)
                .descendingMap()
                .values()
                .stream()
                .filter(each -> !each.getDeleted())
                .limit(level.endsWith("TRANSITIVE") && !hasGroups ? Long.MAX_VALUE : 1)
                .filter(each -> !exempt.contains(each.getVersion()))
                .flatMap(
                        earlier ->
                                registry
                                        .findIncompatibility(
                                                version.getDefinition(),
                                                earlier.getDefinition(),
                                                level)
                                        .map(
                                                cause ->
                                                        "it is incompatible with version %d (%s): %s"
                                                                .formatted(
                                                                        earlier.getVersion(),
                                                                        level,
                                                                        cause))
                                        .stream())
                .findFirst();
    }

    /// Returns the own compatibility level that a subject or the registry has after the plan.
    private Optional<String> level(String name) {
        var declared = files.subjects().get(name);
        var settings =
                declared == null
                        ? SubjectSettings.of(cluster.registry().settingsOf(name))
                        : declared.settings();
        return Optional.ofNullable(settings.get(SubjectSettings.COMPATIBILITY));
    }

    private SchemaDefinition resolve(SchemaDefinition definition) throws RefusalException {
        var resolved = definition.toBuilder().clearReferences();
        for (var reference : definition.getReferencesList()) {
            resolved.addReferences(reference.toBuilder().setVersion(resolve(reference)));
        }
        return resolved.build();
    }

    /// Plans the target of a reference first if necessary, and returns its number.
    private int resolve(SchemaReference reference) throws RefusalException {
        var name = reference.getSubject();
        var target = progress.get(name);
        var index =
                target == null ? null : target.indexByDeclaredNumber.get(reference.getVersion());
        if (target != null && index != null) {
            while (target.canAdvance() && target.numbers.size() <= index) {
                advance(target);
            }
            if (target.numbers.size() <= index) {
                throw new RefusalException(
                        "it refers to a version of subject %s that has an error, or that refers back to it"
                                .formatted(name));
            }
            return target.numbers.get(index);
        }
        int number = reference.getVersion() == 0 ? latest(name) : reference.getVersion();
        while (target != null
                && target.canAdvance()
                && !registry.versions(name).containsKey(number)) {
            advance(target);
        }
        if (!registry.versions(name).containsKey(number)) {
            throw new RefusalException(
                    "it refers to %ssubject %s, which is neither registered nor declared: add it to the files"
                            .formatted(number == 0 ? "" : "version " + number + " of ", name));
        }
        return number;
    }

    /// Returns the number of a subject's latest version, or 0 if it has none.
    private int latest(String name) {
        return registry.versions(name).descendingMap().values().stream()
                .filter(each -> !each.getDeleted())
                .mapToInt(SchemaVersion::getVersion)
                .findFirst()
                .orElse(0);
    }
}
