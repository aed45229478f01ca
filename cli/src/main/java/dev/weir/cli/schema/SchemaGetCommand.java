// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import com.google.protobuf.Message;

import dev.weir.api.v1.GetSchemaRequest;
import dev.weir.api.v1.GetSchemaVersionRequest;
import dev.weir.api.v1.SchemaDefinition;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `weir schema get` command, which prints a schema.
@Command(
        name = "get",
        description =
                "Prints a schema; by default, the subject's latest version. Its id, type and"
                        + " references go to standard error.",
        footer = {
            "",
            "Examples:",
            "  weir schema get orders-value",
            "  weir schema get orders-value --version 1",
            "  weir schema get --id 1 --output json"
        })
final class SchemaGetCommand extends ClientCommand {
    @Parameters(
            arity = "0..1",
            paramLabel = "SUBJECT",
            description = "The subject, such as orders-value.")
    private String subject = "";

    @Mixin private VersionOption version = new VersionOption();

    @Option(
            names = "--id",
            paramLabel = "N",
            description = "The id of a schema, instead of a subject.")
    private @Nullable Integer id;

    @Override
    protected void run(WeirClient client) {
        if (id == null ? subject.isEmpty() : (!subject.isEmpty() || version.value() != 0)) {
            throw new CommandFailedException(
                    "specify either a SUBJECT, with or without --version, or --id");
        }
        if (id != null) {
            var request = GetSchemaRequest.newBuilder().setId(id).setIncludeDetails(isJsonOutput());
            var schema = client.schemas().getSchema(request.build());
            print(schema, schema.getId(), schema.getDefinition());
            return;
        }
        var request =
                GetSchemaVersionRequest.newBuilder()
                        .setSubject(subject)
                        .setVersion(version.value())
                        .setIncludeDeleted(version.value() > 0);
        var found = client.schemas().getSchemaVersion(request.build()).getVersion();
        print(found, found.getId(), found.getDefinition());
    }

    private void print(Message response, int schemaId, SchemaDefinition definition) {
        if (isJsonOutput()) {
            out().println(ProtoJsonConverter.of(response));
            return;
        }
        err().println("id: " + schemaId);
        SchemaText.attributes(definition).forEach(err()::println);
        SchemaText.lines(definition).forEach(out()::println);
    }
}
