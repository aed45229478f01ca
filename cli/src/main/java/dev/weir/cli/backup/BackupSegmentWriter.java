// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.ThreadLocalRandom;

/// Appends batches to one segment file of a backup. Not thread-safe.
final class BackupSegmentWriter implements AutoCloseable {

    private static final int BUFFER_BYTES = 256 << 10;

    private final String path;
    private final BackupStorage.SegmentOutput output;
    private final long fullBytes;
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    private BackupSegment flushed;
    private long sizeBytes;
    private long endOffset;
    private int checksum;
    private @Nullable Long newestTimestampMs;

    private BackupSegmentWriter(
            BackupDirectory directory, BackupStorage.SegmentOutput output, BackupSegment segment) {
        this.path = directory.segmentPath(segment.file());
        this.output = output;
        this.fullBytes = directory.tuning().segmentBytes();
        this.flushed = segment;
        this.sizeBytes = segment.sizeBytes();
        this.endOffset = segment.endOffset();
        this.checksum = segment.checksum();
        this.newestTimestampMs = segment.newestTimestampMs();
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
                    directory,
                    directory.createSegment(file),
                    new BackupSegment(
                            file, 0, baseOffset, SegmentChecksum.INITIAL, Long.MIN_VALUE));
        } catch (IOException e) {
            throw BackupException.cannotWrite(path, e);
        }
    }

    /// Continues a segment, and discards the bytes that an interrupted run wrote after its end.
    static BackupSegmentWriter resume(BackupDirectory directory, BackupSegment segment) {
        var path = directory.segmentPath(segment.file());
        try {
            return new BackupSegmentWriter(directory, directory.openForAppending(segment), segment);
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
                output.write(batch.bytes());
            } else {
                buffer.put(batch.bytes());
            }
        } catch (IOException e) {
            throw BackupException.cannotWrite(path, e);
        }
        sizeBytes += batch.sizeBytes();
        endOffset = batch.nextOffset();
        checksum = SegmentChecksum.extend(checksum, batch);
        if (newestTimestampMs != null && BackupSegment.hasRecords(batch)) {
            newestTimestampMs = Math.max(newestTimestampMs, BackupSegment.timestampMs(batch));
        }
    }

    boolean isFull() {
        return sizeBytes >= fullBytes;
    }

    long unflushedBytes() {
        return sizeBytes - flushed.sizeBytes();
    }

    /// Makes the appended batches durable, and returns the segment that includes them.
    BackupSegment flush() {
        var segment =
                new BackupSegment(
                        flushed.file(), sizeBytes, endOffset, checksum, newestTimestampMs);
        try {
            drain();
            output.flush(segment);
        } catch (IOException e) {
            throw BackupException.cannotWrite(path, e);
        }
        flushed = segment;
        return flushed;
    }

    private void drain() throws IOException {
        output.write(buffer.flip());
        buffer.clear();
    }

    /// Closes the file without flushing it.
    @Override
    public void close() {
        try {
            output.close();
        } catch (IOException e) {
            throw BackupException.cannotWrite(path, e);
        }
    }
}
