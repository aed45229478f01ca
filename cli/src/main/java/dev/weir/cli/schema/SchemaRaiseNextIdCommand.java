// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import dev.weir.api.v1.RaiseNextSchemaIdRequest;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.client.WeirClient;
import dev.weir.common.config.SchemaConfigKeys;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// The `weir schema raise-next-id` command, which makes the registry skip ids.
@Command(
        name = "raise-next-id",
        description =
                "Makes the registry assign no id below ID. Use it when records or clients may have"
                    + " ids that the registry does not know, such as those of another registry. It"
                    + " cannot be undone.",
        footer = {"", "Examples:", "  weir schema raise-next-id 1000000"})
final class SchemaRaiseNextIdCommand extends ClientCommand {
    @Parameters(
            paramLabel = "ID",
            description = "The lowest id of a new schema, at most 2000000000.")
    private int nextId;

    @Override
    protected void run(WeirClient client) {
        if (nextId > SchemaConfigKeys.MAX_EXPLICIT_ID) {
            throw new CommandFailedException(
                    "ID must be at most " + SchemaConfigKeys.MAX_EXPLICIT_ID + ", not " + nextId);
        }
        var request = RaiseNextSchemaIdRequest.newBuilder().setNextId(nextId).build();
        var _ = client.schemas().raiseNextSchemaId(request);
        if (isJsonOutput()) {
            out().println(JsonBuilder.object().put("minNextId", nextId));
        } else {
            out().println("new schemas get ids of at least " + nextId);
        }
    }
}
