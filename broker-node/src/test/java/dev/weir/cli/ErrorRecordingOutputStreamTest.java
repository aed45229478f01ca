// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.command.CliErrorHandler;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Objects;

/// Tests the exit code and error message of a command that cannot write to standard output.
class ErrorRecordingOutputStreamTest {

    private final StringWriter err = new StringWriter();

    private int codeAfter(String failure) {
        var output =
                new ErrorRecordingOutputStream(
                        new OutputStream() {
                            @Override
                            public void write(int one) throws IOException {
                                throw new IOException(failure);
                            }
                        });
        new PrintWriter(output, true, UTF_8).println("answer");
        return CliErrorHandler.onOutputFailure(
                Objects.requireNonNull(output.failure()), new PrintWriter(err, true));
    }

    @Test
    void writeErrorExitsWithCode1() {
        assertThat(codeAfter("No space left on device")).isEqualTo(1);

        assertThat(err.toString().lines())
                .singleElement()
                .asString()
                .contains("No space left on device", "the command completed");
    }

    @Test
    void brokenPipeExitsSilentlyWithCode141() {
        assertThat(codeAfter("Broken pipe")).isEqualTo(141);
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void successfulWritesRecordNoFailure() {
        var bytes = new ByteArrayOutputStream();
        var output = new ErrorRecordingOutputStream(bytes);

        new PrintWriter(output, true, UTF_8).print("answer\n");
        new PrintWriter(output, true, UTF_8).println("x");

        assertThat(output.failure()).isNull();
        assertThat(bytes.toString(UTF_8)).contains("x");
    }
}
