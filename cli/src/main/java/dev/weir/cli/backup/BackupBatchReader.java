// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static dev.weir.record.RecordBatchFormat.HEADER_BYTES;

import dev.weir.cli.backup.core.BackupSegment;
import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordLimits;

import org.jspecify.annotations.Nullable;

import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;

/// Reads the batches of a partition's segment files in order, and checks their checksums. It holds
/// one batch in memory. Not thread-safe.
final class BackupBatchReader implements AutoCloseable {

    private final BackupDirectory directory;
    private final Iterator<BackupSegment> remaining;
    private @Nullable OpenSegment current;
    private ByteBuffer buffer = ByteBuffer.allocate(HEADER_BYTES);

    BackupBatchReader(BackupDirectory directory, List<BackupSegment> segments) {
        this.directory = directory;
        this.remaining = segments.iterator();
    }

    /// Returns the next batch, which is valid until the next call, or `null` after the last one.
    ///
    /// @throws BackupException if a file is missing, truncated or corrupt
    @Nullable RecordBatch next() {
        while (current == null || current.isAtEnd()) {
            close();
            if (!remaining.hasNext()) {
                return null;
            }
            current = new OpenSegment(remaining.next());
        }
        return current.read();
    }

    @Override
    public void close() {
        if (current != null) {
            current.close();
            current = null;
        }
    }

    private final class OpenSegment {
        private final BackupSegment segment;
        private final String path;
        private final DataInputStream in;
        private long position;
        private int checksum = SegmentChecksum.INITIAL;

        OpenSegment(BackupSegment segment) {
            this.segment = segment;
            this.path = directory.segmentPath(segment.file());
            directory.requirePresent(segment);
            try {
                this.in = new DataInputStream(directory.readSegment(segment));
            } catch (IOException e) {
                throw BackupException.cannotRead(path, e);
            }
        }

        boolean isAtEnd() {
            return position == segment.sizeBytes();
        }

        RecordBatch read() {
            int maxBytes =
                    (int) Math.min(segment.sizeBytes() - position, RecordLimits.MAX_BATCH_BYTES);
            try {
                in.readFully(buffer.array(), 0, Math.min(maxBytes, HEADER_BYTES));
                buffer.limit(Math.min(maxBytes, HEADER_BYTES));
                int sizeBytes =
                        valid(BatchValidator.checkStoredHeader(buffer, 0, maxBytes)).sizeBytes();
                if (sizeBytes > buffer.capacity()) {
                    buffer = ByteBuffer.allocate(sizeBytes).put(0, buffer, 0, HEADER_BYTES);
                }
                in.readFully(buffer.array(), HEADER_BYTES, sizeBytes - HEADER_BYTES);
                buffer.limit(sizeBytes);
            } catch (IOException e) {
                throw BackupException.cannotRead(path, e);
            }
            var batch = valid(BatchValidator.checkStored(buffer, 0, maxBytes));
            position += batch.sizeBytes();
            checksum = SegmentChecksum.extend(checksum, batch);
            if (isAtEnd() && checksum != segment.checksum()) {
                throw BackupException.damaged(
                        path,
                        "the file is corrupt, because its checksum differs from the manifest's");
            }
            return batch;
        }

        private RecordBatch valid(BatchValidationResult result) {
            if (result instanceof BatchValidationResult.Valid valid) {
                return valid.batch();
            }
            throw BackupException.damaged(
                    path, "the batch at byte %d is corrupt".formatted(position));
        }

        void close() {
            try {
                in.close();
            } catch (IOException e) {
                throw BackupException.cannotRead(path, e);
            }
        }
    }
}
