// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.Await;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// The exit code and output of one command that ran in this process.
public record CliRunResult(int exitCode, String out, String err) {

    /// Runs a command line, whose words are separated by single spaces.
    public static CliRunResult of(String line) {
        var out = new StringWriter();
        var err = new StringWriter();
        int exitCode =
                Weir.run(new PrintWriter(out, true), new PrintWriter(err, true), line.split(" "));
        return new CliRunResult(exitCode, out.toString(), err.toString());
    }

    /// Returns the standard output of a command that must have succeeded.
    public String succeeded() {
        assertThat(exitCode).as(err).isZero();
        return out;
    }

    /// Repeats a command for up to a minute until its standard output satisfies the condition.
    public static String await(Supplier<CliRunResult> command, Predicate<String> condition) {
        return Await.await("the output of a command")
                .pollInterval(Duration.ofMillis(100))
                .until(command::get, result -> condition.test(result.out()))
                .out();
    }
}
