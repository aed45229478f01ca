// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;

import dev.weir.api.v1.AlterSchemaSettingsRequest;
import dev.weir.api.v1.DeleteSchemaVersionsRequest;
import dev.weir.api.v1.RaiseNextSchemaIdRequest;
import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.RegisterSchemaResponse;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.cli.apply.core.Change;
import dev.weir.cli.apply.core.Plan;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.Schemas;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Carries out a plan's changes to the schema registry. Not thread-safe.
final class SchemaExecutor {
    private final Schemas schemas;
    private final Plan plan;
    private final Consumer<String> warnings;

    /// The versions that did not get their planned numbers, by subject and planned number.
    private final Table<String, Integer, Integer> actualNumbers = HashBasedTable.create();

    SchemaExecutor(Schemas schemas, Plan plan, Consumer<String> warnings) {
        this.schemas = schemas;
        this.plan = plan;
        this.warnings = warnings;
    }

    /// An alias comes last, because its target may have been an alias so far.
    List<ChangeSender.Rejection> updateSettings() {
        var updates = new ArrayList<>(plan.changes(Change.SubjectUpdate.class));
        updates.sort(Comparator.comparing(update -> update.result().hasAlias()));
        return ChangeSender.sendInOrder(
                updates,
                update ->
                        schemas.alterSchemaSettings(
                                AlterSchemaSettingsRequest.newBuilder()
                                        .setSubject(update.subject())
                                        .setSettings(update.result())
                                        .setClearConfig(true)
                                        .build()));
    }

    List<ChangeSender.Rejection> createVersions() {
        var creations = plan.changes(Change.VersionCreation.class);
        int highestId = creations.stream().mapToInt(each -> each.version().getId()).max().orElse(0);
        if (highestId > 0) {
            // Otherwise a new schema could be given an id that is still to be imported.
            schemas.raiseNextSchemaId(
                    RaiseNextSchemaIdRequest.newBuilder().setNextId(highestId + 1).build());
        }
        return ChangeSender.sendInOrder(creations, creation -> create(creation.version()));
    }

    private void create(SchemaVersion planned) {
        var request =
                RegisterSchemaRequest.newBuilder()
                        .setSubject(planned.getSubject())
                        .setDefinition(planned.getDefinition());
        for (var reference : request.getDefinitionBuilder().getReferencesBuilderList()) {
            Optional.ofNullable(actualNumbers.get(reference.getSubject(), reference.getVersion()))
                    .ifPresent(reference::setVersion);
        }
        var actual =
                tryImport(planned, request.build())
                        .orElseGet(() -> schemas.registerSchema(request.build()))
                        .getVersion();
        if (actual.getVersion() != planned.getVersion()) {
            actualNumbers.put(planned.getSubject(), planned.getVersion(), actual.getVersion());
        }
    }

    /// Only the registry knows the ids of hidden and permanently deleted schemas, so an id that
    /// seemed free may not be.
    private Optional<RegisterSchemaResponse> tryImport(
            SchemaVersion planned, RegisterSchemaRequest plain) {
        if (planned.getId() == 0) {
            return Optional.empty();
        }
        var request = plain.toBuilder();
        request.getOriginBuilder()
                .setId(planned.getId())
                .setGuid(planned.getGuid())
                .setVersion(
                        actualNumbers.containsRow(planned.getSubject()) ? 0 : planned.getVersion())
                .setIgnoreMode(true);
        try {
            return Optional.of(schemas.registerSchema(request.build()));
        } catch (ClientException.Rejected e) {
            if (!e.reason().equals(ErrorReasons.SCHEMA_CONFLICT)) {
                throw e;
            }
            warnings.accept(
                    "a version of subject %s cannot keep its id %d: %s"
                            .formatted(planned.getSubject(), planned.getId(), e.getMessage()));
            return Optional.empty();
        }
    }

    List<ChangeSender.Rejection> deleteVersions() {
        return ChangeSender.sendInOrder(
                plan.changes(Change.VersionDeletion.class),
                deletion ->
                        schemas.deleteSchemaVersions(
                                DeleteSchemaVersionsRequest.newBuilder()
                                        .setSubject(deletion.subject())
                                        .setVersion(deletion.version())
                                        .build()));
    }
}
