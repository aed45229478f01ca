// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.Uuid;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

/// Runs the main method of a test class in a process of its own, so that it can be killed.
///
/// Not thread-safe.
public final class JavaProcess implements AutoCloseable {
    private final ProcessBuilder builder;
    private final Path log;
    private Process process;

    /// Starts the process.
    ///
    /// @param log receives the output of all its runs
    public JavaProcess(Class<?> main, Path log, String... arguments) {

        this.log = log;
        this.builder =
                new ProcessBuilder(command(List.of(), main.getName(), arguments))
                        .redirectErrorStream(true)
                        .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
        this.process = start();
    }

    /// Returns the command line that runs a class of the test class path.
    ///
    /// @param overrides jars that precede the test class path
    static List<String> command(List<Path> overrides, String main, String... arguments) {
        var classPath = new StringJoiner(File.pathSeparator);
        overrides.forEach(jar -> classPath.add(jar.toString()));
        classPath.add(System.getProperty("java.class.path"));
        var command =
                new ArrayList<>(
                        List.of(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx256m",
                                "-XX:+UseSerialGC",
                                "-XX:TieredStopAtLevel=1",
                                "--enable-native-access=ALL-UNNAMED",
                                "--sun-misc-unsafe-memory-access=allow",
                                "-cp",
                                classPath.toString(),
                                main));
        command.addAll(List.of(arguments));
        return command;
    }

    /// Returns Kafka's client library. As an override, it hides Weir's versions of its classes.
    static Path kafkaClientsJar() {
        var location = Uuid.class.getProtectionDomain().getCodeSource().getLocation();
        return Path.of(URI.create(location.toString()));
    }

    private Process start() {
        try {
            return builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    ProcessHandle handle() {
        return process.toHandle();
    }

    /// Returns the output so far.
    public String output() {
        try {
            return Files.readString(log);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Fails if the process has exited by itself.
    public void assertAlive() {
        assertThat(process.isAlive())
                .withFailMessage(
                        () ->
                                "the process exited: "
                                        + output().substring(
                                                        Math.max(0, output().length() - 6_000)))
                .isTrue();
    }

    /// Sends SIGKILL, and starts the process again.
    void killAndRestart() {
        assertAlive();
        close();
        process = start();
    }

    /// Sends SIGKILL and waits for the process to exit.
    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
