// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.text;

import java.util.HexFormat;

/// Escapes control characters in untrusted text, so that it cannot manipulate a terminal or split a
/// log line.
public final class TextEscaper {

    private static final int MAX_QUOTED_CHARS = 300;

    private TextEscaper() {}

    /// Escapes control characters, format characters (including bidirectional overrides), line
    /// separators, and unassigned and private-use characters. Each becomes `\n`, `\r`, `\t`, or a
    /// backslash followed by `u` and four hexadecimal digits.
    public static String controls(String text) {
        for (var i = 0; i < text.length(); i++) {
            if (isUnsafe(text.charAt(i))) {
                return escapeFrom(text, i);
            }
        }
        return text;
    }

    /// Truncates text to 300 characters, escapes it with [#controls] and encloses it in single
    /// quotes, for use in error messages.
    public static String quote(String text) {
        var truncated =
                text.length() > MAX_QUOTED_CHARS
                        ? text.substring(0, MAX_QUOTED_CHARS) + "..."
                        : text;
        return "'" + controls(truncated) + "'";
    }

    /// Escapes the characters in a JSON document that [#controls] escapes, in the same notation,
    /// and also surrogates. JSON allows most of them in strings, so JSON writers leave them
    /// unescaped. The document's value does not change.
    ///
    /// @param json valid JSON without line breaks or tabs between its tokens
    public static String controlsInJson(String json) {
        var out = new StringBuilder();
        int copied = 0;
        for (var i = 0; i < json.length(); i++) {
            int start = i;
            var c = json.charAt(i);
            if (c == '\\') {
                c =
                        switch (json.charAt(++i)) {
                            case 'b' -> '\b';
                            case 'f' -> '\f';
                            default -> c;
                        };
            }
            // A lone surrogate has no UTF-8 encoding, and a pair is valid JSON when both halves are
            // escaped.
            if (isUnsafe(c) || Character.isSurrogate(c)) {
                out.append(json, copied, start).append("\\u").append(HexFormat.of().toHexDigits(c));
                copied = i + 1;
            }
        }
        return copied == 0 ? json : out.append(json, copied, json.length()).toString();
    }

    private static String escapeFrom(String text, int first) {
        var out = new StringBuilder(text.length() + 16).append(text, 0, first);
        for (var i = first; i < text.length(); i++) {
            var c = text.charAt(i);
            switch (c) {
                case '\n' -> out.append("\\n");
                case '\r' -> out.append("\\r");
                case '\t' -> out.append("\\t");
                default -> {
                    if (isUnsafe(c)) {
                        out.append("\\u").append(HexFormat.of().toHexDigits(c));
                    } else {
                        out.append(c);
                    }
                }
            }
        }
        return out.toString();
    }

    private static boolean isUnsafe(char c) {
        return (c < ' ' || c > '~') && hasUnsafeType(c);
    }

    private static boolean hasUnsafeType(char c) {
        return switch (Character.getType(c)) {
            case Character.CONTROL,
                    Character.FORMAT,
                    Character.LINE_SEPARATOR,
                    Character.PARAGRAPH_SEPARATOR,
                    Character.UNASSIGNED,
                    Character.PRIVATE_USE ->
                    true;
            default -> false;
        };
    }
}
