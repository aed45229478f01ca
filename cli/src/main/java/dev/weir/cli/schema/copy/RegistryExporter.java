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

    /// The result of [#exportAvailable].
    ///
    /// @param isStale whether the export may lack the latest changes
    public record Result(RegistryExport export, boolean isStale) {}

    /// Returns everything that was registered before this call and is not deleted during it.
    public RegistryExport export() {
        return readAll(/* allowsStale= */ false).export();
    }

    /// Like [#export], but also succeeds if the cluster cannot confirm that the result is current,
    /// as without a metadata quorum.
    public Result exportAvailable() {
        return readAll(/* allowsStale= */ true);
    }

    private Result readAll(boolean allowsStale) {
        var collector = new VersionCollector();
        boolean isStale =
                forEachVersion(
                        ListSchemaVersionsRequest.newBuilder()
                                .setIncludeDeleted(true)
                                .setAllowStale(allowsStale)
                                .build(),
                        collector::add);
        var versions = collector.inDependencyOrder(this::read);
        // The other responses do not report staleness, so they must be current if the versions are.
        var settings = new HashMap<String, SchemaSettings>();
        subjects(
                        ListSubjectsRequest.newBuilder()
                                .setIncludeInactive(true)
                                .setAllowStale(isStale)
                                .build())
                .forEach(each -> settings.put(each.getSubject(), each.getSettings()));
        var global = GetSchemaSettingsRequest.newBuilder().setAllowStale(isStale).build();
        settings.put("", schemas.getSchemaSettings(global).getOwn());
        return new Result(new RegistryExport(versions, settings, highestId(isStale)), isStale);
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

    /// Passes the versions of all pages to `action`, and returns whether any page was stale.
    public boolean forEachVersion(ListSchemaVersionsRequest first, Consumer<SchemaVersion> action) {
        boolean isStale = false;
        var request = first.toBuilder();
        while (true) {
            var page = schemas.listSchemaVersions(request.build());
            page.getVersionsList().forEach(action);
            isStale |= page.getStale();
            if (!page.getMore()) {
                return isStale;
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

    private int highestId(boolean allowsStale) {
        try {
            return schemas.describeSchemaRegistry(
                            DescribeSchemaRegistryRequest.newBuilder()
                                    .setAllowStale(allowsStale)
                                    .build())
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
