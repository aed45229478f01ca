// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.error.LogException;
import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.NextSegmentPreallocator;
import dev.weir.log.segment.PartitionFiles;

/// Creates the new active segment when a log rolls, and has the file for the next segment
/// preallocated in the background.
///
/// Not thread-safe: used only by the log's writer.
final class ActiveSegmentFactory {

    private final PartitionFiles files;
    private final LogDirectoryConfig directoryConfig;
    private final NextSegmentPreallocator next;
    private int stepBytes;
    private boolean directoryExists;
    private boolean directoryNew;

    ActiveSegmentFactory(PartitionFiles files, LogDirectoryConfig directoryConfig) {
        this.files = files;
        this.directoryConfig = directoryConfig;
        this.next = new NextSegmentPreallocator(files, files.context().background());
        this.stepBytes = directoryConfig.initialStepBytes();
    }

    static boolean hasCapacity(LogSegment active, int bytes, LogConfig config, long nowMs) {
        return active.sizeBytes() == 0
                || (active.sizeBytes() + (long) bytes <= config.segmentBytes()
                        && nowMs - active.createdMs() < config.segmentMs());
    }

    /// Creates an active segment. Its files are not durable until it is flushed.
    LogSegment create(long baseOffset, LogConfig config, long nowMs) {
        ensureDirectory();
        var prepared = next.take();
        try {
            return LogSegment.createActive(
                    files.context(),
                    files.createSegment(baseOffset, prepared),
                    new LogSegment.ActiveOptions(
                            config.segmentBytes(),
                            config.indexIntervalBytes(),
                            stepBytes,
                            directoryConfig.maxStepBytes(),
                            config.syncPreallocation()),
                    prepared.map(PartitionFiles.PreallocatedFile::bytes).orElse(0L),
                    nowMs);
        } catch (LogException e) {
            prepared.ifPresent(files::discard);
            throw e;
        }
    }

    void ensureDirectory() {
        if (!directoryExists) {
            directoryNew = files.create();
            directoryExists = true;
        }
    }

    /// Returns whether the partition directory's entry in its parent may not be durable yet.
    boolean isDirectoryNew() {
        return directoryNew;
    }

    void onFlushed(boolean includedDirectory) {
        if (includedDirectory) {
            directoryNew = false;
        }
    }

    /// Requests preallocation of the next segment's file once `active` is half full.
    void preallocateNext(LogSegment active, LogConfig config) {
        if (active.sizeBytes() > config.segmentBytes() / 2) {
            stepBytes = Math.min(active.nextStepBytes(stepBytes), config.segmentBytes());
            next.request(stepBytes, config.syncPreallocation());
        }
    }

    void close() {
        next.close();
    }
}
