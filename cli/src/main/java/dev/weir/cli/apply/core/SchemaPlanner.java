// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply.core;

import dev.weir.api.v1.SchemaMode;
import dev.weir.api.v1.SchemaSettings;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.cli.schema.SchemaText;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;

/// Plans the settings of subjects and the deletion of subjects. [VersionPlanner] adds the versions.
/// Not thread-safe.
final class SchemaPlanner {
    private final DesiredState files;
    private final ClusterState cluster;
    private final PlanBuilder plan;

    SchemaPlanner(DesiredState files, ClusterState cluster, PlanBuilder plan) {
        this.files = files;
        this.cluster = cluster;
        this.plan = plan;
    }

    void run() {
        files.subjects().forEach(this::planSettings);
        var added = new VersionPlanner(files, cluster, plan).run();
        for (var name : cluster.registry().settings().keySet()) {
            var removal = SettingsChange.removing(SubjectSettings.of(stored(name)));
            if (!removal.isEmpty() && !files.subjects().containsKey(name)) {
                plan.prune(scope -> scope.hasSubject(name), at -> update(name, removal, at));
            }
        }
        pruneVersions(added);
    }

    private void planSettings(String name, DesiredState.Subject wanted) {
        var alias = wanted.settings().get(SubjectSettings.ALIAS);
        if (alias != null && (!wanted.versions().isEmpty() || isAlias(alias))) {
            plan.refuse(
                    wanted.at(),
                    "an alias cannot have versions, and its target cannot be an alias: declare the"
                            + " versions in the target");
        }
        var change = new SettingsChange(SubjectSettings.of(stored(name)), wanted.settings());
        if (!change.isEmpty()) {
            plan.add(update(name, change, wanted.at()));
        }
    }

    private boolean isAlias(String name) {
        var declared = files.subjects().get(name);
        return declared == null
                ? stored(name).hasAlias()
                : declared.settings().containsKey(SubjectSettings.ALIAS);
    }

    private Change update(String name, SettingsChange change, Location at) {
        requireWritable(cluster, name, at, plan);
        var result = SubjectSettings.replace(stored(name), change.after());
        return new Change.SubjectUpdate(name, change, result, at);
    }

    /// Deletes the versions of undeclared subjects, each before those that it refers to.
    private void pruneVersions(List<SchemaVersion> added) {
        var active = new ArrayList<>(cluster.registry().versions());
        active.removeIf(SchemaVersion::getDeleted);
        var deleted = new HashSet<String>();
        for (var version : active.reversed()) {
            var name = version.getSubject();
            if (!files.subjects().containsKey(name)
                    && plan.prune(
                            scope -> scope.hasSubject(name),
                            at -> new Change.VersionDeletion(name, version.getVersion(), at))
                    && deleted.add(name)) {
                requireWritable(cluster, name, files.scope().orElseThrow().at(), plan);
            }
        }
        active.addAll(added);
        active.removeIf(version -> deleted.contains(version.getSubject()));
        for (var version : active) {
            for (var reference : version.getDefinition().getReferencesList()) {
                if (deleted.remove(reference.getSubject())) {
                    plan.refuse(
                            files.scope().orElseThrow().at(),
                            "subject %s cannot be deleted, because version %d of %s refers to it: declare it, or list it under 'except'"
                                    .formatted(
                                            reference.getSubject(),
                                            version.getVersion(),
                                            version.getSubject()));
                }
            }
        }
    }

    private SchemaSettings stored(String name) {
        return cluster.registry().settingsOf(name);
    }

    /// Refuses a change of a subject whose mode an operator has set to forbid changes.
    static void requireWritable(ClusterState cluster, String name, Location at, PlanBuilder plan) {
        var global = cluster.registry().settingsOf("").getMode();
        var own = cluster.registry().settingsOf(name).getMode();
        var mode =
                global == SchemaMode.SCHEMA_MODE_READONLY_OVERRIDE
                                || own == SchemaMode.SCHEMA_MODE_UNSPECIFIED
                        ? global
                        : own;
        if (mode != SchemaMode.SCHEMA_MODE_UNSPECIFIED
                && mode != SchemaMode.SCHEMA_MODE_READWRITE) {
            plan.refuse(
                    at,
                    "%s must change, but has the mode %s: set the mode READWRITE with 'weir schema config'"
                            .formatted(
                                    name.isEmpty() ? "the registry" : "subject " + name,
                                    SchemaText.name(mode)));
        }
    }
}
