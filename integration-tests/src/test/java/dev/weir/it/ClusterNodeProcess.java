// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import org.jspecify.annotations.Nullable;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Controls one node of a [ProcessCluster] as an operator would: through its configuration file,
/// the `weir` binary and signals.
///
/// Not thread-safe.
final class ClusterNodeProcess {

    /// Three nodes can need more than a minute to start on an overloaded machine.
    private static final int START_TIMEOUT_SECONDS = 240;

    private static final int EXIT_TIMEOUT_SECONDS = 40;

    private final int id;
    private final String host;
    private final int port;
    private final Path config;
    private final List<String> commandPrefix;
    private Path binary;
    private @Nullable Process process;
    private CompletableFuture<String> ready = new CompletableFuture<>();

    /// @param commandPrefix prepended to the `weir server` command, for example to run it in a
    ///   network namespace
    ClusterNodeProcess(
            int id, String host, int port, Path config, List<String> commandPrefix, Path binary) {
        this.binary = binary;
        this.id = id;
        this.host = host;
        this.port = port;
        this.config = config;
        this.commandPrefix = List.copyOf(commandPrefix);
    }

    int id() {
        return id;
    }

    int port() {
        return port;
    }

    String host() {
        return host;
    }

    /// Returns the client address as `HOST:PORT`.
    String address() {
        return host + ":" + port;
    }

    Path config() {
        return config;
    }

    Path home() {
        return config.resolveSibling("");
    }

    Path dataDir() {
        return config.resolveSibling("data");
    }

    /// Runs `weir format` of the node's binary and returns its JSON output.
    JsonObject format(String... arguments) {
        var all = new ArrayList<>(List.of("format", "--config", config.toString()));
        all.addAll(List.of("--output", "json"));
        all.addAll(List.of(arguments));
        return CliRunner.runBinary(binary, all.toArray(String[]::new))
                .assertSucceeded()
                .lastLineAsJson();
    }

    /// Makes the next [#start] use the binary of this build.
    void upgradeBinary() {
        binary = WeirBinary.FILE;
    }

    /// Starts the process. Does not wait.
    void start() {
        // `--stop-with` stops the node if the test's JVM is killed.
        var self = String.valueOf(ProcessHandle.current().pid());
        var command =
                CliRunner.builder("server", "--config", config.toString(), "--stop-with", self);
        command.command().set(0, binary.toString());
        command.command().addAll(0, commandPrefix);
        try {
            var started = command.redirectError(Redirect.appendTo(log().toFile())).start();
            process = started;
            ready = new CompletableFuture<>();
            readOutput(started, ready);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void readOutput(Process started, CompletableFuture<String> firstLine) {
        Thread.ofPlatform()
                .daemon()
                .name("node-output")
                .start(
                        () -> {
                            try (var reader = new BufferedReader(started.inputReader(UTF_8))) {
                                for (var line = reader.readLine();
                                        line != null;
                                        line = reader.readLine()) {
                                    firstLine.complete(line);
                                }
                            } catch (IOException e) {
                                firstLine.completeExceptionally(e);
                            }
                            firstLine.completeExceptionally(
                                    new IOException("the node exited before it was ready"));
                        });
    }

    /// Waits until the node prints its ready line.
    void awaitReady() {
        try {
            var line = ready.get(START_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            assertThat(JsonParser.parseString(line).getAsJsonObject().get("ready").getAsBoolean())
                    .isTrue();
        } catch (ExecutionException | TimeoutException e) {
            throw new AssertionError("node " + id + " did not start: " + logTail(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /// Waits for the process to exit, without sending a signal, and returns its exit code.
    int awaitExit() {
        try {
            assertThat(running().waitFor(START_TIMEOUT_SECONDS, TimeUnit.SECONDS))
                    .as("node %d exits on its own; log: %s", id, logTail())
                    .isTrue();
            return running().exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    boolean isAlive() {
        return process != null && process.isAlive();
    }

    long pid() {
        return running().pid();
    }

    /// Sends SIGKILL and waits for the process to exit.
    void kill() {
        signalKill();
        awaitTermination();
    }

    /// Sends SIGKILL. Does not wait.
    void signalKill() {
        running().toHandle().destroyForcibly();
    }

    /// Sends SIGTERM, waits for the process to exit, and returns its exit code.
    int terminate() {
        signalTerminate();
        awaitTermination();
        return running().exitValue();
    }

    /// Sends SIGTERM. Does not wait.
    void signalTerminate() {
        // Process.destroy would also close the process's streams.
        running().toHandle().destroy();
    }

    /// Suspends the process with SIGSTOP.
    void pause() {
        signal("STOP");
    }

    /// Resumes the process with SIGCONT.
    void resume() {
        signal("CONT");
    }

    private void signal(String name) {
        ShellCommand.run("kill", "-" + name, String.valueOf(pid()));
    }

    private void awaitTermination() {
        try {
            assertThat(running().waitFor(EXIT_TIMEOUT_SECONDS, TimeUnit.SECONDS))
                    .as("node %d exits; log: %s", id, logTail())
                    .isTrue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    private Process running() {
        if (process == null) {
            throw new IllegalStateException("node " + id + " was never started");
        }
        return process;
    }

    /// Deletes the data directory, to simulate a replaced disk.
    void wipe() throws IOException {
        try (var paths = Files.walk(dataDir())) {
            for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
    }

    /// Returns the file that receives the node's standard error.
    Path log() {
        return config.resolveSibling("server.log");
    }

    /// Returns the contents of [#log], or an empty string if it is not a regular file.
    String logText() {
        try {
            return Files.isRegularFile(log()) ? Files.readString(log()) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns the end of the log, for failure messages.
    String logTail() {
        var text = logText();
        return text.substring(Math.max(0, text.length() - 4_000));
    }
}
