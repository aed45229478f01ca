// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import dev.weir.common.text.TextEscaper;

/// Makes untrusted text safe for an error message or a log line, by truncating it and escaping it
/// with [TextEscaper#controls].
public final class MessageSanitizer {

    /// The maximum length of a message, in characters before escaping.
    public static final int MAX_MESSAGE_CHARS = 500;

    /// The maximum length of a quoted value, in characters before escaping.
    static final int MAX_VALUE_CHARS = 80;

    private MessageSanitizer() {}

    /// Returns a client-supplied value truncated to [#MAX_VALUE_CHARS], escaped, and enclosed in
    /// double quotes.
    public static String quote(String value) {
        return '"' + escape(value, MAX_VALUE_CHARS) + '"';
    }

    /// Returns a message shortened to [#MAX_MESSAGE_CHARS] and escaped. It loses its middle,
    /// because its start names the operation, and its end the cause or the remedy.
    public static String message(String text) {
        if (text.length() <= MAX_MESSAGE_CHARS) {
            return TextEscaper.controls(text);
        }
        int keptChars = (MAX_MESSAGE_CHARS - "...".length()) / 2;
        int tail = text.length() - keptChars;
        if (Character.isLowSurrogate(text.charAt(tail))) {
            tail++;
        }
        return escape(text, keptChars) + TextEscaper.controls(text.substring(tail));
    }

    private static String escape(String text, int maxChars) {
        int end = Math.min(text.length(), maxChars);
        if (end < text.length() && Character.isHighSurrogate(text.charAt(end - 1))) {
            end--;
        }
        var escaped = TextEscaper.controls(text.substring(0, end));
        return end < text.length() ? escaped + "..." : escaped;
    }
}
