// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.cli.argument.EscapeSequences;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/// Writes records according to the `--format` string of `weir consume`, which consists of literal
/// text and `%` fields. Keys and values are written byte for byte; a null one produces no output.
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

    private RecordLineFormatter(List<Part> parts) {
        this.parts = List.copyOf(parts);
    }

    /// Parses a format string.
    ///
    /// @throws CommandFailedException if a field or an escape is unknown
    public static RecordLineFormatter parse(String text) {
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
        return new RecordLineFormatter(parts);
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

    private static void writeField(OutputStream out, Part.Field field, int partition, Record record)
            throws IOException {
        switch (field) {
            case KEY -> writeBytes(out, record.key());
            case VALUE -> writeBytes(out, record.value());
            case OFFSET -> writeNumber(out, record.offset());
            case PARTITION -> writeNumber(out, partition);
            case TIMESTAMP -> writeNumber(out, record.timestampMs());
            case HEADERS -> writeHeaders(out, record);
        }
    }

    private static void writeHeaders(OutputStream out, Record record) throws IOException {
        var isFirst = true;
        for (var header : record.headers()) {
            if (!isFirst) {
                out.write(',');
            }
            out.write(header.key().getBytes(UTF_8));
            out.write('=');
            writeBytes(out, header.value());
            isFirst = false;
        }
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
