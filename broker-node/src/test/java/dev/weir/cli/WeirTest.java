// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.cli.dev.SelfLauncher;
import dev.weir.cli.server.ServerCommand;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Tests the CLI's help, argument errors and shell completion, without a cluster.
class WeirTest {

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();

    @Test
    void everyCommandHasHelp() {
        for (var command : commands(Weir.commandLine(), new ArrayList<>())) {
            var code = run(with(command, "--help"));

            assertThat(code).as(command.toString()).isZero();
            assertThat(out.toString()).as(command.toString()).startsWith("Usage: weir");
            out.getBuffer().setLength(0);
        }
    }

    @Test
    void helpListsEveryCommandOnOneLineUnderAHeading() {
        assertThat(run("--help")).isZero();

        // The first paragraph is the usage, and the last is the footer.
        var paragraphs = List.of(out.toString().split("\n\n"));
        var sections = paragraphs.subList(1, paragraphs.size() - 1);
        assertThat(paragraphs.getFirst()).doesNotContain("Commands:");
        assertThat(sections)
                .hasSizeBetween(3, 7)
                .allMatch(section -> section.matches("[A-Z][a-z ]+:(\n  [a-z-]+ {2,}[A-Z].*\\.)+"));
        assertThat(sections.stream().flatMap(section -> section.lines().skip(1)))
                .allMatch(line -> line.length() <= 80)
                .map(line -> line.strip().split(" ")[0])
                .containsExactlyElementsOf(Weir.commandLine().getSubcommands().keySet());
    }

    @Test
    void attachedValueMayLookLikeAnOption() {
        for (var value : List.of("-h", "--verbose", "--")) {
            var args = new String[] {"produce", "--key=" + value, "--", value};
            var parser = Weir.commandLine(args).setCaseInsensitiveEnumValuesAllowed(true);

            var parsed = parser.parseArgs(AttachedOptionValues.allow(parser, args)).subcommand();

            assertThat(parsed.matchedOptionValue("--key", "")).isEqualTo(value);
            assertThat(parsed.matchedPositionalValue(0, "")).isEqualTo(value);
        }
    }

    @Test
    void optionWithoutValueDoesNotTakeTheNextOption() {
        assertThat(run("produce", "orders", "--null-value", "--verbose", "--key=-h")).isEqualTo(2);

        assertThat(err.toString()).contains("--null-value");
    }

    @Test
    void commandGroupListsOnlyItsOwnSubcommands() {
        assertThat(run("topic", "--help")).isZero();

        assertThat(out.toString())
                .contains("Commands:", "  create ", "  resend ")
                .doesNotContain("quickstart");
    }

    @Test
    void everyLeafCommandShowsExamples() {
        var root = Weir.commandLine();
        for (var command : commands(root, new ArrayList<>())) {
            var found = find(root, command);
            if (found.getSubcommands().isEmpty()) {
                assertThat(found.getUsageMessage()).as(command.toString()).contains("Examples:");
            }
        }
    }

    @Test
    void unknownCommandPrintsOneLineWithSuggestion() {
        assertThat(run("topics", "list")).isEqualTo(2);

        assertThat(err.toString().strip().lines()).hasSize(1);
        assertThat(err.toString()).startsWith("error: ").contains("did you mean topic?");
    }

    /// The JVM replaces all undecodable bytes with the same character, so two different group names
    /// could become equal.
    @Test
    void rejectsUndecodableArgument() {
        assertThat(run("consume", "t", "--group", "\uFFFD\uFFFD")).isEqualTo(2);

        assertThat(err.toString()).startsWith("error: argument 4").contains("LC_ALL");
    }

    @Test
    void helpSubcommandPrintsUsage() {
        assertThat(run("help", "topic", "create")).isZero();
        assertThat(out.toString()).startsWith("Usage: weir topic create");
        out.getBuffer().setLength(0);

        assertThat(run("help")).isZero();
        assertThat(out.toString()).startsWith("Usage: weir ");
    }

    @Test
    void numbersAreFormattedIndependentlyOfLocale(@TempDir Path directory) throws Exception {
        var config = Files.writeString(directory.resolve("c"), "node.id=1\nnode.id=2\n");
        var arabicLocale = List.of("-Duser.language=ar", "-Duser.country=EG");
        var words = List.of("server", "--config", config.toString());
        var process = SelfLauncher.process(arabicLocale, words).start();

        assertThat(process.errorReader().readLine()).contains("set twice, first in line 1:");
        assertThat(process.waitFor()).isEqualTo(78);
    }

    @Test
    void pipedOutputHasNoEscapeCodes() {
        run("--help");
        run("topic", "--nonsense");

        assertThat(out.toString() + err).doesNotContain("\u001b");
    }

    @Test
    void directoryAsConfigFilePrintsOneLine(@TempDir Path directory) {
        assertThat(run("server", "--config", directory.toString())).isEqualTo(78);

        assertThat(err.toString().strip())
                .endsWith("is a directory: specify the configuration file in it");
    }

    @Test
    void rejectsInvalidNodeCount() {
        assertThat(run("dev", "--nodes", "0")).isEqualTo(1);

        assertThat(err.toString()).isEqualToIgnoringNewLines("error: --nodes 0: use 1 to 99");
    }

    @Test
    void failoverBenchRejectsExternalCluster() {
        assertThat(run("bench", "failover", "--bootstrap", "127.0.0.1:9400")).isEqualTo(1);

        assertThat(err.toString()).contains("--bootstrap", "omit the option");
    }

    @Test
    void rejectsUnknownVictimAndListsChoices() {
        assertThat(run("bench", "failover", "--victim", "everybody")).isEqualTo(2);

        assertThat(err.toString()).contains("leader, leader+controller, follower, stop, planned");
    }

    @Test
    void missingConfigFilePrintsOneLine() {
        assertThat(run("server", "--config", "/does/not\u001b/exist")).isEqualTo(78);

        assertThat(err.toString().strip())
                .isEqualTo("error: /does/not\\u001b/exist: no such file: check the path");
    }

    @Test
    void serverFastPathBehavesLikeFullParser() {
        var usual = new String[] {"server", "--config", "/does/not/exist"};
        var other = new String[] {"server", "--config=/does/not/exist"};
        assertThat(ServerCommand.tryParseFast(usual)).isPresent();
        assertThat(ServerCommand.tryParseFast(other)).isEmpty();

        assertThat(run(other)).isEqualTo(78);
        var line = err.toString();
        err.getBuffer().setLength(0);

        assertThat(run(usual)).isEqualTo(78);
        assertThat(err).hasToString(line);
    }

    @Test
    void serverRejectsInvalidOptionValues() {
        assertThat(run("server", "--config", "--stop-with")).isEqualTo(2);
        assertThat(run("server", "--config", "f", "--stop-with", "nobody")).isEqualTo(2);
    }

    @Test
    void bashCompletesCommandsOptionsAndValues(@TempDir Path directory) throws Exception {
        assertThat(run("completion", "bash")).isZero();
        var script = Files.writeString(directory.resolve("weir"), out.toString());

        assertThat(completed(script, "weir", "gr")).containsExactly("group");
        assertThat(completed(script, "weir", "group", "reset-offsets", "--to-e"))
                .containsExactly("--to-earliest");
        assertThat(completed(script, "weir", "group", "list", "--output", ""))
                .containsExactly("text", "json");
    }

    /// Returns the completions that bash offers for the last word.
    private static List<String> completed(Path script, String... words) throws Exception {
        var completionScript =
                ". \"$0\" && COMP_WORDS=(\"$@\") && COMP_CWORD=$(($# - 1)) && _complete_weir"
                        + " 2>/dev/null; printf '%s\\n' \"${COMPREPLY[@]}\"";
        var command = new ArrayList<>(List.of("bash", "-c", completionScript, script.toString()));
        command.addAll(List.of(words));
        var bash = new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
        try (var lines = bash.inputReader()) {
            return lines.lines().toList();
        }
    }

    @Test
    void printsVersion() {
        assertThat(run("--version")).isZero();
        assertThat(out.toString()).startsWith("weir ");
    }

    private int run(String... arguments) {
        return run(List.of(arguments));
    }

    private int run(List<String> arguments) {
        return Weir.run(
                new PrintWriter(out, true),
                new PrintWriter(err, true),
                arguments.toArray(String[]::new));
    }

    private static List<String> with(List<String> command, String argument) {
        var all = new ArrayList<>(command);
        all.add(argument);
        return all;
    }

    private static CommandLine find(CommandLine root, List<String> command) {
        var current = root;
        for (var word : command) {
            current = current.getSubcommands().get(word);
        }
        return current;
    }

    private static List<List<String>> commands(CommandLine parent, List<String> path) {
        var found = new ArrayList<List<String>>();
        parent.getSubcommands()
                .forEach(
                        (name, command) -> {
                            var own = with(path, name);
                            found.add(own);
                            found.addAll(commands(command, own));
                        });
        return found;
    }
}
