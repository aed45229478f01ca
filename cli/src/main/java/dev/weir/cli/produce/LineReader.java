// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.produce;

import dev.weir.cli.command.CommandFailedException;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/// Splits an input stream into lines of raw bytes at a delimiter, which is `\n` by default.
///
/// It does not decode characters or strip `\r`, and it returns empty lines. Any bytes after the
/// last delimiter form a final line. Not thread-safe.
public final class LineReader {

    private static final int BUFFER_BYTES = 256 * 1024;

    private final InputStream in;
    private final int maxLineBytes;
    private final byte delimiter;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int limit;
    private long lines;
    private boolean isLastLineUnterminated;

    /// Creates a reader for lines that end in `\n`.
    ///
    /// @param maxLineBytes the maximum line length without the delimiter; a longer line is an
    ///   error, which bounds memory use
    public LineReader(InputStream in, int maxLineBytes) {
        this(in, maxLineBytes, (byte) '\n');
    }

    /// Creates a reader for lines that end in `delimiter`.
    LineReader(InputStream in, int maxLineBytes, byte delimiter) {
        this.in = in;
        this.maxLineBytes = maxLineBytes;
        this.delimiter = delimiter;
    }

    /// Returns the next line without its delimiter, or null at the end of the input.
    ///
    /// @throws CommandFailedException if the line is too long
    public byte @Nullable [] next() throws IOException {
        byte[] prefix = new byte[0];
        while (true) {
            if (position == limit) {
                position = 0;
                limit = Math.max(0, in.read(buffer));
                if (limit == 0) {
                    return end(prefix);
                }
            }
            var start = position;
            position = endOfLine();
            var line = join(prefix, start, position);
            if (position < limit) {
                position++;
                lines++;
                return line;
            }
            prefix = line;
        }
    }

    /// Returns whether [#next] can return a line without waiting for input.
    boolean hasBufferedLine() {
        return endOfLine() < limit;
    }

    /// Returns the index of the next delimiter in the buffer, or `limit` if it has none.
    private int endOfLine() {
        int end = position;
        while (end < limit && buffer[end] != delimiter) {
            end++;
        }
        return end;
    }

    /// Returns the number of lines read so far.
    long lines() {
        return lines;
    }

    /// Returns whether the input ended without a final delimiter.
    boolean isLastLineUnterminated() {
        return isLastLineUnterminated;
    }

    private byte @Nullable [] end(byte[] prefix) {
        if (prefix.length == 0) {
            return null;
        }
        lines++;
        isLastLineUnterminated = true;
        return prefix;
    }

    private byte[] join(byte[] prefix, int from, int to) {
        var length = prefix.length + (to - from);
        if (length > maxLineBytes) {
            throw new CommandFailedException(
                    "line %d is longer than %d bytes, the maximum record size: split it"
                            .formatted(lines + 1, maxLineBytes));
        }
        var line = Arrays.copyOf(prefix, length);
        System.arraycopy(buffer, from, line, prefix.length, to - from);
        return line;
    }
}
