// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.dev;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.config.ConfigEnvironment;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/// Builds the command line to run the `weir` binary as a child process, for example as a node of
/// `weir dev` or a group member in a benchmark.
public final class SelfLauncher {

    /// Named as text, as in `launch.sh`, because the main class depends on every command.
    private static final String MAIN_CLASS = "dev.weir.cli.Weir";

    /// The system property in which `launch.sh` passes its own path when Weir runs from the
    /// single-file binary.
    private static final String LAUNCHER = "weir.launcher";

    /// The environment variable with extra JVM options, separated by spaces. `launch.sh` appends
    /// them to the defaults.
    private static final String JVM_OPTIONS = "WEIR_JVM_OPTS";

    /// The environment variable in which `launch.sh` keeps the Java agents and JMX options that it
    /// has withheld from this process, in the syntax of `JAVA_TOOL_OPTIONS`.
    private static final String AGENT_OPTIONS = "_WEIR_AGENT_OPTS";

    /// An idle node gradually touches all of its young generation, so that starts small, and grows
    /// by a twentieth with each collection while they take more than 1% of the time. Netty fills 2
    /// MiB for each arena.
    private static final List<String> SMALL_FOOTPRINT =
            List.of(
                    "-Xms128m",
                    "-XX:NewSize=8m",
                    "-XX:YoungGenerationSizeSupplement=0",
                    "-XX:YoungGenerationSizeIncrement=5",
                    "-Dio.netty.allocator.numDirectArenas=1");

    private SelfLauncher() {}

    /// Returns whether Weir runs from a class path instead of the single-file binary.
    static boolean usesPlainJars() {
        return System.getProperty(LAUNCHER) == null;
    }

    /// Returns the heap options for a node. Returns none if the user's JVM options already set a
    /// size, because a JVM does not start with `-Xmx` below `-Xms`.
    ///
    /// @param defaultSize the size in `-Xmx` syntax, used unless `WEIR_HEAP` is set
    static List<String> heapOptions(Map<String, String> environment, String defaultSize) {
        if (ConfigEnvironment.hasHeapOption(environment)) {
            return List.of();
        }
        var configured = environment.getOrDefault("WEIR_HEAP", "");
        var size = configured.isEmpty() ? defaultSize : configured;
        return List.of("-Xms" + size, "-Xmx" + size);
    }

    /// Returns the options that follow [#heapOptions] for a node that is mostly idle. Returns none
    /// if the user has set a heap size.
    static List<String> smallFootprintOptions(Map<String, String> environment) {
        boolean isSized =
                !environment.getOrDefault("WEIR_HEAP", "").isEmpty()
                        || ConfigEnvironment.hasHeapOption(environment);
        return isSized ? List.of() : SMALL_FOOTPRINT;
    }

    /// Returns a builder for a `weir` process. The process id will be that of the JVM, because no
    /// intermediate shell remains.
    ///
    /// @param jvmOptions placed after the default options and before the user's
    /// @param arguments the subcommand and its arguments
    public static ProcessBuilder process(List<String> jvmOptions, List<String> arguments) {
        var options = new ArrayList<>(jvmOptions);
        var configured = System.getenv(JVM_OPTIONS);
        if (configured != null && !configured.isBlank()) {
            options.addAll(List.of(configured.strip().split("\\s+", -1)));
        }
        var launcher = System.getProperty(LAUNCHER);
        var builder = new ProcessBuilder();
        if (launcher == null) {
            builder.command(fromClassPath(options, arguments));
        } else {
            builder.command(Stream.concat(Stream.of(launcher), arguments.stream()).toList());
            builder.environment().put(JVM_OPTIONS, String.join(" ", options));
        }
        // The variables that configure a node on this machine must not apply to a local cluster.
        builder.environment()
                .entrySet()
                .removeIf(each -> ConfigEnvironment.isSetting(each.getKey(), each.getValue()));
        return builder;
    }

    /// Gives a node the Java agents and JMX options that `launch.sh` has withheld from this
    /// process.
    static void addAgents(ProcessBuilder node) {
        var agents = node.environment().remove(AGENT_OPTIONS);
        if (agents != null) {
            node.environment()
                    .merge("JAVA_TOOL_OPTIONS", agents, (others, _) -> others + " " + agents);
        }
    }

    /// Builds the command that `launch.sh` would run, for use when Weir runs from a class path.
    private static List<String> fromClassPath(List<String> jvmOptions, List<String> arguments) {
        var kind = arguments.getFirst().equals("server") ? "server.jvm" : "cli.jvm";
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(optionsIn("every.jvm"));
        command.addAll(optionsIn(kind));
        command.addAll(jvmOptions);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), MAIN_CLASS));
        command.addAll(arguments);
        return command;
    }

    /// Reads a Java argument file that has one option per line.
    private static List<String> optionsIn(String file) {
        try (var in = SelfLauncher.class.getResourceAsStream("/dev/weir/cli/" + file)) {
            var text = new String(Objects.requireNonNull(in, file).readAllBytes(), UTF_8);
            return text.lines().filter(line -> !line.isBlank() && !line.startsWith("#")).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
