// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/// Splits bytes into lines, at `\n` unless another byte ends them, and touches nothing else: no
/// charset, no `\r`, empty lines are lines. Bytes after the last `\n` are a line too, none is not.
/// Used by one thread.
final class LineReader {

    private static final int BUFFER_BYTES = 256 * 1024;

    private final InputStream in;
    private final int maxLineBytes;
    private final byte delimiter;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int limit;
    private long lines;
    private boolean isLastLineUnterminated;

    /// @param maxLineBytes longest line taken, without its `\n`; a longer one is an error, not
    ///   memory
    LineReader(InputStream in, int maxLineBytes) {
        this(in, maxLineBytes, (byte) '\n');
    }

    /// @param delimiter what ends a line in place of `\n`
    LineReader(InputStream in, int maxLineBytes, byte delimiter) {
        this.in = in;
        this.maxLineBytes = maxLineBytes;
        this.delimiter = delimiter;
    }

    /// The next line without its `\n`, or null at the end.
    ///
    /// @throws CommandFailedException when the line is too long
    byte @Nullable [] next() throws IOException {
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
            while (position < limit && buffer[position] != delimiter) {
                position++;
            }
            var line = join(prefix, start, position);
            if (position < limit) {
                position++;
                lines++;
                return line;
            }
            prefix = line;
        }
    }

    /// Lines returned so far.
    long lines() {
        return lines;
    }

    /// Whether the input ended without a `\n`, so that writing every line with one adds a byte.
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
                    "line %d is longer than %d bytes, the largest record: split it"
                            .formatted(lines + 1, maxLineBytes));
        }
        var line = Arrays.copyOf(prefix, length);
        System.arraycopy(buffer, from, line, prefix.length, to - from);
        return line;
    }
}
