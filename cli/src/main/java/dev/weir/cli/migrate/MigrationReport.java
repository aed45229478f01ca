// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.common.text.TextEscaper;

import java.io.PrintWriter;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/// Collects and prints the warnings of a migration and the parts that it did not copy. A migration
/// is complete only if no part is missing. Not thread-safe.
final class MigrationReport {

    private final PrintWriter err;
    private final Set<String> warnings = new LinkedHashSet<>();
    private final Set<String> missing = new LinkedHashSet<>();

    MigrationReport(PrintWriter err) {
        this.err = err;
    }

    /// Prints a line about the progress.
    void status(String line) {
        err.println(TextEscaper.controls(line));
        err.flush();
    }

    /// Prints a warning, unless it has been printed before.
    void warn(String warning) {
        if (warnings.add(warning)) {
            status("warning: " + warning);
        }
    }

    /// Records something that Weir lacks or may lack, with the remedy.
    void addMissing(String part) {
        if (missing.add(part)) {
            status("incomplete: " + part);
        }
    }

    List<String> warnings() {
        return List.copyOf(warnings);
    }

    List<String> missing() {
        return List.copyOf(missing);
    }

    /// @throws CommandFailedException if a part is missing
    void requireComplete() {
        if (!missing.isEmpty()) {
            throw new CommandFailedException(
                    "the migration is incomplete: correct the %d problem(s) above and run the command again before you start your applications"
                            .formatted(missing.size()));
        }
    }
}
