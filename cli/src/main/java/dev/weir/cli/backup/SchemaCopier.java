// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.GetSchemaSettingsRequest;
import dev.weir.cli.backup.core.BackupManifest;
import dev.weir.cli.backup.core.SchemaBackup;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.schema.copy.RegistryExport;
import dev.weir.cli.schema.copy.RegistryExporter;
import dev.weir.cli.schema.copy.SchemaImportPlan;
import dev.weir.cli.schema.copy.SchemaImportPlan.Purpose;
import dev.weir.cli.schema.copy.SchemaImporter;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.WeirClient;
import dev.weir.common.config.SchemaConfigKeys;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Copies a cluster's schema registry into a backup, and back into a cluster. Records that were
/// written with a schema cannot be decoded without it, so a backup never drops a schema. Not
/// thread-safe.
///
/// To drop the schemas that were deleted permanently, an operator backs up to a new directory. All
/// schemas are held in memory, so more than about 50 MB of them need `WEIR_HEAP=1g`.
final class SchemaCopier {
    private static final String ALTERNATIVE = "leave out the schemas with --skip-schemas";

    /// Limits the ids that a restore skips if a clock is wrong. About three years.
    private static final int MAX_AGE_SECONDS = 100_000_000;

    /// No cluster has had tiered storage before this time.
    private static final Instant TIERING_ORIGIN = Instant.parse("2026-01-01T00:00:00Z");

    private final WeirClient client;
    private final BackupDirectory directory;
    private final ClusterRetrier retrier;

    SchemaCopier(WeirClient client, BackupDirectory directory, ClusterRetrier retrier) {
        this.client = client;
        this.directory = directory;
        this.retrier =
                retrier.withRemedy("correct this and run the command again, or " + ALTERNATIVE);
    }

    /// Writes the schema file of a run. Must follow the copying of records, so that the file has
    /// the schemas of all of them. If the registry cannot be read, the result has the cause.
    @Nullable SchemaBackup save(BackupManifest previous) {
        var earlier = directory.readSchemas(previous);
        var export = new AtomicReference<RegistryExporter.Result>();
        var failure =
                retrier.tryRun("read the schemas", () -> 0, () -> export.set(update(earlier)));
        if (failure.isPresent()) {
            return keep(previous, ClusterRetrier.describe(failure.get()));
        }
        var updated = Objects.requireNonNull(export.get());
        var saved =
                updated.export().equals(earlier)
                        ? keep(previous, null)
                        : directory.writeSchemas(updated.export());
        return updated.isStale()
                ? new SchemaBackup(
                        saved == null ? null : saved.sha256(),
                        updated.export().versions().size(),
                        null,
                        /* isStale= */ true)
                : saved;
    }

    /// Returns the manifest's entry for a run that keeps the previous schema file, if there is one.
    static @Nullable SchemaBackup keep(BackupManifest previous, @Nullable String failure) {
        var schemas = previous.schemas();
        var sha256 = schemas == null ? null : schemas.sha256();
        return sha256 == null && failure == null
                ? null
                : new SchemaBackup(sha256, previous.schemaVersions(), failure, false);
    }

    private RegistryExporter.Result update(RegistryExport earlier) {
        RegistryExporter.Result current;
        try {
            current = new RegistryExporter(client.schemas()).exportAvailable();
        } catch (ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.UNSUPPORTED)) {
                // The node uses an external registry.
                return new RegistryExporter.Result(earlier, false);
            }
            throw e;
        }
        var vanished = activeSubjects(earlier);
        vanished.removeAll(activeSubjects(current.export()));
        for (var subject : vanished) {
            // A list omits hidden subjects like deleted ones, but this request fails for them.
            var _ =
                    client.schemas()
                            .getSchemaSettings(
                                    GetSchemaSettingsRequest.newBuilder()
                                            .setSubject(subject)
                                            .setAllowStale(current.isStale())
                                            .build());
        }
        var merged =
                current.isStale()
                        ? current.export().withMissingPartsOf(earlier)
                        : current.export().withRemovedVersionsOf(earlier);
        return new RegistryExporter.Result(merged, current.isStale());
    }

    private static Set<String> activeSubjects(RegistryExport export) {
        var subjects = new TreeSet<>(export.settings().keySet());
        export.versions().stream()
                .filter(each -> !each.getDeleted())
                .forEach(each -> subjects.add(each.getSubject()));
        return subjects;
    }

    /// Checks the backup's schemas against the cluster's, without changing anything.
    ///
    /// @param selection present if only some topics are restored; their names in the cluster. In
    ///   the original cluster, that must not bring back settings which were removed since the
    ///   backup
    /// @param hasUnknownIds whether restored records can have ids that another cluster assigned
    ///   after the backup. New schemas must not get those ids, even if the backup has no schemas
    SchemaImportPlan plan(
            BackupManifest manifest, Optional<List<String>> selection, boolean hasUnknownIds) {
        boolean isInPlace =
                !hasUnknownIds
                        && client.admin().serverInfo().getClusterId().equals(manifest.clusterId());
        var saved = directory.readSchemas(manifest);
        if (hasUnknownIds && saved.highestId() == 0 && hasRegistry()) {
            int highestId = manifest.run() == 0 ? assumedHighestId(Instant.now()) : 1;
            saved = new RegistryExport(saved.versions(), saved.settings(), highestId);
        }
        var stored = isInPlace ? saved : withIdsSince(saved, manifest.createdAtMs());
        var export = isInPlace && selection.isPresent() ? stored.withoutSettings() : stored;
        var purpose = isInPlace ? Purpose.RESTORE_IN_PLACE : Purpose.RESTORE;
        var subjects = selection.map(SchemaCopier::subjectsOf);
        try {
            return retrier.call(
                    "compare the schemas",
                    () -> new SchemaImporter(client).plan(export, purpose, subjects));
        } catch (CommandFailedException e) {
            throw withAlternative(e);
        }
    }

    /// Returns a warning for a restore of records whose schemas the backup may lack, unless the
    /// cluster is known to have no other schema ids. Skipping ids protects only later schemas.
    Optional<String> warnAboutIdCollisions(BackupManifest manifest) {
        String situation;
        try {
            var ids = new TreeSet<Integer>();
            new RegistryExporter(client.schemas())
                    .export()
                    .versions()
                    .forEach(each -> ids.add(each.getId()));
            directory.readSchemas(manifest).versions().forEach(each -> ids.remove(each.getId()));
            if (ids.isEmpty()) {
                return Optional.empty();
            }
            situation =
                    "already has %d schema id(s) of its own, from %d to %d"
                            .formatted(ids.size(), ids.first(), ids.last());
        } catch (ClientException | CommandFailedException e) {
            situation = "cannot be checked (" + e.getMessage() + ")";
        }
        return Optional.of(
                "this cluster's registry %s: if the source cluster gave one of its ids to another schema, restored tiered records are decoded with the wrong schema; unless their schemas are the same, restore into a cluster with an empty registry"
                        .formatted(situation));
    }

    /// Returns the highest id to assume for a lost cluster without a backup. That cluster may have
    /// been restored in the same way, and has then skipped up to one id per second, so the result
    /// grows twice as fast. The limit leaves ids for new schemas even if the clock is wrong.
    static int assumedHighestId(Instant now) {
        return Math.clamp(
                2 * Duration.between(TIERING_ORIGIN, now).toSeconds(),
                1,
                SchemaConfigKeys.MAX_SKIPPED_ID / 2);
    }

    /// Returns false if the cluster uses an external registry.
    private boolean hasRegistry() {
        return retrier.call(
                "describe the schema registry",
                () -> {
                    try {
                        var _ =
                                client.schemas()
                                        .getSchemaSettings(
                                                GetSchemaSettingsRequest.getDefaultInstance());
                        return true;
                    } catch (ClientException.Rejected e) {
                        if (e.reason().equals(ErrorReasons.UNSUPPORTED)) {
                            return false;
                        }
                        throw e;
                    }
                });
    }

    /// Raises the highest id by one for each second since the backup, because the source cluster
    /// skips that many when it restarts.
    private static RegistryExport withIdsSince(RegistryExport saved, long createdAtMs) {
        if (saved.highestId() == 0 || saved.highestId() > SchemaConfigKeys.MAX_SKIPPED_ID) {
            return saved;
        }
        long ageSeconds = TimeUnit.MILLISECONDS.toSeconds(System.currentTimeMillis() - createdAtMs);
        int highestId = saved.highestId() + Math.clamp(ageSeconds, 0, MAX_AGE_SECONDS);
        return new RegistryExport(saved.versions(), saved.settings(), highestId);
    }

    private static Set<String> subjectsOf(List<String> topics) {
        return topics.stream()
                .flatMap(topic -> Stream.of(topic + "-key", topic + "-value"))
                .collect(Collectors.toSet());
    }

    /// Carries out the result of [#plan].
    void restore(SchemaImportPlan plan, BackupListener listener) {
        listener.onProgress("restoring the schemas");
        try {
            retrier.run(
                    "restore the schemas",
                    () -> new SchemaImporter(client).apply(plan, listener::onWarning));
        } catch (CommandFailedException e) {
            throw withAlternative(e);
        }
    }

    private static BackupException withAlternative(CommandFailedException conflict) {
        return new BackupException(
                conflict.getMessage()
                        + "; if the cluster has all schemas of the restored records, "
                        + ALTERNATIVE,
                conflict);
    }
}
