// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.command;

import picocli.CommandLine.Option;

import java.util.Objects;

/// The `--dry-run` and `--yes` options shared by commands that may delete records.
public final class ConfirmationOptions {

    @Option(
            names = "--dry-run",
            description =
                    "Show the effect, such as the records that would be deleted, and change"
                            + " nothing.")
    private boolean isDryRun;

    @Option(
            names = "--yes",
            description =
                    "Do not ask for confirmation. Without a terminal, a command that would delete"
                            + " records fails unless this is given.")
    private boolean isConfirmed;

    public boolean isDryRun() {
        return isDryRun;
    }

    /// Returns whether the deletion was confirmed on the command line. `--dry-run` takes
    /// precedence.
    public boolean isConfirmed() {
        return isConfirmed && !isDryRun;
    }

    /// Asks on the terminal whether to delete what was just shown.
    ///
    /// @throws CommandFailedException if there is no terminal, or the response is not `yes`
    public static void prompt(ClientCommand command) {
        prompt(command, "this would delete records");
    }

    /// Asks on the terminal whether to make the irreversible change that was just shown.
    ///
    /// @param consequence the start of the error message if there is no terminal
    /// @throws CommandFailedException if there is no terminal, or the response is not `yes`
    public static void prompt(ClientCommand command, String consequence) {
        command.out().flush();
        if (!hasTerminal() || command.isJsonOutput()) {
            throw new CommandFailedException(
                    consequence + ", so nothing was changed: add --yes to confirm");
        }
        ask(command);
    }

    /// Returns whether standard input and output are a terminal, on which a user can respond.
    @SuppressWarnings("SystemConsoleNull") // since Java 25, it is null again without a terminal
    public static boolean hasTerminal() {
        var console = System.console();
        return console != null && console.isTerminal();
    }

    /// Like [#prompt(ClientCommand)], for a caller that has checked [#hasTerminal].
    public static void ask(ClientCommand command) {
        command.out().flush();
        command.err().flush();
        var console = Objects.requireNonNull(System.console());
        var response = console.readLine("This cannot be undone. Type 'yes' to continue: ");
        if (response == null || !response.strip().equals("yes")) {
            throw new CommandFailedException("not confirmed, so nothing was changed");
        }
    }
}
