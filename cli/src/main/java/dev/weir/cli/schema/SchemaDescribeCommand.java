// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import dev.weir.api.v1.DescribeSchemaRegistryRequest;
import dev.weir.api.v1.GetSchemaSettingsRequest;
import dev.weir.api.v1.GetSchemaSettingsResponse;
import dev.weir.api.v1.ListSchemaVersionsRequest;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.cli.output.TextTable;
import dev.weir.cli.schema.copy.RegistryExporter;
import dev.weir.client.Schemas;
import dev.weir.client.WeirClient;
import dev.weir.common.config.ConfigUnit;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

import java.util.ArrayList;

/// The `weir schema describe` command, which shows a subject or the registry.
@Command(
        name = "describe",
        description =
                "Shows a subject's settings and versions. Without a subject, shows the registry's"
                        + " settings, size and highest id.",
        footer = {"", "Examples:", "  weir schema describe orders-value", "  weir schema describe"})
final class SchemaDescribeCommand extends ClientCommand {
    @Parameters(
            arity = "0..1",
            paramLabel = "SUBJECT",
            description = "The subject, such as orders-value.")
    private String subject = "";

    @Override
    protected void run(WeirClient client) {
        var schemas = client.schemas();
        var settings =
                schemas.getSchemaSettings(
                        GetSchemaSettingsRequest.newBuilder().setSubject(subject).build());
        if (subject.isEmpty()) {
            describeRegistry(schemas, settings);
        } else {
            describeSubject(schemas, settings);
        }
    }

    private void describeRegistry(Schemas schemas, GetSchemaSettingsResponse settings) {
        var registry =
                schemas.describeSchemaRegistry(DescribeSchemaRegistryRequest.getDefaultInstance());
        if (isJsonOutput()) {
            out().println(
                            ProtoJsonConverter.of(registry)
                                    .put("settings", ProtoJsonConverter.of(settings)));
            return;
        }
        SchemaText.print(out(), settings);
        out().println("subjects: " + registry.getSubjectCount());
        out().println("schemas: " + registry.getSchemaCount());
        out().println("upper bound of the assigned ids: " + registry.getHighestId());
        out().printf(
                        "size: %s of %s%n",
                        ConfigUnit.BYTES.format(registry.getUsedBytes()),
                        ConfigUnit.BYTES.format(registry.getMaxBytes()));
    }

    private void describeSubject(Schemas schemas, GetSchemaSettingsResponse settings) {
        var request =
                ListSchemaVersionsRequest.newBuilder()
                        .setSubject(subject)
                        .setExact(true)
                        .setIncludeDeleted(true)
                        .setOmitContent(!isJsonOutput());
        var versions = new ArrayList<SchemaVersion>();
        new RegistryExporter(schemas).forEachVersion(request.build(), versions::add);
        if (isJsonOutput()) {
            var json =
                    JsonBuilder.object()
                            .put("settings", ProtoJsonConverter.of(settings))
                            .put(
                                    "versions",
                                    versions.stream().map(ProtoJsonConverter::of).toList());
            out().println(json);
            return;
        }
        SchemaText.print(out(), settings);
        var table = new TextTable("VERSION", "ID", "TYPE", "STATE", "GUID");
        for (var each : versions) {
            table.add(
                    each.getVersion(),
                    each.getId(),
                    SchemaText.name(each.getDefinition().getType()),
                    each.getDeleted() ? "deleted" : "active",
                    each.getGuid());
        }
        table.print(out());
    }
}
