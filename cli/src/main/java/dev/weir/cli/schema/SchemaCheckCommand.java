// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import dev.weir.api.v1.CheckSchemaCompatibilityRequest;
import dev.weir.api.v1.SchemaIncompatibility;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.WeirClient;
import dev.weir.common.text.TextEscaper;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;

/// The `weir schema check` command, which tests the compatibility of a schema.
@Command(
        name = "check",
        description =
                "Tests a schema against the subject's compatibility level, without registering it."
                    + " By default, it is compared with the same versions as in a registration. The"
                    + " exit code is 1 if it is incompatible, or changes a time unit of Debezium,"
                    + " which a registration accepts.",
        footer = {
            "",
            "Examples:",
            "  weir schema check orders-value order.avsc",
            "  weir schema check orders-value order.avsc --version 1"
        })
final class SchemaCheckCommand extends ClientCommand {
    @Mixin private SchemaFileOptions file = new SchemaFileOptions();

    @Mixin private VersionOption version = new VersionOption();

    @Override
    protected void run(WeirClient client) throws IOException {
        var request =
                CheckSchemaCompatibilityRequest.newBuilder()
                        .setSubject(file.subject())
                        .setDefinition(file.read())
                        .setVersion(version.value());
        var response = client.schemas().checkSchemaCompatibility(request.build());
        boolean isCompatible = response.getIncompatibilitiesCount() == 0;
        if (isJsonOutput()) {
            out().println(ProtoJsonConverter.of(response).put("compatible", isCompatible));
        } else if (isCompatible) {
            out().println("compatible");
        } else {
            response.getIncompatibilitiesList().forEach(this::print);
        }
        if (!isCompatible) {
            throw new CommandFailedException(
                    "the schema is incompatible with "
                            + file.subject()
                            + ": change it, or change the level with 'weir schema config'");
        }
    }

    private void print(SchemaIncompatibility cause) {
        out().printf(
                        "version %d, %s: %s%n",
                        cause.getVersion(), TextEscaper.controls(cause.getPath()), cause.getRule());
        out().println("  " + TextEscaper.controls(cause.getMessage()));
        out().println("  " + TextEscaper.controls(cause.getRemedy()));
    }
}
