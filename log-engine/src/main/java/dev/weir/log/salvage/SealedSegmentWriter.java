// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.salvage;

import dev.weir.log.disk.Disk;
import dev.weir.log.disk.DiskFile;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentFileNames;
import dev.weir.log.segment.SegmentIndex;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.record.RecordBatch;

import java.nio.file.Path;

/// Writes a complete segment for a salvage or restore, using a temporary file that [#finish]
/// renames. Closing the writer before that discards the file. Not thread-safe.
final class SealedSegmentWriter implements AutoCloseable {

    private final PartitionFiles files;
    private final Disk disk;
    private final long baseOffset;
    private final Path temporary;
    private final DiskFile file;
    private final SegmentIndex index;
    private int sizeBytes;

    SealedSegmentWriter(PartitionFiles files, long baseOffset, int indexIntervalBytes) {
        this.files = files;
        this.disk = files.context().disk();
        this.baseOffset = baseOffset;
        // Files with this suffix cannot use the reserved disk space, and recovery deletes
        // leftovers.
        this.temporary =
                files.directory()
                        .resolve("%016x%s".formatted(files.nonce(), SegmentFileNames.PREALLOCATED));
        this.file = disk.create(temporary);
        this.index = new SegmentIndex(baseOffset, indexIntervalBytes);
    }

    int sizeBytes() {
        return sizeBytes;
    }

    void add(RecordBatch batch) {
        index.add(batch, sizeBytes);
        file.write(sizeBytes, batch.bytes());
        sizeBytes = Math.addExact(sizeBytes, batch.sizeBytes());
    }

    /// Returns the end of the batches added so far, with their chained checksum.
    SegmentIndex.Entry end(long endOffset) {
        return index.end(endOffset, sizeBytes);
    }

    /// Replaces any segment of the same base offset. Durable on return.
    void finish(long endOffset) {
        file.flush();
        var identity = files.identity(baseOffset);
        SegmentSidecar.replace(
                        disk,
                        files.sidecar(baseOffset),
                        identity,
                        index.view().stored(),
                        end(endOffset))
                .close();
        disk.rename(temporary, files.log(baseOffset));
        files.syncEntries(false);
    }

    @Override
    public void close() {
        file.close();
        if (disk.exists(temporary)) {
            disk.delete(temporary);
        }
    }
}
