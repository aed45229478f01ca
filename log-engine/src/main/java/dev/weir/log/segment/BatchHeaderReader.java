// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/// Reads the batch header at a given position of a segment, from a memory mapping or through the
/// file channel.
///
/// Not thread-safe.
abstract class BatchHeaderReader implements AutoCloseable {

    private static final int WINDOW_BYTES = 64 << 10;

    private final Path path;

    BatchHeaderReader(Path path) {
        this.path = path;
    }

    /// Returns the validated header at `position`. The view is valid until the next call.
    ///
    /// @throws LogException.CorruptLogException if the header is invalid or its batch extends
    ///   beyond `end`
    final RecordBatch at(int position, int end) {
        var header = header(position, end);
        if (header != null && isValid(header, position, end)) {
            return header;
        }
        throw corrupt(header, position, end);
    }

    /// Like [#at], but accepts a header whose offsets or record count are corrupt.
    final RecordBatch framedAt(int position, int end) {
        var header = header(position, end);
        if (header != null
                && BatchValidator.checkFraming(header.buffer(), header.position(), end - position)
                        instanceof BatchValidationResult.Valid) {
            return header;
        }
        throw corrupt(header, position, end);
    }

    private LogException corrupt(@Nullable RecordBatch header, int position, int end) {
        return new LogException.CorruptLogException(
                path,
                position,
                "a batch that ends at or before position " + end,
                header == null ? "an incomplete batch header" : header.toString());
    }

    private static boolean isValid(RecordBatch header, int position, int end) {
        return BatchValidator.checkStoredHeader(header.buffer(), header.position(), end - position)
                instanceof BatchValidationResult.Valid;
    }

    abstract @Nullable RecordBatch header(int position, int end);

    @Override
    public abstract void close();

    /// Returns a reader over a mapping. The caller must hold a reference to the region.
    static BatchHeaderReader mapped(Path path, MappedRegion region) {
        return inBuffer(path, region.view(), 0);
    }

    /// Returns a reader over a buffer with the segment's bytes from `startPosition` on.
    static BatchHeaderReader inBuffer(Path path, ByteBuffer bytes, int startPosition) {
        return new BatchHeaderReader(path) {
            @Override
            @Nullable RecordBatch header(int position, int end) {
                return position > end - RecordBatchFormat.HEADER_BYTES
                        ? null
                        : RecordBatch.peek(bytes, position - startPosition);
            }

            @Override
            public void close() {}
        };
    }

    /// Returns a buffered reader over the file. The caller must hold a reference to the segment.
    static BatchHeaderReader channel(Path path, DiskFile file, ReadBufferPool buffers) {
        return new ChannelReader(path, file, buffers);
    }

    private static final class ChannelReader extends BatchHeaderReader {

        private final DiskFile file;
        private final ReadBufferPool buffers;
        private final ByteBuffer window;
        private int windowPosition;

        ChannelReader(Path path, DiskFile file, ReadBufferPool buffers) {
            super(path);
            this.file = file;
            this.buffers = buffers;
            this.window = buffers.acquire(WINDOW_BYTES).limit(0);
        }

        @Override
        @Nullable RecordBatch header(int position, int end) {
            if (position > end - RecordBatchFormat.HEADER_BYTES) {
                return null;
            }
            if (position < windowPosition
                    || position
                            > windowPosition + window.limit() - RecordBatchFormat.HEADER_BYTES) {
                window.clear().limit(Math.min(WINDOW_BYTES, end - position));
                file.read(position, window);
                window.flip();
                windowPosition = position;
                if (window.limit() < RecordBatchFormat.HEADER_BYTES) {
                    return null;
                }
            }
            return RecordBatch.peek(window, position - windowPosition);
        }

        @Override
        public void close() {
            buffers.release(window);
        }
    }
}
