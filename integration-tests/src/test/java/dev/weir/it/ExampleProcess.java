// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// A program of `examples/`, running.
///
/// **Threading:** one thread; another one collects what the program prints.
final class ExampleProcess implements AutoCloseable {

    private static final int EXIT_TIMEOUT_SECONDS = 180;

    /// What the program is written in.
    enum Language {
        JAVA(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-jar",
                "../examples/java/target/orders.jar"),
        NODE("node", "../examples/node/orders.js"),
        PYTHON("../examples/python/.venv/bin/python3", "../examples/python/orders.py");

        private final List<String> command;

        Language(String... command) {
            this.command = List.of(command);
        }
    }

    private final Process process;

    /// Guarded by itself.
    private final Set<String> printed = new LinkedHashSet<>();

    private ExampleProcess(Process process) {
        this.process = process;
        Thread.ofPlatform().daemon().name("example-output").start(this::collect);
    }

    static ExampleProcess start(Language language, String... arguments) {
        var command = new ArrayList<>(language.command);
        command.addAll(List.of(arguments));
        try {
            return new ExampleProcess(
                    new ProcessBuilder(command).redirectError(Redirect.INHERIT).start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void collect() {
        process.inputReader(UTF_8)
                .lines()
                .forEach(
                        line -> {
                            synchronized (printed) {
                                printed.add(line);
                            }
                        });
    }

    /// Gives it lines to read; does not wait.
    void write(List<String> lines) {
        var text = (String.join("\n", lines) + "\n").getBytes(UTF_8);
        CliRunner.write(process.getOutputStream(), text, 0, text.length);
    }

    /// Lets it read the end of its input, and waits until it has succeeded.
    void finish() {
        CliRunner.close(process.getOutputStream());
        awaitExit();
        assertThat(process.exitValue()).isZero();
    }

    /// Each line that it printed, where it was first.
    List<String> printed() {
        synchronized (printed) {
            return List.copyOf(printed);
        }
    }

    /// Waits until it has printed so many different lines.
    void awaitPrinted(int lines) {
        AwaitCondition.until(lines + " lines of an example", () -> printed().size() >= lines);
    }

    /// SIGTERM, and waits.
    @Override
    public void close() {
        // Not Process.destroy, which closes the streams as well.
        process.toHandle().destroy();
        awaitExit();
    }

    private void awaitExit() {
        try {
            assertThat(process.waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }
}
