// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import dev.weir.cli.command.ConfirmationOptions;

import picocli.CommandLine.Option;

/// The `--dry-run` and `--yes` options of the commands whose purpose is a deletion. Unlike with
/// [ConfirmationOptions], a script does not need `--yes`.
final class DeletionOptions {

    @Option(names = "--dry-run", description = "Show what would be deleted, and delete nothing.")
    private boolean isDryRun;

    @Option(
            names = "--yes",
            description = "Do not ask for confirmation. The command asks only on a terminal.")
    private boolean isConfirmed;

    boolean isDryRun() {
        return isDryRun;
    }

    /// Returns whether the command must show its effect and ask before it deletes anything.
    boolean mustAsk() {
        return !isConfirmed && ConfirmationOptions.hasTerminal();
    }
}
