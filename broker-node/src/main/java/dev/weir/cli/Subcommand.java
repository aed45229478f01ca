// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import picocli.CommandLine;

import java.util.List;
import java.util.function.Supplier;

/// A word that a command line may go on with, and the command that it names.
///
/// @param name as in the command's annotation
/// @param factory makes the command, which picocli then reads by reflection
record Subcommand(String name, Supplier<Object> factory) {

    /// A command that only goes before others.
    interface Group {

        /// In the order in which the help lists them.
        List<Subcommand> subcommands();
    }

    /// Adds what these words need: where the first one names a command, that one alone, because a
    /// start would feel the reading of all of them; otherwise all.
    static void add(CommandLine parent, List<Subcommand> all, List<String> args) {
        var matching =
                all.stream()
                        .filter(
                                subcommand ->
                                        !args.isEmpty() && subcommand.name.equals(args.getFirst()))
                        .toList();
        for (var subcommand : matching.isEmpty() ? all : matching) {
            var command = subcommand.factory.get();
            var line = new CommandLine(command);
            if (command instanceof Group group) {
                add(
                        line,
                        group.subcommands(),
                        matching.isEmpty() ? List.of() : args.subList(1, args.size()));
            }
            parent.addSubcommand(subcommand.name, line);
        }
    }
}
