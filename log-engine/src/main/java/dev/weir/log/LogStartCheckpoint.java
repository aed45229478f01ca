// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.error.LogException;
import dev.weir.log.recovery.LogMetadataFileWriter;

import org.jspecify.annotations.Nullable;

/// A task that persists a partition's log start offset and the producer state at that offset.
/// [PartitionLog#beginLogStartCheckpoint] creates it and
/// [PartitionLog#complete(LogStartCheckpoint)] applies its result.
///
/// Call [#run] once, on a thread that may block on disk I/O and is never interrupted. It records
/// I/O errors instead of throwing them. The log's writer calls the other methods afterwards.
public final class LogStartCheckpoint implements Runnable {

    private final LogMetadataFileWriter files;
    private final long generation;
    private final LogMetadataFileWriter.ProducerSnapshot start;

    private volatile boolean isWritten;
    private volatile @Nullable LogException failure;

    /// @param start the producer snapshot at the new start offset
    LogStartCheckpoint(
            LogMetadataFileWriter files,
            long generation,
            LogMetadataFileWriter.ProducerSnapshot start) {
        this.files = files;
        this.generation = generation;
        this.start = start;
    }

    @Override
    public void run() {
        try {
            isWritten = files.writeLogStart(generation, start);
        } catch (LogException e) {
            failure = e;
        }
    }

    /// Returns whether [#run] ended with an I/O error, such as a full disk.
    public boolean hasFailed() {
        return failure != null;
    }

    long offset() {
        return start.offset();
    }

    boolean isWritten() {
        return isWritten;
    }

    @Nullable LogException failure() {
        return failure;
    }
}
