// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.segment.LogSlice;

/// The result of reading from a partition log: record batches, an offset out of range, or a signal
/// that the read would block on disk I/O.
public sealed interface ReadResult {

    /// Complete batches. The slice is empty if there are none between the offset and the limit.
    ///
    /// @param slice the batches, which the caller must release exactly once
    record Batches(LogSlice slice) implements ReadResult {}

    /// The data may not be in memory. The caller must retry with `mayBlock`, on a thread that may
    /// block on disk I/O.
    record WouldBlock() implements ReadResult {}

    /// The offset is below the log start offset or above the log end offset.
    ///
    /// @param logStartOffset the first offset that can be read
    /// @param logEndOffset the end of the log, exclusive
    record OutOfRange(long logStartOffset, long logEndOffset) implements ReadResult {}
}
