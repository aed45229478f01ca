// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.argument.EscapeSequences;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests how `weir produce` parses keys, values and headers.
class RecordParserTest {

    private static final byte[] TAB = EscapeSequences.unescape("--key-separator", "\\t");

    @Test
    void parsesEscapesInSeparator() {
        assertThat(TAB).containsExactly('\t');
        assertThat(EscapeSequences.unescape("--key-separator", "→\\x00\\\\"))
                .isEqualTo("→\0\\".getBytes(UTF_8));
        assertThatThrownBy(() -> EscapeSequences.unescape("--key-separator", "\\q"))
                .hasMessageStartingWith("--key-separator has an unknown escape");
    }

    @Test
    void hexEscapeNeedsTwoHexadecimalDigits() {
        assertThat(EscapeSequences.unescape("--delimiter", "\\x1f\\xFF"))
                .containsExactly(0x1f, 0xff);
        for (var text : List.of("\\x1g", "\\xg1", "\\x1", "\\x")) {
            assertThatThrownBy(() -> EscapeSequences.unescape("--delimiter", text), "%s", text)
                    .hasMessage("--delimiter has \\x without two hexadecimal digits");
        }
    }

    @Test
    void nullValueTextBecomesNull() {
        var parser = new RecordParser("t", null, null, TAB, "NULL".getBytes(UTF_8), List.of());

        assertThat(parser.parse(bytes("k\tNULL"), () -> "").value()).isNull();
        assertThat(parser.parse(bytes("k\tNULLS"), () -> "").value()).isEqualTo(bytes("NULLS"));
        assertThat(parser.parse(bytes("k\t"), () -> "").value()).isEmpty();
        assertThat(parser.parse(bytes("k\tNULL"), () -> "").key()).isEqualTo(bytes("k"));
    }

    @Test
    void deletionHasKeyAndNullValue() {
        var deletion = new RecordParser("t", null, null, null, null, List.of()).tombstone("k");

        assertThat(deletion.key()).isEqualTo(bytes("k"));
        assertThat(deletion.value()).isNull();
    }

    @Test
    void reportsLineWithoutSeparator() {
        var parser = new RecordParser("t", null, null, TAB, null, List.of());

        assertThatThrownBy(() -> parser.parse(bytes("k v"), () -> "line 3"))
                .hasMessageStartingWith("line 3 has no key separator '\\t'");
    }

    @Test
    void headersMayRepeatAndContainEqualsSign() {
        var headers = RecordParser.headers(List.of("a=1", "a=b=c", "empty="));

        assertThat(headers).extracting("key").containsExactly("a", "a", "empty");
        assertThat(headers.get(1).valueBytes()).isEqualTo(bytes("b=c"));
        assertThatThrownBy(() -> RecordParser.headers(List.of("a")))
                .hasMessage("--header a: use NAME=VALUE");
    }

    @Test
    void base64HeaderRejectsInvalidEncodings() {
        for (var option : List.of("a=b", "YQ==:?", "/w==")) {
            assertThatThrownBy(() -> RecordParser.base64Header(option))
                    .hasMessageContaining("in Base64");
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
