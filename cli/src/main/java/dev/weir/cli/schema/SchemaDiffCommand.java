// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import dev.weir.api.v1.GetSchemaVersionRequest;
import dev.weir.api.v1.ListSchemaVersionsRequest;
import dev.weir.api.v1.SchemaVersion;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.schema.copy.RegistryExporter;
import dev.weir.client.Schemas;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/// The `weir schema diff` command, which compares two versions of a subject.
@Command(
        name = "diff",
        description =
                "Compares two versions of a subject. Removed lines start with -, and added lines"
                        + " with +.",
        footer = {
            "",
            "Examples:",
            "  weir schema diff orders-value",
            "  weir schema diff orders-value --from 1 --to 2"
        })
final class SchemaDiffCommand extends ClientCommand {
    @Parameters(
            index = "0",
            paramLabel = "SUBJECT",
            description = "The subject, such as orders-value.")
    private String subject = "";

    @Option(
            names = "--from",
            paramLabel = "N",
            converter = VersionOption.Converter.class,
            description = "The old version. Default: the one before --to.")
    private int from;

    @Option(
            names = "--to",
            paramLabel = "N",
            converter = VersionOption.Converter.class,
            description = "The new version. Default: the latest.")
    private int to;

    @Override
    protected void run(WeirClient client) {
        var schemas = client.schemas();
        var after = read(schemas, to);
        var before = read(schemas, from == 0 ? previous(schemas, after.getVersion()) : from);
        var lines = LineDiff.of(lines(before), lines(after));
        if (isJsonOutput()) {
            var json =
                    JsonBuilder.object()
                            .put("from", before.getVersion())
                            .put("to", after.getVersion())
                            .put("lines", lines);
            out().println(json);
            return;
        }
        out().printf("--- version %d (id %d)%n", before.getVersion(), before.getId());
        out().printf("+++ version %d (id %d)%n", after.getVersion(), after.getId());
        lines.forEach(out()::println);
    }

    private SchemaVersion read(Schemas schemas, int version) {
        var request =
                GetSchemaVersionRequest.newBuilder()
                        .setSubject(subject)
                        .setVersion(version)
                        .setIncludeDeleted(version > 0);
        return schemas.getSchemaVersion(request.build()).getVersion();
    }

    private int previous(Schemas schemas, int version) {
        var request =
                ListSchemaVersionsRequest.newBuilder()
                        .setSubject(subject)
                        .setExact(true)
                        .setOmitContent(true);
        var numbers = new TreeSet<Integer>();
        new RegistryExporter(schemas)
                .forEachVersion(request.build(), each -> numbers.add(each.getVersion()));
        var previous = numbers.lower(version);
        if (previous == null) {
            throw new CommandFailedException(
                    "%s has no active version before %d: specify --from"
                            .formatted(subject, version));
        }
        return previous;
    }

    private static List<String> lines(SchemaVersion version) {
        var lines = new ArrayList<>(SchemaText.attributes(version.getDefinition()));
        lines.addAll(SchemaText.lines(version.getDefinition()));
        return lines;
    }
}
