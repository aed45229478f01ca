// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import dev.weir.api.v1.ListSubjectsRequest;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.cli.output.TextTable;
import dev.weir.cli.schema.copy.RegistryExporter;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.OptionalLong;

/// The `weir schema list` command, which lists subjects.
@Command(
        name = "list",
        description = "Lists the subjects that you may describe.",
        footer = {
            "",
            "Examples:",
            "  weir schema list",
            "  weir schema list --prefix orders --deleted"
        })
final class SchemaListCommand extends ClientCommand {
    @Option(
            names = "--prefix",
            paramLabel = "TEXT",
            description = "List only the subjects that start with TEXT.")
    private String prefix = "";

    @Option(
            names = "--deleted",
            description = "Include the subjects that have only soft-deleted versions or settings.")
    private boolean includesDeleted;

    @Override
    protected void run(WeirClient client) {
        var request =
                ListSubjectsRequest.newBuilder()
                        .setPrefix(prefix)
                        .setIncludeInactive(includesDeleted);
        var subjects = new RegistryExporter(client.schemas()).subjects(request.build());
        if (isJsonOutput()) {
            var items = subjects.stream().map(ProtoJsonConverter::of).toList();
            out().println(JsonBuilder.object().put("subjects", items));
            return;
        }
        var table =
                new TextTable(
                        "SUBJECT", "TYPE", "VERSIONS", "DELETED", "LATEST ID", "COMPATIBILITY");
        for (var each : subjects) {
            table.add(
                    each.getSubject(),
                    SchemaText.name(each.getType()),
                    each.getVersionsCount(),
                    each.getDeletedVersionsCount(),
                    each.getLatestId() == 0
                            ? OptionalLong.empty()
                            : OptionalLong.of(each.getLatestId()),
                    SchemaText.name(each.getSettings().getCompatibility()));
        }
        table.print(out());
    }
}
