// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Tests how `weir produce` splits its input files into records.
class ProduceInputReaderTest {

    private static final ProduceInputReader.Format LINES =
            new ProduceInputReader.Format(false, (byte) '\n', false, 100);

    @TempDir Path directory;
    private final StringWriter err = new StringWriter();

    @Test
    void readsFilesInOrderAndLocatesEachLine() throws IOException {
        var a = file("a", "1\n2\n");
        var b = file("b", "3\n4");
        try (var input = input(LINES, a, b)) {
            assertThat(all(input)).containsExactly("1", "2", "3", "4");
            assertThat(input.location(2)).isEqualTo("line 2 of " + a);
            assertThat(input.location()).isEqualTo("line 2 of " + b);
        }
    }

    @Test
    void readsWholeFileAsOneRecord() throws IOException {
        var a = file("a.json", "{\n}\n");
        var b = file("b.json", "");
        var whole = new ProduceInputReader.Format(true, (byte) '\n', false, 100);
        try (var input = input(whole, a, b)) {
            assertThat(all(input)).containsExactly("{\n}\n", "");
            assertThat(input.location(1)).isEqualTo(a.toString());
        }
    }

    @Test
    void reportsNameOfOversizedFile() throws IOException {
        var whole = new ProduceInputReader.Format(true, (byte) '\n', false, 3);
        var a = file("a.json", "1234");
        try (var input = input(whole, a)) {
            assertThatThrownBy(input::next).hasMessageStartingWith(a + " is longer than 3 bytes");
        }
    }

    @Test
    void splitsOnCustomDelimiter() throws IOException {
        var zero = new ProduceInputReader.Format(false, (byte) 0, false, 100);
        try (var input = input(zero, file("names", "a\nb\0c\0"))) {
            assertThat(all(input)).containsExactly("a\nb", "c");
        }
    }

    /// Carriage returns are stored with the records, like every other input byte. The hint names
    /// the option that strips them.
    @Test
    void keepsCarriageReturnsAndPrintsHint() throws IOException {
        try (var input = input(LINES, file("a", "1\r\n2\r\n"), file("b", "3\r\n"))) {
            assertThat(all(input)).containsExactly("1\r", "2\r", "3\r");
        }
        assertThat(err.toString().lines()).singleElement().asString().contains("--crlf");
    }

    @Test
    void crlfOptionStripsCarriageReturnsAndBom() throws IOException {
        var crlf = new ProduceInputReader.Format(false, (byte) '\n', true, 100);
        try (var input = input(crlf, file("a", "\uFEFFk:1\r\nk:\r2\r\n\r\n"))) {
            assertThat(all(input)).containsExactly("k:1", "k:\r2", "");
        }
        assertThat(err.toString()).isEmpty();
    }

    @Test
    void printsHintForByteOrderMark() throws IOException {
        try (var input = input(LINES, file("a", "\uFEFFk:1\n"))) {
            assertThat(all(input)).containsExactly("\uFEFFk:1");
        }
        assertThat(err.toString()).startsWith("hint: the input begins with a byte order mark");
    }

    private ProduceInputReader input(ProduceInputReader.Format form, Path... files) {
        return new ProduceInputReader(List.of(files), form, new PrintWriter(err));
    }

    private Path file(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }

    private static List<String> all(ProduceInputReader input) throws IOException {
        var all = new ArrayList<String>();
        for (var next = input.next(); next != null; next = input.next()) {
            all.add(new String(next, UTF_8));
        }
        return all;
    }
}
