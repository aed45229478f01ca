// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.history;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.FileRewriter;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/// An append-only file that holds the metadata batches of one segment of the metadata history,
/// oldest first.
///
/// All fields are big-endian. The file begins with the 8 bytes `WEIRHDL1`, followed by one record
/// per batch:
///
/// | offset | size | field    | note                                                |
/// |-------:|-----:|----------|-----------------------------------------------------|
/// |      0 |    4 | `length` | bytes from `index` to the end of the record         |
/// |      4 |    4 | `crc`    | CRC-32C of the bytes that `length` counts           |
/// |      8 |    8 | `index`  | metadata offset of the batch; increasing            |
/// |     16 |    8 | `term`   | Raft term of its log entry                          |
/// |     24 |    8 | `timeMs` | when it was proposed, or else applied by this node  |
/// |     32 |    … | batch    | the encoded batch, as proposed                      |
///
/// The first record that is incomplete or fails its checksum is treated as a torn write and marks
/// the end of the file. The Raft log still contains those batches, because the history is flushed
/// before the log is purged.
///
/// Only one thread may write. [#read] opens its own channel and can run concurrently.
final class HistoryDeltaFile implements AutoCloseable {

    static final byte[] MAGIC = "WEIRHDL1".getBytes(StandardCharsets.US_ASCII);

    private static final int FRAME_BYTES = 8;
    private static final int FIXED_BYTES = 24;
    private static final int MAX_RECORD_BYTES = FIXED_BYTES + (1 << 20);

    private final Path file;
    private final FileChannel channel;
    private long endBytes;

    /// Whether a flush may have failed since the last successful one, even in an earlier process.
    private boolean needsRewrite;

    private HistoryDeltaFile(Path file, FileChannel channel, long endBytes) {
        this.file = file;
        this.channel = channel;
        this.endBytes = endBytes;
        this.needsRewrite = endBytes > MAGIC.length;
    }

    /// Receives each complete record of a file, in order.
    @FunctionalInterface
    interface BatchVisitor {

        /// Receives one record, and returns false to stop reading.
        boolean accept(long index, long term, long timeMs, byte[] batch);
    }

    /// Opens or creates a file for appending. Passes its records to `existing` and truncates any
    /// torn write at its end.
    static HistoryDeltaFile open(Path file, BatchVisitor existing) {
        FileChannel channel = null;
        try {
            channel =
                    FileChannel.open(
                            file,
                            StandardOpenOption.CREATE,
                            StandardOpenOption.READ,
                            StandardOpenOption.WRITE);
            var end = scan(channel, channel.size(), existing);
            if (end == 0) {
                channel.truncate(0);
                end = writeFully(channel, 0, ByteBuffer.wrap(MAGIC));
            } else if (end < channel.size()) {
                channel.truncate(end);
            }
            return new HistoryDeltaFile(file, channel, end);
        } catch (IOException e) {
            closeQuietly(channel);
            throw new QuorumException.Io(file, "open", e);
        }
    }

    /// Reads the records in the first `visibleBytes` of a file, all of which must have been
    /// completely written.
    ///
    /// @throws IOException if the file cannot be read or no longer exists
    /// @throws QuorumException.Corrupt if a record is corrupt
    static void read(Path file, long visibleBytes, BatchVisitor visitor) throws IOException {
        try (var in = FileChannel.open(file, StandardOpenOption.READ)) {
            var limit = Math.min(visibleBytes, in.size());
            var stopped = new boolean[1];
            var end =
                    scan(
                            in,
                            limit,
                            (index, term, timeMs, batch) -> {
                                stopped[0] = !visitor.accept(index, term, timeMs, batch);
                                return !stopped[0];
                            });
            if (!stopped[0] && end < limit) {
                throw new QuorumException.Corrupt(file, "invalid record at byte " + end);
            }
        }
    }

    /// Appends one record. It is not durable until [#flush].
    void append(long index, long term, long timeMs, byte[] batch) {
        var record = ByteBuffer.allocate(FRAME_BYTES + FIXED_BYTES + batch.length);
        record.position(FRAME_BYTES);
        record.putLong(index).putLong(term).putLong(timeMs).put(batch);
        record.putInt(0, FIXED_BYTES + batch.length);
        record.putInt(4, crc(record.array(), FRAME_BYTES, FIXED_BYTES + batch.length));
        record.flip();
        try {
            endBytes = writeFully(channel, endBytes, record);
        } catch (IOException e) {
            throw new QuorumException.Io(file, "append to", e);
        }
    }

    /// Makes every record durable. The call can be repeated after a failure.
    void flush() {
        if (needsRewrite) {
            FileRewriter.rewrite(file);
            needsRewrite = false;
        }
        try {
            channel.force(false);
        } catch (IOException e) {
            needsRewrite = true;
            throw new QuorumException.Io(file, "flush", e);
        }
    }

    /// Returns the size in bytes of the header and all complete records.
    long endBytes() {
        return endBytes;
    }

    @Override
    public void close() {
        closeQuietly(channel);
    }

    /// Visits the valid records below `limit`. Returns the position after the last one visited, or
    /// 0 if the header is missing or invalid.
    private static long scan(FileChannel channel, long limit, BatchVisitor visitor)
            throws IOException {
        var header = ByteBuffer.allocate(MAGIC.length);
        if (limit < MAGIC.length
                || !readFully(channel, 0, header)
                || !header.flip().equals(ByteBuffer.wrap(MAGIC))) {
            return 0;
        }
        long position = MAGIC.length;
        var frame = ByteBuffer.allocate(FRAME_BYTES);
        while (position + FRAME_BYTES <= limit && readFully(channel, position, frame.clear())) {
            var length = frame.getInt(0);
            if (length < FIXED_BYTES
                    || length > MAX_RECORD_BYTES
                    || position + FRAME_BYTES + length > limit) {
                break;
            }
            var body = ByteBuffer.allocate(length);
            if (!readFully(channel, position + FRAME_BYTES, body)
                    || crc(body.array(), 0, length) != frame.getInt(4)) {
                break;
            }
            position += FRAME_BYTES + length;
            if (!deliver(body.flip(), visitor)) {
                break;
            }
        }
        return position;
    }

    private static boolean deliver(ByteBuffer body, BatchVisitor visitor) {
        var index = body.getLong();
        var term = body.getLong();
        var timeMs = body.getLong();
        var batch = new byte[body.remaining()];
        body.get(batch);
        return visitor.accept(index, term, timeMs, batch);
    }

    private static boolean readFully(FileChannel channel, long position, ByteBuffer into)
            throws IOException {
        while (into.hasRemaining()) {
            if (channel.read(into, position + into.position()) < 0) {
                return false;
            }
        }
        return true;
    }

    private static long writeFully(FileChannel channel, long position, ByteBuffer from)
            throws IOException {
        var end = position;
        while (from.hasRemaining()) {
            end += channel.write(from, end);
        }
        return end;
    }

    private static int crc(byte[] bytes, int from, int length) {
        var crc = new CRC32C();
        crc.update(bytes, from, length);
        return (int) crc.getValue();
    }

    private static void closeQuietly(@Nullable FileChannel channel) {
        if (channel == null) {
            return;
        }
        try {
            channel.close();
        } catch (IOException e) {
            // Safe to ignore: the written data is either flushed or will be replayed from the Raft
            // log.
        }
    }
}
