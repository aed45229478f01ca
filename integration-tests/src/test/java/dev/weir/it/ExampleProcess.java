// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Runs one of the applications in `examples/` as a child process and collects its output.
///
/// Not thread-safe. A background thread reads the output.
final class ExampleProcess implements AutoCloseable {

    private static final int EXIT_TIMEOUT_SECONDS = 180;
    private static final Path NODE_MODULES = Path.of("../examples/node/node_modules");

    /// The language of an example, with the command that runs it.
    enum Language {
        GO("../examples/go/orders"),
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

    private volatile CompletableFuture<?> outputRelease = CompletableFuture.completedFuture(true);

    private ExampleProcess(Process process) {
        this.process = process;
        Thread.ofPlatform().daemon().name("example-output").start(this::collect);
    }

    /// @param profile the value of `WEIR_PROFILE`, which is empty for plaintext
    static ExampleProcess start(Language language, String profile, String... arguments) {
        return start(language.command, profile, arguments);
    }

    /// Starts the transactional example, which exists in Python and Node.js.
    static ExampleProcess startPayments(Language language, String... arguments) {
        var command = language.command.stream().map(each -> each.replace("orders", "payments"));
        return start(command.toList(), "", arguments);
    }

    /// Starts the worker of a share group, which exists in Python and Node.js.
    static ExampleProcess startWorker(Language language, String profile, String... arguments) {
        var command = language.command.stream().map(each -> each.replace("orders", "worker"));
        return start(command.toList(), profile, arguments);
    }

    /// Starts the example of request and reply, which exists in Python.
    static ExampleProcess startRequestReply(String... arguments) {
        var python = Language.PYTHON.command.getFirst();
        return start(List.of(python, "../examples/python/request_reply.py"), "", arguments);
    }

    /// Starts the tracing example, with a Python that has the OpenTelemetry SDK.
    static ExampleProcess startTracing(String... arguments) {
        return start(List.of("python-tracing", "../examples/python/tracing.py"), "", arguments);
    }

    private static ExampleProcess start(
            List<String> application, String profile, String... arguments) {
        var command = new ArrayList<>(application);
        command.set(0, TestTools.find(command.getFirst()));
        if (command.getLast().endsWith(".js") && !Files.isDirectory(NODE_MODULES)) {
            throw TestTools.missing(NODE_MODULES.toString());
        }
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command).redirectError(Redirect.INHERIT);
        builder.environment().put("WEIR_PROFILE", profile);
        try {
            return new ExampleProcess(builder.start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void collect() {
        process.inputReader(UTF_8)
                .lines()
                .forEach(
                        line -> {
                            outputRelease.join();
                            synchronized (printed) {
                                printed.add(line);
                            }
                        });
    }

    /// Writes lines to the process's standard input. Does not wait for them to be processed.
    void write(List<String> lines) {
        var text = (String.join("\n", lines) + "\n").getBytes(UTF_8);
        CliRunner.write(process.getOutputStream(), text, 0, text.length);
    }

    /// Closes standard input, waits for the process to exit, and asserts that it succeeded.
    void finish() {
        assertThat(awaitExitCode()).isZero();
    }

    /// Closes standard input, and waits for the process to exit.
    int awaitExitCode() {
        CliRunner.close(process.getOutputStream());
        awaitExit();
        return process.exitValue();
    }

    /// Returns the distinct lines printed so far, in order of first occurrence.
    List<String> printed() {
        synchronized (printed) {
            return List.copyOf(printed);
        }
    }

    /// Waits until the process has printed at least this many distinct lines.
    void awaitPrinted(int lines) {
        awaitCluster("the example prints " + lines + " lines")
                .until(() -> printed().size() >= lines);
    }

    /// Stops reading the output after the next line, until `release` completes. The example then
    /// blocks as soon as it has filled the pipe.
    void holdOutputUntil(CompletableFuture<?> release) {
        outputRelease = release;
    }

    ProcessHandle handle() {
        return process.toHandle();
    }

    /// Sends SIGKILL and waits for the process to exit.
    void kill() {
        process.toHandle().destroyForcibly();
        awaitExit();
    }

    /// Sends SIGTERM and waits for the process to exit.
    @Override
    public void close() {
        // Process.destroy would also close the process's streams.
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
