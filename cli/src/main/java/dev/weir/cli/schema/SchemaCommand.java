// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import dev.weir.cli.command.Subcommand;

import picocli.CommandLine.Command;

import java.util.List;

/// The `weir schema` command group, which manages the built-in schema registry.
@Command(
        name = "schema",
        mixinStandardHelpOptions = true,
        description =
                "Manages the schema registry. A subject is a named sequence of schema versions;"
                        + " orders-value has the schemas of the values of the topic orders.",
        footer = {
            "",
            "Examples:",
            "  weir schema register orders-value order.avsc",
            "  weir schema list",
            "  weir schema get orders-value"
        })
public final class SchemaCommand extends Subcommand.Group {
    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("list", SchemaListCommand::new),
                new Subcommand("describe", SchemaDescribeCommand::new),
                new Subcommand("get", SchemaGetCommand::new),
                new Subcommand("register", SchemaRegisterCommand::new),
                new Subcommand("check", SchemaCheckCommand::new),
                new Subcommand("diff", SchemaDiffCommand::new),
                new Subcommand("delete", SchemaDeleteCommand::new),
                new Subcommand("config", SchemaConfigCommand::new),
                new Subcommand("import", SchemaImportCommand::new),
                new Subcommand("raise-next-id", SchemaRaiseNextIdCommand::new));
    }
}
