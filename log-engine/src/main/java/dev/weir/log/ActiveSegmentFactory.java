// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.segment.LogSegment;
import dev.weir.log.segment.NextSegmentPreallocator;
import dev.weir.log.segment.PartitionFiles;

/// Makes a log's heads, and the file of the next one ahead of time.
///
/// **Threading:** the log's writer.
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
        if (active.isSealed()) {
            return false;
        }
        return active.sizeBytes() == 0
                || (active.sizeBytes() + (long) bytes <= config.segmentBytes()
                        && nowMs - active.createdMs() < config.segmentMs());
    }

    /// A new head. Its files are not durable.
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

    /// Whether the partition's directory may not be durable in its parent.
    boolean isDirectoryNew() {
        return directoryNew;
    }

    void onFlushed(boolean includedDirectory) {
        if (includedDirectory) {
            directoryNew = false;
        }
    }

    /// Asks for the file of the next segment once this one is half full.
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
