// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

/// A pending flush (fsync) of a partition log, which runs on another thread while appends continue.
/// [PartitionLog#beginFlush] creates it and [PartitionLog#complete] applies its result.
///
/// Call [#run] once, unless [LogDirectory#journalFlush] has run it. Do so on a thread that may
/// block on disk I/O and is never interrupted. It does not throw I/O errors; `complete` reports
/// them. The log's state changes only when the log's writer calls `complete`.
public interface FlushTicket extends Runnable {

    /// Returns the exclusive end of the offsets that are durable if this flush succeeds.
    long endOffset();

    /// Returns whether this flush writes so little that it can be batched with others by
    /// [LogDirectory#groupFlush], which is cheaper than running each one.
    boolean canGroupFlush();
}
