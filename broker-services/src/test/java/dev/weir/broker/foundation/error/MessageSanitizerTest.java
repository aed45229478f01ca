// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests how [MessageSanitizer] escapes and truncates text for error messages.
class MessageSanitizerTest {

    @Test
    void escapesControlAndFormatCharacters() {
        assertThat(MessageSanitizer.message("a\r\nb\u001b[31m\u0000\u2028\u202e"))
                .isEqualTo("a\\r\\nb\\u001b[31m\\u0000\\u2028\\u202e");
    }

    @Test
    void preservesNonAsciiText() {
        assertThat(MessageSanitizer.message("gr\u00fc\u00df \u4e16\u754c \ud83c\udf0d"))
                .isEqualTo("gr\u00fc\u00df \u4e16\u754c \ud83c\udf0d");
    }

    @Test
    void longMessageKeepsItsStartAndItsCause() {
        var message = MessageSanitizer.message("L" + ".next".repeat(200) + ": nested too deeply");

        assertThat(message)
                .startsWith("L.next")
                .endsWith(".next: nested too deeply")
                .hasSizeLessThanOrEqualTo(MessageSanitizer.MAX_MESSAGE_CHARS);
    }

    @Test
    void truncatesWithoutSplittingSurrogatePair() {
        assertThat(MessageSanitizer.quote("x".repeat(300)))
                .hasSize(MessageSanitizer.MAX_VALUE_CHARS + 5);
        var pairAtLimit = "x".repeat(MessageSanitizer.MAX_VALUE_CHARS - 1) + "\ud83c\udf0d" + "y";
        assertThat(MessageSanitizer.quote(pairAtLimit)).endsWith("x...\"");
    }
}
