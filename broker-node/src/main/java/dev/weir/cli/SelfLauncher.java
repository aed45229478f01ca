// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// This program once more, in a process of its own: a node of `weir dev`, a member of a group.
final class SelfLauncher {

    /// Where the program runs from its one file, launch.sh says here where it is itself.
    private static final String LAUNCHER = "weir.launcher";

    /// More options for the JVM, apart by blanks; launch.sh puts them behind the usual ones.
    private static final String JVM_OPTIONS = "WEIR_JVM_OPTS";

    /// As launch.sh knows them.
    private static final Pattern HEAP_SIZES = Pattern.compile("-Xm[sx]|HeapSize=|RAMPercentage=");

    private SelfLauncher() {}

    /// The sizes of a node's heap. None where the user's options for the JVM have some: a JVM does
    /// not start with an `-Xmx` below an `-Xms`.
    ///
    /// @param defaultSize as in `-Xmx`, where the user names no other
    static List<String> heapOptions(Map<String, String> environment, String defaultSize) {
        if (HEAP_SIZES.matcher(environment.getOrDefault(JVM_OPTIONS, "")).find()) {
            return List.of();
        }
        var configured = environment.getOrDefault("WEIR_HEAP", "");
        var size = configured.isEmpty() ? defaultSize : configured;
        return List.of("-Xms" + size, "-Xmx" + size);
    }

    /// A process that is not started yet. Its id will be that of the program: no shell stays
    /// between.
    ///
    /// @param jvmOptions go behind the usual ones and before those of the user
    /// @param arguments the command first
    static ProcessBuilder process(List<String> jvmOptions, List<String> arguments) {
        var options = new ArrayList<>(jvmOptions);
        var configured = System.getenv(JVM_OPTIONS);
        if (configured != null && !configured.isBlank()) {
            options.addAll(List.of(configured.strip().split("\\s+", -1)));
        }
        var launcher = System.getProperty(LAUNCHER);
        if (launcher == null) {
            return new ProcessBuilder(fromClassPath(options, arguments));
        }
        var builder =
                new ProcessBuilder(Stream.concat(Stream.of(launcher), arguments.stream()).toList());
        builder.environment().put(JVM_OPTIONS, String.join(" ", options));
        return builder;
    }

    /// What launch.sh does, for a program that runs from class files and jars.
    private static List<String> fromClassPath(List<String> jvmOptions, List<String> arguments) {
        var kind = arguments.getFirst().equals("server") ? "server.jvm" : "cli.jvm";
        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(optionsIn("every.jvm"));
        command.addAll(optionsIn(kind));
        command.addAll(jvmOptions);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Weir.class.getName()));
        command.addAll(arguments);
        return command;
    }

    /// The options in a java argument file that has one in a line.
    private static List<String> optionsIn(String file) {
        try (var in = SelfLauncher.class.getResourceAsStream(file)) {
            var text = new String(Objects.requireNonNull(in, file).readAllBytes(), UTF_8);
            return text.lines().filter(line -> !line.isBlank() && !line.startsWith("#")).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
