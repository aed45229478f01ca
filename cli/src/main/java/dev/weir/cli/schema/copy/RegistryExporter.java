// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema.copy;

import dev.weir.api.v1.DescribeSchemaRegistryRequest;
import dev.weir.api.v1.GetSchemaSettingsRequest;
import dev.weir.api.v1.GetSchemaVersionRequest;
import dev.weir.api.v1.ListSchemaVersionsRequest;
import dev.weir.api.v1.ListSubjectsRequest;
import dev.weir.api.v1.SchemaSettings;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.api.v1.SubjectSummary;
import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.Schemas;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// Reads a cluster's schema registry page by page, as far as the user may describe its subjects.
/// Every method throws a [ClientException] if a request fails. Thread-safe.
public final class RegistryExporter {
    private final Schemas schemas;

    public RegistryExporter(Schemas schemas) {
        this.schemas = schemas;
    }

    /// Returns everything that was registered before this call and is not deleted during it.
    public RegistryExport export() {
        var collector = new VersionCollector();
        forEachVersion(
                ListSchemaVersionsRequest.newBuilder().setIncludeDeleted(true).build(),
                collector::add);
        var versions = collector.inDependencyOrder(this::read);
        var settings = new HashMap<String, SchemaSettings>();
        subjects(ListSubjectsRequest.newBuilder().setIncludeInactive(true).build())
                .forEach(each -> settings.put(each.getSubject(), each.getSettings()));
        settings.put(
                "",
                schemas.getSchemaSettings(GetSchemaSettingsRequest.getDefaultInstance()).getOwn());
        return new RegistryExport(versions, settings, highestId());
    }

    /// Returns the subjects of all pages.
    public List<SubjectSummary> subjects(ListSubjectsRequest first) {
        var subjects = new ArrayList<SubjectSummary>();
        var request = first.toBuilder();
        while (true) {
            var page = schemas.listSubjects(request.build());
            subjects.addAll(page.getSubjectsList());
            if (!page.getMore()) {
                return subjects;
            }
            request.setAfterSubject(subjects.getLast().getSubject());
        }
    }

    /// Passes the versions of all pages to `action`.
    public void forEachVersion(ListSchemaVersionsRequest first, Consumer<SchemaVersion> action) {
        var request = first.toBuilder();
        while (true) {
            var page = schemas.listSchemaVersions(request.build());
            page.getVersionsList().forEach(action);
            if (!page.getMore()) {
                return;
            }
            var last = page.getVersionsList().getLast();
            request.setAfterSubject(last.getSubject()).setAfterVersion(last.getVersion());
        }
    }

    private Optional<SchemaVersion> read(VersionKey key) {
        var request =
                GetSchemaVersionRequest.newBuilder()
                        .setSubject(key.subject())
                        .setVersion(key.version())
                        .setIncludeDeleted(true);
        try {
            return Optional.of(schemas.getSchemaVersion(request.build()).getVersion());
        } catch (ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.SCHEMA_NOT_FOUND)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private int highestId() {
        try {
            return schemas.describeSchemaRegistry(
                            DescribeSchemaRegistryRequest.getDefaultInstance())
                    .getHighestId();
        } catch (ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.ACL_DENIED)) {
                // The export then has the highest id of its own versions.
                return 0;
            }
            throw e;
        }
    }
}
