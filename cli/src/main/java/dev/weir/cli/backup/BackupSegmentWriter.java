// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.record.RecordBatch;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;

/// Appends batches to one segment file of a backup. Not thread-safe.
final class BackupSegmentWriter implements AutoCloseable {
    /// The size from which a segment is no longer appended to. Expired records are removed in whole
    /// segments, so this is also how much a partition's backup can exceed its log.
    static final long SEGMENT_BYTES = 64 << 20;

    private static final int BUFFER_BYTES = 256 << 10;

    private final Path path;
    private final FileChannel channel;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    private BackupSegment flushed;
    private long sizeBytes;
    private long endOffset;
    private int checksum;

    private BackupSegmentWriter(Path path, FileChannel channel, BackupSegment segment) {
        this.path = path;
        this.channel = channel;
        this.flushed = segment;
        this.sizeBytes = segment.sizeBytes();
        this.endOffset = segment.endOffset();
        this.checksum = segment.checksum();
    }

    /// Creates a segment. The random part of its name keeps it apart from the files of an earlier
    /// copy of the same offsets, which the manifest may still refer to.
    static BackupSegmentWriter create(
            BackupDirectory directory, String topicId, int partition, long baseOffset) {
        var file =
                "%s-%d-%020d-%016x.log"
                        .formatted(
                                topicId,
                                partition,
                                baseOffset,
                                ThreadLocalRandom.current().nextLong());
        var path = directory.segmentPath(file);
        try {
            return new BackupSegmentWriter(
                    path,
                    FileChannel.open(path, CREATE_NEW, WRITE),
                    new BackupSegment(file, 0, baseOffset, SegmentChecksum.INITIAL));
        } catch (IOException e) {
            throw BackupException.cannotWrite(path, e);
        }
    }

    /// Continues a segment, and discards the bytes that an interrupted run wrote after its end.
    static BackupSegmentWriter resume(BackupDirectory directory, BackupSegment segment) {
        var path = directory.segmentPath(segment.file());
        try {
            return new BackupSegmentWriter(path, directory.openForAppending(segment), segment);
        } catch (IOException e) {
            throw BackupException.cannotWrite(path, e);
        }
    }

    void append(RecordBatch batch) {
        try {
            if (batch.sizeBytes() > buffer.remaining()) {
                drain();
            }
            if (batch.sizeBytes() > buffer.remaining()) {
                write(batch.bytes());
            } else {
                buffer.put(batch.bytes());
            }
        } catch (IOException e) {
            throw BackupException.cannotWrite(path, e);
        }
        sizeBytes += batch.sizeBytes();
        endOffset = batch.nextOffset();
        checksum = SegmentChecksum.extend(checksum, batch);
    }

    boolean isFull() {
        return sizeBytes >= SEGMENT_BYTES;
    }

    long unflushedBytes() {
        return sizeBytes - flushed.sizeBytes();
    }

    /// Makes the appended batches durable, and returns the segment that includes them.
    BackupSegment flush() {
        try {
            drain();
            channel.force(false);
        } catch (IOException e) {
            throw BackupException.cannotWrite(path, e);
        }
        flushed = new BackupSegment(flushed.file(), sizeBytes, endOffset, checksum);
        return flushed;
    }

    private void drain() throws IOException {
        write(buffer.flip());
        buffer.clear();
    }

    private void write(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            channel.write(bytes);
        }
    }

    /// Closes the file without flushing it.
    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            throw BackupException.cannotWrite(path, e);
        }
    }
}
