// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.cli.backup.core.BackupSegment;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/// Stores the files of one [BackupDirectory], in a file system or in a bucket. Methods block, and
/// changes are durable on return. Only the methods for segments are thread-safe.
interface BackupStorage extends Closeable {
    String MANIFEST = "backup.manifest";
    String CHECKPOINT = "backup.checkpoint";
    String LOCK = "backup.lock";
    String SEGMENTS = "segments";

    /// The sizes and intervals that suit a kind of storage.
    ///
    /// @param segmentBytes the size at which a segment is full. Expired records are removed in
    ///   whole segments, so this is also how much a partition's backup can exceed its log
    /// @param resumableBytes the size below which a later run extends a segment
    /// @param checkpointInterval the minimum time between two checkpoints
    record Tuning(long segmentBytes, long resumableBytes, Duration checkpointInterval) {}

    /// A segment that is being written. Closing it does not flush it. Not thread-safe.
    interface SegmentOutput extends Closeable {
        /// Appends the remaining bytes. The caller may reuse the buffer.
        void write(ByteBuffer bytes) throws IOException;

        /// Makes all written bytes durable as `segment`.
        void flush(BackupSegment segment) throws IOException;
    }

    Tuning tuning();

    /// Returns the path or URL of the backup, for messages.
    String location();

    /// Returns the contents of a file, or empty if it does not exist.
    ///
    /// @param maxBytes the size beyond which the contents may be cut off
    Optional<byte[]> read(String name, int maxBytes) throws IOException;

    /// Atomically creates or replaces a file, which may refer to any flushed segment.
    void replace(String name, byte[] bytes) throws IOException;

    /// Returns the names of the files that start with `prefix`.
    List<String> list(String prefix) throws IOException;

    /// Deletes a file if it exists.
    void delete(String name) throws IOException;

    /// Deletes the segment files that none of `used` needs.
    void retainSegments(List<BackupSegment> used) throws IOException;

    /// Returns the size of a segment's file, or empty if it is missing.
    OptionalLong storedBytes(BackupSegment segment) throws IOException;

    /// Opens a buffered stream that starts with the bytes of a segment.
    InputStream readSegment(BackupSegment segment) throws IOException;

    SegmentOutput createSegment(String file) throws IOException;

    /// Opens a segment at its end, without the bytes that an interrupted run wrote after it.
    SegmentOutput resumeSegment(BackupSegment segment) throws IOException;
}
