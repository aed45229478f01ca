// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.command.CommandFailedException;

import java.io.ByteArrayOutputStream;
import java.util.HexFormat;

/// Converts between option text and bytes, using UTF-8 and the escapes `\n`, `\t`, `\r`, `\0`, `\\`
/// and `\xHH`. For example, a shell passes `'\t'` as two characters, which this class turns into a
/// tab. Stateless.
public final class EscapeSequences {

    /// The list of escapes, for help and error texts.
    static final String SYNTAX_HELP = "\\n \\t \\r \\0 \\\\ or \\xHH";

    private EscapeSequences() {}

    /// Returns the bytes that `text` denotes.
    ///
    /// @param option the option's name, for error messages
    /// @throws CommandFailedException if an escape is invalid
    public static byte[] unescape(String option, String text) {
        var bytes = new ByteArrayOutputStream();
        var index = 0;
        while (index < text.length()) {
            var c = text.codePointAt(index);
            if (c == '\\') {
                index = read(option, text, index + 1, bytes);
            } else {
                bytes.writeBytes(Character.toString(c).getBytes(UTF_8));
                index += Character.charCount(c);
            }
        }
        return bytes.toByteArray();
    }

    /// Returns `bytes` as escaped text, for messages.
    public static String escape(byte[] bytes) {
        return new String(bytes, UTF_8)
                .replace("\\", "\\\\")
                .replace("\t", "\\t")
                .replace("\n", "\\n")
                .replace("\r", "\\r")
                .replace("\0", "\\0");
    }

    /// Parses one escape and appends its byte to `bytes`.
    ///
    /// @param index the position after the backslash
    /// @return the position after the escape
    public static int read(String option, String text, int index, ByteArrayOutputStream bytes) {
        var letter = index < text.length() ? text.charAt(index) : ' ';
        switch (letter) {
            case 'n' -> bytes.write('\n');
            case 't' -> bytes.write('\t');
            case 'r' -> bytes.write('\r');
            case '0' -> bytes.write(0);
            case '\\' -> bytes.write('\\');
            case 'x' -> {
                bytes.write(hexByte(option, text, index + 1));
                return index + 3;
            }
            default ->
                    throw new CommandFailedException(
                            option + " has an unknown escape: use " + SYNTAX_HELP);
        }
        return index + 1;
    }

    private static int hexByte(String option, String text, int index) {
        if (index + 2 > text.length()
                || !HexFormat.isHexDigit(text.charAt(index))
                || !HexFormat.isHexDigit(text.charAt(index + 1))) {
            throw new CommandFailedException(option + " has \\x without two hexadecimal digits");
        }
        return HexFormat.fromHexDigits(text, index, index + 2);
    }
}
