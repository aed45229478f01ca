// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.config.TextEscaper;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;

/// A node in a process of its own: `weir server`, as an operator would run it.
///
/// Its standard error goes to `server.log` beside its configuration file.
final class LocalNodeProcess {

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);
    private static final int LOG_TAIL_BYTES = 16 * 1024;

    private final Path config;
    private final Path log;
    private final Process process;
    private final CompletableFuture<String> firstLine;

    private LocalNodeProcess(
            Path config, Path log, Process process, CompletableFuture<String> firstLine) {
        this.config = config;
        this.log = log;
        this.process = process;
        this.firstLine = firstLine;
    }

    /// Starts a node. It ends by itself when this process does.
    ///
    /// @param config its configuration file
    /// @param jvmOptions of its JVM; its heap's size is one of them
    static LocalNodeProcess start(Path config, List<String> jvmOptions) {
        var log = config.resolveSibling("server.log");
        var builder =
                SelfLauncher.process(
                                jvmOptions,
                                List.of(
                                        "server",
                                        "--config",
                                        config.toString(),
                                        "--stop-with",
                                        String.valueOf(ProcessHandle.current().pid())))
                        .redirectError(Redirect.appendTo(log.toFile()));
        try {
            var process = builder.start();
            process.getOutputStream().close();
            return new LocalNodeProcess(config, log, process, readFirstLine(process));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// The line that a node prints when it serves. The rest of its output is read and dropped.
    private static CompletableFuture<String> readFirstLine(Process process) {
        var line = new CompletableFuture<String>();
        // Not a virtual one: it would hold a carrier, of which there are as few as processors, for
        // good.
        Thread.ofPlatform()
                .daemon()
                .name("node-output")
                .start(
                        () -> {
                            try (var reader = new BufferedReader(process.inputReader(UTF_8))) {
                                var first = reader.readLine();
                                if (first != null) {
                                    line.complete(first);
                                }
                                while (reader.readLine() != null) {
                                    // A full pipe would stop the node.
                                }
                            } catch (IOException e) {
                                line.completeExceptionally(e);
                            }
                            line.completeExceptionally(new IOException("it ended"));
                        });
        return line;
    }

    /// Whether the node has reported that it serves.
    boolean isReady() {
        return firstLine.state() == Future.State.SUCCESS;
    }

    /// Checks a node that is starting. Does not block.
    ///
    /// @throws CommandFailedException if the process has ended, with the last line that it logged
    void checkStart() {
        if (!process.isAlive()) {
            throw new CommandFailedException(
                    "the node of " + config + " did not start: " + lastLogLine());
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

    /// Whether the process has exited with an error code of its own, rather than by a signal.
    boolean hasFailed() {
        return !process.isAlive() && process.exitValue() > 0 && process.exitValue() < 128;
    }

    /// Completes with the exit code when the process ends.
    CompletableFuture<Integer> onExit() {
        return process.onExit().thenApply(Process::exitValue);
    }

    /// kill -9, and waits until it is gone.
    void kill() {
        signalKill();
        awaitExit(STOP_TIMEOUT);
    }

    /// SIGTERM, then kill -9 if that takes more than 20 s.
    void stop() {
        signalStop();
        if (!awaitExit(STOP_TIMEOUT)) {
            kill();
        }
    }

    /// kill -9; does not wait.
    void signalKill() {
        process.destroyForcibly();
    }

    /// SIGTERM; does not wait.
    void signalStop() {
        process.destroy();
    }

    /// Stops the process where it stands, as a machine does that hangs.
    void pause() {
        signal("STOP");
    }

    /// Lets a paused process go on.
    void resume() {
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

    /// The last line that the node logged, for an error message.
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
