// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.dev;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.server.ProcessWatcher;
import dev.weir.common.text.TextEscaper;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/// A child process that runs one node with `weir server`, as an operator would.
///
/// Its standard error is appended to `server.log` next to its configuration file.
public final class LocalNodeProcess {

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);
    private static final int LOG_TAIL_BYTES = 16 * 1024;

    private final Path config;
    private final Path log;
    private final Process process;
    private final CompletableFuture<String> readyLine;

    private LocalNodeProcess(
            Path config, Path log, Process process, CompletableFuture<String> readyLine) {
        this.config = config;
        this.log = log;
        this.process = process;
        this.readyLine = readyLine;
    }

    /// Starts a node, which shuts itself down when this process exits.
    ///
    /// @param config the node's configuration file
    /// @param jvmOptions the node's JVM options, including the heap size
    /// @param hasAgents whether the node runs the user's Java agents and JMX port
    static LocalNodeProcess start(Path config, List<String> jvmOptions, boolean hasAgents) {
        var log = config.resolveSibling("server.log");
        // From plain jars, the codecs unpack native libraries, which a node does not delete.
        var temporary = config.toAbsolutePath().resolveSibling("native-libraries");
        var options = new ArrayList<>(jvmOptions);
        options.add("-D" + ProcessWatcher.PARENT_PIPE_PROPERTY + "=true");
        if (SelfLauncher.usesPlainJars()) {
            DevClusterDirectory.delete(temporary);
            if (temporary.toFile().mkdir()) {
                options.add("-Djava.io.tmpdir=" + temporary);
            }
        }
        var builder =
                SelfLauncher.process(
                                options,
                                List.of(
                                        "server",
                                        "--config",
                                        config.toString(),
                                        "--stop-with",
                                        String.valueOf(ProcessHandle.current().pid())))
                        .redirectError(Redirect.appendTo(log.toFile()));
        if (hasAgents) {
            SelfLauncher.addAgents(builder);
        }
        try {
            var process = builder.start();
            return new LocalNodeProcess(config, log, process, readReadyLine(process));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns a future for the line that the node prints when it is ready. The rest of its output
    /// is discarded, including what a Java agent prints before that line.
    private static CompletableFuture<String> readReadyLine(Process process) {
        var line = new CompletableFuture<String>();
        // Use a platform thread: a virtual thread would permanently pin one of the few carrier
        // threads.
        Thread.ofPlatform()
                .daemon()
                .name("node-output")
                .start(
                        () -> {
                            try (var reader = new BufferedReader(process.inputReader(UTF_8))) {
                                // Read to the end, because a full pipe would block the node.
                                for (var next = reader.readLine();
                                        next != null;
                                        next = reader.readLine()) {
                                    if (next.contains("\"ready\":true")) {
                                        line.complete(next);
                                    }
                                }
                            } catch (IOException e) {
                                line.completeExceptionally(e);
                            }
                            line.completeExceptionally(
                                    new IOException("the node exited before it was ready"));
                        });
        return line;
    }

    /// Returns whether the node has reported that it is ready.
    boolean isReady() {
        return readyLine.state() == Future.State.SUCCESS;
    }

    /// Checks that a starting node is still alive. Does not block.
    ///
    /// @throws CommandFailedException if the process has exited; the message includes its last log
    ///   line
    void checkStart() {
        if (!process.isAlive()) {
            throw new CommandFailedException(
                    "the node configured by " + config + " did not start: " + lastLogLine());
        }
    }

    Path log() {
        return log;
    }

    long pid() {
        return process.pid();
    }

    Path config() {
        return config;
    }

    boolean isAlive() {
        return process.isAlive();
    }

    /// Returns whether the process has exited with an error code of its own, rather than by a
    /// signal.
    boolean hasFailed() {
        return !process.isAlive() && process.exitValue() > 0 && process.exitValue() < 128;
    }

    /// Returns a future that completes with the exit code.
    CompletableFuture<Integer> onExit() {
        return process.onExit().thenApply(Process::exitValue);
    }

    /// Sends SIGKILL and waits for the process to exit.
    public void kill() {
        signalKill();
        awaitExit(STOP_TIMEOUT);
    }

    /// Sends SIGTERM, followed by SIGKILL if the process has not exited after 20 s.
    public void stop() {
        signalStop();
        if (!awaitExit(STOP_TIMEOUT)) {
            kill();
        }
    }

    /// Sends SIGKILL without waiting.
    public void signalKill() {
        process.destroyForcibly();
    }

    /// Sends SIGTERM without waiting.
    ///
    /// Windows has no such signal, so `weir dev` kills its nodes there.
    public void signalStop() {
        process.destroy();
    }

    /// Sends SIGSTOP, simulating a hung machine.
    public void pause() {
        signal("STOP");
    }

    /// Sends SIGCONT to resume a paused process.
    public void resume() {
        signal("CONT");
    }

    private void signal(String name) {
        try {
            var code = new ProcessBuilder("kill", "-" + name, String.valueOf(pid())).start();
            if (code.waitFor() != 0) {
                throw new CommandFailedException("kill -" + name + " " + pid() + " failed");
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandFailedException("interrupted", e);
        }
    }

    private boolean awaitExit(Duration timeout) {
        try {
            return process.waitFor(timeout);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return !process.isAlive();
        }
    }

    /// Returns the last line that the node logged, for error messages.
    String lastLogLine() {
        try (var channel = Files.newByteChannel(log)) {
            channel.position(Math.max(0, channel.size() - LOG_TAIL_BYTES));
            var bytes = java.nio.ByteBuffer.allocate(LOG_TAIL_BYTES);
            while (bytes.hasRemaining() && channel.read(bytes) >= 0) {
                // Reads until the buffer is full or the file ends.
            }
            var lines = new String(bytes.array(), 0, bytes.position(), UTF_8).lines();
            var last = lines.filter(line -> !line.isBlank()).reduce((a, b) -> b);
            return last.map(line -> TextEscaper.controls(line.strip()).replaceFirst("^error: ", ""))
                    .orElse("it logged nothing, see " + log);
        } catch (IOException e) {
            return "see " + log;
        }
    }
}
