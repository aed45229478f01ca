// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.produce;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.ProgressLine;

import org.jspecify.annotations.Nullable;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.TreeMap;

/// Reads the input of `weir produce` from a sequence of files or standard input, returning one
/// record per line or per file. Not thread-safe.
final class ProduceInputReader implements AutoCloseable {

    /// Describes how the input is split into records.
    ///
    /// @param isWholeFile whether each file, or all of standard input, is one record
    /// @param delimiter the byte that ends a line
    /// @param isCrlf whether to strip a trailing `\r` and a leading byte order mark
    /// @param maxRecordBytes the maximum record size
    record Format(boolean isWholeFile, byte delimiter, boolean isCrlf, int maxRecordBytes) {}

    private static final byte[] UTF_8_BOM = {(byte) 0xEF, (byte) 0xBB, (byte) 0xBF};
    private static final byte[] UTF_16_LE_BOM = {(byte) 0xFF, (byte) 0xFE};

    /// The conventional file name for standard input.
    private static final Path STANDARD_INPUT = Path.of("-");

    private static final byte[] UTF_16_BE_BOM = {(byte) 0xFE, (byte) 0xFF};

    private final Format format;
    private final PrintWriter err;
    private final boolean hasMultipleFiles;
    private final Deque<Path> files;

    /// Maps the number of each file's first record, counted from 1 across all files, to the file.
    private final TreeMap<Long, Path> starts = new TreeMap<>();

    private long records;
    private @Nullable InputStream in;
    private @Nullable LineReader lines;
    private boolean isStandardInputPending;
    private boolean isHintGiven;

    /// Creates a reader.
    ///
    /// @param files the files to read, or an empty list for standard input
    /// @param err receives hints about input that looks unintended
    ProduceInputReader(List<Path> files, Format format, PrintWriter err) {
        this.format = format;
        this.err = err;
        this.files = new ArrayDeque<>(files);
        this.hasMultipleFiles = files.size() > 1;
        this.isStandardInputPending = files.isEmpty();
    }

    /// Returns the next record's bytes, or null at the end of the input.
    ///
    /// @throws CommandFailedException if the record is too large or a file does not exist
    byte @Nullable [] next() throws IOException {
        while (true) {
            if (lines == null && !open()) {
                return null;
            }
            var bytes = read();
            if (bytes != null) {
                records++;
                return bytes;
            }
            close();
        }
    }

    /// Returns whether [#next] can return a record without waiting for input.
    boolean hasBufferedRecord() {
        return lines != null && lines.hasBufferedLine();
    }

    private byte @Nullable [] read() throws IOException {
        try {
            return format.isWholeFile() ? readWholeFile() : readLine();
        } catch (IOException e) {
            if (starts.isEmpty() && "Bad file descriptor".equals(e.getMessage())) {
                throw new CommandFailedException(
                        "standard input is closed: specify a FILE, or redirect the input", e);
            }
            throw e;
        }
    }

    /// Describes the location of the record that [#next] returned last, for messages.
    String location() {
        return location(records);
    }

    /// Describes the location of a record, for messages.
    ///
    /// @param record the record's number, starting at 1
    String location(long record) {
        var start = starts.floorEntry(record);
        if (format.isWholeFile()) {
            return start == null ? "the input" : start.getValue().toString();
        }
        return hasMultipleFiles && start != null
                ? "line %d of %s".formatted(record - start.getKey() + 1, start.getValue())
                : "line " + record;
    }

    @Override
    public void close() throws IOException {
        lines = null;
        if (in != null) {
            in.close();
            in = null;
        }
    }

    private boolean open() throws IOException {
        if (isStandardInputPending) {
            isStandardInputPending = false;
            if (ProgressLine.isTerminal(0) && ProgressLine.isTerminal(2)) {
                err.println(
                        format.isWholeFile()
                                ? "all input becomes one record; finish with Ctrl-D"
                                : "each line becomes a record; finish with Ctrl-D");
            }
            in = new FileInputStream(FileDescriptor.in);
        } else if (files.isEmpty()) {
            return false;
        } else {
            var file = files.remove();
            in = open(file);
            starts.put(records + 1, file);
        }
        lines = new LineReader(in, format.maxRecordBytes(), format.delimiter());
        return true;
    }

    private static InputStream open(Path file) throws IOException {
        if (file.equals(STANDARD_INPUT)) {
            return new FileInputStream(FileDescriptor.in);
        }
        if (Files.isDirectory(file)) {
            throw new CommandFailedException(file + " is a directory: specify a file");
        }
        try {
            return Files.newInputStream(file);
        } catch (NoSuchFileException e) {
            throw new CommandFailedException(
                    "there is no file "
                            + file
                            + ": specify an existing file, or - for standard input",
                    e);
        }
    }

    private byte[] readWholeFile() throws IOException {
        var source = in;
        var bytes = source == null ? new byte[0] : source.readNBytes(format.maxRecordBytes() + 1);
        if (bytes.length > format.maxRecordBytes()) {
            throw new CommandFailedException(
                    "%s is longer than %d bytes, the maximum record size: split it"
                            .formatted(location(records + 1), format.maxRecordBytes()));
        }
        close();
        return bytes;
    }

    private byte @Nullable [] readLine() throws IOException {
        var reader = lines;
        var line = reader == null ? null : reader.next();
        if (reader == null || line == null) {
            return null;
        }
        var isFirst = reader.lines() == 1;
        var from = isFirst && format.isCrlf() && startsWith(line, UTF_8_BOM) ? UTF_8_BOM.length : 0;
        var endsInReturn = line.length > from && line[line.length - 1] == '\r';
        if (format.isCrlf()) {
            var to = endsInReturn ? line.length - 1 : line.length;
            return from == 0 && to == line.length ? line : Arrays.copyOfRange(line, from, to);
        }
        if (isFirst) {
            hint(line, endsInReturn);
        }
        return line;
    }

    /// Prints a one-time hint if the input has CRLF line endings or a byte order mark. Both are
    /// stored in the records, where consumers rarely expect them.
    private void hint(byte[] line, boolean endsInReturn) {
        String hint = null;
        if (startsWith(line, UTF_16_LE_BOM) || startsWith(line, UTF_16_BE_BOM)) {
            hint = "the input looks like UTF-16: convert it with 'iconv -f UTF-16 -t UTF-8'";
        } else if (startsWith(line, UTF_8_BOM)) {
            hint =
                    "the input begins with a byte order mark, which is part of the first record:"
                            + " --crlf strips it";
        } else if (endsInReturn) {
            hint = "lines end in \\r\\n, and the \\r is part of the records: --crlf strips it";
        }
        if (hint != null && !isHintGiven) {
            isHintGiven = true;
            err.println("hint: " + hint);
            err.flush();
        }
    }

    private static boolean startsWith(byte[] line, byte[] start) {
        return line.length >= start.length
                && Arrays.equals(line, 0, start.length, start, 0, start.length);
    }
}
