// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import dev.weir.api.v1.DeleteSchemaVersionsRequest;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.command.ConfirmationOptions;
import dev.weir.cli.output.ProtoJsonConverter;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// The `weir schema delete` command, which deletes versions of a subject.
@Command(
        name = "delete",
        description =
                "Deletes one version of a subject or, without --version, all of them. By default"
                        + " the deletion is soft: records with these schemas can still be decoded.",
        footer = {
            "",
            "Examples:",
            "  weir schema delete orders-value --version 1",
            "  weir schema delete orders-value",
            "  weir schema delete orders-value --permanent --yes"
        })
final class SchemaDeleteCommand extends ClientCommand {
    @Parameters(
            index = "0",
            paramLabel = "SUBJECT",
            description = "The subject, such as orders-value.")
    private String subject = "";

    @Mixin private VersionOption version = new VersionOption();

    @Option(
            names = "--permanent",
            description =
                    "Remove versions that are already soft-deleted. Once a schema has no version in"
                            + " any subject, its records cannot be decoded.")
    private boolean isPermanent;

    @Option(names = "--yes", description = "Delete permanently without asking.")
    private boolean isConfirmed;

    @Override
    protected void run(WeirClient client) {
        if (isPermanent && !isConfirmed) {
            err().println("warning: records with a permanently deleted schema cannot be decoded");
            ConfirmationOptions.prompt(this, "this would delete schemas permanently");
        }
        var request =
                DeleteSchemaVersionsRequest.newBuilder()
                        .setSubject(subject)
                        .setPermanent(isPermanent);
        if (version.value() == 0) {
            request.setAll(true);
        } else {
            request.setVersion(version.value());
        }
        var response = client.schemas().deleteSchemaVersions(request.build());
        if (isJsonOutput()) {
            out().println(ProtoJsonConverter.of(response));
        } else {
            out().printf(
                            "%s version(s) %s of %s%n",
                            isPermanent ? "permanently deleted" : "soft-deleted",
                            response.getVersionsList(),
                            subject);
        }
    }
}
