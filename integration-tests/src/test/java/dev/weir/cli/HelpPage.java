// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import picocli.CommandLine;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// The `--help` text of one command, and the examples in it.
///
/// @param name the command without `weir`, such as `topic create`
/// @param examples shell command lines, without the remarks that follow them
record HelpPage(String name, String text, List<String> examples) {

    /// An example is an indented line of the footer that calls `weir`. Two spaces start its remark.
    /// Lines that start with a digit describe exit codes.
    private static final Pattern EXAMPLE =
            Pattern.compile("(?m)^ {2}(?![\\d ])(?=.*\\bweir [a-z])(.+?)(?: {2}.*)?$");

    /// Returns the pages of all commands that have examples.
    static List<HelpPage> all() {
        return commands(Weir.commandLine())
                .map(HelpPage::of)
                .filter(page -> !page.examples().isEmpty())
                .toList();
    }

    private static Stream<CommandLine> commands(CommandLine parent) {
        return parent.getSubcommands().values().stream()
                .distinct()
                .flatMap(each -> Stream.concat(Stream.of(each), commands(each)));
    }

    private static HelpPage of(CommandLine command) {
        var spec = command.getCommandSpec();
        var name = spec.qualifiedName().substring("weir ".length());
        var footer = String.join("\n", spec.usageMessage().footer()).replace("%%", "%");
        return new HelpPage(
                name,
                CliRunResult.of(name + " --help").succeeded(),
                EXAMPLE.matcher(footer).results().map(match -> match.group(1)).toList());
    }

    /// Returns whether any example contains `word`.
    boolean mentions(String word) {
        return examples.stream().anyMatch(example -> example.contains(word));
    }

    @Override
    public String toString() {
        return "weir " + name;
    }
}
