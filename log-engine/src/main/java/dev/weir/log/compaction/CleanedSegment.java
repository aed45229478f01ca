// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.compaction;

import dev.weir.log.disk.DiskFile;
import dev.weir.log.error.LogException;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.PartitionFiles;
import dev.weir.log.segment.SegmentIdentity;
import dev.weir.log.segment.SegmentIndex;
import dev.weir.log.segment.SegmentSidecar;
import dev.weir.log.segment.SidecarContent;
import dev.weir.record.RecordBatch;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/// A new segment that compaction writes to replace one or more old segments. Its files have
/// temporary `.cleaned` names until it is installed.
///
/// Not thread-safe. The compaction task writes it; the log's writer then calls [#install].
public final class CleanedSegment {

    private static final int BUFFER_BYTES = 1 << 20;

    private final SegmentIdentity identity;
    private final Path log;
    private final Path sidecar;
    private final DiskFile file;
    private final SegmentIndex index;
    private @Nullable ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    private int sizeBytes;
    private boolean isInstalled;
    private SegmentIndex.@Nullable Entry end;

    private CleanedSegment(
            SegmentIdentity identity, Path log, Path sidecar, DiskFile file, SegmentIndex index) {
        this.identity = identity;
        this.log = log;
        this.sidecar = sidecar;
        this.file = file;
        this.index = index;
    }

    /// @param first the first segment to be replaced, which determines the base offset
    static CleanedSegment create(
            PartitionFiles files, LogSegment first, long nonce, int indexIntervalBytes) {
        var base = first.baseOffset();
        var log = CompactionCheckpoint.cleanedPath(files.log(base), nonce);
        return new CleanedSegment(
                files.identity(base),
                log,
                CompactionCheckpoint.cleanedPath(files.sidecar(base), nonce),
                files.context().disk().create(log),
                new SegmentIndex(base, indexIntervalBytes));
    }

    void add(RecordBatch batch) {
        index.add(batch, sizeBytes);
        var bytes = batch.bytes();
        sizeBytes = Math.addExact(sizeBytes, bytes.remaining());
        var pending = buffer();
        if (bytes.remaining() > pending.remaining()) {
            writeBuffered();
        }
        if (bytes.remaining() > pending.capacity()) {
            file.write(file.sizeBytes(), bytes);
        } else {
            pending.put(bytes);
        }
    }

    private void writeBuffered() {
        var pending = buffer().flip();
        if (pending.hasRemaining()) {
            file.write(file.sizeBytes(), pending);
        }
        pending.clear();
    }

    private ByteBuffer buffer() {
        if (buffer == null) {
            throw new IllegalStateException(
                    "cannot write to the compacted segment, which is already finished: " + log);
        }
        return buffer;
    }

    /// Writes the buffered batches and the sidecar. Durable on return.
    ///
    /// @param endOffset the exclusive end of the offset range that the segment covers
    void finish(PartitionFiles files, long endOffset) {
        writeBuffered();
        buffer = null;
        file.flush();
        var last = index.end(endOffset, sizeBytes);
        end = last;
        SegmentSidecar.replace(
                        files.context().disk(), sidecar, identity, index.view().stored(), last)
                .close();
    }

    /// Deletes the temporary files, unless the segment has been installed.
    void discard(PartitionFiles files) {
        if (isInstalled) {
            return;
        }
        file.close();
        for (var path : new Path[] {log, sidecar}) {
            try {
                if (files.context().disk().exists(path)) {
                    files.context().disk().delete(path);
                }
            } catch (LogException _) {
                // Recovery deletes leftover `.cleaned` files.
            }
        }
    }

    /// Renames the files over those of the first replaced segment, and returns the new segment. The
    /// renames are not durable on return.
    public LogSegment install(PartitionFiles files) {
        var last = end;
        if (last == null) {
            throw new IllegalStateException(
                    "cannot install the compacted segment, which is not finished: " + log);
        }
        isInstalled = true;
        var disk = files.context().disk();
        var path = files.log(identity.baseOffset());
        var sidecarPath = files.sidecar(identity.baseOffset());
        disk.rename(log, path);
        disk.rename(sidecar, sidecarPath);
        var content = new SidecarContent(identity, index.view().stored(), last, true, true);
        return LogSegment.recovered(
                files.context(),
                new LogSegment.SegmentFiles(
                        path, file, SegmentSidecar.of(disk, sidecarPath, content)),
                index,
                last);
    }
}
