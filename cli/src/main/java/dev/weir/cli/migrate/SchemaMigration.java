// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.cli.command.CliErrorHandler;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.schema.copy.SchemaImportPlan;
import dev.weir.cli.schema.copy.SchemaImportPlan.Purpose;
import dev.weir.cli.schema.copy.SchemaImporter;
import dev.weir.cli.schema.copy.SourceRegistry;
import dev.weir.client.ClientException;
import dev.weir.client.WeirClient;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/// Keeps copying the source's schema registry during a migration, because producers register
/// further schemas until the cutover. Not thread-safe.
final class SchemaMigration {
    private static final long SYNC_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    private final SourceRegistry source;
    private final SchemaImporter importer;
    private final MigrationReport report;
    private final List<String> omitted = new ArrayList<>();
    private long nextSyncNs = System.nanoTime();

    SchemaMigration(SourceRegistry source, WeirClient target, MigrationReport report) {
        this.source = source;
        this.importer = new SchemaImporter(target);
        this.report = report;
    }

    /// Compares the registries and reports the result, without changing anything.
    SchemaImportPlan plan() {
        omitted.clear();
        var plan = importer.plan(source.export(report::warn, omitted::add), Purpose.IMPORT);
        omitted.forEach(report::warn);
        plan.warnings().forEach(report::warn);
        report.status(plan.summary());
        return plan;
    }

    /// Copies the missing schemas, or throws.
    void sync() {
        try {
            importer.apply(plan(), report::warn);
        } finally {
            nextSyncNs = System.nanoTime() + SYNC_INTERVAL_NS;
        }
    }

    /// Like [#sync], for the last time. The schemas that cannot be copied count as missing.
    void finish() {
        sync();
        omitted.forEach(
                each -> report.addMissing(each + "; if no record needs it, use --skip-schemas"));
    }

    /// Like [#sync], at most once a minute. A failure is only reported, so that records are still
    /// copied.
    void syncIfDue() {
        if (System.nanoTime() - nextSyncNs < 0) {
            return;
        }
        try {
            sync();
        } catch (CommandFailedException | ClientException e) {
            report.status(
                    "warning: the schemas are not up to date: " + CliErrorHandler.describe(e));
        }
    }
}
