// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Runs the built `weir` binary as a child process.
final class CliRunner {

    static final Duration TIMEOUT = Duration.ofMinutes(3);

    private CliRunner() {}

    /// The exit code and output of a finished command.
    ///
    /// @param out standard output
    /// @param err standard error, decoded as UTF-8
    record Result(int exitCode, byte[] out, String err) {

        String outText() {
            return new String(out, UTF_8);
        }

        JsonObject lastLineAsJson() {
            var last = outText().lines().reduce((a, b) -> b).orElseThrow();
            return JsonParser.parseString(last).getAsJsonObject();
        }

        Result assertSucceeded() {
            assertThat(exitCode).as("exit code; stderr: %s", err).isZero();
            return this;
        }

        /// Asserts that the command failed with exactly one error line, and returns that line.
        /// Ignores the `waiting:` notices that a command prints on a slow machine.
        String assertFailedWithOneLine() {
            assertThat(exitCode).as("exit code; stderr: %s", err).isNotZero();
            var lines = err.lines().filter(line -> !line.startsWith("waiting: ")).toList();
            assertThat(lines).as(err).hasSize(1);
            assertThat(lines.getFirst()).startsWith("error: ");
            return lines.getFirst();
        }
    }

    /// Runs a command and waits for it to exit.
    static Result run(String... arguments) {
        return runWithInput(new byte[0], arguments);
    }

    /// Runs a command of another binary, such as an earlier version, and waits for it to exit.
    static Result runBinary(Path binary, String... arguments) {
        var command = builder(arguments);
        command.command().set(0, binary.toString());
        return WeirBinary.await(start(command));
    }

    /// Runs a command with `input` as its standard input and waits for it to exit.
    static Result runWithInput(byte[] input, String... arguments) {
        var process = start(arguments);
        var out = read(process.getInputStream());
        var err = read(process.getErrorStream());
        try (var stdin = process.getOutputStream()) {
            stdin.write(input);
        } catch (IOException e) {
            // The command exited before reading all of its input; the exit code reports the
            // failure.
        }
        return await(process, out, err);
    }

    /// Waits for a started command to exit. Kills it and fails the test after [#TIMEOUT].
    static Result await(
            Process process, CompletableFuture<byte[]> out, CompletableFuture<byte[]> err) {
        try {
            if (!process.waitFor(TIMEOUT)) {
                process.toHandle().destroyForcibly();
                throw new AssertionError(
                        "still running after " + TIMEOUT + ": " + new String(err.join(), UTF_8));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
        return new Result(process.exitValue(), out.join(), new String(err.join(), UTF_8));
    }

    static Process start(String... arguments) {
        return start(builder(arguments));
    }

    static Process start(ProcessBuilder builder) {
        try {
            return builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns a builder for a command, so that the caller can add a prefix or redirect its
    /// streams.
    static ProcessBuilder builder(String... arguments) {
        var command = new ArrayList<>(List.of(WeirBinary.FILE.toString()));
        command.addAll(List.of(arguments));
        var builder = new ProcessBuilder(command);
        var environment = builder.environment();
        environment.put("WEIR_CACHE_DIR", WeirBinary.FILE.resolveSibling("unpacked").toString());
        environment.put("WEIR_HEAP", "256m");
        // These processes run for only seconds, too short for the C2 compiler to pay off. The
        // second option keeps the size of the code cache, which the first would reduce.
        environment.put("WEIR_JVM_OPTS", "-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=240m");
        environment.remove("WEIR_BOOTSTRAP");
        environment.remove("WEIR_PROFILE");
        return builder;
    }

    /// Reads a stream to its end on a new thread.
    static CompletableFuture<byte[]> read(InputStream in) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return in.readAllBytes();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                },
                task -> Thread.ofPlatform().daemon().start(task));
    }

    /// Closes a command's standard input, so that it reads end of file.
    static void close(OutputStream out) {
        try {
            out.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Writes the bytes from `from` (inclusive) to `to` (exclusive) and flushes.
    static void write(OutputStream out, byte[] bytes, int from, int to) {
        try {
            out.write(bytes, from, to - from);
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
