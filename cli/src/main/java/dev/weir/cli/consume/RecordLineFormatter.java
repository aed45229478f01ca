// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.argument.EscapeSequences;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProgressLine;
import dev.weir.common.text.TextEscaper;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Writes records according to the `--format` string of `weir consume`, which consists of literal
/// text and `%` fields. Keys and values are written byte for byte; a null one produces no output.
/// On a terminal, their control characters other than newlines and tabs are escaped, so that a
/// record cannot send commands to it.
///
/// | Field | Output |
/// |---|---|
/// | `%k` | key |
/// | `%v` | value |
/// | `%o` | offset |
/// | `%p` | partition |
/// | `%t` | timestamp, milliseconds since the Unix epoch |
/// | `%h` | headers: `name=value`, separated by commas |
/// | `%%` | a percent sign |
///
/// Escapes are `\n`, `\t`, `\r`, `\0`, `\\` and `\xHH`.
public final class RecordLineFormatter {

    private static final Pattern LINE_PART = Pattern.compile("[^\\n\\t]+");

    /// One element of a parsed format string.
    private sealed interface Part {
        record Literal(ByteBuffer bytes) implements Part {}

        enum Field implements Part {
            KEY,
            VALUE,
            OFFSET,
            PARTITION,
            TIMESTAMP,
            HEADERS
        }
    }

    private final List<Part> parts;
    private final boolean isTerminal;

    private RecordLineFormatter(List<Part> parts, boolean isTerminal) {
        this.isTerminal = isTerminal;
        this.parts = List.copyOf(parts);
    }

    /// Parses a format string for records that are written to standard output.
    ///
    /// @throws CommandFailedException if a field or an escape is unknown
    public static RecordLineFormatter parse(String text) {
        return parse(text, ProgressLine.isTerminal(1));
    }

    static RecordLineFormatter parse(String text, boolean isTerminal) {
        var parts = new ArrayList<Part>();
        var literal = new ByteArrayOutputStream();
        var i = 0;
        while (i < text.length()) {
            var c = text.codePointAt(i);
            if (c == '%') {
                var field = field(text, i + 1);
                if (field == null) {
                    literal.write('%');
                } else {
                    endLiteral(parts, literal);
                    parts.add(field);
                }
                i += 2;
            } else if (c == '\\') {
                i = EscapeSequences.read("--format", text, i + 1, literal);
            } else {
                literal.writeBytes(Character.toString(c).getBytes(UTF_8));
                i += Character.charCount(c);
            }
        }
        endLiteral(parts, literal);
        return new RecordLineFormatter(parts, isTerminal);
    }

    /// Writes one record.
    public void write(OutputStream out, int partition, Record record) throws IOException {
        for (var part : parts) {
            switch (part) {
                case Part.Literal literal -> writeBytes(out, literal.bytes());
                case Part.Field field -> writeField(out, field, partition, record);
            }
        }
    }

    private void writeField(OutputStream out, Part.Field field, int partition, Record record)
            throws IOException {
        switch (field) {
            case KEY -> writeData(out, record.key());
            case VALUE -> writeData(out, record.value());
            case OFFSET -> writeNumber(out, record.offset());
            case PARTITION -> writeNumber(out, partition);
            case TIMESTAMP -> writeNumber(out, record.timestampMs());
            case HEADERS -> writeHeaders(out, record);
        }
    }

    private void writeHeaders(OutputStream out, Record record) throws IOException {
        var isFirst = true;
        for (var header : record.headers()) {
            if (!isFirst) {
                out.write(',');
            }
            writeData(out, ByteBuffer.wrap(header.key().getBytes(UTF_8)));
            out.write('=');
            writeData(out, header.value());
            isFirst = false;
        }
    }

    /// Writes bytes of a record. On a terminal, invalid UTF-8 becomes replacement characters.
    private void writeData(OutputStream out, @Nullable ByteBuffer bytes) throws IOException {
        if (!isTerminal || bytes == null) {
            writeBytes(out, bytes);
            return;
        }
        var escaped =
                LINE_PART
                        .matcher(UTF_8.decode(bytes.duplicate()))
                        .replaceAll(
                                part ->
                                        Matcher.quoteReplacement(
                                                TextEscaper.controls(part.group())));
        out.write(escaped.getBytes(UTF_8));
    }

    private static void writeNumber(OutputStream out, long number) throws IOException {
        out.write(Long.toString(number).getBytes(UTF_8));
    }

    private static void writeBytes(OutputStream out, @Nullable ByteBuffer bytes)
            throws IOException {
        if (bytes == null) {
            return;
        }
        if (bytes.hasArray()) {
            out.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
        } else {
            var copy = new byte[bytes.remaining()];
            bytes.get(bytes.position(), copy);
            out.write(copy);
        }
    }

    /// Returns the field for the letter at `index`, or null for a literal percent sign.
    private static Part.@Nullable Field field(String text, int index) {
        var letter = index < text.length() ? text.charAt(index) : ' ';
        return switch (letter) {
            case 'k' -> Part.Field.KEY;
            case 'v' -> Part.Field.VALUE;
            case 'o' -> Part.Field.OFFSET;
            case 'p' -> Part.Field.PARTITION;
            case 't' -> Part.Field.TIMESTAMP;
            case 'h' -> Part.Field.HEADERS;
            case '%' -> null;
            default ->
                    throw new CommandFailedException(
                            "--format has an unknown field: use %k %v %o %p %t %h, or %% for a"
                                    + " percent sign");
        };
    }

    private static void endLiteral(List<Part> parts, ByteArrayOutputStream literal) {
        if (literal.size() > 0) {
            parts.add(new Part.Literal(ByteBuffer.wrap(literal.toByteArray())));
            literal.reset();
        }
    }
}
