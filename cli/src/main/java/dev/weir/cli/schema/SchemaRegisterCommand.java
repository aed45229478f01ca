// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;

/// The `weir schema register` command, which adds a schema to a subject.
@Command(
        name = "register",
        description =
                "Adds a schema to a subject as its next version, if it is compatible. If the"
                        + " subject already has the schema, prints that version.",
        footer = {
            "",
            "Examples:",
            "  weir schema register orders-value order.avsc",
            "  weir schema register money money.proto",
            "  weir schema register prices-value price.proto --reference money.proto=money:1"
        })
final class SchemaRegisterCommand extends ClientCommand {
    @Mixin private SchemaFileOptions file = new SchemaFileOptions();

    @Option(
            names = "--normalize",
            description = "Store the normalized form, so that equivalent texts get the same id.")
    private boolean normalize;

    @Override
    protected void run(WeirClient client) throws IOException {
        var request =
                RegisterSchemaRequest.newBuilder()
                        .setSubject(file.subject())
                        .setDefinition(file.read())
                        .setNormalize(normalize);
        var version = client.schemas().registerSchema(request.build()).getVersion();
        if (isJsonOutput()) {
            out().println(ProtoJsonConverter.of(version));
        } else {
            out().printf(
                            "registered as version %d of %s, with id %d%n",
                            version.getVersion(), file.subject(), version.getId());
        }
    }
}
