// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import dev.weir.api.v1.AlterSchemaSettingsRequest;
import dev.weir.api.v1.LookupSchemaRequest;
import dev.weir.api.v1.RaiseNextSchemaIdRequest;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.SchemaSettings;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.schema.copy.SchemaImportPlan.Purpose;
import dev.weir.client.Admin;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.Schemas;
import dev.weir.client.WeirClient;
import dev.weir.common.config.SchemaConfigKeys;
import dev.weir.common.text.TextEscaper;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/// Copies an exported schema registry into a cluster. Records contain the id of their schema, so
/// every schema keeps its id, and an id that belongs to another schema stops the import.
///
/// All steps are idempotent and leave no temporary state, so an interrupted import can be repeated.
/// A conflict causes a [CommandFailedException], and a failed request a [ClientException].
/// Thread-safe.
public final class SchemaImporter {
    /// The ids that are left to the source, which may assign more after the export.
    private static final int ID_MARGIN = 1_000_000;

    /// The errors that concern only one version, so that the others can still be imported.
    private static final Set<String> VERSION_ERRORS =
            Set.of(
                    ErrorReasons.INVALID_REQUEST,
                    ErrorReasons.INVALID_SCHEMA,
                    ErrorReasons.SCHEMA_CONFLICT,
                    ErrorReasons.SCHEMA_REGISTRY_FULL);

    private final Admin admin;
    private final Schemas schemas;

    public SchemaImporter(WeirClient client) {
        this.admin = client.admin();
        this.schemas = client.schemas();
    }

    /// Compares an export with the cluster's registry, without changing anything.
    public SchemaImportPlan plan(RegistryExport source, Purpose purpose) {
        return plan(source, purpose, Optional.empty());
    }

    /// Like [#plan(RegistryExport, Purpose)], for a restore that may concern only some subjects.
    ///
    /// Records can name a schema of any subject, so all are copied. A cluster in use may have
    /// deleted some on purpose, so those of other subjects are added as soft-deleted versions.
    /// Their records can then be decoded, and the latest versions of those subjects do not change.
    public SchemaImportPlan plan(
            RegistryExport export, Purpose purpose, Optional<Set<String>> subjects) {
        if (export.equals(RegistryExport.EMPTY)) {
            return SchemaImportPlan.EMPTY;
        }
        var target = new RegistryExporter(schemas).export();
        requireSameSchemas(export, target);
        var warnings = new ArrayList<String>();
        boolean isInUse = hasOwnVersions(export, target, warnings);
        var source =
                subjects.filter(_ -> isInUse || mayHaveDeletions(target, purpose))
                        .map(export::withOnlyActive)
                        .orElse(export);
        var versions = new ArrayList<SchemaVersion>();
        for (var placement : VersionPlacement.of(source, target)) {
            planVersion(placement, purpose, isInUse, warnings).ifPresent(versions::add);
        }
        var deleted = versions.stream().filter(SchemaVersion::getDeleted).toList();
        if (!deleted.isEmpty() && !source.equals(export)) {
            warnings.add(
                    "%d schema version(s), such as %s, are restored as soft-deleted: their records can be decoded; register them again to make them active"
                            .formatted(deleted.size(), VersionKey.of(deleted.getFirst())));
        }
        boolean keepsNextId =
                source.highestId() == 0
                        || (purpose == Purpose.RESTORE_IN_PLACE
                                && versions.isEmpty()
                                && target.highestId() > 0);
        int nextId =
                keepsNextId
                        ? 0
                        : Math.min(source.highestId(), maxId(purpose) - ID_MARGIN) + ID_MARGIN;
        var settings = planSettings(source, target, isInUse, warnings);
        return new SchemaImportPlan(purpose, source, nextId, versions, settings, warnings);
    }

    private static int maxId(Purpose purpose) {
        return purpose == Purpose.IMPORT
                ? SchemaConfigKeys.MAX_EXPLICIT_ID
                : SchemaConfigKeys.MAX_RESTORED_ID;
    }

    /// Returns false for a new registry, and for a new cluster whose first restore was interrupted.
    /// That cluster has no topics yet, because a restore copies the schemas first.
    private boolean mayHaveDeletions(RegistryExport target, Purpose purpose) {
        return target.highestId() > 0
                && (purpose == Purpose.RESTORE_IN_PLACE
                        || admin.listTopics(false).getTopicsCount() > 0);
    }

    /// Returns whether the target has versions that did not come from the source.
    ///
    /// Such versions are kept, and show that applications use the target. An import then deletes no
    /// version, and copies only the settings of new subjects.
    private static boolean hasOwnVersions(
            RegistryExport source, RegistryExport target, List<String> warnings) {
        var own =
                VersionPlacement.of(/* source= */ target, /* target= */ source).stream()
                        .filter(each -> !each.isPresent())
                        .map(VersionPlacement::source)
                        .toList();
        if (!own.isEmpty()) {
            warnings.add(
                    "this cluster keeps %d schema version(s) that the source does not have, such as %s"
                            .formatted(own.size(), VersionKey.of(own.getFirst())));
        }
        return !own.isEmpty();
    }

    /// Returns the version to write, if any.
    private static Optional<SchemaVersion> planVersion(
            VersionPlacement placement, Purpose purpose, boolean isInUse, List<String> warnings) {
        var key = VersionKey.of(placement.source());
        var placed = placement.target();
        if (placement.isRenumbered() && purpose == Purpose.IMPORT) {
            throw new CommandFailedException(
                    key
                            + " has another schema id in this cluster: delete that version"
                            + " permanently with 'weir schema delete', or use another cluster");
        }
        if (!placement.isPresent()) {
            if (placement.isRenumbered()) {
                warnings.add(
                        "%s has another schema in this cluster, so schema %d becomes the soft-deleted version %d"
                                .formatted(key, placed.getId(), placed.getVersion()));
            }
            return Optional.of(placed);
        }
        if (purpose != Purpose.IMPORT || placed.getDeleted() == placement.source().getDeleted()) {
            return Optional.empty();
        }
        if (isInUse || placed.getDeleted()) {
            warnings.add(key + " is deleted in only one of the registries, and stays as it is");
            return Optional.empty();
        }
        return Optional.of(placed.toBuilder().setDeleted(true).build());
    }

    /// Selects the settings that cannot affect the applications which already use the target.
    private static Map<String, SchemaSettings> planSettings(
            RegistryExport source, RegistryExport target, boolean isInUse, List<String> warnings) {
        var usedSubjects = new HashSet<>(target.settings().keySet());
        if (isInUse) {
            usedSubjects.add("");
            target.versions().forEach(each -> usedSubjects.add(each.getSubject()));
        }
        // The registry's settings come last, because its mode can forbid further changes.
        var settings = new TreeMap<String, SchemaSettings>(Comparator.reverseOrder());
        for (var each : source.settings().entrySet()) {
            if (!usedSubjects.contains(each.getKey())) {
                settings.put(each.getKey(), each.getValue());
            } else if (!each.getValue().equals(target.settings().get(each.getKey()))) {
                warnings.add(
                        scope(each.getKey())
                                + " keeps its settings, which differ from the source's: change them"
                                + " with 'weir schema config'");
            }
        }
        return settings;
    }

    static String scope(String subject) {
        return subject.isEmpty() ? "the schema registry" : "subject " + TextEscaper.quote(subject);
    }

    private void requireSameSchemas(RegistryExport source, RegistryExport target) {
        var byId = target.byId();
        for (var version : source.versions()) {
            var other = byId.get(version.getId());
            if (other != null && !isSameSchema(version, other)) {
                throw new CommandFailedException(
                        "schema id %d belongs to %s in the source, but this cluster has another schema or GUID with that id, in %s: use a cluster whose registry has not assigned these ids"
                                .formatted(
                                        version.getId(),
                                        VersionKey.of(version),
                                        VersionKey.of(other)));
            }
        }
    }

    private boolean isSameSchema(SchemaVersion source, SchemaVersion target) {
        if (!source.getGuid().isEmpty()) {
            return source.getGuid().equals(target.getGuid());
        }
        if (source.getDefinition().equals(target.getDefinition())) {
            return true;
        }
        // Only a node can tell whether the texts differ in more than their formatting.
        var lookup =
                LookupSchemaRequest.newBuilder()
                        .setSubject(target.getSubject())
                        .setDefinition(source.getDefinition())
                        .setIncludeDeleted(true);
        try {
            return schemas.lookupSchema(lookup.build()).getVersion().getId() == target.getId();
        } catch (ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.SCHEMA_NOT_FOUND)
                    || VERSION_ERRORS.contains(e.reason())) {
                return false;
            }
            throw e;
        }
    }

    /// Carries out a plan, and then reads all schemas back. If the cluster rejects a version, the
    /// others are imported before this method fails.
    ///
    /// @param warnings receives each rejection
    public void apply(SchemaImportPlan plan, Consumer<String> warnings) {
        if (plan.equals(SchemaImportPlan.EMPTY)) {
            return;
        }
        if (plan.nextId() > 0) {
            // This comes first, so that no client is assigned an id that is still to be imported.
            var _ =
                    schemas.raiseNextSchemaId(
                            RaiseNextSchemaIdRequest.newBuilder().setNextId(plan.nextId()).build());
        }
        var rejected = new HashSet<VersionKey>();
        for (var version : plan.versions()) {
            var failure = register(version, plan.purpose(), rejected);
            if (failure.isPresent()) {
                rejected.add(VersionKey.of(version));
                warnings.accept(
                        "%s (id %d) was not copied: %s"
                                .formatted(VersionKey.of(version), version.getId(), failure.get()));
            }
        }
        plan.settings().forEach((subject, settings) -> configure(subject, settings, warnings));
        verify(plan);
    }

    /// Returns the cause if the version is rejected.
    private Optional<String> register(
            SchemaVersion version, Purpose purpose, Set<VersionKey> rejected) {
        if (version.getId() > maxId(purpose)) {
            return Optional.of("its id exceeds the limit of " + maxId(purpose));
        }
        if (version.getDefinition().getReferencesList().stream()
                .map(VersionKey::of)
                .anyMatch(rejected::contains)) {
            return Optional.of("it refers to a version that was not copied");
        }
        var request =
                RegisterSchemaRequest.newBuilder()
                        .setSubject(version.getSubject())
                        .setDefinition(version.getDefinition());
        request.getOriginBuilder()
                .setId(version.getId())
                .setVersion(version.getVersion())
                .setGuid(version.getGuid())
                .setDeleted(version.getDeleted())
                .setIgnoreMode(true)
                .setSameCluster(purpose == Purpose.RESTORE_IN_PLACE);
        return rejectionOf(() -> schemas.registerSchema(request.build()));
    }

    private void configure(String subject, SchemaSettings settings, Consumer<String> warnings) {
        var request =
                AlterSchemaSettingsRequest.newBuilder()
                        .setSubject(subject)
                        .setSettings(settings)
                        .setForce(true);
        var failure = rejectionOf(() -> schemas.alterSchemaSettings(request.build()));
        if (failure.isPresent()) {
            warnings.accept(
                    "the settings of %s were not copied: %s"
                            .formatted(scope(subject), failure.get()));
        }
    }

    private static Optional<String> rejectionOf(Runnable request) {
        try {
            request.run();
            return Optional.empty();
        } catch (ClientException.Rejected e) {
            if (VERSION_ERRORS.contains(e.reason())) {
                return Optional.of(CliErrorHandler.describe(e));
            }
            throw e;
        }
    }

    private void verify(SchemaImportPlan plan) {
        var target = new RegistryExporter(schemas).export();
        requireSameSchemas(plan.source(), target);
        // A cluster refuses a schema that it has deleted permanently if its references were
        // renumbered. That must not prevent every later restore into this cluster.
        var missing =
                VersionPlacement.of(plan.source(), target).stream()
                        .filter(each -> !each.isPresent())
                        .map(VersionPlacement::source)
                        .filter(
                                each ->
                                        plan.purpose() != Purpose.RESTORE_IN_PLACE
                                                || !each.getDeleted())
                        .toList();
        if (!missing.isEmpty()) {
            throw new CommandFailedException(
                    "%d schema version(s) are missing or hidden from this user after the copy, such as %s: correct the cause and run the command again"
                            .formatted(missing.size(), VersionKey.of(missing.getFirst())));
        }
    }
}
