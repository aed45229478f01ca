// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.command;

import dev.weir.client.ClientException;
import dev.weir.client.tls.TlsException;
import dev.weir.common.ExpectedFailure;
import dev.weir.common.text.TextEscaper;

import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.stream.Stream;

/// Converts a command's failure into a one-line error message and an exit code.
public final class CliErrorHandler {

    /// The exit code that shells report for a process killed by SIGPIPE.
    static final int BROKEN_PIPE = 141;

    private static final int MAX_CAUSES = 8;

    private CliErrorHandler() {}

    public static int onBadCommandLine(ParameterException e, String[] args) {
        var commandLine = e.getCommandLine();
        var remedy = "see '" + commandLine.getCommandSpec().qualifiedName() + " --help'";
        if (e instanceof UnmatchedArgumentException unmatched) {
            var suggestions = unmatched.getSuggestions();
            if (!suggestions.isEmpty()) {
                remedy = "did you mean " + suggestions.getFirst() + "? " + remedy;
            }
        }
        var cause = firstLine(String.valueOf(e.getMessage())).replaceFirst("^Error: ", "");
        print(commandLine.getErr(), cause + ": " + remedy);
        return CommandLine.ExitCode.USAGE;
    }

    /// Reports an argument whose bytes cannot be decoded as text.
    ///
    /// @param number the argument's position, starting at 1
    public static int onUndecodableArgument(int number, String argument, PrintWriter err) {
        print(
                err,
                "argument %d, '%s', cannot be decoded: pass it in UTF-8, and set LC_ALL to a UTF-8 locale that 'locale -a' lists"
                        .formatted(number, argument));
        return CommandLine.ExitCode.USAGE;
    }

    public static int onFailure(Throwable e, PrintWriter err) {
        if (isBrokenPipe(e)) {
            return BROKEN_PIPE;
        }
        print(err, describe(e));
        if (System.getenv("WEIR_DEBUG") != null) {
            e.printStackTrace(err);
        }
        return CommandLine.ExitCode.SOFTWARE;
    }

    /// Reports that a command succeeded but its output could not be written completely.
    public static int onOutputFailure(IOException e, PrintWriter err) {
        if (isBrokenPipe(e)) {
            return BROKEN_PIPE;
        }
        err.println(
                "error: standard output could not be written: "
                        + text(e)
                        + ": the command completed, but its output is lost");
        return CommandLine.ExitCode.SOFTWARE;
    }

    /// Returns the message to show for `e`, without the "error: " prefix.
    public static String describe(Throwable e) {
        // Gson and Kafka's client wrap this error in exceptions that blame the input's syntax.
        if (causes(e).anyMatch(CliErrorHandler::isHeapExhausted)) {
            return "out of memory: check that the input files are the right ones, or set WEIR_HEAP to more than %dm"
                    .formatted(Runtime.getRuntime().maxMemory() >> 20);
        }
        return switch (e) {
            case ExpectedFailure _, TlsException _ -> text(e);
            case ClientException failure -> text(failure) + " (" + failure.reason() + ")";
            case UncheckedIOException failure ->
                    describeIo(Objects.requireNonNull(failure.getCause()));
            case IOException failure -> describeIo(failure);
            default ->
                    "unexpected "
                            + e.getClass().getSimpleName()
                            + ": "
                            + text(e)
                            + ": please report it, with the stack trace that WEIR_DEBUG=1 prints";
        };
    }

    private static boolean isHeapExhausted(Throwable e) {
        return e instanceof OutOfMemoryError
                && String.valueOf(e.getMessage()).startsWith("Java heap space");
    }

    private static String describeIo(IOException e) {
        var kind = e.getClass().getSimpleName().replaceAll("Exception$", "");
        return (kind.equals("IO") ? "I/O error" : kind) + ": " + text(e);
    }

    private static String text(Throwable e) {
        return TextEscaper.controls(String.valueOf(e.getMessage()));
    }

    private static void print(PrintWriter err, String line) {
        err.println("error: " + TextEscaper.controls(line));
        err.flush();
    }

    private static String firstLine(String text) {
        return text.lines().findFirst().orElse(text);
    }

    /// Returns `failure`, followed by its causes.
    public static Stream<Throwable> causes(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_CAUSES);
    }

    private static boolean isBrokenPipe(Throwable e) {
        return causes(e)
                .anyMatch(
                        cause ->
                                cause instanceof IOException
                                        && "Broken pipe".equals(cause.getMessage()));
    }
}
