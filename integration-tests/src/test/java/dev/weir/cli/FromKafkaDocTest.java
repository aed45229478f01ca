// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.config.BrokerConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Checks the tables of `docs/guides/kafka.md`. Runs the commands in order against a new node, and
/// compares the documented defaults with Weir's. The statements about Kafka's settings are checked
/// in `log-engine`, which has Kafka's definitions on its test class path.
class FromKafkaDocTest {

    private static final Path PAGE = Path.of("..", "docs", "guides", "kafka.md");
    private static final Pattern COMMAND =
            Pattern.compile("`weir ([^`]+)`(?: \\(ends with (\\d)\\))?");
    private static final Pattern WORD = Pattern.compile("'([^']*)'|(\\S+)");

    @TempDir private Path directory;
    private String address = "";

    /// Starts two JVMs without an AOT cache, which is slow beside the other tests.
    @Test
    @Timeout(600)
    @Tag("tools")
    void documentedCommandsExitAsDocumented() throws Exception {
        address = "127.0.0.1:" + FreePorts.next();
        Files.writeString(directory.resolve("orders.txt"), "k1:a\nk2:b\nk3:c\n");
        Files.writeString(
                directory.resolve("weir.properties"),
                """
                node.id=1
                data.dir=weir-data
                listen.address=%s
                internal.listen.address=127.0.0.1:%d
                quorum.listen.address=127.0.0.1:%3$d
                quorum.voters=1@127.0.0.1:%3$d
                """
                        .formatted(address, FreePorts.next(), FreePorts.next()));
        var page = Files.readString(PAGE);
        var table =
                page.substring(page.indexOf("## Commands"), page.indexOf("## Settings"))
                        .replaceAll("(?m)^[^|\n].*", "");
        var commands = COMMAND.matcher(table).results().toList();
        assertThat(commands).hasSizeGreaterThan(20);
        var format = run(words("format --config weir.properties --new-cluster"));
        assertThat(format.code).as(format.output).isZero();
        var server = process(words("server --config weir.properties"));
        try {
            assertThat(server.inputReader(UTF_8).readLine()).contains("\"ready\":true");
            for (var command : commands) {
                if (!requiresStoppedNode(command)) {
                    check(command);
                }
            }
            server.toHandle().destroy();
            assertThat(server.waitFor()).as("exit code of a node that is stopped").isZero();
        } finally {
            server.destroyForcibly();
        }
        for (var command : commands) {
            if (requiresStoppedNode(command)) {
                check(command);
            }
        }
    }

    private static boolean requiresStoppedNode(MatchResult command) {
        return command.group(1).startsWith("log ");
    }

    private void check(MatchResult command) throws Exception {
        var result = run(words(command.group(1)));
        assertThat(result.code)
                .as("%s said: %s", command.group(), result.output)
                .isEqualTo(Integer.parseInt(Objects.requireNonNullElse(command.group(2), "0")));
    }

    private record RunResult(int code, String output) {}

    /// Runs a command. `consume` runs in a separate process, because it writes directly to the
    /// standard output of the JVM, which the build uses.
    private RunResult run(List<String> words) throws Exception {
        if (words.getFirst().equals("consume")) {
            var process = process(words);
            var output = new String(process.getInputStream().readAllBytes(), UTF_8);
            return new RunResult(process.waitFor(), output);
        }
        var output = new StringWriter();
        var writer = new PrintWriter(output, true);
        return new RunResult(
                Weir.run(writer, writer, words.toArray(String[]::new)), output.toString());
    }

    private Process process(List<String> words) throws IOException {
        var command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "-Xmx256m",
                                "--enable-native-access=ALL-UNNAMED",
                                "--sun-misc-unsafe-memory-access=allow",
                                "-cp",
                                System.getProperty("java.class.path"),
                                "dev.weir.cli.Weir"));
        command.addAll(words);
        return new ProcessBuilder(command)
                .redirectError(Redirect.appendTo(directory.resolve("stderr").toFile()))
                .start();
    }

    private static int stop(Process server) throws InterruptedException {
        server.toHandle().destroy();
        return server.waitFor();
    }

    /// Splits a command into words as a shell would, resolves file names in the test's directory,
    /// and adds the address of the test's node.
    private List<String> words(String command) {
        var words = new ArrayList<String>();
        var called = Weir.commandLine();
        for (var found : WORD.matcher(command).results().toList()) {
            var word = found.group(1) == null ? found.group(2) : found.group(1);
            called = called.getSubcommands().getOrDefault(word, called);
            var file = directory.resolve(word);
            words.add(Files.exists(file) ? file.toString() : word);
        }
        if (called.getCommandSpec().findOption("--bootstrap") != null) {
            words.addAll(List.of("--bootstrap", address));
        }
        return words;
    }

    @Test
    void documentedSettingsExistWithStatedDefaults() throws IOException {
        var rows = settings().toList();

        assertThat(rows).hasSizeGreaterThan(10);
        assertThat(rows)
                .allSatisfy(
                        row ->
                                assertThat(defaultOf(row.get(2)))
                                        .as(row.get(2))
                                        .isEqualTo(row.get(3)));
    }

    /// Returns the cells, without backticks, of the table rows that list both Kafka's and Weir's
    /// default.
    private static Stream<List<String>> settings() throws IOException {
        return Files.readAllLines(PAGE).stream()
                .filter(line -> line.startsWith("| `"))
                .map(line -> line.substring(1).split("\\|", -1))
                .filter(cells -> cells.length == 6)
                .map(
                        cells ->
                                Arrays.stream(cells)
                                        .map(cell -> cell.replace("`", "").strip())
                                        .toList());
    }

    private static String defaultOf(String setting) {
        var key = ConfigKeys.key(setting);
        if (key.isPresent()) {
            return key.get().defaultText();
        }
        var fileKey = BrokerConfigKey.byName(setting);
        assertThat(fileKey).as("the setting %s", setting).isPresent();
        return Objects.requireNonNullElse(fileKey.orElseThrow().defaultText(), "");
    }
}
