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

    /// Returns a message truncated to [#MAX_MESSAGE_CHARS] and escaped.
    public static String message(String text) {
        return escape(text, MAX_MESSAGE_CHARS);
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
