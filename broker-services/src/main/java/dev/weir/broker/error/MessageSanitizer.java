// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.error;

import dev.weir.broker.config.TextEscaper;

/// Text from outside, made fit for a message or a log line: [TextEscaper#controls], and of bounded
/// length.
public final class MessageSanitizer {

    /// Characters of a whole message.
    static final int MAX_MESSAGE_CHARS = 500;

    /// Characters of one quoted value.
    static final int MAX_VALUE_CHARS = 80;

    private MessageSanitizer() {}

    /// A client's value for use inside a message, in quotes, at most [#MAX_VALUE_CHARS] characters.
    public static String quote(String value) {
        return '"' + escape(value, MAX_VALUE_CHARS) + '"';
    }

    /// A whole message, at most [#MAX_MESSAGE_CHARS] characters.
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
