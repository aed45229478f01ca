// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;

/// Bytes as options write them: UTF-8, and `\n`, `\t`, `\r`, `\0`, `\\`, `\xHH`. A shell passes
/// `'\t'` on as two characters, a backslash and a t; here they become the tab. Stateless.
final class EscapeSequences {

    /// For the descriptions of options.
    static final String SYNTAX_HELP = "\\n \\t \\r \\0 \\\\ or \\xHH";

    private EscapeSequences() {}

    /// The bytes that a text stands for.
    ///
    /// @param option which it is the value of
    /// @throws CommandFailedException when an escape is unknown
    static byte[] unescape(String option, String text) {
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

    /// The same the other way round, for a message.
    static String escape(byte[] bytes) {
        return new String(bytes, UTF_8)
                .replace("\\", "\\\\")
                .replace("\t", "\\t")
                .replace("\n", "\\n")
                .replace("\r", "\\r")
                .replace("\0", "\\0");
    }

    /// Writes what an escape stands for.
    ///
    /// @param index behind the backslash
    /// @return where the text goes on
    static int read(String option, String text, int index, ByteArrayOutputStream bytes) {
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
        var value =
                index + 2 <= text.length()
                        ? Character.digit(text.charAt(index), 16) * 16
                                + Character.digit(text.charAt(index + 1), 16)
                        : -1;
        if (value < 0) {
            throw new CommandFailedException(option + " has \\x without two hexadecimal digits");
        }
        return value;
    }
}
