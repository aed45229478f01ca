// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.cli.command.ClientCommand;
import dev.weir.remote.store.S3Server;

import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Runs the example commands from the CLI's `--help` output, so that a test can check that they
/// work. A test directory serves as the user's home directory.
///
/// An example runs in Bash with the built `weir` binary if it uses shell syntax, reads standard
/// input, starts processes or runs until stopped. All other examples run in this JVM, which is much
/// faster.
final class HelpExampleShell {

    /// The standard input of a command.
    static final String PASSWORD = "correct-horse-battery";

    private static final Path BINARY = Path.of("../broker-node/target/weir").toAbsolutePath();
    private static final Duration TIMEOUT = Duration.ofMinutes(4);
    private static final Pattern WORD = Pattern.compile("'([^']*)'|\\S+");
    private static final Pattern PLAIN = Pattern.compile("weir [^|<>&;$~\"]*");
    private static final Pattern NEEDS_PROCESS =
            Pattern.compile(
                    "weir (produce|consume|queue receive|quickstart|bench (failover|group)|user"
                            + " (create|set-password))\\b.*");

    /// The examples that run until they are stopped, and the output that shows that they work.
    private static final Map<String, String> ENDLESS =
            Map.of(
                    ".*weir (dev|server)\\b.*", "\"ready\":true",
                    "weir consume (?!.*--(until-end|max-records)).*", HelpExampleScenario.RECORD,
                    "weir queue receive (?!.*--max-records).*", HelpExampleScenario.RECORD,
                    "weir cluster metadata --watch", "offset",
                    "weir migrate (?!.*--(dry-run|cutover)).*", "orders");

    private final Path home;

    HelpExampleShell(Path home) throws IOException {
        this.home = home;
        install("weir", "exec '" + BINARY + "' \"$@\"");
        install("pass", "echo " + PASSWORD);
        install("ssh", "true");
        install("systemctl", "true");
    }

    private void install(String name, String script) throws IOException {
        var file = Files.createDirectories(home.resolve("bin")).resolve(name);
        Files.writeString(file, "#!/bin/sh\n" + script + "\n");
        assertThat(file.toFile().setExecutable(true)).isTrue();
    }

    /// Returns the arguments of an example that is a single call of `weir`.
    static Optional<String[]> arguments(String example) {
        if (!PLAIN.matcher(example).matches()) {
            return Optional.empty();
        }
        return Optional.of(
                WORD.matcher(example)
                        .results()
                        .skip(1)
                        .map(word -> word.group(1) != null ? word.group(1) : word.group())
                        .toArray(String[]::new));
    }

    /// Returns what the last subcommand has made of its arguments, or throws if they are invalid.
    static CommandLine.ParseResult parse(String[] arguments) {
        var result =
                Weir.commandLine(arguments)
                        .setCaseInsensitiveEnumValuesAllowed(true)
                        .parseArgs(arguments);
        while (result.hasSubcommand()) {
            result = result.subcommand();
        }
        return result;
    }

    /// Runs an example against a cluster, and fails unless it succeeds.
    void run(String example, TestCluster cluster) throws Exception {
        var line = withLocalPaths(example);
        var awaited = ENDLESS.keySet().stream().filter(line::matches).map(ENDLESS::get).findAny();
        if (awaited.isPresent()
                || arguments(line).isEmpty()
                || NEEDS_PROCESS.matcher(line).matches()) {
            runInBash(line, cluster, awaited);
            return;
        }
        var result = runInThisJvm(line, cluster);
        if (result.err().contains("add --yes to confirm")) {
            // On a terminal, the command would have asked.
            result = runInThisJvm(line + " --yes", cluster);
        }
        assertThat(result.exitCode()).as("%s%s", result.out(), result.err()).isZero();
    }

    /// Moves the arguments that are paths into the home directory, unless they belong to the test.
    private String withLocalPaths(String example) {
        var paths = new HashSet<String>();
        arguments(example).stream()
                .flatMap(words -> parse(words).matchedArgs().stream())
                .filter(
                        argument ->
                                List.of(argument.auxiliaryTypes()).contains(Path.class)
                                        || argument.paramLabel().equals("LOCATION"))
                .forEach(argument -> paths.addAll(argument.originalStringValues()));
        paths.removeIf(path -> path.contains("://") || Path.of(path).startsWith(home.getParent()));
        return WORD.matcher(example)
                .replaceAll(word -> paths.contains(word.group()) ? home + "/$0" : "$0");
    }

    private static CliRunResult runInThisJvm(String example, TestCluster cluster) {
        var parsed = parse(arguments(example).orElseThrow());
        var line = example;
        if (parsed.commandSpec().userObject() instanceof ClientCommand
                && !parsed.hasMatchedOption("--bootstrap")) {
            line += " --bootstrap " + cluster.bootstrap() + " --profile '" + profile(cluster) + "'";
        }
        var out = new StringWriter();
        var err = new StringWriter();
        int exitCode =
                Weir.run(
                        new PrintWriter(out, true),
                        new PrintWriter(err, true),
                        arguments(line).orElseThrow());
        return new CliRunResult(exitCode, out.toString(), err.toString());
    }

    private void runInBash(String line, TestCluster cluster, Optional<String> awaited)
            throws Exception {
        var output = home.resolve("output");
        var builder =
                new ProcessBuilder("bash", "-o", "pipefail", "-c", line)
                        .directory(home.toFile())
                        .redirectInput(Files.writeString(home.resolve("input"), PASSWORD).toFile())
                        .redirectOutput(output.toFile())
                        .redirectErrorStream(true);
        builder.environment().putAll(environment(cluster));
        builder.environment().putAll(S3Server.ENVIRONMENT);
        var process = builder.start();
        try {
            if (awaited.isPresent()) {
                await("the output " + awaited.get())
                        .until(
                                () ->
                                        !process.isAlive()
                                                || Files.readString(output)
                                                        .contains(awaited.get()));
                if (line.startsWith("weir migrate")) {
                    awaitCopiedRecords(cluster);
                }
                assertThat(process.isAlive()).as("%s", Files.readString(output)).isTrue();
            } else {
                boolean hasSucceeded = process.waitFor(TIMEOUT) && process.exitValue() == 0;
                assertThat(hasSucceeded).as("%s", Files.readString(output)).isTrue();
            }
        } finally {
            var all = Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
            all.forEach(ProcessHandle::destroyForcibly);
            process.waitFor();
        }
    }

    /// A migration prints its progress only on a terminal.
    private static void awaitCopiedRecords(TestCluster cluster) {
        CliRunResult.await(
                () -> runInThisJvm("weir topic describe orders --output json", cluster),
                out -> out.contains(":" + HelpExampleScenario.RECORDS));
    }

    private Map<String, String> environment(TestCluster cluster) {
        return Map.of(
                "HOME",
                home.toString(),
                "PATH",
                home.resolve("bin") + ":" + System.getenv("PATH"),
                "WEIR_CACHE_DIR",
                BINARY.resolveSibling("unpacked").toString(),
                "WEIR_JVM_OPTS",
                "-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=" + home,
                "WEIR_BOOTSTRAP",
                cluster.bootstrap(),
                "WEIR_PROFILE",
                profile(cluster));
    }

    private static String profile(TestCluster cluster) {
        return cluster.findAdminProfile().map(Path::toString).orElse("");
    }
}
