// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import dev.weir.remote.format.AbortedRange;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalInt;

/// A leader's local log, as one job of a [RemoteLogWriter] reads it. Used by one thread; may block.
public interface LocalLog {

    /// The result of a read.
    sealed interface Read {

        /// Whole batches below the last stable offset. There are none if no batch follows the
        /// offset.
        ///
        /// @param bytes valid until [LocalLog#release]
        /// @param aborted the aborted transactions that have a batch in `bytes`
        record Batches(ByteBuffer bytes, List<AbortedRange> aborted) implements Read {}

        /// No replica has an intact copy of the batch. A replica that is not in sync might have
        /// one, so the result is [Unavailable] while there is such a replica.
        ///
        /// @param nextOffset the offset at which reading can resume
        record Corrupt(long nextOffset) implements Read {}

        /// The read failed, or the replica no longer leads in the writer's epoch.
        record Unavailable(String reason) implements Read {}
    }

    /// Reads from the batch that contains `offset`. The first batch may exceed `maxBytes`.
    Read read(long offset, int maxBytes);

    /// Returns the leader epoch in which an offset was written, if the log knows it.
    OptionalInt epochAt(long offset);

    /// Waits for the memory to hold this many bytes of batches.
    default void reserve(long bytes) {}

    /// Returns a buffer from the reserved memory, which is valid until [#release].
    default ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocate(bytes);
    }

    /// Counts heap that the job may hold until it ends. Does not wait.
    default void chargeHeap(long bytes) {}

    /// Frees the reserved memory, and all batches that were read.
    default void release() {}

    /// Returns whether the job should end early, because its turn is over or the leadership has
    /// ended.
    default boolean shouldYield() {
        return false;
    }
}
