// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.command;

import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;

/// The name and factory of a CLI subcommand. Commands are created lazily, so that picocli inspects
/// only those that an invocation needs.
///
/// @param name must match the name in the command's `@Command` annotation
/// @param factory creates the command object
public record Subcommand(String name, Supplier<Object> factory) {

    /// A command that only groups subcommands, such as `weir topic`.
    public abstract static class Group implements Callable<Integer> {
        @Spec
        @SuppressWarnings("NullAway.Init") // set by picocli
        private CommandSpec spec;

        /// Returns the subcommands in the order in which `--help` lists them.
        protected abstract List<Subcommand> subcommands();

        /// Prints the usage, because no subcommand was given.
        @Override
        public final Integer call() {
            spec.commandLine().usage(spec.commandLine().getErr());
            return CommandLine.ExitCode.USAGE;
        }
    }

    /// Registers subcommands with `parent`, recursively. If the first argument names one, only that
    /// one is added, because inspecting all of them noticeably slows startup. Otherwise all are
    /// added.
    public static void add(CommandLine parent, List<Subcommand> all, List<String> args) {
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
