// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

import java.util.List;
import java.util.concurrent.Callable;

/// The `weir backup` command group, which copies a cluster's topics and consumer groups to a
/// directory and back.
@Command(
        name = "backup",
        mixinStandardHelpOptions = true,
        description = "Backs up topics and consumer groups to a directory, and restores them.",
        footer = {
            "",
            "Examples:",
            "  weir backup create /backups/weir",
            "  weir backup verify /backups/weir",
            "  weir backup restore /backups/weir --bootstrap new-1:9400"
        })
final class BackupCommand implements Callable<Integer>, Subcommand.Group {
    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Override
    public List<Subcommand> subcommands() {
        return List.of(
                new Subcommand("create", BackupCreateCommand::new),
                new Subcommand("restore", BackupRestoreCommand::new),
                new Subcommand("verify", BackupVerifyCommand::new));
    }

    @Override
    public Integer call() {
        spec.commandLine().usage(spec.commandLine().getErr());
        return CommandLine.ExitCode.USAGE;
    }
}
