// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.schema.copy.SchemaImportPlan.Purpose;
import dev.weir.cli.schema.copy.SchemaImporter;
import dev.weir.cli.schema.copy.SourceRegistryOptions;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.ArrayList;

/// The `weir schema import` command, which copies another registry.
@Command(
        name = "import",
        description =
                "Copies the schemas and settings of a registry with Confluent's REST API. Schemas"
                        + " keep their ids, so existing records stay readable. The command can be"
                        + " repeated, and does not change the source.",
        footer = {
            "",
            "Examples:",
            "  weir schema import --from http://registry:8081 --dry-run",
            "  weir schema import --from http://registry:8081"
        })
final class SchemaImportCommand extends ClientCommand {
    @Option(
            names = "--from",
            required = true,
            paramLabel = "URL",
            description = "The URL of the source registry.")
    private String url = "";

    @Mixin private SourceRegistryOptions source = new SourceRegistryOptions();

    @Option(
            names = "--dry-run",
            description = "Check for conflicts and count the missing versions, but change nothing.")
    private boolean isDryRun;

    @Override
    protected void run(WeirClient client) throws IOException, GeneralSecurityException {
        var importer = new SchemaImporter(client);
        var omitted = new ArrayList<String>();
        var plan = importer.plan(source.open(url).export(this::warn, omitted::add), Purpose.IMPORT);
        omitted.forEach(this::warn);
        plan.warnings().forEach(this::warn);
        if (isDryRun) {
            err().println("dry run: nothing was imported");
        } else {
            importer.apply(plan, this::warn);
            if (!omitted.isEmpty()) {
                throw new CommandFailedException(
                        "the import is incomplete: %d subject(s) or version(s) in the warnings were left out, so records that use them cannot be decoded; all others were imported"
                                .formatted(omitted.size()));
            }
        }
        if (isJsonOutput()) {
            var json =
                    JsonBuilder.object()
                            .put("dryRun", isDryRun)
                            .put("schemaVersions", plan.source().versions().size())
                            .put("changedVersions", plan.versions().size());
            out().println(json);
        } else {
            out().println(isDryRun ? plan.summary() : "import complete (" + plan.summary() + ")");
        }
    }

    private void warn(String message) {
        err().println("warning: " + message);
    }
}
