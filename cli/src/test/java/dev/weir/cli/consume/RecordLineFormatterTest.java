// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/// Tests the placeholders and escapes of `weir consume --format`.
class RecordLineFormatterTest {

    private static final Record RECORD =
            new Record(
                    42,
                    1_700_000_000_000L,
                    ByteBuffer.wrap("key".getBytes(UTF_8)),
                    ByteBuffer.wrap(new byte[] {0, (byte) 0xff, '%', '\\'}).asReadOnlyBuffer(),
                    List.of(RecordHeader.ofUtf8("a", "1"), new RecordHeader("b", null)));

    @Test
    void writesEveryFieldAndValuesByteForByte() throws IOException {
        assertThat(written("%p:%o:%t:%k:%v:%h%%", RECORD))
                .isEqualTo("3:42:1700000000000:key:\u0000\u00ff%\\:a=1,b=%");
    }

    @Test
    void understandsEscapes() throws IOException {
        assertThat(written("\\t\\n\\r\\0\\\\\\x41\\xff", RECORD)).isEqualTo("\t\n\r\0\\A\u00ff");
    }

    @Test
    void writesNothingForANullKeyAndLiteralsAsUtf8() throws IOException {
        var bare = new Record(0, 0, null, null, List.of());

        assertThat(written("[%k|%v|%h]", bare)).isEqualTo("[||]");
        assertThat(new String(written("\u20ac", bare).getBytes(ISO_8859_1), UTF_8))
                .isEqualTo("\u20ac");
    }

    @Test
    void rejectsUnknownPlaceholdersAndEscapes() {
        for (var bad : new String[] {"%x", "%", "\\q", "\\", "\\x4", "\\xzz"}) {
            assertThatThrownBy(() -> RecordLineFormatter.parse(bad))
                    .as(bad)
                    .isInstanceOf(CommandFailedException.class)
                    .hasMessageStartingWith("--format has");
        }
    }

    @Test
    void escapesControlCharactersOfARecordOnlyOnATerminal() throws IOException {
        var data = UTF_8.encode("\u001b[2J$1\\\u009b\r\t\u00fc\n");
        var record = new Record(0, 0, data, data, List.of(new RecordHeader("\u0007", data)));
        var terminal = new ByteArrayOutputStream();
        var file = new ByteArrayOutputStream();

        RecordLineFormatter.parse("\\x1b%k%v%h", true).write(terminal, 0, record);
        RecordLineFormatter.parse("%v", false).write(file, 0, record);

        var escaped = "\\u001b[2J$1\\\\u009b\\r\t\u00fc\n";
        assertThat(terminal.toString(UTF_8))
                .isEqualTo("\u001b" + escaped + escaped + "\\u0007=" + escaped);
        assertThat(ByteBuffer.wrap(file.toByteArray())).isEqualTo(data);
    }

    private static String written(String format, Record record) throws IOException {
        var out = new ByteArrayOutputStream();
        RecordLineFormatter.parse(format, false).write(out, 3, record);
        return out.toString(ISO_8859_1);
    }
}
