// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.recovery.LogStateWriter;

import org.jspecify.annotations.Nullable;

/// One writing-down of a log's start, between [PartitionLog#beginLogStartCheckpoint] and
/// [PartitionLog#complete(StartRecord)].
///
/// **Threading:** [#run] once, on any thread that may wait for the disk and is never interrupted;
/// the rest on the log's turn, afterwards. `run` never throws for the disk's sake.
public final class LogStartCheckpoint implements Runnable {

    private final LogStateWriter files;
    private final long generation;
    private final LogStateWriter.ProducerSnapshot start;
    private volatile boolean isWritten;
    private volatile @Nullable LogException failure;

    /// @param start producer states at the new start
    LogStartCheckpoint(
            LogStateWriter files, long generation, LogStateWriter.ProducerSnapshot start) {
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
