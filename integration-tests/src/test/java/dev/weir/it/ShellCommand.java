// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;

/// Runs operating system commands for tests. [TestTools] locates their programs.
public final class ShellCommand {

    private ShellCommand() {}

    /// Runs a command, asserts that it succeeds, and returns its standard output and error.
    public static String run(String... command) {
        var result = execute(command);
        assertThat(result.exitCode())
                .as("exit code of %s; output: %s", String.join(" ", command), result.output())
                .isZero();
        return result.output();
    }

    /// Runs a command and returns its standard output and error, ignoring the exit code.
    public static String output(String... command) {
        return execute(command).output();
    }

    private record Result(int exitCode, String output) {}

    private static Result execute(String... command) {
        var resolved = command.clone();
        resolved[0] = TestTools.find(command[0]);
        try {
            var process = new ProcessBuilder(resolved).redirectErrorStream(true).start();
            process.getOutputStream().close();
            var output = new String(process.getInputStream().readAllBytes(), UTF_8);
            return new Result(process.waitFor(), output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }
}
