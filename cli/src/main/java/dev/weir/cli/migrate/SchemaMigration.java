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

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Keeps copying the source's schema registry during a migration, because producers register
/// further schemas until the cutover. Not thread-safe.
final class SchemaMigration {
    private static final long SYNC_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    private final SourceRegistry source;
    private final SchemaImporter importer;
    private final Consumer<String> status;
    private final Set<String> reportedWarnings = new HashSet<>();
    private long nextSyncNs = System.nanoTime();

    /// @param status receives lines for the operator
    SchemaMigration(SourceRegistry source, WeirClient target, Consumer<String> status) {
        this.source = source;
        this.importer = new SchemaImporter(target);
        this.status = status;
    }

    /// Compares the registries and reports the result, without changing anything.
    SchemaImportPlan plan() {
        var plan = importer.plan(source.export(this::warnOnce), Purpose.IMPORT);
        plan.warnings().forEach(this::warnOnce);
        status.accept(plan.summary());
        return plan;
    }

    /// Copies the missing schemas, or throws.
    void sync() {
        try {
            importer.apply(plan(), this::warnOnce);
        } finally {
            nextSyncNs = System.nanoTime() + SYNC_INTERVAL_NS;
        }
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
            status.accept(
                    "warning: the schemas are not up to date: " + CliErrorHandler.describe(e));
        }
    }

    private void warnOnce(String warning) {
        if (reportedWarnings.add(warning)) {
            status.accept("warning: " + warning);
        }
    }
}
