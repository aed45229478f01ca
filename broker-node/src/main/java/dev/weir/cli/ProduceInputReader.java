// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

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

/// What `weir produce` reads: files one after the other, or standard input, a record a line or a
/// record a file. Used by one thread.
final class ProduceInputReader implements AutoCloseable {

    /// How the bytes become records.
    ///
    /// @param isWholeFile a file, or all of standard input, is one record
    /// @param delimiter ends a line
    /// @param isCrlf a `\r` at the end of a line, and a byte order mark, are no part of a record
    /// @param maxRecordBytes longest one taken
    record Format(boolean isWholeFile, byte delimiter, boolean isCrlf, int maxRecordBytes) {}

    private static final byte[] UTF_8_BOM = {(byte) 0xEF, (byte) 0xBB, (byte) 0xBF};
    private static final byte[] UTF_16_LE_BOM = {(byte) 0xFF, (byte) 0xFE};

    /// As other programs name it among files.
    private static final Path STANDARD_INPUT = Path.of("-");

    private static final byte[] UTF_16_BE_BOM = {(byte) 0xFE, (byte) 0xFF};

    private final Format format;
    private final PrintWriter err;
    private final boolean hasMultipleFiles;
    private final Deque<Path> files;

    /// Which record is the first of each file, counted from 1 through all of them.
    private final TreeMap<Long, Path> starts = new TreeMap<>();

    private long records;
    private @Nullable InputStream in;
    private @Nullable LineReader lines;
    private boolean isStandardInputPending;
    private boolean isHintGiven;

    /// @param files none: standard input
    /// @param err for a hint about what looks unintended
    ProduceInputReader(List<Path> files, Format format, PrintWriter err) {
        this.format = format;
        this.err = err;
        this.files = new ArrayDeque<>(files);
        this.hasMultipleFiles = files.size() > 1;
        this.isStandardInputPending = files.isEmpty();
    }

    /// The next record's bytes, or null at the end.
    ///
    /// @throws CommandFailedException when they are too many, or a file is not there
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

    private byte @Nullable [] read() throws IOException {
        try {
            return format.isWholeFile() ? readWholeFile() : readLine();
        } catch (IOException e) {
            if (starts.isEmpty() && "Bad file descriptor".equals(e.getMessage())) {
                throw new CommandFailedException(
                        "standard input is closed: name a FILE, or open it", e);
            }
            throw e;
        }
    }

    /// Where the record that [#next] brought last is, for a message.
    String location() {
        return location(records);
    }

    /// Where a record is, for a message.
    ///
    /// @param record counted from 1 on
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
                                ? "all that comes becomes one record; Ctrl-D ends"
                                : "each line becomes a record; Ctrl-D ends");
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
            throw new CommandFailedException(file + " is a directory: name a file");
        }
        try {
            return Files.newInputStream(file);
        } catch (NoSuchFileException e) {
            throw new CommandFailedException(
                    "there is no file " + file + ": give another, or - for standard input", e);
        }
    }

    private byte[] readWholeFile() throws IOException {
        var source = in;
        var bytes = source == null ? new byte[0] : source.readNBytes(format.maxRecordBytes() + 1);
        if (bytes.length > format.maxRecordBytes()) {
            throw new CommandFailedException(
                    "%s is longer than %d bytes, the largest record: split it"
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

    /// Tells the user, once, that his lines end in CR or begin with a byte order mark: both are
    /// stored as part of the records, where consumers seldom expect them.
    private void hint(byte[] line, boolean endsInReturn) {
        String hint = null;
        if (startsWith(line, UTF_16_LE_BOM) || startsWith(line, UTF_16_BE_BOM)) {
            hint =
                    "the input looks like UTF-16: 'iconv -f UTF-16 -t UTF-8' makes text of it that"
                            + " others read";
        } else if (startsWith(line, UTF_8_BOM)) {
            hint =
                    "the input begins with a byte order mark, which is part of the first record:"
                            + " --crlf leaves it out";
        } else if (endsInReturn) {
            hint = "lines end in \\r\\n, and the \\r is part of the records: --crlf leaves it out";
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
