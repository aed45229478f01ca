// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.command.Subcommand;

import picocli.CommandLine.Command;

import java.util.List;

/// The `weir backup` command group, which copies a cluster's topics and consumer groups to a
/// directory or bucket and back.
@Command(
        name = "backup",
        mixinStandardHelpOptions = true,
        description =
                "Backs up topics, groups, schemas, ACLs and quotas to a directory or bucket, and"
                        + " restores them.",
        footer = {
            "",
            "Examples:",
            "  weir backup create /backups/weir",
            "  weir backup verify /backups/weir",
            "  weir backup restore /backups/weir --bootstrap new-1:9400"
        })
public final class BackupCommand extends Subcommand.Group {

    @Override
    protected List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("create", BackupCreateCommand::new),
                new Subcommand("restore", BackupRestoreCommand::new),
                new Subcommand("verify", BackupVerifyCommand::new));
    }
}
