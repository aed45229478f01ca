// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.security;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.common.text.TextEscaper;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.io.Console;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;

/// Reads a new password for a CLI command from the file given with `--password-file`, or else from
/// the terminal or standard input. A password is never passed as a command-line argument, because
/// other users of the host can see arguments.
final class PasswordOption {
    /// More than the UTF-8 encoding of the longest password that a node accepts.
    private static final int MAX_BYTES = 8_192;

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description =
                    "Read the password from this file; a final line break is ignored. Default: ask"
                            + " on the terminal, or else read standard input.")
    private @Nullable Path file;

    /// Returns the password from the file, the terminal or standard input.
    ///
    /// @throws CommandFailedException if it cannot be read, or the two entries on the terminal
    ///   differ
    @SuppressWarnings(
            "SystemConsoleNull") // since Java 25, it is null again when there is no terminal
    String read(String user) {
        var console = System.console();
        if (file == null && console != null && console.isTerminal()) {
            return prompt(console, user);
        }
        return readFrom(file);
    }

    /// Returns the password in a file, or from standard input if `file` is null.
    ///
    /// @throws CommandFailedException if it cannot be read
    static String readFrom(@Nullable Path file) {
        var source = file == null ? "standard input" : file.toString();
        try {
            if (file == null) {
                return decode(System.in, source);
            }
            try (var in = Files.newInputStream(file)) {
                return decode(in, source);
            }
        } catch (IOException e) {
            var cause =
                    e instanceof NoSuchFileException
                            ? "no such file"
                            : e instanceof AccessDeniedException
                                    ? "permission denied"
                                    : e.getMessage();
            throw new CommandFailedException(
                    "cannot read the password from " + source + ": " + cause, e);
        }
    }

    private static String prompt(Console console, String user) {
        var first = console.readPassword("New password for %s: ", TextEscaper.controls(user));
        var second = first == null ? null : console.readPassword("Repeat the password: ");
        if (first == null || !Arrays.equals(first, second)) {
            throw new CommandFailedException("the passwords differ, so nothing was changed");
        }
        return new String(first);
    }

    private static String decode(InputStream in, String source) throws IOException {
        var bytes = in.readNBytes(MAX_BYTES + 1);
        if (bytes.length > MAX_BYTES) {
            throw new CommandFailedException(
                    source + " is too long for a password: it must contain only the password");
        }
        try {
            var text =
                    StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
            var password = text.replaceFirst("\\r?\\n\\z", "");
            if (password.isEmpty()) {
                throw new CommandFailedException(
                        source
                                + " has no password: use --password-file, or run the command on a"
                                + " terminal");
            }
            return password;
        } catch (CharacterCodingException e) {
            throw new CommandFailedException(
                    source + " is not UTF-8 text: it must contain only the password", e);
        }
    }
}
